"""Turns a compiler's output into the right answer for each identifier. navigation.py states the rules."""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

# Compilers resolve these words too, but they are not names to look up.
KEYWORDS = {"this", "super", "Self", "crate", "class", "constructor", "_"}


class Position(NamedTuple):
    """The line and the column start at 1. The column counts characters."""

    path: str
    line: int
    column: int


@dataclass
class Mention:
    """A compiler's statement that an identifier refers to a symbol."""

    position: Position
    name: str
    symbol: str
    definition: bool = False
    # A prototype or a forward declaration.
    declaration: bool = False
    local: bool = False
    external: bool = False
    # The symbol of the class, if `symbol` is a constructor.
    constructs: str = ""
    # Whether the name at `position` is that of a macro that generates the definition.
    generated: bool = False


@dataclass
class Occurrence:
    """A line of truth.jsonl."""

    path: str
    line: int
    column: int
    name: str
    symbol: str
    # Further symbols at the same position, as in the shorthand `Point { x }`.
    also: list[str]
    definition: bool
    local: bool
    # Whether the project defines several symbols with this name, locals included.
    ambiguous: bool
    external: bool
    accepted: list[Position]

    @property
    def position(self) -> Position:
        return Position(self.path, self.line, self.column)


def occurrences(mentions: list[Mention]) -> Iterator[Occurrence]:
    definitions: dict[str, list[Mention]] = defaultdict(list)
    declarations: dict[str, list[Mention]] = defaultdict(list)
    at: dict[Position, list[Mention]] = defaultdict(list)
    first_in_file: dict[tuple[str, str, str], Position] = {}
    for mention in sorted(mentions, key=lambda mention: mention.position):
        if mention.definition or mention.declaration:
            (definitions if mention.definition else declarations)[mention.symbol].append(mention)
        if not mention.generated and mention.name not in KEYWORDS:
            at[mention.position].append(mention)
            first_in_file.setdefault((mention.position.path, mention.name, mention.symbol), mention.position)
    targets = {**declarations, **definitions}
    namesakes: dict[str, set[str]] = defaultdict(set)
    for symbol, found in targets.items():
        namesakes[found[0].name].add(found[0].constructs or symbol)

    def accepted(mention: Mention) -> set[Position]:
        found = targets.get(mention.symbol, []) + targets.get(mention.constructs, [])
        positions = {target.position for target in found}
        if found and all(target.name != mention.name for target in found):
            if mention.local:
                # A local has only one name, so the compiler reported a wrong range.
                return set()
            # The import that renames the symbol.
            positions.add(first_in_file[mention.position.path, mention.name, mention.symbol])
        return positions

    for position, candidates in at.items():
        known = [mention for mention in candidates if mention.external or accepted(mention)]
        if not known:
            continue
        main = min(known, key=lambda mention: (not mention.definition, mention.external, not mention.local))
        symbol = main.constructs or main.symbol
        yield Occurrence(
            *position,
            name=main.name,
            symbol=symbol,
            also=sorted({mention.constructs or mention.symbol for mention in known} - {symbol}),
            definition=main.definition or main.declaration,
            local=main.local,
            ambiguous=len(namesakes[main.name]) > 1,
            external=main.external,
            accepted=sorted({target for mention in known for target in accepted(mention)}),
        )


def write(file: Path, rows: Iterable[Occurrence]) -> None:
    partial = file.with_suffix(".partial")
    partial.write_text("".join(f"{json.dumps(vars(row))}\n" for row in rows))
    partial.rename(file)


def read(file: Path) -> list[Occurrence]:
    rows = map(json.loads, file.read_text().splitlines())
    return [Occurrence(**row | {"accepted": [Position(*target) for target in row["accepted"]]}) for row in rows]
