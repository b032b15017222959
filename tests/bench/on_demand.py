#!/usr/bin/env python3
"""Measures query nodes that start with an empty cache and read from a slow S3 server, and prints Markdown tables.

    tests/bench/on_demand.py target/dist/ax DIR [--work WORK] [--latency-ms 20] [--json]

A standalone server imports DIR into versitygw, and is then stopped. Each measurement starts an `ax query` process with
a new data directory, which reaches the bucket through the delaying proxy in slow_s3.py. The benchmark measures:

1. the time from process start to the first complete response;
2. the time to load the whole index;
3. correctness, disk usage and latency with a cache of a quarter of the index, compared with the fully loaded node.

The exit status is 1 if responses differ or a node fails. AX_* variables are passed on to the servers.
"""

import argparse
import contextlib
import http.client
import json
import math
import os
import resource
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.parse
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import zoekt
from builds import IMPORT_DEADLINE_SECONDS, cpu_seconds, get, is_imported
from imports import counter, disk_bytes
from slow_s3 import ACCESS_KEY, BUCKET, SECRET_KEY, ProxyControl, small_get_ms

HERE = Path(__file__).resolve().parent
NUM_SHARDS = 4
MIN_CACHE_BYTES = 64 << 20
# The indexer starts its last merges after 10 s without changes.
SETTLE_SECONDS = 13
NODE_DEADLINE_SECONDS = 300
# Below the 60 s after which `get` gives up, so that a slow search is reported as partial.
QUERY_TIMEOUT = "55s"
POLL_SECONDS = 0.01
QUICK_STRIDE = 40
ROUNDS = 9
RECEIVED = "ax_store_received_bytes_total"
COLD_QUERIES = ["tv_nsec", "struct", "spin_lock irqsave", "lang:c probe remove", r"/mutex_(un)?lock_\w+/"]

Figures = dict[str, float | None]


def log(message: str) -> None:
    print(message, file=sys.stderr, flush=True)


def free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as unused:
        return f"127.0.0.1:{unused.getsockname()[1]}"


@contextlib.contextmanager
def spawn(command: list[str], **options: Any) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a process until the block ends. With setpriv, the process also dies if this script gets SIGKILL."""
    prefix = ["setpriv", "--pdeathsig", "KILL"] if shutil.which("setpriv") else []
    process = subprocess.Popen([*prefix, *command], **{"stdout": sys.stderr, **options})
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def wait_for(goal: str, process: subprocess.Popen[bytes], check: Callable[[], Any], poll: float, limit: float) -> Any:
    """Returns the first true result of `check`. Network and HTTP errors are retried."""
    started, next_log, reason = time.monotonic(), 5.0, ""
    while True:
        try:
            if result := check():
                return result
            reason = ""
        except (OSError, http.client.HTTPException) as error:
            reason = f" ({describe_error(error)})"
        seconds = time.monotonic() - started
        if process.poll() is not None:
            sys.exit(f"the process exited with status {process.returncode} while waiting for {goal}")
        if seconds > limit:
            sys.exit(f"timed out after {seconds:.0f} s waiting for {goal}{reason}")
        if seconds > next_log:
            log(f"  waiting for {goal}: {seconds:.0f} s{reason}")
            next_log = seconds + 10
        time.sleep(poll)


def describe_error(error: Exception) -> str:
    if isinstance(error, urllib.error.HTTPError):
        return f"HTTP {error.code}: {error.read(300).decode(errors='replace')}"
    return str(error)


def ax_environment(endpoint: str, **settings: str) -> dict[str, str]:
    inherited = {name: value for name, value in os.environ.items() if name != "AX_CONFIG"}
    store = {"URL": f"s3://{BUCKET}", "ENDPOINT": f"http://{endpoint}", "ACCESS_KEY": ACCESS_KEY, "SECRET_KEY": SECRET_KEY}
    return {
        "AX_TELEMETRY__LOG_FILTER": "error",
        "AX_CLUSTER__SHARDS": str(NUM_SHARDS),
        **inherited,
        **{f"AX_STORE__{key}": value for key, value in store.items()},
        **settings,
    }


@contextlib.contextmanager
def serve_s3(data: Path) -> Iterator[str]:
    address = free_address()
    (data / "buckets" / BUCKET).mkdir(parents=True, exist_ok=True)
    flags = ["--data", str(data), "--port", address.split(":")[1], "--access-key", ACCESS_KEY, "--secret-key", SECRET_KEY]
    with spawn([str(HERE.parent / "servers" / "s3.sh"), *flags], stdout=subprocess.DEVNULL) as process:

        def is_listening() -> bool:
            socket.create_connection(("127.0.0.1", int(address.split(":")[1]))).close()
            return True

        wait_for("the S3 server", process, is_listening, 0.1, IMPORT_DEADLINE_SECONDS)
        yield address


def import_corpus(binary: str, source: str, endpoint: str, scratch: Path) -> dict[str, Any]:
    """Imports the source, waits for the last merge, and returns a description of the index."""
    log(f"importing {source}")
    address, data = free_address(), scratch / "import"
    command = [binary, "serve", "--data", str(data), "--listen", address, "--repo", f"corpus={source}"]
    with spawn(command, env=ax_environment(endpoint, AX_INGEST__LISTEN=free_address())) as process:

        def open_shards() -> list[dict[str, int]]:
            return [shard["here"] for shard in get(address, "/api/v1/status")["shards"]]

        def settled_shards() -> list[dict[str, int]] | None:
            shards, cpu = open_shards(), cpu_seconds(process.pid)
            time.sleep(SETTLE_SECONDS)
            is_idle = cpu_seconds(process.pid) - cpu < SETTLE_SECONDS / 20
            return shards if is_idle and shards == open_shards() and is_imported(address) else None

        wait_for("text and definitions", process, lambda: is_imported(address), 0.5, IMPORT_DEADLINE_SECONDS)
        log("waiting until merges are idle")
        shards = wait_for("merges", process, settled_shards, 0, IMPORT_DEADLINE_SECONDS)
    shutil.rmtree(data)
    totals = {key: sum(shard[key] for shard in shards) for key in ("text_bytes", "index_bytes", "num_segments")}
    return {"source": source, "binary": binary, **totals}


@dataclass(frozen=True)
class Node:
    address: str
    process: subprocess.Popen[bytes]
    cache: Path
    started: float

    def wait_for(self, goal: str, check: Callable[[], Any], poll: float = POLL_SECONDS) -> Any:
        return wait_for(goal, self.process, check, poll, NODE_DEADLINE_SECONDS)

    def first_complete_response(self, path: str) -> Any:
        def complete_response() -> Any:
            response = get(self.address, path)
            if response["summary"]["partial"]:
                raise OSError(f"partial response: {json.dumps(response['summary']['missing'])[:300]}")
            return response

        return self.wait_for("a complete response", complete_response)


@dataclass(frozen=True)
class Setup:
    binary: str
    proxy: ProxyControl
    scratch: Path

    @contextlib.contextmanager
    def query_node(self, cache_bytes: int) -> Iterator[Node]:
        """Starts a query node with an empty disk. It finds the shards in the bucket, and needs no other role."""
        address = free_address()
        with tempfile.TemporaryDirectory(dir=self.scratch) as data:
            environment = ax_environment(
                self.proxy.address,
                AX_CLUSTER__DATA=data,
                AX_COORDINATION__BACKEND="embedded",
                AX_QUERY__LISTEN=address,
                AX_QUERY__LOCAL_ONLY="true",
                AX_QUERY__CACHE_BYTES=str(cache_bytes),
                # No ingest process is running, which must not make responses stale or partial.
                AX_QUERY__INGEST_GRACE_SECONDS="86400",
            )
            started = time.monotonic()
            with spawn([self.binary, "query"], env=environment) as process:
                yield Node(address, process, Path(data) / "query", started)


def api_path(route: str, **parameters: str) -> str:
    return f"/api/v1/{route}?{urllib.parse.urlencode(parameters)}"


def search_path(query: str, **parameters: str) -> str:
    return api_path("search", q=query, cache="false", timeout=QUERY_TIMEOUT, **parameters)


def normalize(response: dict[str, Any]) -> dict[str, Any]:
    """Removes the fields that depend on the node or on timing."""
    result = {key: value for key, value in response.items() if key not in ("summary", "stale", "shard")}
    if summary := response.get("summary"):
        # With `more`, the totals are lower bounds, which depend on when each shard stopped searching.
        totals = [] if summary["more"] else ["num_files", "num_lines"]
        result["summary"] = {key: summary.get(key) for key in ["partial", "missing", "more", "version", *totals]}
    return result


def first_difference(expected: Any, actual: Any, location: str = "response") -> str | None:
    if isinstance(expected, dict) and isinstance(actual, dict):
        keys = sorted(expected.keys() | actual.keys(), key=lambda key: (key != "summary", key))
        children = [(expected.get(key), actual.get(key), f"{location}.{key}") for key in keys]
    elif isinstance(expected, list) and isinstance(actual, list) and len(expected) == len(actual):
        children = [(item, actual[index], f"{location}[{index}]") for index, item in enumerate(expected)]
    elif isinstance(expected, float) and isinstance(actual, float) and math.isclose(expected, actual, rel_tol=1e-4):
        return None  # Scores include the age of the file, which changes between two requests.
    else:
        return None if expected == actual else f"{location}: expected {expected!r:.200}, got {actual!r:.200}"
    return next(filter(None, (first_difference(*child) for child in children)), None)


def fetch(node: Node, path: str) -> Any:
    try:
        return get(node.address, path)
    except (OSError, http.client.HTTPException) as error:
        return {"error": describe_error(error)}


def check_response(loaded: Node, path: str, actual: Any, differences: list[str]) -> None:
    expected = fetch(loaded, path)
    if "error" in expected or expected.get("summary", {}).get("partial"):
        sys.exit(f"the fully loaded node failed on {path}: {expected.get('error') or expected['summary']['missing']}")
    if difference := actual.get("error") or first_difference(normalize(expected), normalize(actual)):
        differences.append(f"{path}: {difference}")
        log(f"DIFFERENT: {differences[-1]}")


def comparison_paths(loaded: Node, queries: list[str]) -> dict[str, list[str]]:
    names = [query for query in queries if query.isidentifier()][::6]
    files = get(loaded.address, search_path("file:.", limit="200"))["files"][::20]
    return {
        "first pages": [search_path(query) for query in queries],
        "counts": [search_path(query, count="true") for query in queries[::3]],
        "symbol lookups": [api_path("symbols", q=name, timeout=QUERY_TIMEOUT) for name in names],
        "references": [api_path("references", symbol=name, limit="10", timeout=QUERY_TIMEOUT) for name in names],
        "file reads": [api_path("file", repo=file["repo"], path=file["path"]) for file in files],
    }


def measure_cold_start(setup: Setup, query: str, cache_bytes: int) -> tuple[Figures, Any]:
    requests_before, bytes_before = setup.proxy.traffic()
    with setup.query_node(cache_bytes) as node:
        response = node.first_complete_response(search_path(query))
        seconds = time.monotonic() - node.started
        num_requests, num_bytes = setup.proxy.traffic()
        figures: Figures = {
            "first complete response, s": seconds,
            "node CPU-s": cpu_seconds(node.process.pid),
            "received, MB": counter(node.address, RECEIVED) / 1e6,
            "through the proxy, MB": (num_bytes - bytes_before) / 1e6,
            "S3 requests": num_requests - requests_before,
            "files": len(response["files"]),
        }
    log(f"cold start with `{query}`: {seconds:.2f} s")
    return figures, response


def measure_full_load(node: Node, index_bytes: int) -> Figures:
    def is_loaded() -> bool:
        is_cached = counter(node.address, "ax_query_cache_bytes") >= index_bytes
        return is_cached and not counter(node.address, "ax_query_on_demand_segments")

    node.wait_for("the whole index to be cached", is_loaded, 0.05)
    node.first_complete_response(search_path(COLD_QUERIES[0]))
    return {
        "full load, s": time.monotonic() - node.started,
        "full load, node CPU-s": cpu_seconds(node.process.pid),
        "full load, received, MB": counter(node.address, RECEIVED) / 1e6,
    }


@contextlib.contextmanager
def sample_disk(folder: Path, samples: list[int]) -> Iterator[None]:
    stop = threading.Event()

    def sample() -> None:
        while not stop.wait(2 * POLL_SECONDS):
            samples.append(disk_bytes(str(folder)))

    thread = threading.Thread(target=sample, daemon=True)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
        samples.append(disk_bytes(str(folder)))


def largest_cached_prefix(node: Node, queries: list[str]) -> int:
    """Finds a long prefix of the queries that can be repeated without reading from the store."""

    def fits(length: int) -> bool:
        # The first pass fills the cache. The third allows for late prefetches, and for eviction that is not exactly LRU.
        for _ in range(3):
            before = counter(node.address, RECEIVED)
            for query in queries[:length]:
                fetch(node, search_path(query))
            if not (received := counter(node.address, RECEIVED) - before):
                break
        log(f"  repeating {length} queries receives {received / 1e6:.2f} MB")
        return not received

    # A workload that does not fit is slow, so approach the limit from below.
    low = 0
    while low < len(queries) and fits(longer := min(low + 1 + low // 2, len(queries))):
        low = longer
    # The last attempt has evicted parts of this workload, so load it again.
    while low and not fits(low):
        low -= 1
    return low


def measure_latency(small: Node, loaded: Node, queries: list[str]) -> Figures:
    """Sends each query to both nodes in turn, and compares the medians of the rounds."""
    client, before = zoekt.Client(), counter(small.address, RECEIVED)
    times: dict[Node, list[list[float]]] = {node: [[] for _ in queries] for node in (small, loaded)}
    for number in range(ROUNDS):
        for index, query in enumerate(queries):
            for node in (small, loaded) if (number + index) % 2 else (loaded, small):
                times[node][index].append(client.ask(zoekt.Request(node.address, "GET", search_path(query)))[0])
    small_ms, loaded_ms = ([1000 * statistics.median(rounds) for rounds in times[node]] for node in (small, loaded))
    ratios = [ours / theirs for ours, theirs in zip(small_ms, loaded_ms, strict=True)]
    log(f"  highest ratio: `{queries[ratios.index(max(ratios))]}`")
    return {
        "repeated workload, small cache, mean, ms": statistics.mean(small_ms),
        "repeated workload, fully loaded, mean, ms": statistics.mean(loaded_ms),
        "repeated workload, ratio, total time": sum(small_ms) / sum(loaded_ms),
        "repeated workload, ratio, geometric mean": statistics.geometric_mean(ratios),
        "repeated workload, ratio, worst query": max(ratios),
        "repeated workload, received while timed, MB": (counter(small.address, RECEIVED) - before) / 1e6,
    }


def measure_small_cache(setup: Setup, loaded: Node, cache_bytes: int, stride: int, differences: list[str]) -> Figures:
    queries = zoekt.all_queries()
    paths = {kind: group[::stride] for kind, group in comparison_paths(loaded, queries).items()}
    samples: list[int] = []
    log(f"starting a node with a cache of {cache_bytes / 1e6:.0f} MB")
    with setup.query_node(cache_bytes) as small:
        with sample_disk(small.cache, samples):
            small.first_complete_response(search_path(COLD_QUERIES[0]))
            first_seconds = time.monotonic() - small.started
            for kind, group in paths.items():
                log(f"comparing {len(group)} {kind}")
                for path in group:
                    check_response(loaded, path, fetch(small, path), differences)
            log("finding the largest workload that fits the cache")
            length = largest_cached_prefix(small, queries)
        figures: Figures = {
            "small cache, limit, MB": cache_bytes / 1e6,
            "small cache, first complete response, s": first_seconds,
            "small cache, peak disk usage, MB": max(samples) / 1e6,
            "small cache, peak disk usage, relative to the limit": max(samples) / cache_bytes,
            "small cache, received in total, MB": counter(small.address, RECEIVED) / 1e6,
            "small cache, responses compared": sum(map(len, paths.values())),
            "repeated workload, queries available": len(queries),
            "repeated workload, queries that fit": length,
        }
        if not length:
            return figures | {"repeated workload, ratio, total time": None}
        # Disk sampling has stopped, because it would disturb the timing.
        log(f"timing {length} queries on both nodes")
        return figures | measure_latency(small, loaded, queries[:length])


def run(options: argparse.Namespace, stack: contextlib.ExitStack) -> dict[str, Any]:
    source = str(options.source.resolve())
    if options.work:
        options.work.mkdir(parents=True, exist_ok=True)
    scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="on-demand-", dir=options.work)))
    store = (options.work or scratch).resolve() / "on-demand-store"
    description = store / "index.json"
    if not description.exists():
        shutil.rmtree(store, ignore_errors=True)  # An interrupted import cannot be resumed without its data directory.
    endpoint = stack.enter_context(serve_s3(store))
    if not description.exists():
        description.write_text(json.dumps(import_corpus(options.binary, source, endpoint, scratch)))
    index = json.loads(description.read_text())
    if index["source"] != source:
        sys.exit(f"{store} holds an index of {index['source']}, not of {source}; use another --work directory")
    log(f"using an index of {index['index_bytes'] / 1e6:.0f} MB, imported by {index['binary']}")

    command = [sys.executable, str(HERE / "slow_s3.py"), endpoint.split(":")[1], str(options.latency_ms)]
    proxy = ProxyControl(stack.enter_context(spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)))
    setup, large_cache = Setup(options.binary, proxy, scratch), 2 * index["index_bytes"] + MIN_CACHE_BYTES
    figures: Figures = {
        "text, MB": index["text_bytes"] / 1e6,
        "index, MB": index["index_bytes"] / 1e6,
        "segments": index["num_segments"],
        "small GET, direct, ms": small_get_ms(endpoint, store),
        "small GET, with added latency, ms": small_get_ms(proxy.address, store),
    }
    log(f"a small GET takes {figures['small GET, with added latency, ms']:.1f} ms")
    cold_starts = {query: measure_cold_start(setup, query, large_cache) for query in COLD_QUERIES}

    log("loading the whole index")
    loaded = stack.enter_context(setup.query_node(large_cache))
    figures |= measure_full_load(loaded, index["index_bytes"])
    differences: list[str] = []
    for query, (_, response) in cold_starts.items():
        check_response(loaded, search_path(query), response, differences)
    small_cache = options.cache_bytes or max(index["index_bytes"] // 4, MIN_CACHE_BYTES)
    if small_cache >= index["index_bytes"]:
        log("warning: the whole index fits the small cache, so eviction is not tested")
    figures |= measure_small_cache(setup, loaded, small_cache, QUICK_STRIDE if options.quick else 1, differences)
    figures["responses that differ"] = len(differences)
    cold_figures = {query: row for query, (row, _) in cold_starts.items()}
    return {"cold starts": cold_figures, "figures": figures, "differences": differences}


def print_tables(report: dict[str, Any]) -> None:
    def cell(value: float | None) -> str:
        return "n/a" if value is None else f"{value:.{2 if isinstance(value, float) and value < 100 else 0}f}"

    columns = report["cold starts"][COLD_QUERIES[0]]
    print(f"| query on an empty disk | {' | '.join(columns)} |\n|---|{'---|' * len(columns)}")
    for query, row in report["cold starts"].items():
        print(f"| `{query}` | {' | '.join(map(cell, row.values()))} |")
    print("\n| measure | result |\n|---|---|")
    for name, value in report["figures"].items():
        print(f"| {name} | {cell(value)} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", metavar="AX")
    parser.add_argument("source", metavar="DIR", type=Path, help="a git repository or a folder")
    parser.add_argument("--work", type=Path, help="keep the bucket in this directory, and reuse it on later runs")
    parser.add_argument("--latency-ms", type=float, default=20, help="latency to add to each S3 request (default: 20)")
    parser.add_argument("--cache-bytes", type=int, help="size of the small cache (default: a quarter of the index)")
    parser.add_argument("--quick", action="store_true", help=f"compare only one in {QUICK_STRIDE} responses")
    parser.add_argument("--json", action="store_true", help="print JSON instead of tables")
    options = parser.parse_args()
    if not shutil.which(options.binary):
        parser.error(f"{options.binary} is not an executable file")
    if not options.source.is_dir():
        parser.error(f"{options.source} is not a directory")
    if options.latency_ms < 0:
        parser.error("--latency-ms must not be negative")
    if options.cache_bytes is not None and options.cache_bytes < MIN_CACHE_BYTES:
        parser.error(f"--cache-bytes must be at least {MIN_CACHE_BYTES}")
    # The proxy needs four file descriptors for each connection.
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    with contextlib.ExitStack() as stack:
        report = run(options, stack)
    if options.json:
        print(json.dumps(report, indent=2))
    else:
        print_tables(report)
    if report["differences"]:
        sys.exit(f"{len(report['differences'])} responses differ from the fully loaded node's")


if __name__ == "__main__":
    main()
