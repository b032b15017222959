#!/usr/bin/env python3
"""Measures how ax scales with the amount of text and the number of repositories, and prints Markdown tables.

    tests/bench/scale.py target/dist/ax
    tests/bench/scale.py target/dist/ax --source ~/src/linux --repositories 1000 --only standalone
    tests/bench/scale.py target/dist/ax --only fan-out --sizes tenth --shards 4 64 --nodes 1 4

The corpus consists of Debian source packages, split into git repositories. It is cached for later runs.
The part `standalone` grows one server to a tenth, a third and the full size, and measures it at each size.
The part `fan-out` grows one cluster in the same way, and measures CPU time per query. It imports with the smallest
number of shards, and builds the larger numbers with `ax generation start --from-segments`.

Exit status: 0 success, 1 results differ from ripgrep's, 2 error.
"""

import argparse
import math
import os
import shutil
import sys
from pathlib import Path

from scaling import debian, stages
from scaling.console import BenchmarkError, say
from scaling.corpus import Corpus, DebianCorpus, LocalCorpus
from scaling.deployment import Deployment
from scaling.fan_out import Cluster, Grid
from scaling.processes import exit_on_signals, run
from scaling.report import Report
from scaling.standalone import Effort, Standalone
from scaling.workspace import default_cache, require_space, temporary_directory

DEFAULT_GIGABYTES = 10
# Estimates of the peak disk usage, per byte of text. A cluster has a store, Kafka's log, and caches of two generations.
DISK_PER_BYTE = {"corpus": 0.35, "standalone": 3.0, "fan-out": 6.0}
DISK_PER_REPOSITORY = 50_000


def positive_integer(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"`{text}` is not a positive integer")
    return int(text)


def absolute_path(text: str) -> Path:
    return Path(text).expanduser().resolve()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", metavar="AX", type=absolute_path, help="the ax binary")
    parser.add_argument("--json", action="store_true", help="print JSON instead of tables")
    parser.add_argument("--only", choices=["corpus", "standalone", "fan-out"], help="run one part")

    add = parser.add_argument_group("corpus").add_argument
    add("--source", metavar="DIR", type=absolute_path, nargs="+", action="extend",
        help="split these source trees instead of Debian packages")
    add("--repositories", metavar="N", type=positive_integer, default=10_000,
        help="number of repositories (default: %(default)s)")
    add("--gigabytes", metavar="GB", type=float,
        help=f"amount of text (default: {DEFAULT_GIGABYTES}, or all text of --source)")
    add("--packages", metavar="NAME", nargs="+", default=debian.PACKAGES,
        help=f"source packages of Debian {debian.SUITE}, used in order until there is enough text")
    add("--mirror", metavar="URL", default=debian.MIRROR, help="Debian mirror (default: %(default)s)")
    add("--cache", metavar="DIR", type=absolute_path, default=default_cache(),
        help="directory for the corpus and for temporary data (default: %(default)s)")

    add = parser.add_argument_group("measurements").add_argument
    add("--sizes", nargs="+", choices=stages.SIZES, default=list(stages.SIZES), help="sizes to measure (default: all)")
    add("--shards", metavar="N", type=positive_integer, nargs="+", default=[4, 16, 64],
        help="numbers of shards for fan-out, which must be multiples of the smallest (default: 4 16 64)")
    add("--nodes", metavar="N", type=positive_integer, nargs="+", default=[1, 2, 4],
        help="numbers of query nodes for fan-out (default: 1 2 4)")
    add("--no-symbols", action="store_true", help="do not extract symbols for fan-out, which shortens its imports")
    add("--rounds", metavar="N", type=positive_integer, default=5,
        help="number of times to run each query (default: %(default)s)")
    add("--pushes", metavar="N", type=positive_integer, default=20,
        help="number of pushes at each size (default: %(default)s)")
    add("--idle-seconds", metavar="N", type=positive_integer, default=60,
        help="how long to measure idle CPU; disk usage is measured afterwards (default: %(default)s)")

    options = parser.parse_args()
    if not options.binary.is_file() or not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is not an executable file; build it with `make dist`")
    for tree in options.source or []:
        if not tree.is_dir():
            parser.error(f"--source {tree} is not a directory")
    if options.gigabytes is not None and not 1e-6 <= options.gigabytes < math.inf:
        parser.error(f"--gigabytes must be a positive number, not {options.gigabytes}")
    if options.repositories < 10:
        parser.error("--repositories must be at least 10")
    if any(count % min(options.shards) for count in options.shards):
        parser.error(f"each number in --shards must be a multiple of the smallest, {min(options.shards)}")
    for program in ("git", "rg", "setpriv"):
        if not shutil.which(program):
            parser.error(f"{program} is not installed; run `tests/servers/install.sh tools`")
    options.parts = [options.only] if options.only else ["standalone", "fan-out"]
    return options


def check_disk(corpus: Corpus, options: argparse.Namespace) -> None:
    """Checks the space for the whole run before the first download. The parts run one after the other."""
    needed = corpus.missing_bytes * DISK_PER_BYTE["corpus"]
    needed += (corpus.count - len(corpus.repositories)) * DISK_PER_REPOSITORY
    part = max(options.parts, key=lambda name: DISK_PER_BYTE[name])
    if part != "corpus":
        needed += corpus.target_bytes * max(stages.SIZES[size] for size in options.sizes) * DISK_PER_BYTE[part]
    require_space(options.cache, needed, "the corpus" if part == "corpus" else f"the corpus and the {part} part")


def prepare_corpus(options: argparse.Namespace, scratch: Path) -> Corpus:
    if options.source:
        local = LocalCorpus(options.cache, options.source, options.repositories, (options.gigabytes or math.inf) * 1e9)
        check_disk(local, options)
        local.complete()
        return local
    target_bytes = round((options.gigabytes or DEFAULT_GIGABYTES) * 1e9)
    downloaded = DebianCorpus(options.cache, list(dict.fromkeys(options.packages)), options.repositories, target_bytes)
    check_disk(downloaded, options)
    downloaded.complete(debian.Archive(options.cache / "apt", options.mirror), scratch)
    return downloaded


def measure(options: argparse.Namespace, plan: list[stages.Stage], scratch: Path, report: Report) -> None:
    if "standalone" in options.parts:
        with Deployment(options.binary, scratch / "standalone") as deployment:
            server = Standalone(deployment, Effort(options.rounds, options.pushes, options.idle_seconds), report)
            for stage in plan:
                server.measure(stage)
    if "fan-out" in options.parts:
        grid = Grid(sorted(set(options.shards)), sorted(set(options.nodes)), options.rounds)
        with Deployment(options.binary, scratch / "cluster") as deployment:
            if options.no_symbols:
                deployment.settings["AX_INDEXER__SYMBOLS"] = "false"
            cluster = Cluster(deployment, grid.shard_counts[0])
            for stage in plan:
                cluster.measure(stage, grid, report.fan_out)
    report.complete = True


def main() -> int:
    options = parse_options()
    exit_on_signals()
    version = run([options.binary, "--version"]).strip()
    with temporary_directory(options.cache) as scratch:
        corpus = prepare_corpus(options, scratch)
        say(f"the corpus has {corpus.describe()}, in {corpus.directory}")
        report = Report(version, len(os.sched_getaffinity(0)), corpus.describe())
        try:
            measure(options, stages.plan(corpus, options.sizes), scratch, report)
        finally:
            print(report.to_json() if options.json else report.to_markdown(), flush=True)
    return 1 if report.differences else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (BenchmarkError, OSError) as error:
        print(f"scale.py: {error}", file=sys.stderr)
        sys.exit(2)
