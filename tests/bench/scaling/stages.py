"""Chooses the repositories for each size, and the repositories that the restricted reader may see."""

import math
from dataclasses import dataclass
from pathlib import Path

from harness.api import Api
from harness.console import BenchmarkError

from .corpus import Corpus, Repository
from .ripgrep import Matches

SIZES = {"tenth": 1 / 10, "third": 1 / 3, "full": 1.0}
# The restricted reader may see the repositories under this prefix.
READABLE = "readable/"
GOLDEN_RATIO = (1 + math.sqrt(5)) / 2


@dataclass(frozen=True)
class Registration:
    name: str
    source: Path
    repository: Repository


@dataclass(frozen=True)
class Stage:
    """The state of the server at one size. Each stage includes the earlier stages."""

    size: str
    registrations: list[Registration]
    added: list[Registration]

    @property
    def num_files(self) -> int:
        return sum(registration.repository.num_files for registration in self.registrations)

    @property
    def added_sources(self) -> dict[str, Path]:
        return {registration.name: registration.source for registration in self.added}

    def is_searchable(self, api: Api) -> bool:
        try:
            return api.count_files("repo:/^(readable|other)/") == self.num_files
        except BenchmarkError:
            # Results can be partial while a shard is behind.
            return False

    def text_bytes(self, prefix: str = "") -> int:
        return sum(entry.repository.text_bytes for entry in self.registrations if entry.name.startswith(prefix))

    def expected_matches(self, pattern: str, prefix: str) -> dict[str, Matches]:
        return {
            entry.name: entry.repository.matches[pattern]
            for entry in self.registrations
            if entry.name.startswith(prefix) and pattern in entry.repository.matches
        }


def plan(corpus: Corpus, sizes: list[str]) -> list[Stage]:
    # Multiples of the golden ratio are spread evenly modulo 1, so every prefix of this order has about the same mix
    # of small and large repositories. A random tenth could contain a far larger or smaller share of the text.
    by_size = sorted(corpus.repositories, key=lambda repository: -repository.text_bytes)
    ranks = sorted(range(len(by_size)), key=lambda rank: (rank + 1) * GOLDEN_RATIO % 1)
    registrations = []
    for number, rank in enumerate(ranks):
        repository, prefix = by_size[rank], "other/" if number % 100 else READABLE
        registrations.append(Registration(prefix + repository.name, corpus.path(repository), repository))
    stages, start = [], 0
    for size, fraction in SIZES.items():
        if size in sizes:
            end = math.ceil(len(registrations) * fraction)
            stages.append(Stage(size, registrations[:end], registrations[start:end]))
            start = end
    return stages
