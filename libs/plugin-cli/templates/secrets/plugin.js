// Redacts tokens, passwords in addresses and private keys, and leaves out files of secrets.

// Files that are left out.
const NAMES = [".env", ".netrc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519"];
// The first group of each stays, and the second is the secret.
const SECRETS = [
  /\b(AKIA|ASIA)([A-Za-z0-9]{16,})/g,
  /\b(gh[pousr]_|npm_)([A-Za-z0-9]{36,})/g,
  /\b(AIza|axk_|github_pat_|glpat-|pypi-|[rs]k_live_|xox[bp]-)([\w.-]{20,})/g,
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
