"""Finds ticket numbers in files."""

import re

from wit_world import Field, File, Findings
from wit_world.imports import config

TICKET = re.compile(r"\b(\w+)-\d{1,9}\b", re.ASCII)
MAX_FIELDS = 1000  # per file


class WitWorld:
    def analyse(self, files: list[File]) -> list[Findings]:
        projects = (config.get("projects") or "").replace(",", " ").split()
        return [findings(file.text, projects) for file in files]


def findings(text: str, projects: list[str]) -> Findings:
    tickets = sorted({found[0] for found in TICKET.finditer(text) if found[1] in projects})
    fields = [Field("ticket", ticket) for ticket in tickets[:MAX_FIELDS]]
    return Findings(tags=["has-ticket"] if tickets else [], fields=fields, definitions=[], references=[])
