// Finds ticket numbers in files.

import { get } from "ax:plugin/config@1.0.0";

const TICKET = /\b(\w+)-\d{1,9}\b/g;
const MAX_FIELDS = 1000; // per file

/** @type {(files: AnalysedFile[]) => Findings[]} */
export const analyse = (files) => {
  const projects = (get("projects") ?? "").split(/[, ]+/);
  return files.map(({ text }) => {
    const found = [...text.matchAll(TICKET)].filter((it) => projects.includes(it[1])).map((it) => it[0]);
    const fields = [...new Set(found)].sort().slice(0, MAX_FIELDS).map((value) => ({ name: "ticket", value }));
    return { tags: found.length ? ["has-ticket"] : [], fields, definitions: [], references: new Uint32Array() };
  });
};
