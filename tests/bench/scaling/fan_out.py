"""Measures the CPU time of a query in a cluster, for several numbers of shards and of query nodes."""

import contextlib
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass

from harness import searches
from harness.api import Api
from harness.console import BenchmarkError, Progress, say
from harness.deployment import Deployment, Node, total_cpu_seconds
from harness.importing import import_repositories
from harness.report import Figures, Report, percentiles

from .stages import Stage

# The kernel reports CPU time in steps of 10 ms for each process, so a measurement must be much longer than that.
MIN_SECONDS = 2
# An idle cluster with 64 shards uses up to a fifth of a core, and a merge uses a whole core.
IDLE_CORES = 0.5


@dataclass(frozen=True)
class Grid:
    """The configurations to measure, in ascending order. Each number of shards is a multiple of the first."""

    shard_counts: list[int]
    node_counts: list[int]
    rounds: int


@contextlib.contextmanager
def resharded(deployment: Deployment, api: Api, num_shards: int) -> Iterator[None]:
    """Serves a copy of the index with more shards. The switch fails if the copy's results differ."""
    deployment.run_client(api, "generation", "start", "--shards", str(num_shards), "--from-segments")
    pool, progress = ThreadPoolExecutor(), Progress()
    switch = pool.submit(deployment.run_client, api, "generation", "switch")
    # After a failure, the command ends with the cluster, so the cleanup must not wait for it.
    pool.shutdown(wait=False)
    while not wait([switch], timeout=1).done:
        deployment.check_health()
        progress.update(f"waiting until the {num_shards} shards are built and compared")
    switch.result()
    yield
    deployment.run_client(api, "generation", "back")
    deployment.run_client(api, "generation", "drop")


def is_fully_loaded(node: Node) -> bool:
    """A new node is ready while it still reads on demand, and downloads its shards only after a pause."""
    return not node.api.metric("ax_query_on_demand_segments")


class Cluster:
    def __init__(self, deployment: Deployment, num_shards: int) -> None:
        self.deployment, self.num_shards = deployment, num_shards
        deployment.require_sign_in()
        deployment.settings |= {
            # By default, the generations that the benchmark drops would stay on the disk for a week.
            "AX_STORE__RETENTION_SECONDS": "0",
            # With the default of two replicas, each of two nodes would have every shard.
            "AX_QUERY__REPLICAS": "1",
        }
        self.writers = [node.daemon for node in deployment.start_cluster(num_shards, 1, with_s3=False)]
        self.nodes: list[Node] = []
        self.queries: list[str] = []
        self.resize(1)

    def resize(self, num_nodes: int) -> None:
        while len(self.nodes) > num_nodes:
            self.deployment.remove_node(self.nodes.pop())
        while len(self.nodes) < num_nodes:
            self.nodes.append(self.deployment.start_node("query", len(self.nodes) + 1))

    def serving_nodes(self, api: Api) -> dict[int, str]:
        return {shard["shard"]: shard["node"] for shard in api.search("main", "counting")["summary"]["shards"]}

    def is_balanced(self, stage: Stage) -> bool:
        """Whether all nodes return complete results, and agree on the node that searches each shard."""
        placements = [self.serving_nodes(node.api) for node in self.nodes]
        is_agreed = all(placement == placements[0] for placement in placements)
        return is_agreed and all(stage.is_searchable(node.api) for node in self.nodes)

    def measure(self, stage: Stage, grid: Grid, report: Report) -> None:
        """Imports the stage once. Each larger number of shards is a temporary generation, which is cheaper to build."""
        api = self.nodes[0].api
        import_repositories(self.deployment, api, stage.added_sources, stage.is_searchable)
        # Every size uses the queries of the first, so that the sizes can be compared.
        self.queries = self.queries or searches.queries_with_results(api)
        if not self.queries:
            raise BenchmarkError(f"none of the benchmark's queries has results at the size `{stage.size}`")
        self.measure_served(stage, self.num_shards, grid, report)
        for num_shards in grid.shard_counts[1:]:
            say(f"{stage.size}: building a generation with {num_shards} shards")
            with resharded(self.deployment, api, num_shards):
                self.measure_served(stage, num_shards, grid, report)

    def measure_served(self, stage: Stage, num_shards: int, grid: Grid, report: Report) -> None:
        """Starts and ends with one query node."""
        # A large merge can run for minutes without changing the number of segments.
        self.deployment.settle(self.writers, IDLE_CORES)
        self.deployment.wait_until("the shards are open", lambda: len(self.nodes[0].api.shards()) == num_shards, 0.5)
        num_segments = self.deployment.wait_for_merges(self.nodes[0].api)
        for num_nodes in grid.node_counts:
            say(f"{stage.size}: measuring CPU time per query; shards: {num_shards}, query nodes: {num_nodes}")
            self.resize(num_nodes)
            daemons = [node.daemon for node in self.nodes]
            self.deployment.wait_until("the shards have moved", lambda: self.is_balanced(stage), 0.5)
            self.deployment.wait_until("the shards are loaded", lambda: all(map(is_fully_loaded, self.nodes)), 0.5)
            self.deployment.settle([*self.writers, *daemons], IDLE_CORES)
            num_serving = len(set(self.serving_nodes(self.nodes[0].api).values()))
            figures: Figures = {"segments": num_segments, "nodes with shards": num_serving}
            idle_cores = self.deployment.cores_used(daemons, MIN_SECONDS)
            figures["idle, % of a core"] = 100 * idle_cores
            for measure in ("first-page", "counting"):
                figures |= self.measure_queries(self.queries, measure, grid.rounds, idle_cores)
            report.add(f"cluster, {stage.size}, {num_shards} shards", f"query nodes: {num_nodes}", figures)
        self.resize(1)

    def measure_queries(self, queries: list[str], measure: str, rounds: int, idle_cores: float) -> Figures:
        """Sends one query at a time to the nodes in turn, and adds up the CPU time that they use beyond idling."""

        verified: list[int] = []

        def run_round() -> list[float]:
            seconds = []
            for number, query in enumerate(queries):
                api = self.nodes[number % len(self.nodes)].api
                verified.append(api.search(query, measure)["summary"]["num_bytes_verified"])
                seconds.append(api.last_seconds)
            return seconds

        run_round()
        daemons = [node.daemon for node in self.nodes]
        before, started = total_cpu_seconds(daemons), time.monotonic()
        seconds: list[float] = []
        while len(seconds) < rounds * len(queries) or time.monotonic() - started < MIN_SECONDS:
            seconds += run_round()
        cpu = total_cpu_seconds(daemons) - before - idle_cores * (time.monotonic() - started)
        name = measure.replace("-", " ")
        means = {f"{name}, CPU-ms": 1000 * cpu / len(seconds), f"{name}, MB read": sum(verified) / len(verified) / 1e6}
        return means | percentiles(name, seconds)
