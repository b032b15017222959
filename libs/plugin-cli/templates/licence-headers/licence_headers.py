"""Reads the licence in a source file's first lines."""

import re

from wit_world import Field, File, Findings

MARK = "SPDX-License-Identifier:"
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9.+-]{0,99}")
HEAD = 20  # the number of lines to read


class WitWorld:
    def analyse(self, files: list[File]) -> list[Findings]:
        return [findings(file.text) for file in files]


def findings(text: str) -> Findings:
    line = next((it for it in text.split("\n", HEAD)[:HEAD] if MARK in it), "")
    names = [it for it in NAME.findall(line.partition(MARK)[2]) if it not in ("AND", "OR", "WITH")]
    fields = [Field("licence", name) for name in names[:10]]
    return Findings(tags=[] if fields else ["no-licence"], fields=fields, definitions=[], references=[])
