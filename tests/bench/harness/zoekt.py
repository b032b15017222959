"""Runs Zoekt from a directory that contains zoekt-index and zoekt-webserver."""

import json
import shutil
from pathlib import Path

from .api import Api
from .console import say
from .deployment import Deployment
from .processes import free_port, run

# Without these limits, Zoekt skips large files.
WHOLE_TEXT = ["-file_limit", "100000000", "-max_trigram_count", "10000000"]
NO_LIMIT = 1_000_000_000
# The options that correspond to api.SEARCHES.
SEARCHES = {
    "first-page": {"MaxDocDisplayCount": 50},
    "counting": {"MaxDocDisplayCount": 1, "ShardMaxMatchCount": NO_LIMIT},
    "every-line": {"ShardMaxMatchCount": NO_LIMIT},
}


def build_index(deployment: Deployment, programs: Path, folder: Path, ctags_flag: str) -> Path:
    say(f"importing with Zoekt and {ctags_flag}")
    index = deployment.directory / "zoekt"
    shutil.rmtree(index, ignore_errors=True)
    run([programs / "zoekt-index", "-index", index, ctags_flag, *WHOLE_TEXT, folder])
    return index


def serve(deployment: Deployment, programs: Path, folder: Path) -> Api:
    index, api = build_index(deployment, programs, folder, "-disable_ctags"), Api(free_port())
    address = f"127.0.0.1:{api.port}"
    daemon = deployment.start("zoekt", [programs / "zoekt-webserver", "-listen", address, "-rpc", "-index", index])
    deployment.wait_until("Zoekt has results", lambda: count_files(api, "file:."), 1)
    # Zoekt accepts requests while it is still loading shards.
    deployment.settle([daemon])
    return api


def search_request(query: str, kind: str, shard_limit: int | None = None) -> tuple[str, object]:
    limit = {"ShardMaxMatchCount": shard_limit} if shard_limit else {}
    return "/api/search", {"Q": query, "Opts": {**limit, **SEARCHES[kind], "MaxWallTime": 60 * 10**9}}


def count_files(api: Api, query: str) -> int:
    return int(json.loads(api.request(*search_request(query, "counting")))["Result"]["FileCount"])
