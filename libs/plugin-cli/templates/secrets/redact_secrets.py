"""Redacts tokens, passwords in URLs and private keys, and skips credential files."""

import re

from wit_world import File, Span, Verdict, Verdict_Keep, Verdict_Redact, Verdict_Skip

# Files with these names are not indexed.
NAMES = {".env", ".netrc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519"}
# The prefix of each token, the minimum length of the rest, and its punctuation, with a hyphen last.
TOKENS: list[tuple[str, int, str]] = [
    # `ax plugin new` inserts the token formats here.
]
# Each regex captures the secret. The regexes match bytes, because ranges are byte offsets.
SECRETS = [
    *(re.compile(rf"\b{prefix}([A-Za-z0-9{signs}]{{{length},}})".encode()) for prefix, length, signs in TOKENS),
    re.compile(rb"://[^\s/@:\"']*:([^\s/@\"']+)@"),
    re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----((?=.{0,200}?[A-Za-z0-9+/]{40}).*?)(?:-----|\Z)", re.DOTALL),
]


class WitWorld:
    def check(self, files: list[File]) -> list[Verdict]:
        return [verdict(file) for file in files]


def verdict(file: File) -> Verdict:
    if file.path.rpartition("/")[2] in NAMES:
        return Verdict_Skip("files of this name hold secrets")
    text = file.text.encode()
    spans = [Span(*found.span(1)) for secret in SECRETS for found in secret.finditer(text)]
    return Verdict_Redact(spans) if spans else Verdict_Keep()
