"""Starts a server that has indexed the projects."""

import contextlib
import tempfile
from collections.abc import Iterator
from pathlib import Path

from scaling.api import Api
from scaling.deployment import Deployment
from scaling.processes import free_port

from .compilers import Build


def is_indexed(api: Api, num_files: int) -> bool:
    if api.count_files("repo:/./") < num_files:
        return False
    return not any(shard["here"]["num_unparsed"] for shard in api.call("status")["shards"] if shard["here"])


@contextlib.contextmanager
def serving(binary: Path, builds: list[Build]) -> Iterator[tuple[Deployment, Api]]:
    with tempfile.TemporaryDirectory() as scratch, Deployment(binary, Path(scratch) / "server") as deployment:
        port = free_port()
        command = [str(binary), "serve", "--data", str(deployment.directory / "data"), "--listen", f"127.0.0.1:{port}"]
        deployment.start("ax serve", command, {"AX_INGEST__LISTEN": "127.0.0.1:0"})
        api = Api(port, deployment.token)
        deployment.wait_until_ready(api)
        for build in builds:
            api.call("repos", {"source": str(build.repo), "name": build.project.name})
        num_files = sum(path.is_file() for build in builds for path in build.repo.rglob("*"))
        deployment.wait_until("the projects are indexed", lambda: is_indexed(api, num_files), 0.5)
        yield deployment, api
