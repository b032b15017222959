"""Finds the assignments of Python variables. scip-python reports only the first one as a definition."""

import ast
from collections.abc import Iterator
from pathlib import Path

from .truth import Mention, Position


def assignments(tree: Path, path: str) -> Iterator[Position]:
    """Yields the targets that bind a variable, or an attribute of `self`. `x += 1` is a use."""
    text = (tree / path).read_text("utf-8")
    lines, nodes = text.split("\n"), list(ast.walk(ast.parse(text)))
    updated = {node.target for node in nodes if isinstance(node, ast.AugAssign)}
    for node in nodes:
        if isinstance(node, ast.Name):
            name = node.id
        elif isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == "self":
            name = node.attr
        else:
            continue
        if isinstance(node.ctx, ast.Store) and node not in updated and node.end_lineno:
            end = len(lines[node.end_lineno - 1].encode()[: node.end_col_offset].decode())
            yield Position(path, node.end_lineno, end - len(name) + 1)


def mark(mentions: list[Mention], tree: Path) -> list[Mention]:
    paths = {mention.position.path for mention in mentions}
    assigned = {position for path in paths for position in assignments(tree, path)}
    for mention in mentions:
        mention.definition |= mention.position in assigned and not mention.external
    return mentions
