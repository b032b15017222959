// Redacts tokens, passwords in URLs and private keys, and skips credential files.

// Files with these names are not indexed.
const NAMES = [".env", ".netrc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519"];
// The prefix of each token, the minimum length of the rest, and its punctuation, with a hyphen last.
const TOKENS = [
  // `ax plugin new` inserts the token formats here.
];
// In each regex, the first group is kept and the second group is redacted.
const SECRETS = [
  ...TOKENS.map(([prefix, length, signs]) => new RegExp(`\\b(${prefix})([A-Za-z0-9${signs}]{${length},})`, "g")),
  /(:\/\/[^\s/@:"']*:)([^\s/@"']+)@/g,
  /(-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----)((?=.{0,200}?[A-Za-z0-9+/]{40}).*?)(?:-----|$)/gs,
];

/** @type {(files: FilteredFile[]) => Verdict[]} */
export const check = (files) =>
  files.map(({ path, text }) => {
    if (NAMES.includes(path.slice(path.lastIndexOf("/") + 1))) {
      return { tag: "skip", val: "files of this name hold secrets" };
    }
    // Use one character for each UTF-8 byte, because ranges are byte offsets.
    const bytes = text.replace(/[^\0-\x7f]+/g, (part) => "?".repeat(new TextEncoder().encode(part).length));
    const spans = SECRETS.flatMap((secret) => [...bytes.matchAll(secret)]).map((found) => {
      const start = found.index + found[1].length;
      return { start, end: start + found[2].length };
    });
    return spans.length ? { tag: "redact", val: spans } : { tag: "keep" };
  });
