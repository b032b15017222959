#!/usr/bin/env python3
"""Measures what an import into the cluster of `make cluster` costs, and prints a Markdown table.

    tests/bench/cluster_import.py target/dist/ax REPOSITORY [--port 7080] [--json]

The cluster is started in a temporary directory, and is stopped when all text and definitions are searchable.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from builds import IMPORT_DEADLINE_SECONDS, cpu_seconds
from imports import POLL_SECONDS, Figures, anonymous_bytes, counter, print_figures, progress

SCRIPT = Path(__file__).resolve().parents[1] / "cluster" / "cluster.sh"
BACKENDS = ("etcd", "kafka", "s3", "haproxy")
# These offsets from the balancer's port are set in cluster.sh.
QUERY_NODE = 10_009
INDEXERS = (10_007, 10_008)


def measure(binary: str, repository: str, port: int, home: Path) -> Figures:
    pids = {file.name: int(file.read_text()) for file in (home / "pids").iterdir()}
    roles = {name: pid for name, pid in pids.items() if name not in BACKENDS}
    before = {name: cpu_seconds(pid) for name, pid in pids.items()}
    peaks = dict.fromkeys(roles, 0)
    figures: Figures = {}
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
                print(f"{milestone} after {figures[f'{milestone}, s']:.0f} s", file=sys.stderr)
        peaks = {name: max(peaks[name], anonymous_bytes(pid)) for name, pid in roles.items()}
    used = {name: cpu_seconds(pid) - before[name] for name, pid in sorted(pids.items())}
    text = sum(shard["text_bytes"] for shard in shards)
    written = sum(counter(f"127.0.0.1:{port + offset}", "ax_store_uploaded_bytes_total") for offset in INDEXERS)
    return figures | {
        "text, MB": text / 1e6,
        **{f"{name}, CPU-s": seconds for name, seconds in used.items()},
        "all roles, CPU-s": sum(used[name] for name in roles),
        "all processes, CPU-s": sum(used.values()),
        "segment bytes written, per byte of text": written / text,
        **{f"{name}, peak anonymous memory, MB": peak / 1e6 for name, peak in sorted(peaks.items())},
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", metavar="AX", type=os.path.abspath)
    parser.add_argument("repository", type=os.path.abspath, help="a git repository or a folder")
    parser.add_argument("--port", type=int, default=7080, help="port of the cluster's balancer (default: %(default)s)")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    if not os.path.isdir(options.repository):
        parser.error(f"{options.repository} is not a directory")
    with tempfile.TemporaryDirectory() as home:
        settings = {**os.environ, "AX_BIN": options.binary, "AX_CLUSTER": home, "AX_CLUSTER_PORT": str(options.port)}
        try:
            subprocess.run([SCRIPT, "up"], env=settings, stdout=sys.stderr, check=True)
            figures = measure(options.binary, options.repository, options.port, Path(home))
        finally:
            subprocess.run([SCRIPT, "down"], env=settings, check=False)
    print_figures(figures, as_json=options.json)


if __name__ == "__main__":
    main()
