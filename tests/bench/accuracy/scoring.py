"""Compares a server's responses with the compiler's answers. commands/navigation.py states the rules."""

import random
from collections import defaultdict
from typing import Any

from harness.api import Api
from harness.report import Figures

from . import truth
from .compilers import Build
from .latency import Client
from .truth import Occurrence, Position

# The highest values that the API accepts.
ALL_RESULTS = {"limit": 10_000, "lines": 1000}


def describe(position: Position) -> str:
    return ":".join(map(str, position))


class Scorer:
    def __init__(self, build: Build, api: Api) -> None:
        self.client = Client(api, build.project.name)
        # The numerator and the denominator of each score.
        self.parts: Figures = defaultdict(int)
        self.wholes: Figures = defaultdict(int)
        self.misses: dict[str, list[str]] = defaultdict(list)
        rows = truth.read(build.truth)
        self.at = {row.position: row for row in rows}
        self.uses = [row for row in rows if not row.definition]
        self.defined_names = {row.name for row in rows if row.definition}
        self.uses_of: dict[str, set[Position]] = defaultdict(set)
        self.non_locals_named: dict[str, set[str]] = defaultdict(set)
        for row in rows:
            if not row.definition:
                self.uses_of[row.symbol].add(row.position)
            elif not row.local:
                self.non_locals_named[row.name].add(row.symbol)

    def score(self, sample_size: int, seed: int) -> Figures:
        def sample(external: bool, size: int) -> list[Occurrence]:
            uses = [use for use in self.uses if use.external == external]
            random.Random(seed).shuffle(uses)
            return uses[: max(size, 1)]

        for use in sample(False, sample_size):
            self.definition(use)
        for use in sample(True, sample_size // 2):
            self.external(use)
        for use in sample(False, sample_size // 5):
            self.references(use)
        return {name: 100 * self.parts[name] / whole for name, whole in self.wholes.items() if whole}

    def add(self, name: str, part: float, whole: int) -> None:
        self.parts[name] += part
        self.wholes[name] += whole

    def position(self, file: Any, place: Any) -> Position:
        """A path in another repository starts with that repository's name, so it equals no path of the project."""
        prefix = "" if file["repo"] == self.client.repo else f"{file['repo']}//"
        return Position(prefix + file["path"], place["line"], place["col"])

    def miss(self, kind: str, use: Occurrence, detail: str) -> None:
        self.misses[kind].append(f"`{use.name}` at {describe(use.position)}: {detail}")

    def definitions(self, use: Occurrence) -> list[Position]:
        return [self.position(one, one) for one in self.client.get("definitions", use.position).get("definitions", [])]

    def definition(self, use: Occurrence) -> None:
        first = self.definitions(use)[:1]
        is_right = any(found[:2] == target[:2] for found in first for target in use.accepted)
        groups = {
            "all uses": True,
            "ambiguous uses": use.ambiguous,
            "all uses, without locals": not use.local,
            "ambiguous uses, without locals": not use.local and len(self.non_locals_named[use.name]) > 1,
        }
        for group, applies in groups.items():
            self.add(f"first definition right, {group}", is_right and applies, applies)
        if not is_right:
            found = describe(first[0]) if first else "nothing"
            self.miss("definitions", use, f"expected {describe(use.accepted[0])}, got {found}")

    def external(self, use: Occurrence) -> None:
        num_failures = len(self.client.failures["definitions"])
        # If the file imports the name, the import is the first use.
        imported = min(position for position in self.uses_of[use.symbol] if position.path == use.path)
        namesakes = [found for found in self.definitions(use) if found != imported]
        is_right = not namesakes and len(self.client.failures["definitions"]) == num_failures
        has_namesake = use.name in self.defined_names
        self.add("no namesake offered, uses of libraries", is_right, 1)
        self.add("no namesake offered, if the project has one", is_right and has_namesake, has_namesake)
        if namesakes:
            self.miss("libraries", use, f"got {describe(namesakes[0])}")

    def references(self, use: Occurrence) -> None:
        files = self.client.get("references", use.position, **ALL_RESULTS).get("files", [])
        # A server without the field only matches names.
        certainties = {
            self.position(file, one): one.get("certainty", "name") for file in files for one in file["occurrences"]
        }
        self.compare(use, {found for found, certainty in certainties.items() if certainty != "name"}, "resolved")
        self.compare(use, set(certainties), "all")

    def compare(self, use: Occurrence, found: set[Position], level: str) -> None:
        symbols, expected = {use.symbol, *use.also}, self.uses_of[use.symbol]
        judged = {position for position in found if position in self.at or "//" in position.path}
        same = {row.position for row in map(self.at.get, judged) if row and symbols & {row.symbol, *row.also}}
        wrong, missing = judged - same, expected - found
        num_right = sum(not self.at[position].definition for position in same)
        ratios = {
            "precision": (num_right, num_right + len(wrong)),
            "recall": (len(expected & found), len(expected)),
        }
        for suffix, applies in (("", True), (", without locals", not use.local)):
            for name, (part, whole) in ratios.items():
                counts = applies and whole > 0
                self.add(f"{level} references, {name}{suffix}", part / whole if counts else 0, counts)
        for name, (part, whole) in ratios.items():
            self.add(f"{level} references, pooled {name}", part, whole)
        self.add(f"{level} references, unjudged", len(found - judged), len(found))
        details = [
            f"{len(positions)} {label}, such as {describe(min(positions))}"
            for label, positions in (("wrong", wrong), (f"of {len(expected)} missing", missing))
            if positions
        ]
        if details:
            self.miss(f"{level} references", use, "; ".join(details))
