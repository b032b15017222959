"""Grows a cluster to a generated organisation, and measures what single requests cost at two sizes."""

import itertools
import random
import statistics
import time
from collections.abc import Callable
from functools import partial

from harness.api import Api
from harness.console import BenchmarkError, say
from harness.deployment import Deployment, total_cpu_seconds
from harness.importing import Pusher
from harness.processes import Daemon
from harness.report import Figures, Report
from harness.workspace import disk_bytes

from . import generated
from .feeder import Feeder, build_program
from .generated import FILES_PER_REPOSITORY, TEAM_SIZE

NUM_SHARDS = 16
NUM_REQUESTS = 200
COSTS, STATE = "organisation, CPU-ms of all ax processes", "organisation"


class Organisation:
    def __init__(self, deployment: Deployment, options: tuple[int, int, int], report: Report) -> None:
        self.deployment, self.report, self.size = deployment, report, 0
        self.num_readers, self.num_pushes, self.idle_seconds = options
        program = build_program()
        deployment.require_sign_in()
        roles = deployment.start_cluster(NUM_SHARDS, 1, with_s3=False)
        self.node = deployment.start_node("query")
        self.admin, self.daemons = self.node.api, [node.daemon for node in (*roles, self.node)]
        self.pusher = Pusher(deployment, self.admin, 1)
        self.feeder = Feeder(deployment, self.admin, program)
        self.generator = random.Random(1)
        self.import_seconds = self.import_cpu_seconds = 0.0

    def measure(self, size: int) -> None:
        column = f"{size:,} repositories"
        self.report.add(STATE, column, self.grow(size))
        for name, step in (
            ("searches", self.measure_searches),
            ("readers", self.measure_readers),
            ("pushes", self.measure_pushes),
            ("idle CPU", self.measure_idle),
        ):
            say(f"measuring {name}")
            self.report.add(COSTS, column, figures := step())
            say(f"  {figures}")
        self.report.add(STATE, column, self.measure_memory() | self.measure_restart())

    def add_ratios(self) -> None:
        for title in (STATE, COSTS):
            small, large = self.report.tables[title].values()
            self.report.add(title, "ratio", {name: large[name] / small[name] for name in small if small[name]})

    def grow(self, size: int) -> Figures:
        started, cpu_before = time.monotonic(), total_cpu_seconds(self.daemons)
        self.feeder.add(range(self.size, size))
        self.size, wanted = size, size * FILES_PER_REPOSITORY
        self.deployment.wait_until("all files are indexed", partial(self.require_files, wanted), 3)
        self.deployment.wait_until("ingest has checked every repository", self.require_claims, 3)
        self.deployment.wait_for_merges(self.admin)
        self.import_seconds += time.monotonic() - started
        self.import_cpu_seconds += total_cpu_seconds(self.daemons) - cpu_before
        self.deployment.settle(self.daemons, 0.25)
        if (found := self.admin.count_files(generated.COMMON_WORD)) != wanted:
            self.report.differences.append(f"ax finds {found:,} of the {wanted:,} generated files")
        return {"files": wanted, "import, s": self.import_seconds, "import, CPU-s": self.import_cpu_seconds}

    def num_files(self) -> int:
        return sum(shard["live_docs"] for shard in self.admin.shards()) - self.pusher.num_files - 1  # the template

    def require_files(self, wanted: int) -> bool:
        num_unparsed = sum(shard["num_unparsed"] for shard in self.admin.shards())
        if (found := self.num_files()) < wanted or num_unparsed:
            raise BenchmarkError(f"{found:,} of {wanted:,} files, of which {num_unparsed:,} lack symbols")
        return True

    def require_claims(self) -> bool:
        if (claimed := self.feeder.num_claimed()) < self.size:
            raise BenchmarkError(f"{claimed:,} of {self.size:,}")
        return True

    def cost(self, request: Callable[[], object], num: int = NUM_REQUESTS) -> float:
        """Returns the median CPU time of the query node, which is the only process that a search involves."""
        times = []
        for _ in range(num):
            before = self.node.daemon.cpu_seconds()
            request()
            times.append(self.node.daemon.cpu_seconds() - before)
        return 1000 * statistics.median(times)

    def expect(self, api: Api, query: str, num_files: int) -> None:
        if (found := len(api.search(query)["files"])) != num_files:
            raise BenchmarkError(f"`{query}` finds {found} files instead of {num_files}")

    def measure_searches(self) -> Figures:
        def in_repository(pattern: str) -> None:
            name = pattern.format(generated.name(self.generator.randrange(self.size)))
            self.expect(self.admin, f"{generated.COMMON_WORD} repo:{name}", FILES_PER_REPOSITORY)

        def rare() -> None:
            self.expect(self.admin, f"{generated.rare_word(self.generator.randrange(self.size))} branch:HEAD", 1)

        return {
            "search in one repository": self.cost(partial(in_repository, "^{}$")),
            "the same, without anchors": self.cost(partial(in_repository, "{}")),
            "rare word on the default branch": self.cost(rare),
            "word in every file": self.cost(partial(self.expect, self.admin, generated.COMMON_WORD, 50), 10),
            "home page": self.cost(partial(self.admin.request, "/"), 50),
        }

    def measure_readers(self) -> Figures:
        """Each reader may read half of the repositories of two teams. No two readers have the same pair."""
        teams, pairs = range(self.size // TEAM_SIZE), set[tuple[int, int]]()
        while len(pairs) < min(self.num_readers, len(teams) ** 2):
            pairs.add((self.generator.choice(teams), self.generator.choice(teams)))
        readers = []
        for number, (one, other) in enumerate(sorted(pairs)):
            globs = [f"team-{one:04}/service-[0-4]*", f"team-{other:04}/service-[5-9]*"]
            key = {"name": f"reader-{self.size}-{number}", "scope": "search", "service": True, "repositories": globs}
            readers.append(self.admin.call("keys", key)["secret"])
        self.deployment.settle(self.daemons, 0.25)
        api, secrets = Api(self.admin.port), itertools.cycle(readers)

        def as_next_reader(request: Callable[[], object]) -> None:
            api.token = next(secrets)
            request()

        search = partial(as_next_reader, partial(self.expect, api, generated.COMMON_WORD, 50))
        return {
            "first search of a reader": self.cost(search, len(readers)),
            "second search of a reader": self.cost(search, len(readers)),
            "home page of a reader": self.cost(partial(as_next_reader, partial(api.request, "/")), 50),
        }

    def measure_pushes(self) -> Figures:
        """Includes the background work during a push, and the searches that wait for it."""
        times = []
        for _ in range(self.num_pushes):
            time.sleep(self.generator.uniform(0.5, 1.5))
            before = total_cpu_seconds(self.daemons)
            self.pusher.commit()
            self.pusher.wait_for_commit(0.05)
            times.append(total_cpu_seconds(self.daemons) - before)
        return {"push": 1000 * statistics.median(times)}

    def measure_idle(self) -> Figures:
        self.deployment.wait_for_merges(self.admin)
        before = [daemon.cpu_seconds() for daemon in self.daemons]
        time.sleep(self.idle_seconds)
        used = {
            f"idle minute, {role(daemon)}": 60_000 * (daemon.cpu_seconds() - start) / self.idle_seconds
            for daemon, start in zip(self.daemons, before, strict=True)
        }
        return {"idle minute": sum(used.values()), **used}

    def measure_memory(self) -> Figures:
        figures = {f"anonymous memory, {role(daemon)}, MB": daemon.anonymous_bytes() / 1e6 for daemon in self.daemons}
        database = self.deployment.directory / "etcd"
        return figures | {"etcd database, MB": sum(file.stat().st_size for file in database.rglob("db")) / 1e6}

    def measure_restart(self) -> Figures:
        self.node.daemon.stop()
        cache_bytes = disk_bytes(self.node.data)
        self.node.daemon.start()
        started = time.monotonic()
        self.deployment.wait_until("the query node is ready", lambda: self.admin.request("/readyz") is not None)
        seconds, read_bytes = time.monotonic() - started, self.node.daemon.read_bytes()
        self.deployment.wait_until("a search is complete", lambda: self.admin.search(generated.rare_word(0))["files"])
        return {
            "cache, MB": cache_bytes / 1e6,
            "restart, s": seconds,
            "restart, MB read": read_bytes / 1e6,
            "restart, % of the cache read": 100 * read_bytes / cache_bytes,
        }


def role(daemon: Daemon) -> str:
    return str(daemon.command[1])
