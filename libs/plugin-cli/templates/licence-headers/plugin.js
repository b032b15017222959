// Reads the licence in a source file's first lines.

const MARK = "SPDX-License-Identifier:";
const NAME = /[A-Za-z0-9][A-Za-z0-9.+-]{0,99}/g;
const HEAD = 20; // the number of lines to read

/** @type {(files: AnalysedFile[]) => Findings[]} */
export const analyse = (files) =>
  files.map(({ text }) => {
    const expression = text.split("\n", HEAD).find((line) => line.includes(MARK))?.split(MARK)[1] ?? "";
    const names = (expression.match(NAME) ?? []).filter((it) => !["AND", "OR", "WITH"].includes(it));
    const fields = names.slice(0, 10).map((value) => ({ name: "licence", value }));
    return { tags: fields.length ? [] : ["no-licence"], fields, definitions: [], references: new Uint32Array() };
  });
