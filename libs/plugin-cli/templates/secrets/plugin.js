// Redacts tokens, passwords in addresses and private keys, and leaves out files of secrets.

// Files that are left out.
const NAMES = [".env", ".netrc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519"];
// The prefix of each token, the minimum length of the rest, and its punctuation, with a hyphen last.
const TOKENS = [
  // `ax plugin new` inserts the token formats here.
];
// The first group of each stays, and the second is the secret.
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
    // One character for each byte of UTF-8, since places count those.
    const bytes = text.replace(/[^\0-\x7f]+/g, (part) => "?".repeat(new TextEncoder().encode(part).length));
    const spans = SECRETS.flatMap((secret) => [...bytes.matchAll(secret)]).map((found) => {
      const start = found.index + found[1].length;
      return { start, end: start + found[2].length };
    });
    return spans.length ? { tag: "redact", val: spans } : { tag: "keep" };
  });
