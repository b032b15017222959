"""Grows one standalone server through the stages, and measures it at each size."""

import random
import time
from dataclasses import dataclass

from builds import cpu_seconds
from imports import anonymous_bytes, disk_bytes

from . import bare_git, ripgrep, searches
from .api import Api
from .console import say
from .deployment import Deployment
from .importing import has_all_files, import_stage, sample_peaks
from .processes import free_port
from .report import Figures, Report
from .stages import READABLE, Stage

PUSHED_WORD = "axbenchpushedword"
FILES_PER_PUSH = 10


@dataclass(frozen=True)
class Effort:
    rounds: int
    pushes: int
    idle_seconds: int


class Standalone:
    def __init__(self, deployment: Deployment, effort: Effort, report: Report) -> None:
        self.deployment, self.effort, self.report = deployment, effort, report
        self.data, port = deployment.directory / "data", free_port()
        command = [str(deployment.binary), "serve", "--data", str(self.data), "--listen", f"127.0.0.1:{port}"]
        self.server = deployment.start("ax serve", command, {"AX_INGEST__LISTEN": "127.0.0.1:0"})
        self.admin = Api(port, deployment.token)
        deployment.wait_until_ready(self.admin)
        key = {"name": "reader", "scope": "search", "service": True, "repositories": [f"{READABLE}**"]}
        self.reader = Api(port, self.admin.call("keys", key)["secret"])
        # Pushes go to a separate repository, so that the cached corpus never changes.
        self.pushes, self.num_pushes = deployment.directory / "pushes.git", 0
        bare_git.create(self.pushes)
        self.commit()
        self.admin.call("repos", {"source": str(self.pushes), "name": "pushes"})
        self.wait_for_commit()
        self.totals: Figures = {}
        self.queries: list[str] = []

    def measure(self, stage: Stage) -> None:
        """Adds each result to the report at once, so that a later failure does not lose it."""
        figures = self.report.standalone[stage.size] = {}
        figures |= {
            "repositories": len(stage.registrations),
            "files": stage.num_files,
            "text, MB": stage.text_bytes() / 1e6,
        }
        figures |= self.measure_import(stage)
        for name, step in (
            ("idle CPU and disk", self.measure_idle),
            ("search latency", self.measure_searches),
            ("differences from ripgrep", self.compare_with_ripgrep),
            ("`ax status`", self.measure_status),
            ("push latency", self.measure_pushes),
            ("restart time", self.measure_restart),
        ):
            say(f"{stage.size}: measuring {name}")
            figures |= step(stage)

    def measure_import(self, stage: Stage) -> Figures:
        """Times are cumulative: they cover this stage and the earlier stages."""
        cpu_before = cpu_seconds(self.server.pid)
        with sample_peaks(self.server.pid, self.data) as peaks:
            text_seconds, definitions_seconds = import_stage(self.deployment, self.admin, stage)
            self.deployment.settle([self.server])
        cpu = cpu_seconds(self.server.pid) - cpu_before
        for name, value in (("all text, s", text_seconds), ("all definitions, s", definitions_seconds), ("CPU-s", cpu)):
            self.totals[f"import so far, {name}"] = self.totals.get(f"import so far, {name}", 0) + value
        added_bytes = sum(registration.repository.text_bytes for registration in stage.added)
        return self.totals | {
            "import of this step, CPU-s per GB": cpu / added_bytes * 1e9,
            "import of this step, peak anonymous memory, MB": peaks.memory_bytes / 1e6,
            "import of this step, peak data directory, MB": peaks.disk_bytes / 1e6,
        }

    def measure_idle(self, stage: Stage) -> Figures:
        cores = self.deployment.cores_used([self.server], self.effort.idle_seconds)
        disk = disk_bytes(str(self.data))
        return {
            "idle, CPU, % of a core": 100 * cores,
            "idle, anonymous memory, MB": anonymous_bytes(self.server.pid) / 1e6,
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

    def measure_status(self, _: Stage) -> Figures:
        seconds = []
        for _round in range(3):
            started = time.perf_counter()
            output = self.deployment.run_client(self.admin, "status")
            seconds.append(time.perf_counter() - started)
        return {
            # The server caches its measurement of the storage, so only the first call waits for it.
            "`ax status`, first call, ms": 1000 * seconds[0],
            "`ax status`, repeated, ms": 1000 * min(seconds[1:]),
            "`ax status`, lines": len(output.splitlines()),
            "/api/v1/status, KB": len(self.admin.request("/api/v1/status")) / 1e3,
        }

    def commit(self) -> None:
        self.num_pushes += 1
        paths = [f"{self.num_pushes}-{number}.txt" for number in range(FILES_PER_PUSH)]
        bare_git.commit(self.pushes, ((path, f"{PUSHED_WORD} {path}\n".encode()) for path in paths))

    def wait_for_commit(self) -> None:
        # Every push has the same word, so that polling does not trigger the suggestions for an empty result.
        expected = self.num_pushes * FILES_PER_PUSH
        self.deployment.wait_until("the push is found", lambda: self.admin.count_files(PUSHED_WORD) == expected, 0.01)

    def measure_pushes(self, _: Stage) -> Figures:
        generator, seconds = random.Random(1), []
        for _push in range(self.effort.pushes):
            # Random pauses keep the pushes out of step with the server's timers.
            time.sleep(generator.uniform(0.5, 1.5))
            self.commit()
            started = time.monotonic()
            self.wait_for_commit()
            seconds.append(time.monotonic() - started)
        return searches.percentiles("push until searchable", seconds)

    def measure_restart(self, stage: Stage) -> Figures:
        started = time.monotonic()
        self.server.stop()
        stopped = time.monotonic()
        self.admin.connection.close()
        self.reader.connection.close()
        self.server.start()
        self.deployment.wait_until("all files are searchable again", lambda: has_all_files(self.admin, stage))
        searchable = time.monotonic()
        self.commit()
        self.wait_for_commit()
        pushed = time.monotonic()
        self.deployment.settle([self.server])
        return {
            "restart, shutdown, s": stopped - started,
            "restart, start until complete results, s": searchable - stopped,
            "restart, start until a push is searchable, s": pushed - stopped,
            "restart, start until idle, CPU-s": cpu_seconds(self.server.pid),
        }
