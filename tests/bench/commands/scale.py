"""Measure how ax scales with the amount of text and the number of repositories.

    tests/bench/bench.py scale target/dist/ax
    tests/bench/bench.py scale target/dist/ax --source ~/src/linux --repositories 1000 --only standalone
    tests/bench/bench.py scale target/dist/ax --only fan-out --sizes tenth --shards 4 64 --nodes 1 4

The corpus consists of Debian source packages, split into git repositories. It is cached for later runs.
The part `standalone` grows one server to a tenth, a third and the full size, and measures it at each size.
The part `fan-out` grows one cluster in the same way, and measures CPU time per query. It imports with the smallest
number of shards, and builds the larger numbers with `ax generation start --from-segments`.
The part `organisation` runs only if you select it. It generates 100,000 small repositories instead of using the corpus,
and compares the cost of single requests to a cluster at a tenth of that size and at the full size.
"""

import argparse
import math
import shutil
from pathlib import Path

from harness import debian
from harness.arguments import absolute_path, directory, positive_integer
from harness.console import BenchmarkError, say
from harness.deployment import Deployment
from harness.report import Report
from harness.workspace import default_cache, require_space, temporary_directory
from scaling import stages
from scaling.corpus import Corpus, DebianCorpus, LocalCorpus
from scaling.fan_out import Cluster, Grid
from scaling.generated import TEAM_SIZE
from scaling.organisation import Organisation
from scaling.standalone import Effort, Standalone

DEFAULT_GIGABYTES = 10
# Estimates of the peak disk usage, per byte of text. A cluster has a store, Kafka's log, and caches of two generations.
DISK_PER_BYTE = {"corpus": 0.35, "standalone": 3.0, "fan-out": 6.0}
DISK_PER_REPOSITORY = 50_000
DISK_PER_GENERATED_REPOSITORY = 150_000


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", choices=["corpus", "standalone", "fan-out", "organisation"], help="run one part")

    add = parser.add_argument_group("corpus").add_argument
    add("--source", metavar="DIR", type=directory, nargs="+", action="extend",
        help="split these source trees instead of Debian packages")
    add("--repositories", metavar="N", type=positive_integer,
        help="number of repositories (default: 10,000, or 100,000 for the organisation)")
    add("--gigabytes", metavar="GB", type=float,
        help=f"amount of text (default: {DEFAULT_GIGABYTES}, or all text of --source)")
    add("--packages", metavar="NAME", nargs="+", default=debian.PACKAGES,
        help=f"source packages of Debian {debian.SUITE}, used in order until there is enough text")
    add("--mirror", metavar="URL", default=debian.MIRROR, help="Debian mirror (default: %(default)s)")
    add("--cache", metavar="DIR", type=absolute_path, default=default_cache() / "scale",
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
    add("--readers", metavar="N", type=positive_integer, default=1000,
        help="number of readers with different permissions in the organisation (default: %(default)s)")
    add("--pushes", metavar="N", type=positive_integer, default=20,
        help="number of pushes at each size (default: %(default)s)")
    add("--idle-seconds", metavar="N", type=positive_integer, default=60,
        help="how long to measure idle CPU; disk usage is measured afterwards (default: %(default)s)")


def check_options(options: argparse.Namespace) -> None:
    if options.gigabytes is not None and not 1e-6 <= options.gigabytes < math.inf:
        raise BenchmarkError(f"--gigabytes must be a positive number, not {options.gigabytes}")
    if options.repositories < 10:
        raise BenchmarkError("--repositories must be at least 10")
    if any(count % min(options.shards) for count in options.shards):
        raise BenchmarkError(f"each number in --shards must be a multiple of the smallest, {min(options.shards)}")
    for program in ("git", "rg", "setpriv"):
        if not shutil.which(program):
            raise BenchmarkError(f"{program} is not installed; run `tests/servers/install.sh tools`")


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


def measure_parts(options: argparse.Namespace, plan: list[stages.Stage], scratch: Path, report: Report) -> None:
    if "standalone" in options.parts:
        with Deployment(options.binary, options.env, scratch) as deployment:
            server = Standalone(deployment, Effort(options.rounds, options.pushes, options.idle_seconds), report)
            for stage in plan:
                server.measure(stage)
    if "fan-out" in options.parts:
        grid = Grid(sorted(set(options.shards)), sorted(set(options.nodes)), options.rounds)
        with Deployment(options.binary, options.env, scratch) as deployment:
            if options.no_symbols:
                deployment.settings["AX_INDEXER__SYMBOLS"] = "false"
            cluster = Cluster(deployment, grid.shard_counts[0])
            for stage in plan:
                cluster.measure(stage, grid, report)


def measure_organisation(options: argparse.Namespace, report: Report) -> None:
    if options.repositories % (10 * TEAM_SIZE):
        raise BenchmarkError(f"--repositories must be a multiple of {10 * TEAM_SIZE:,} for the organisation")
    # Ingest uses half of the watches, and needs two for each repository.
    if int(Path("/proc/sys/fs/inotify/max_user_watches").read_text()) < (wanted := 5 * options.repositories):
        report.notes.append(f"ingest has to poll some repositories, because fs.inotify.max_user_watches is below {wanted:,}")
        say(f"warning: {report.notes[-1]}")
    with temporary_directory(options.cache) as scratch, Deployment(options.binary, options.env, scratch) as deployment:
        require_space(scratch, options.repositories * DISK_PER_GENERATED_REPOSITORY, "the organisation")
        organisation = Organisation(deployment, (options.readers, options.pushes, options.idle_seconds), report)
        for size in (options.repositories // 10, options.repositories):
            organisation.measure(size)
        organisation.add_ratios()


def measure(options: argparse.Namespace, report: Report) -> None:
    options.repositories = options.repositories or (100_000 if options.only == "organisation" else 10_000)
    check_options(options)
    if options.only == "organisation":
        measure_organisation(options, report)
        return
    options.parts = [options.only] if options.only else ["standalone", "fan-out"]
    with temporary_directory(options.cache) as scratch:
        corpus = prepare_corpus(options, scratch)
        report.notes.append(f"the corpus has {corpus.describe()}, in {corpus.directory}")
        measure_parts(options, stages.plan(corpus, options.sizes), scratch, report)
