#!/usr/bin/env python3
"""Measures what an import into a standalone server costs, and prints a Markdown table.

    tests/bench/imports.py target/dist/ax REPOSITORY [--zoekt ZOEKT_INDEX] [--data NEW] [--json]

The server imports the repository into a new data directory, and then runs for another minute, so that merges and
garbage collection are included. With --zoekt, Zoekt then indexes the same folder, with and without ctags.
"""

import argparse
import contextlib
import json
import os
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

from builds import IMPORT_DEADLINE_SECONDS, cpu_seconds, get

POLL_SECONDS = 0.5
REST_SECONDS = 60
# Without these limits, Zoekt skips large files.
ZOEKT_WHOLE_TEXT = ["-file_limit", "100000000", "-max_trigram_count", "10000000"]

Figures = dict[str, float]


def disk_bytes(folder: str) -> int:
    """Returns the space that a folder occupies. Hard links count once."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                found = os.lstat(os.path.join(parent, name))
                sizes[found.st_ino] = found.st_blocks * 512
    return sum(sizes.values())


def anonymous_bytes(pid: int) -> int:
    found = re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) * 1024 if found else 0


def counter(address: str, name: str) -> float:
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=60) as response:
        lines = response.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith(name))


def progress(address: str) -> tuple[list[dict[str, int]], list[str]]:
    """Returns the open shards, and the milestones that the import has reached."""
    try:
        repositories = get(address, "/api/v1/repos")["repositories"]
        shards = [shard["here"] for shard in get(address, "/api/v1/status")["shards"] if shard["here"]]
    except OSError:
        return [], []
    reached = ["first results"] if any(shard["live_docs"] for shard in shards) else []
    if reached and all(repository["state"] == "indexed" for repository in repositories):
        reached.append("all text")
        if not any(shard["num_unparsed"] for shard in shards):
            reached.append("all definitions")
    return shards, reached


def watch(pid: int, address: str, data: str) -> Figures:
    figures: Figures = {}
    started, peak_disk, peak_memory, peak_segments = time.monotonic(), 0, 0, 0
    while (seconds := time.monotonic() - started) < figures.get("all definitions, s", seconds) + REST_SECONDS:
        if seconds > IMPORT_DEADLINE_SECONDS or os.waitpid(pid, os.WNOHANG)[0]:
            sys.exit("the server did not finish the import")
        shards, reached = progress(address)
        for milestone in reached:
            if f"{milestone}, s" not in figures:
                print(f"{milestone} after {seconds:.0f} s", file=sys.stderr)
                figures |= {f"{milestone}, s": seconds, f"{milestone}, CPU-s": cpu_seconds(pid)}
        peak_disk, peak_memory = max(peak_disk, disk_bytes(data)), max(peak_memory, anonymous_bytes(pid))
        peak_segments = max(peak_segments, sum(shard["num_segments"] for shard in shards))
        time.sleep(POLL_SECONDS)
    text = sum(shard["text_bytes"] for shard in shards)
    return figures | {
        "total, CPU-s": cpu_seconds(pid),
        "text, MB": text / 1e6,
        "manifests": sum(shard["manifest_version"] for shard in shards),
        "segments, peak": peak_segments,
        "segments, afterwards": sum(shard["num_segments"] for shard in shards),
        "segment bytes written, per byte of text": counter(address, "ax_store_uploaded_bytes_total") / text,
        "anonymous memory, peak, MB": peak_memory / 1e6,
        "data directory, peak, per byte of text": peak_disk / text,
        "data directory, afterwards, per byte of text": disk_bytes(data) / text,
    }


def measure_ax(binary: str, repository: str, kept_data: str | None) -> Figures:
    with socket.create_server(("127.0.0.1", 0)) as unused:
        address = f"127.0.0.1:{unused.getsockname()[1]}"
    with contextlib.nullcontext(kept_data) if kept_data else tempfile.TemporaryDirectory() as data:
        command = [binary, "serve", "--data", data, "--listen", address, "--repo", f"corpus={repository}"]
        process = subprocess.Popen(command, env={**os.environ, "AX_TELEMETRY__LOG_FILTER": "warn"}, stdout=sys.stderr)
        try:
            return watch(process.pid, address, data)
        finally:
            process.terminate()
            process.wait()


def measure_zoekt(binary: str, repository: str, flag: str) -> float:
    """Returns the CPU time of an import."""
    print(f"importing with Zoekt and {flag}", file=sys.stderr)
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    with tempfile.TemporaryDirectory() as index:
        subprocess.run([binary, "-index", index, flag, *ZOEKT_WHOLE_TEXT, repository], check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def print_figures(figures: Figures, *, as_json: bool) -> None:
    if as_json:
        print(json.dumps(figures, indent=2))
        return
    print("| measure | result |\n|---|---|")
    for name, value in figures.items():
        print(f"| {name} | {value:.{2 if value < 10 and isinstance(value, float) else 0}f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", metavar="AX")
    parser.add_argument("repository", help="a git repository or a folder")
    parser.add_argument("--zoekt", metavar="ZOEKT_INDEX", help="the zoekt-index program")
    parser.add_argument("--data", metavar="NEW", help="import into this new directory, and keep it for search benchmarks")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    if options.data and os.path.exists(options.data):
        parser.error(f"--data {options.data} already exists; name a new directory")
    figures = measure_ax(options.binary, options.repository, options.data)
    if options.zoekt:
        for name, flag, ours in (("with", "-require_ctags", "total"), ("without", "-disable_ctags", "all text")):
            theirs = figures[f"Zoekt {name} ctags, CPU-s"] = measure_zoekt(options.zoekt, options.repository, flag)
            figures[f"{ours}, relative to Zoekt {name} ctags"] = figures[f"{ours}, CPU-s"] / theirs
    print_figures(figures, as_json=options.json)


if __name__ == "__main__":
    main()
