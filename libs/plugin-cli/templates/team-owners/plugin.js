// Tags each file with the team that owns its folder.

import { get } from "ax:plugin/config@1.0.0";

/** @type {(files: AnalysedFile[]) => Findings[]} */
export const analyse = (files) => {
  const rules = (get("owners") ?? "").split(/[,\n]/).map((rule) => rule.split("=").map((part) => part.trim()));
  const longestFirst = rules.filter((rule) => rule.length === 2).sort((a, b) => b[0].length - a[0].length);
  return files.map(({ repo, path }) => {
    const team = longestFirst.find(([it]) => path.startsWith(it) || `${repo}/${path}`.startsWith(it))?.[1];
    const [tags, fields] = team ? [[`team-${team}`], [{ name: "team", value: team }]] : [["unowned"], []];
    return { tags, fields, definitions: [], references: new Uint32Array() };
  });
};
