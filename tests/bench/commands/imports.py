"""Measure the time, memory and disk space of an import.

After the import, the server runs for another minute, so that merges and garbage collection are included.
A cluster has four shards, two indexers, two query nodes, Kafka, etcd and an S3 server.
On Debian, set CTAGS_COMMAND=ctags-universal so that Zoekt finds ctags.
"""

import argparse
import contextlib
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from harness import zoekt
from harness.arguments import directory, positive_integer
from harness.deployment import Deployment, Node, total_cpu_seconds
from harness.importing import Pusher, import_repositories, sample_peaks
from harness.processes import children_cpu_seconds, timed
from harness.report import Figures, Report, percentiles
from harness.workspace import disk_bytes

NUM_SHARDS = 4


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("folder", metavar="DIR", type=directory, help="a git repository or a folder")
    add("--cluster", action="store_true", help="import into a cluster instead of a standalone server")
    add("--pushes", action="store_true", help="also measure the latency of pushes during the import")
    add("--zoekt", metavar="BIN", type=directory, help="also run zoekt-index from this directory")
    add("--idle-seconds", metavar="N", type=positive_integer, default=60,
        help="how long to keep running after the import (default: %(default)s)")


def measure(options: argparse.Namespace, report: Report) -> None:
    with Deployment(options.binary, options.env) as deployment:
        if options.cluster:
            nodes = deployment.start_cluster(NUM_SHARDS, 2, with_s3=True)
            nodes += [deployment.start_node("query", number) for number in (1, 2)]
        else:
            nodes = [deployment.start_node()]
        figures = measure_import(deployment, nodes, options, report)
        report.add("import", "ax", figures)
        if options.cluster:
            report.add("import", "ax", measure_download(deployment, nodes[-1]))
        for flag, ours in (("-require_ctags", "total"), ("-disable_ctags", "all text")) if options.zoekt else ():
            build = partial(zoekt.build_index, deployment, options.zoekt, options.folder, flag)
            cpu = timed(build, children_cpu_seconds)[1]
            report.add("import", "Zoekt", {f"{ours}, CPU-s": cpu})
            report.add("import", "ratio", {f"{ours}, CPU-s": figures[f"{ours}, CPU-s"] / cpu})


def measure_import(deployment: Deployment, nodes: list[Node], options: argparse.Namespace, report: Report) -> Figures:
    api, daemons = nodes[-1].api, [node.daemon for node in nodes]
    cpu_before = total_cpu_seconds(daemons)
    with contextlib.ExitStack() as stack:
        peaks = [stack.enter_context(sample_peaks(node)) for node in nodes]
        with pushing(Pusher(deployment, api, 1), report) if options.pushes else contextlib.nullcontext():
            figures = import_repositories(deployment, api, {"corpus": options.folder})
        time.sleep(options.idle_seconds)
    shards = api.shards()
    text = sum(shard["text_bytes"] for shard in shards)
    sizes = {
        "index": sum(shard["index_bytes"] for shard in shards),
        "written to the store": sum(node.api.metric("ax_store_uploaded_bytes_total") for node in nodes),
        "data directories, peak": sum(peak.disk_bytes for peak in peaks),
        "data directories, afterwards": sum(disk_bytes(node.data) for node in nodes),
    }
    return figures | {
        "total, CPU-s": total_cpu_seconds(daemons) - cpu_before,
        "peak anonymous memory of one process, MB": max(peak.memory_bytes for peak in peaks) / 1e6,
        "text, MB": text / 1e6,
        **{f"{name}, per byte of text": size / text for name, size in sizes.items() if text},
    }


def measure_download(deployment: Deployment, replaced: Node) -> Figures:
    """Replaces a query node with one that has an empty disk."""
    deployment.remove_node(replaced)
    api = deployment.start_node("query", 3).api
    deployment.wait_until("the shards are open", lambda: len(api.shards()) == NUM_SHARDS, 0.5)
    deployment.wait_until("the shards are loaded", lambda: not api.metric("ax_query_on_demand_segments"), 0.5)
    text, size = sum(shard["text_bytes"] for shard in api.shards()), api.metric("ax_store_received_bytes_total")
    return {"download of a new node, per byte of text": size / text} if text else {}


@contextlib.contextmanager
def pushing(pusher: Pusher, report: Report) -> Iterator[None]:
    finished = threading.Event()

    def push_until_finished() -> list[float]:
        seconds = [pusher.time_push()]
        while not finished.is_set():
            seconds.append(pusher.time_push())
        return seconds

    with ThreadPoolExecutor() as pool:
        pushes = pool.submit(push_until_finished)
        try:
            yield
        finally:
            finished.set()
    seconds = pushes.result()
    report.add("pushes", "ax", {"pushes": len(seconds), **percentiles("until searchable", seconds, (50, 99, 100))})
