#!/usr/bin/env python3
"""Measures the latency and the cost of monitors, and prints a Markdown table.

    tests/bench/monitors.py AX CLONE [--pushes 100] [--monitors 1000] [--json]

Each push moves a branch to the next of the clone's latest commits, and adds a marker file. Three servers index the
same pushes in turn: one without monitors, one with monitors for words from the repository, and one with a history index
and a webhook for the marker. The servers learn of a push by watching the repository.
"""

import argparse
import contextlib
import json
import os
import random
import re
import statistics
import sys
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from queue import Queue

from builds import Server, cpu_seconds, get, serve, wait_until_idle
from history_search import git, index_history
from imports import Figures, print_figures

DEADLINE_SECONDS = 60
deliveries: Queue[float] = Queue()


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        deliveries.put(time.perf_counter())
        self.send_response_only(204)
        self.end_headers()


def add_monitor(server: Server, name: str, query: str, *webhooks: str) -> None:
    body = json.dumps({"name": name, "query": query, "webhooks": webhooks}).encode()
    url = f"http://{server.address}/api/v1/monitors"
    urllib.request.urlopen(urllib.request.Request(url, body, {"content-type": "application/json"})).close()


def wait_for(server: Server, query: str, began: float) -> float:
    while not get(server.address, f"/api/v1/search?count&q={urllib.parse.quote(query)}")["summary"]["num_files"]:
        if time.perf_counter() - began > DEADLINE_SECONDS:
            sys.exit(f"{query} did not become searchable")
        time.sleep(0.02)
    return time.perf_counter() - began


def prepare_pushes(work: str, count: int) -> list[str]:
    """Repeats the latest changes with markers. Returns the commit to start from, and then one commit for each push."""
    base, *later = git(work, "rev-list", "--first-parent", "--reverse", f"-{count + 1}", "HEAD").split()
    git(work, "reset", "--hard", base)
    for number, commit in enumerate(later):
        git(work, "read-tree", "--reset", "-u", commit)
        Path(work, "MARKER").write_text(f"push_marker_{number}_\n")
        git(work, "add", "MARKER")
        git(work, "-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.com", "commit", "-m", "Push")
    return [base, *git(work, "rev-list", "--reverse", f"{base}..").split()]


def push_all(servers: dict[str, Server], folder: str, commits: list[str]) -> Figures:
    times: dict[str, list[float]] = {name: [] for name in [*servers, "webhook"]}
    before = {name: cpu_seconds(server.pid) for name, server in servers.items()}
    for number, commit in enumerate(commits):
        print(f"push {number + 1} of {len(commits)}", file=sys.stderr)
        for name, server in servers.items():
            began = time.perf_counter()
            git(f"{folder}/{name}", "update-ref", "HEAD", commit)
            kind = "type:diff " if name == "history" else ""
            times[name].append(wait_for(server, f"{kind}push_marker_{number}_", began))
        times["webhook"].append(deliveries.get(timeout=DEADLINE_SECONDS) - began)
    figures = {f"{name}: CPU-s": cpu_seconds(server.pid) - before[name] for name, server in servers.items()}
    for name, seconds in times.items():
        figures[f"{name}: median, ms"] = statistics.median(seconds) * 1000
        figures[f"{name}: p99, ms"] = statistics.quantiles(seconds, n=100, method="inclusive")[-1] * 1000
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("clone")
    parser.add_argument("--pushes", type=int, default=100)
    parser.add_argument("--monitors", type=int, default=1000)
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    receiver = HTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    host = os.environ["AX_MONITORS__ALLOWED_HOSTS"] = f"127.0.0.1:{receiver.server_port}"
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        work, servers = f"{folder}/work", {}
        git(".", "clone", "--quiet", "--single-branch", "--no-tags", arguments.clone, work)
        base, *commits = prepare_pushes(work, arguments.pushes)
        for name in ["plain", "monitors", "history"]:
            git(folder, "clone", "--quiet", "--bare", work, name)
            git(f"{folder}/{name}", "update-ref", "HEAD", base)
            servers[name] = stack.enter_context(serve(arguments.binary, f"{folder}/{name}"))
        words = sorted(set(re.findall(r"[A-Za-z_]{8,40}", git(work, "grep", "-hI", "."))))
        for number, word in enumerate(random.Random(1).sample(words, arguments.monitors)):
            add_monitor(servers["monitors"], word, [word, rf"/\b{word}\s*\(/", f"{word} -file:test"][number % 3])
        add_monitor(servers["history"], "marker", "push_marker_", f"http://{host}")
        index_history(arguments.binary, servers["history"], f"{folder}/history", "1000")
        wait_until_idle(servers["monitors"].pid)
        figures = push_all(servers, folder, commits)
        with urllib.request.urlopen(f"http://{servers['monitors'].address}/metrics") as response:
            events = re.findall(r"^ax_ingest_monitor_events_total\S* (\d+)", response.read().decode(), re.MULTILINE)
    print_figures(figures | {"monitors: events": sum(map(int, events))}, as_json=arguments.json)


if __name__ == "__main__":
    main()
