"""Measures the CPU time of a query in a cluster, for several numbers of shards and of query nodes."""

import shutil
import socket
import time
from dataclasses import dataclass
from pathlib import Path

from . import searches
from .api import Api
from .console import BenchmarkError, say
from .deployment import Deployment, total_cpu_seconds
from .generations import resharded, wait_for_merges
from .importing import has_all_files, import_stage
from .processes import Daemon, free_port
from .report import FanOutRow, Figures
from .stages import Stage

SERVERS = Path(__file__).resolve().parents[2] / "servers"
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


@dataclass(frozen=True)
class QueryNode:
    daemon: Daemon
    api: Api
    data: Path


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def is_fully_loaded(node: QueryNode) -> bool:
    """A new node is ready while it still reads on demand, and downloads its shards only after a pause."""
    lines = node.api.request("/metrics").decode().splitlines()
    return not any(float(line.split()[-1]) for line in lines if line.startswith("ax_query_on_demand_segments"))


class Cluster:
    """Uses etcd, Kafka and a store in a directory. tests/cluster/cluster.sh is limited to two query nodes."""

    def __init__(self, deployment: Deployment, num_shards: int) -> None:
        say(f"starting a cluster with {num_shards} shards")
        self.deployment, self.num_shards = deployment, num_shards
        etcd, kafka = self.start_backend("etcd", "--peer-port"), self.start_backend("kafka", "--controller-port")
        (deployment.directory / "store").mkdir()
        deployment.settings |= {
            "AX_CLUSTER__SHARDS": str(num_shards),
            # On a busy machine, a short lease could expire and move shards during a measurement.
            "AX_CLUSTER__LEASE_TTL_MS": "30000",
            "AX_CHANGES__BACKEND": "kafka",
            "AX_CHANGES__BOOTSTRAP": f"127.0.0.1:{kafka}",
            "AX_COORDINATION__BACKEND": "etcd",
            "AX_COORDINATION__ENDPOINTS": f"http://127.0.0.1:{etcd}",
            "AX_STORE__URL": f"file://{deployment.directory}/store",
            # By default, the generations that the benchmark drops would stay on the disk for a week.
            "AX_STORE__RETENTION_SECONDS": "0",
            # With the default of two replicas, each of two nodes would have every shard.
            "AX_QUERY__REPLICAS": "1",
        }
        self.writers = [self.start_role(role, role, 0) for role in ("coordinator", "indexer", "ingest")]
        self.nodes: list[QueryNode] = []
        self.queries: list[str] = []
        self.resize(1)

    def start_backend(self, name: str, second_port_flag: str) -> int:
        port, data = free_port(), self.deployment.directory / name
        arguments = ["--data", str(data), "--port", str(port), second_port_flag, str(free_port())]
        self.deployment.start(name, [SERVERS / f"{name}.sh", *arguments])
        self.deployment.wait_until(f"{name} has started", lambda: is_listening(port))
        return port

    def start_role(self, role: str, name: str, port: int) -> Daemon:
        settings = {
            "AX_CLUSTER__NODE": name,
            "AX_CLUSTER__DATA": str(self.deployment.directory / name),
            f"AX_{role.upper()}__LISTEN": f"127.0.0.1:{port}",
        }
        return self.deployment.start(name, [self.deployment.binary, role], settings)

    def resize(self, num_nodes: int) -> None:
        while len(self.nodes) > num_nodes:
            node = self.nodes.pop()
            node.daemon.stop()
            self.deployment.daemons.remove(node.daemon)
            shutil.rmtree(node.data)
        while len(self.nodes) < num_nodes:
            name, port = f"query-{len(self.nodes) + 1}", free_port()
            daemon = self.start_role("query", name, port)
            self.nodes.append(QueryNode(daemon, Api(port, self.deployment.token), self.deployment.directory / name))
        for node in self.nodes:
            self.deployment.wait_until_ready(node.api)

    def serving_nodes(self, api: Api) -> dict[int, str]:
        return {shard["shard"]: shard["node"] for shard in api.search("main", "counting")["summary"]["shards"]}

    def is_balanced(self, stage: Stage) -> bool:
        """Whether all nodes return complete results, and agree on the node that searches each shard."""
        placements = [self.serving_nodes(node.api) for node in self.nodes]
        is_agreed = all(placement == placements[0] for placement in placements)
        return is_agreed and all(has_all_files(node.api, stage) for node in self.nodes)

    def measure(self, stage: Stage, grid: Grid, rows: list[FanOutRow]) -> None:
        """Imports the stage once. Each larger number of shards is a temporary generation, which is cheaper to build."""
        api = self.nodes[0].api
        import_stage(self.deployment, api, stage)
        # Every size uses the queries of the first, so that the sizes can be compared.
        self.queries = self.queries or searches.queries_with_results(api)
        if not self.queries:
            raise BenchmarkError(f"none of the benchmark's queries has results at the size `{stage.size}`")
        self.measure_served(stage, self.num_shards, grid, rows)
        for num_shards in grid.shard_counts[1:]:
            say(f"{stage.size}: building a generation with {num_shards} shards")
            with resharded(self.deployment, api, num_shards):
                self.measure_served(stage, num_shards, grid, rows)

    def measure_served(self, stage: Stage, num_shards: int, grid: Grid, rows: list[FanOutRow]) -> None:
        """Starts and ends with one query node."""
        # A large merge can run for minutes without changing the number of segments.
        self.deployment.settle(self.writers, IDLE_CORES)
        num_segments = wait_for_merges(self.deployment, self.nodes[0].api, num_shards)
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
            # A separate round for the lines could save at most the difference to a first page.
            without_lines = [f"{query} select:file" for query in self.queries]
            costs = self.measure_queries(without_lines, "first-page", grid.rounds, idle_cores)
            figures["first page without lines, CPU-ms"] = costs["first page, CPU-ms"]
            say(", ".join(f"{name}: {value:.1f}" for name, value in figures.items() if "CPU" in name))
            rows.append(FanOutRow(stage.size, num_shards, num_nodes, figures))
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
        return means | searches.percentiles(name, seconds)
