"""Builds the repositories in the cache, one source tree at a time. An interrupted build resumes at the same tree."""

import hashlib
import json
import math
import shutil
import statistics
from dataclasses import asdict, dataclass
from pathlib import Path

from harness import bare_git
from harness.console import BenchmarkError, Progress, format_bytes, say
from harness.debian import SUITE, Archive

from . import ripgrep
from .split import File, split, text_files

# Increase this number when a change to the code makes cached corpora obsolete.
FORMAT = 1


@dataclass(frozen=True)
class Repository:
    name: str
    num_files: int
    text_bytes: int
    matches: dict[str, ripgrep.Matches]


def total_bytes(repositories: list[Repository]) -> int:
    return sum(repository.text_bytes for repository in repositories)


class Corpus:
    """Each source tree has a directory of repositories, and a JSON manifest that marks the directory as complete."""

    def __init__(self, cache: Path, inputs: object, count: int, target_bytes: int) -> None:
        key = hashlib.sha256(repr((FORMAT, inputs, count, target_bytes, ripgrep.PATTERNS)).encode()).hexdigest()
        self.directory, self.count, self.target_bytes = cache / f"corpus-{count}-{key[:10]}", count, target_bytes
        self.repositories: list[Repository] = []

    def path(self, repository: Repository) -> Path:
        return self.directory / f"{repository.name}.git"

    @property
    def missing_bytes(self) -> int:
        return max(0, self.target_bytes - total_bytes(self.repositories))

    def load(self, label: str) -> bool:
        """Adds the repositories of a source tree from the cache, and returns whether they were there."""
        manifest = self.directory / f"{label}.json"
        if not manifest.exists():
            return False
        for entry in json.loads(manifest.read_text()):
            entry["matches"] = {pattern: ripgrep.Matches(*values) for pattern, values in entry["matches"].items()}
            self.repositories.append(Repository(**entry))
        return True

    def build(self, label: str, tree: Path, files: list[File]) -> None:
        """Splits a source tree. Its share of the repositories equals its share of the text."""
        size, missing = sum(file.size for file in files), self.count - len(self.repositories)
        if size >= self.missing_bytes:
            count = missing
        else:
            count = min(max(1, round(missing * size / self.missing_bytes)), missing - 1)
        if not 1 <= count <= len(files):
            raise BenchmarkError(
                f"cannot split the {len(files):,} text files of {label} into {count:,} repositories\n"
                "hint: --repositories must be between the number of source trees and the number of files"
            )
        say(f"{label}: writing {len(files):,} files, {format_bytes(size)}, into {count:,} repositories")
        groups = {f"{label}/{number:05}": group for number, group in enumerate(split(files, count, label))}
        shutil.rmtree(self.directory / label, ignore_errors=True)
        progress = Progress()
        for number, (name, group) in enumerate(groups.items(), 1):
            repository = self.directory / f"{name}.git"
            bare_git.create(repository)
            bare_git.commit(repository, ((file.path, (tree / file.path).read_bytes()) for file in group))
            progress.update(f"wrote {number:,} of {count:,} repositories")
        say(f"{label}: recording ripgrep's matches for {len(ripgrep.PATTERNS)} patterns")
        repository_by_path = {file.path: name for name, group in groups.items() for file in group}
        built = {
            name: Repository(name, len(group), sum(file.size for file in group), {}) for name, group in groups.items()
        }
        for pattern in ripgrep.PATTERNS:
            for name, matches in ripgrep.record(tree, pattern, repository_by_path).items():
                built[name].matches[pattern] = matches
        unfinished = self.directory / f"{label}.part"
        unfinished.write_text(json.dumps([asdict(repository) for repository in built.values()]))
        unfinished.rename(self.directory / f"{label}.json")
        self.repositories += built.values()

    def describe(self) -> str:
        sizes = [repository.text_bytes for repository in self.repositories]
        return (
            f"{len(sizes):,} repositories with {format_bytes(sum(sizes))} of text "
            f"(median {statistics.median(sizes) / 1e3:,.0f} KB, largest {format_bytes(max(sizes))})"
        )


class DebianCorpus(Corpus):
    def __init__(self, cache: Path, packages: list[str], count: int, target_bytes: int) -> None:
        super().__init__(cache, (SUITE, packages), count, target_bytes)
        self.pending = list(packages)
        while self.pending and self.load(self.pending[0]):
            self.pending.pop(0)

    def complete(self, archive: Archive, scratch: Path) -> None:
        if self.missing_bytes:
            # Report a misspelt or withdrawn package before the first download.
            for package in self.pending:
                archive.resolve(package)
        while self.missing_bytes and self.pending:
            package = self.pending.pop(0)
            with archive.unpacked(package, scratch / "source") as tree:
                self.build(package, tree, text_files(tree, self.missing_bytes))
        if self.missing_bytes:
            raise BenchmarkError(
                f"the packages have only {format_bytes(total_bytes(self.repositories))} of text, "
                f"and {format_bytes(self.target_bytes)} is needed\nhint: add --packages, or reduce --gigabytes"
            )


class LocalCorpus(Corpus):
    def __init__(self, cache: Path, trees: list[Path], count: int, max_bytes: float = math.inf) -> None:
        sources: list[tuple[str, Path, list[File]]] = []
        size, fingerprint = 0, hashlib.sha256()
        for number, tree in enumerate(trees, 1):
            if size >= max_bytes:
                break
            say(f"scanning {tree}")
            files = text_files(tree, max_bytes - size)
            if not files:
                raise BenchmarkError(f"{tree} has no text files")
            sources.append((f"source-{number}", tree, files))
            for file in files:
                size += file.size
                fingerprint.update(repr((tree, file, (tree / file.path).stat().st_mtime_ns)).encode())
        super().__init__(cache, fingerprint.hexdigest(), count, size)
        self.pending = [source for source in sources if not self.load(source[0])]

    def complete(self) -> None:
        while self.pending:
            self.build(*self.pending.pop(0))
