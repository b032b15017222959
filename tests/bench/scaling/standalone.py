"""Grows one standalone server through the stages, and measures it at each size."""

import time
from dataclasses import dataclass

from harness import searches
from harness.api import Api
from harness.console import say
from harness.deployment import Deployment
from harness.importing import Pusher, import_repositories, sample_peaks
from harness.report import Figures, Report, percentiles
from harness.workspace import disk_bytes

from . import ripgrep
from .stages import READABLE, Stage

FILES_PER_PUSH = 10


@dataclass(frozen=True)
class Effort:
    rounds: int
    pushes: int
    idle_seconds: int


class Standalone:
    def __init__(self, deployment: Deployment, effort: Effort, report: Report) -> None:
        self.deployment, self.effort, self.report = deployment, effort, report
        deployment.require_sign_in()
        self.node = deployment.start_node()
        self.server, self.admin = self.node.daemon, self.node.api
        key = {"name": "reader", "scope": "search", "service": True, "repositories": [f"{READABLE}**"]}
        self.reader = Api(self.admin.port, self.admin.call("keys", key)["secret"])
        self.pusher = Pusher(deployment, self.admin, FILES_PER_PUSH)
        self.totals: Figures = {}
        self.queries: list[str] = []

    def measure(self, stage: Stage) -> None:
        """Adds each result to the report at once, so that a later failure does not lose it."""
        sizes = {"repositories": len(stage.registrations), "files": stage.num_files}
        self.report.add("standalone server", stage.size, {**sizes, "text, MB": stage.text_bytes() / 1e6})
        for name, step in (
            ("the import", self.measure_import),
            ("idle CPU and disk", self.measure_idle),
            ("search latency", self.measure_searches),
            ("differences from ripgrep", self.compare_with_ripgrep),
            ("push latency", self.measure_pushes),
            ("restart time", self.measure_restart),
        ):
            say(f"{stage.size}: measuring {name}")
            self.report.add("standalone server", stage.size, step(stage))

    def measure_import(self, stage: Stage) -> Figures:
        """Times are cumulative: they cover this stage and the earlier stages."""
        cpu_before = self.server.cpu_seconds()
        with sample_peaks(self.node) as peaks:
            step = import_repositories(self.deployment, self.admin, stage.added_sources, stage.is_searchable)
            self.deployment.settle([self.server])
        cpu = step["CPU-s"] = self.server.cpu_seconds() - cpu_before
        for name in ("all text, s", "all symbols, s", "CPU-s"):
            self.totals[f"import so far, {name}"] = self.totals.get(f"import so far, {name}", 0) + step[name]
        added_bytes = sum(registration.repository.text_bytes for registration in stage.added)
        return self.totals | {
            "import of this step, CPU-s per GB": cpu / added_bytes * 1e9,
            "import of this step, peak anonymous memory, MB": peaks.memory_bytes / 1e6,
            "import of this step, peak data directory, MB": peaks.disk_bytes / 1e6,
        }

    def measure_idle(self, stage: Stage) -> Figures:
        cores = self.deployment.cores_used([self.server], self.effort.idle_seconds)
        disk = disk_bytes(self.node.data)
        return {
            "idle, CPU, % of a core": 100 * cores,
            "idle, anonymous memory, MB": self.server.anonymous_bytes() / 1e6,
            "idle, data directory, MB": disk / 1e6,
            "idle, data directory per byte of text": disk / stage.text_bytes(),
        }

    def measure_searches(self, stage: Stage) -> Figures:
        # Every size uses the queries of the first, so that the sizes can be compared.
        queries = self.queries = self.queries or searches.queries_with_results(self.admin)
        figures: Figures = {"queries with results": len(queries)}
        figures |= searches.measure_latency(self.admin, queries, self.effort.rounds)
        restricted: Figures = {
            "readable text, %": 100 * stage.text_bytes(READABLE) / stage.text_bytes(),
            "queries with results": len(searches.queries_with_results(self.reader)),
        }
        restricted |= searches.measure_latency(self.reader, queries, self.effort.rounds)
        return figures | {f"1 % reader, {name}": value for name, value in restricted.items()}

    def compare_with_ripgrep(self, stage: Stage) -> Figures:
        differences = [
            f"{stage.size}, {caller}: {difference}"
            for caller, api, prefix in (("admin", self.admin, ""), ("1 % reader", self.reader, READABLE))
            for pattern in ripgrep.PATTERNS
            if (difference := ripgrep.compare(api, pattern, stage.expected_matches(pattern, prefix)))
        ]
        self.report.differences += differences
        return {"results equal ripgrep's": not differences}

    def measure_pushes(self, _: Stage) -> Figures:
        return percentiles("push until searchable", [self.pusher.time_push() for _push in range(self.effort.pushes)])

    def measure_restart(self, stage: Stage) -> Figures:
        started = time.monotonic()
        self.server.stop()
        stopped = time.monotonic()
        self.server.start()
        self.deployment.wait_until("all files are searchable again", lambda: stage.is_searchable(self.admin))
        searchable = time.monotonic()
        self.pusher.commit()
        self.pusher.wait_for_commit()
        pushed = time.monotonic()
        self.deployment.settle([self.server])
        return {
            "restart, shutdown, s": stopped - started,
            "restart, start until complete results, s": searchable - stopped,
            "restart, start until a push is searchable, s": pushed - stopped,
            "restart, start until idle, CPU-s": self.server.cpu_seconds(),
        }
