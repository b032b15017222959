// Counts the matched lines of a query by repository, language, folder or any field.

import { find } from "ax:plugin/search@1.0.0";

/** @type {(words: string[]) => string} */
export const run = ([by, ...query]) => {
  if (query.length === 0) {
    throw "expected repo, language, folder or the name of a field, and a query";
  }
  const { files, complete } = find(query.join(" "), 1000);
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const file of files) {
    const name = group(file, by) || "-";
    counts.set(name, (counts.get(name) ?? 0) + file.matchedLines);
  }
  const rows = [...counts].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1));
  const table = rows.map(([name, count]) => `${String(count).padStart(6)}  ${name}\n`).join("");
  return table + (complete ? "" : "Not all files are counted.\n");
};

/** @type {(file: Found, by: string) => string | undefined} */
const group = ({ repo, language, path, labels }, by) => {
  const field = `field.${by}:`;
  const own = new Map([["repo", repo], ["language", language], ["folder", path.includes("/") ? path.split("/")[0] : ""]]);
  return own.get(by) ?? labels.find((it) => it.startsWith(field))?.slice(field.length);
};
