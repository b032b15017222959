#!/usr/bin/env python3
"""Measures what operators do to a cluster: a rollout, a new generation, a restore.

    tests/bench/operations.py AX rollout [--requests 1000000] [--rate 1000] [--rolls 20]
    tests/bench/operations.py AX generation restore --corpus FOLDER [--mbit 400]

The cluster is that of `make cluster`, in a network namespace of its own. So it needs root.
"""

import argparse
import json
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[1]
FRONT = 7080
PORTS = {
    "query-1": 17089, "query-2": 17091, "indexer-1": 17087, "indexer-2": 17088, "ingest": 17093, "coordinator": 17086
}
BACKUP = "s3://automatosx/backup"


def run(*command: object) -> str:
    return subprocess.check_output([str(word) for word in command], text=True)


def get(path: str, port: int = FRONT) -> bytes:
    """The body of an answer; empty if there is none, or an error."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=60) as answer:
            return bytes(answer.read())
    except OSError:
        return b""


def count(query: str, port: int = FRONT) -> int | None:
    """The number of matching files, if the answer is complete."""
    summary = json.loads(get(f"/api/v1/search?count=true&all=true&q={query}", port) or "{}").get("summary")
    return int(summary["num_files"]) if summary and not summary["partial"] else None


def until(what: str, holds: Callable[[], object], pause: float = 0.02) -> float:
    """Waits, and returns the seconds that it took."""
    began = time.monotonic()
    while not holds():
        if time.monotonic() - began > 1800:
            sys.exit(f"not within 30 minutes: {what}")
        time.sleep(pause)
    return time.monotonic() - began


def is_built() -> bool:
    newest = json.loads(get("/api/v1/generations"))["generations"][-1]
    return bool(newest["shards_begun"] == newest["shards"] and newest["lag"] < 100 and not newest["unparsed_bytes"])


def spread(seconds: list[float]) -> str:
    return f"{len(seconds)} times, median {statistics.median(seconds):.2f} s, at most {max(seconds):.2f} s"


class Bench:
    def __init__(self, args: argparse.Namespace, home: Path) -> None:
        self.args, self.home, self.num_pushes = args, home, 0
        self.random = random.Random(1)

    def ax(self, *words: object) -> str:
        return run(self.args.ax, *words)

    def cluster(self, *words: str) -> None:
        run(TESTS / "cluster/cluster.sh", *words)

    def end(self, how: str, name: str) -> None:
        process = Path("/proc", (self.home / "pids" / name).read_text().strip())
        self.cluster(how, name)
        until(f"{name} ends", lambda: not process.exists())

    def start(self, name: str) -> None:
        self.cluster("start", name)
        until(f"{name} is ready", lambda: get("/readyz", PORTS.get(name, FRONT)), 0.1)

    def set_up(self) -> None:
        self.cluster("up")
        # Retries of the load balancer would hide failures.
        config = self.home / "haproxy.cfg"
        config.write_text(config.read_text().replace("retries 3", "retries 0"))
        self.end("kill", "haproxy")
        self.start("haproxy")
        run("git", "init", "-q", "-b", "main", self.home / "pushes")
        self.commit()
        for source in [self.home / "pushes", *self.args.corpus]:
            self.ax("repos", "add", source, "--wait")
        until("all is indexed", is_built, 1)

    def commit(self) -> str:
        self.num_pushes += 1
        word, repo = f"pushed{self.num_pushes}word", self.home / "pushes"
        for number in range(10):
            (repo / f"{self.num_pushes}-{number}.txt").write_text(f"{word} {number}\n")
        run("git", "-C", repo, "add", ".")
        run("git", "-C", repo, "-c", "user.name=bench", "-c", "user.email=bench@example.org", "commit", "-qm", word)
        return word

    def push(self) -> float:
        """The seconds from a commit until its ten files are found."""
        time.sleep(self.random.uniform(0, 1))
        word = self.commit()
        return until("a push is found", lambda: count(word) == 10)

    def under_load(self, name: str, rounds: int, step: Callable[[str], None]) -> Any:
        """Takes a step for each role in each round, and pushes. The steps are spread over an open loop."""
        seconds = self.args.requests / self.args.rate / self.args.rolls * rounds
        workload, result = self.home / "load.toml", self.home / "load.json"
        workload.write_text(
            f'name = "{name}"\ntarget.url = "http://127.0.0.1:{FRONT}"\nqueries = [{{list = ["pushed1word"], limit = 1}}]\n'
            f'load = {{loop = "open", rate = {self.args.rate}, duration = "{seconds:.0f}s", clients = 1024}}\n'
        )
        cache = json.dumps(self.args.cache)
        command = [self.args.ax, "perf", "run", workload, "--json", result, "--set", f"load.cache={cache}"]
        load, began = subprocess.Popen(command, stdout=subprocess.DEVNULL), time.monotonic() + 2
        try:
            for number, role in enumerate([*PORTS] * rounds):
                time.sleep(max(0, began + number * seconds / rounds / len(PORTS) - time.monotonic()))
                step(role)
                self.push()
            if load.poll() is not None:
                sys.exit("the load ended before the last restart: ask for more --requests, or fewer --rolls")
            load.wait()
        finally:
            load.kill()
        figures = json.loads(result.read_text())["overall"]
        p50, p99, most = (figures["latency"][key] / 1000 for key in ["p50", "p99", "max"])
        print(f"{name}: {figures['asked']:,} requests, failed {figures['errors'] or 0}, partial {figures['partial']};",
              f"p50 {p50:.1f} ms, p99 {p99:.1f} ms, at most {most:.0f} ms")
        return p99

    def rollout(self) -> None:
        def restart(name: str) -> None:
            self.end("stop", name)
            self.start(name)

        quiet = self.under_load("quiet", 2, lambda _: None)
        print(f"p99 over that of the quiet run: {self.under_load('rolling', self.args.rolls, restart) / quiet:.2f}")

    def generation(self) -> None:
        print("a push is found, as usual:", spread([self.push() for _ in range(40)]))
        self.ax("generation", "start", "--shards", 8)
        times: list[float] = []

        def push_until_built() -> bool:
            times.append(self.push())
            return is_built()

        built = until("it is built", push_until_built)
        print(f"while 8 shards are built from 4, in {built:.0f} s:", spread(times))
        print("while both follow the stream:", spread([self.push() for _ in range(40)]))
        for action, served in [("switch", 2), ("back", 1)]:
            self.push()  # the generation that is not served still has it to build
            began = time.monotonic()
            self.ax("generation", action)
            self.wait_until_served(served)
            print(f"`ax generation {action}`, until both query nodes serve it: {time.monotonic() - began:.2f} s")
        self.ax("generation", "drop")
        print("as usual again:", spread([self.push() for _ in range(30)]))
        self.ax("generation", "start", "--shards", 8, "--from-segments")
        times.clear()
        built = until("it is built", push_until_built)
        print(f"while they are built from the old segments, in {built:.0f} s:", spread(times))
        print(self.ax("generation", "compare"), end="")
        self.ax("generation", "drop")

    def wait_until_served(self, generation: int) -> None:
        nodes = [PORTS["query-1"], PORTS["query-2"]]
        until("the switch", lambda: {json.loads(get("/api/v1/status", at))["generation"] for at in nodes} == {generation})

    def restore(self) -> None:
        files, config = count("repo:*"), self.home / "ax.toml"
        self.ax("snapshot", "create", "last", "--to", BACKUP)
        for name in [*PORTS, "etcd", "kafka"]:
            self.end("kill", name)
            shutil.rmtree(self.home / "data" / name, ignore_errors=True)
        size = sum(file.stat().st_size for file in (self.home / "data/s3/buckets/automatosx/backup").rglob("*.seg"))
        run(*f"tc qdisc add dev lo root tbf rate {self.args.mbit}mbit burst 512kb latency 50ms".split())
        os.environ["AX_STORE__URL"] = BACKUP
        began = time.monotonic()
        self.ax("restore", "last", "--from", BACKUP, "--into", BACKUP, "--config", config)
        restored = time.monotonic() - began
        self.cluster("start", "query-1")
        loaded = until("all is found", lambda: count("repo:*", PORTS["query-1"]) == files)
        print(f"`ax restore`: {restored:.2f} s; from a node's start to an answer with all {files:,} files: {loaded:.2f} s")
        print(f"that is {size / 1e6:.0f} MB at {size * 8 / 1e6 / loaded / self.args.mbit:.0%} of {self.args.mbit} Mbit/s")


def main() -> None:
    parts = {"rollout": Bench.rollout, "generation": Bench.generation, "restore": Bench.restore}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("ax", type=os.path.abspath)
    parser.add_argument("parts", nargs="+", choices=parts)
    parser.add_argument("--corpus", nargs="*", default=[], type=os.path.abspath)
    for name, default in [("--requests", 1_000_000), ("--rate", 1000), ("--rolls", 20), ("--mbit", 400)]:
        parser.add_argument(name, type=int, default=default)
    parser.add_argument("--cache", action="store_true", help="let leaves answer from their result caches")
    parser.add_argument("--unshared", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not args.unshared:
        run(TESTS / "servers/install.sh", "etcd", "kafka", "s3", "haproxy")
        os.execvp("unshare", ["unshare", "--net", sys.executable, "-u", *sys.argv, "--unshared"])
    run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory() as home:
        os.environ.update(AX_BIN=args.ax, AX_CLUSTER=home, AX_CLUSTER_PORT=str(FRONT), AX_STORE__OTHERS=BACKUP)
        os.environ.update(AX_SERVER=f"http://127.0.0.1:{FRONT}", AX_TELEMETRY__LOG_FILTER="warn", no_proxy="*")
        bench = Bench(args, Path(home))
        try:
            bench.set_up()
            for name, part in parts.items():
                if name in args.parts:
                    part(bench)
        finally:
            bench.cluster("down")


if __name__ == "__main__":
    main()
