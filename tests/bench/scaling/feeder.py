"""Adds generated repositories to a cluster without importing each from git, which would take hours.

The files go to Kafka in ingest's format, so the indexer does all its usual work. Each repository also gets a git
directory, and a copy of the coordination records of a template that ingest has really imported. Ingest then claims,
watches and checks it like any other, but finds no change. The git directories have only the template's commit.
"""

import base64
import json
import os
import subprocess
from pathlib import Path

from harness import bare_git
from harness.api import Api
from harness.console import BenchmarkError, Progress, say
from harness.deployment import Deployment
from harness.processes import environment, run

from . import generated

ROOT = Path(__file__).resolve().parents[3]
# Every name has this length, so it can be replaced in an encoded record.
TEMPLATE = "team-9999/template-1"
KEY_PREFIXES = [b"/automatosx/ingest/", b"/automatosx/progress/", b"/automatosx/repositories/"]
LOCK_PREFIX = b"/automatosx/locks/"
# etcd allows 128 writes in a transaction.
REPOSITORIES_PER_TRANSACTION = 128 // len(KEY_PREFIXES)


def build_program() -> Path:
    if given := os.environ.get("AX_FEED"):
        return Path(given)
    say("building tests/e2e/examples/feed.rs")
    run([ROOT / "tools/cargo.sh", "build", "--workspace", "--example", "feed"], ROOT)
    return ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "debug/examples/feed"


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Feeder:
    def __init__(self, deployment: Deployment, admin: Api, program: Path) -> None:
        self.deployment, self.program, self.git = deployment, program, deployment.directory / "git"
        self.etcd = Api(int(deployment.settings["AX_COORDINATION__ENDPOINTS"].rpartition(":")[2]))
        bare_git.create(self.git / TEMPLATE)
        bare_git.commit(self.git / TEMPLATE, [("template", b"empty\n")])
        admin.call("repos", {"source": str(self.git / TEMPLATE), "name": TEMPLATE})
        deployment.wait_until("the template is indexed", lambda: admin.count_files(f"repo:{TEMPLATE}"))
        self.records = {prefix: self.read(prefix + TEMPLATE.encode()) for prefix in KEY_PREFIXES}

    def read(self, key: bytes) -> bytes:
        found = json.loads(self.etcd.request("/v3/kv/range", {"key": encode(key)}))
        if "kvs" not in found:
            raise BenchmarkError(f"etcd has no key {key.decode()}")
        return base64.b64decode(found["kvs"][0]["value"])

    def num_claimed(self) -> int:
        keys = {"key": encode(LOCK_PREFIX), "range_end": encode(LOCK_PREFIX + b"\xff"), "count_only": True}
        return int(json.loads(self.etcd.request("/v3/kv/range", keys)).get("count", 0))

    def add(self, numbers: range) -> None:
        # Ingest reads a repository twice if its files were new the first time, so the directories come first.
        say(f"creating {len(numbers):,} git directories")
        self.create_directories([generated.name(number) for number in numbers])
        self.append_files(numbers)
        progress = Progress()
        for start in numbers[::REPOSITORIES_PER_TRANSACTION]:
            batch = range(start, min(numbers.stop, start + REPOSITORIES_PER_TRANSACTION))
            self.register([generated.name(number) for number in batch])
            progress.update(f"registered {batch.stop:,} of {numbers.stop:,} repositories")

    def append_files(self, numbers: range) -> None:
        settings, progress = self.deployment.settings, Progress()
        command = [str(self.program), settings["AX_CHANGES__BOOTSTRAP"], settings["AX_CLUSTER__SHARDS"]]
        with subprocess.Popen(command, stdin=subprocess.PIPE, env=environment(), text=True) as feed:
            assert feed.stdin
            for number in numbers:
                print(json.dumps({"name": generated.name(number), "files": dict(generated.files(number))}), file=feed.stdin)
                progress.update(f"appended {number:,} of {numbers.stop:,} repositories to Kafka")
        if feed.returncode:
            raise BenchmarkError(f"{self.program} failed")

    def create_directories(self, names: list[str]) -> None:
        head = (self.git / TEMPLATE / "refs/heads/main").read_text()
        for name in names:
            bare_git.create(self.git / name)
            (self.git / name / "objects/info").mkdir()
            (self.git / name / "objects/info/alternates").write_text(f"{self.git / TEMPLATE / 'objects'}\n")
            (self.git / name / "refs/heads/main").write_text(head)

    def register(self, names: list[str]) -> None:
        puts = [
            {"key": encode(prefix + name.encode()), "value": encode(record.replace(TEMPLATE.encode(), name.encode()))}
            for name in names
            for prefix, record in self.records.items()
        ]
        self.etcd.request("/v3/kv/txn", {"success": [{"requestPut": put} for put in puts]})
