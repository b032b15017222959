#!/usr/bin/env python3
"""Generates docs/reference/helm.md from the chart's values.yaml. With --check, fails if the page is out of date.

A comment that starts with `# --` describes the value below it, as it does for helm-docs. The file is read line by line,
because YAML libraries drop comments.
"""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
VALUES = ROOT / "helm/automatosx/values.yaml"
PAGE = ROOT / "docs/reference/helm.md"

INTRODUCTION = """\
# Helm chart values

<!-- Generated from the chart's values.yaml by `make reference`. Do not edit. -->

This page lists every value of the Helm chart with its default. Values without a description have their usual Kubernetes
meaning. To install the chart, see [its README](../../helm/automatosx/README.md)."""


@dataclass
class Value:
    path: list[str]
    default: str  # empty for a group of values
    description: str


def parse(text: str) -> list[Value]:
    values: list[Value] = []
    description = ""
    for number, line in enumerate(text.splitlines(), 1):
        content = line.strip()
        if content.startswith("# --"):
            description = content.removeprefix("# --").strip()
        elif content.startswith("#"):
            description += content.removeprefix("#") if description else ""
        elif content.startswith("- "):
            items = values[-1].default[1:-1]
            values[-1].default = f"[{items}, {content[2:]}]" if items else f"[{content[2:]}]"
        elif match := re.fullmatch(r"((?:  )*)(\w+):(?: ([^#|>]*?))?(?: +# (.*))?", line):
            indent, key, default, remark = match.groups("")
            parents = values[-1].path[: len(indent) // 2] if values else []
            values.append(Value([*parents, key], default, description or remark))
            description = ""
        elif content:
            sys.exit(f"{VALUES}:{number}: {Path(__file__).name} does not support this YAML syntax")
    return values


def sentence(description: str) -> str:
    """Links the pages that the description mentions, and ends it with a full stop."""
    linked = re.sub(r"`?docs/([\w/-]+\.md)`?", r"[docs/\1](../\1)", description)
    return linked if not linked or linked.endswith(".") else f"{linked}."


def table(values: list[Value]) -> str:
    rows = [("value", "default", "description"), ("---", "---", "---")]
    for value in values:
        if value.default or value.description:
            rows.append((f"`{'.'.join(value.path)}`", value.default and f"`{value.default}`", sentence(value.description)))
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in rows)


def render(values: list[Value]) -> str:
    top = [value for value in values if len(value.path) == 1]
    blocks = [INTRODUCTION, "## Top-level values", table([value for value in top if value.default])]
    for group in (value for value in top if not value.default):
        members = [value for value in values if len(value.path) > 1 and value.path[0] == group.path[0]]
        blocks += [f"## `{group.path[0]}`", sentence(group.description), table(members)]
    return "\n\n".join(filter(None, blocks)) + "\n"


def main() -> None:
    page = render(parse(VALUES.read_text()))
    if sys.argv[1:] not in ([], ["--check"]):
        sys.exit("usage: helm_reference.py [--check]")
    if PAGE.exists() and PAGE.read_text() == page:
        return
    if sys.argv[1:]:
        sys.exit("docs/reference/helm.md is out of date; run `make reference`")
    PAGE.write_text(page)


if __name__ == "__main__":
    main()
