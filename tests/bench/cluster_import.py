#!/usr/bin/env python3
"""Measures what an import into the cluster of `make cluster` costs, and prints a Markdown table.

    tests/bench/cluster_import.py target/dist/ax REPOSITORY [--port 7080] [--pushes] [--json]

The cluster is started in a temporary directory, and is stopped when all text and definitions are searchable.
With --pushes, a second repository receives pushes during the import, and their latency is reported too.
"""

import argparse
import math
import os
import random
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from builds import IMPORT_DEADLINE_SECONDS, cpu_seconds, get
from imports import POLL_SECONDS, Figures, anonymous_bytes, counter, print_figures, progress
from scaling import bare_git

SCRIPT = Path(__file__).resolve().parents[1] / "cluster" / "cluster.sh"
BACKENDS = ("etcd", "kafka", "s3", "haproxy")
# These offsets from the balancer's port are set in cluster.sh.
QUERY_NODE = 10_009
INDEXERS = (10_007, 10_008)
PUSHED_WORD = "pushed_during_the_import"
PUSH_TARGET_SECONDS = 2
PUSH_DEADLINE_SECONDS = 300


def measure(binary: str, repository: str, port: int, home: Path) -> Figures:
    pids = {file.name: int(file.read_text()) for file in (home / "pids").iterdir()}
    roles = {name: pid for name, pid in pids.items() if name not in BACKENDS}
    before = {name: cpu_seconds(pid) for name, pid in pids.items()}
    peaks = dict.fromkeys(roles, 0)
    figures: Figures = {}
    peak_segments = 0
    started = time.monotonic()
    server = {**os.environ, "AX_SERVER": f"http://127.0.0.1:{port}"}
    subprocess.run([binary, "repos", "add", repository], env=server, stdout=sys.stderr, check=True)
    while "all definitions, s" not in figures:
        if time.monotonic() - started > IMPORT_DEADLINE_SECONDS:
            sys.exit("the cluster did not finish the import")
        time.sleep(POLL_SECONDS)
        shards, reached = progress(f"127.0.0.1:{port + QUERY_NODE}")
        for milestone in reached:
            if f"{milestone}, s" not in figures:
                figures[f"{milestone}, s"] = time.monotonic() - started
                if milestone == "all text":
                    used_so_far = (cpu_seconds(pid) - before[name] for name, pid in roles.items())
                    figures["all roles until all text, CPU-s"] = sum(used_so_far)
                print(f"{milestone} after {figures[f'{milestone}, s']:.0f} s", file=sys.stderr)
        peaks = {name: max(peaks[name], anonymous_bytes(pid)) for name, pid in roles.items()}
        peak_segments = max(peak_segments, sum(shard["num_segments"] for shard in shards))
    used = {name: cpu_seconds(pid) - before[name] for name, pid in sorted(pids.items())}
    text = sum(shard["text_bytes"] for shard in shards)
    written = sum(counter(f"127.0.0.1:{port + offset}", "ax_store_uploaded_bytes_total") for offset in INDEXERS)
    return figures | {
        "text, MB": text / 1e6,
        "manifests": sum(shard["manifest_version"] for shard in shards),
        "segments, peak": peak_segments,
        **{f"{name}, CPU-s": seconds for name, seconds in used.items()},
        "all roles, CPU-s": sum(used[name] for name in roles),
        "all processes, CPU-s": sum(used.values()),
        "segment bytes written, per byte of text": written / text,
        **{f"{name}, peak anonymous memory, MB": peak / 1e6 for name, peak in sorted(peaks.items())},
    }


def push(repository: Path, number: int, port: int) -> float:
    """Commits a file, and returns the time until a search finds it."""
    bare_git.commit(repository, [(f"{number}.txt", f"{PUSHED_WORD}\n".encode())])
    started, search = time.monotonic(), f"/api/v1/search?q={PUSHED_WORD}+repo:%5Epushes%24&count=true&all=true"
    while get(f"127.0.0.1:{port}", search)["summary"]["num_files"] < number:
        if time.monotonic() - started > PUSH_DEADLINE_SECONDS:
            sys.exit("a push did not become searchable")
        time.sleep(0.05)
    return time.monotonic() - started


def measure_with_pushes(binary: str, repository: str, port: int, home: Path) -> Figures:
    pushes, has_ended = home / "pushes.git", threading.Event()
    bare_git.create(pushes)
    add = [binary, "repos", "add", str(pushes), "--name", "pushes", "--server", f"http://127.0.0.1:{port}"]
    subprocess.run(add, stdout=sys.stderr, check=True)
    push(pushes, 1, port)

    def keep_pushing() -> list[float]:
        seconds: list[float] = []
        # Random pauses keep the pushes out of step with the server's timers.
        while not has_ended.wait(random.uniform(0.5, 1.5)) or not seconds:
            seconds.append(push(pushes, len(seconds) + 2, port))
            if seconds[-1] > PUSH_TARGET_SECONDS:
                print(f"a push took {seconds[-1]:.1f} s", file=sys.stderr)
        return sorted(seconds)

    with ThreadPoolExecutor() as pool:
        pushing = pool.submit(keep_pushing)
        try:
            figures = measure(binary, repository, port, home)
        finally:
            has_ended.set()
    seconds = pushing.result()
    del figures["first results, s"]  # the pushed files would count as results
    ranks = {f"push until searchable, p{rank}, s": math.ceil(len(seconds) * rank / 100) for rank in (50, 99)}
    return figures | {"pushes": len(seconds)} | {name: seconds[rank - 1] for name, rank in ranks.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", metavar="AX", type=os.path.abspath)
    parser.add_argument("repository", type=os.path.abspath, help="a git repository or a folder")
    parser.add_argument("--port", type=int, default=7080, help="port of the cluster's balancer (default: %(default)s)")
    parser.add_argument("--pushes", action="store_true", help="also measure push latency during the import")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    if not os.path.isdir(options.repository):
        parser.error(f"{options.repository} is not a directory")
    with tempfile.TemporaryDirectory() as home:
        settings = {**os.environ, "AX_BIN": options.binary, "AX_CLUSTER": home, "AX_CLUSTER_PORT": str(options.port)}
        try:
            subprocess.run([SCRIPT, "up"], env=settings, stdout=sys.stderr, check=True)
            run = measure_with_pushes if options.pushes else measure
            figures = run(options.binary, options.repository, options.port, Path(home))
        finally:
            subprocess.run([SCRIPT, "down"], env=settings, check=False)
    print_figures(figures, as_json=options.json)


if __name__ == "__main__":
    main()
