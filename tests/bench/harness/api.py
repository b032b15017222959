"""The HTTP client. It uses a plain socket, because `http.client` would add 0.2 ms to searches that take 1 ms."""

import io
import json
import select
import socket
import time
import urllib.parse
from typing import Any

from .console import BenchmarkError

TIMEOUT_SECONDS = 330
# All matching lines are requested only for queries that have at most this many.
MAX_LINES = 100_000
# The parameters of each kind of search.
SEARCHES: dict[str, dict[str, object]] = {
    "first-page": {},
    "counting": {"count": "true"},
    "every-line": {"all": "true", "lines": MAX_LINES},
}


class Api:
    """A persistent connection to a server on this machine, for use by one thread."""

    def __init__(self, port: int, token: str = "") -> None:
        self.port, self.token = port, token
        self.connection: tuple[socket.socket, io.BufferedReader] | None = None
        # The time of the last request, until the last byte of the response. It excludes parsing the JSON.
        self.last_seconds = 0.0

    def connect(self) -> tuple[socket.socket, io.BufferedReader]:
        # An idle connection is readable only if the server has closed it.
        if not self.connection or select.select([self.connection[0]], [], [], 0)[0]:
            opened = socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_SECONDS)
            opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connection = opened, io.BufferedReader(socket.SocketIO(opened, "rb"), 1 << 16)
        return self.connection

    def request(self, path: str, body: object = None) -> bytes:
        method, content = ("GET", "") if body is None else ("POST", json.dumps(body))
        head = [f"{method} {path} HTTP/1.1", f"Host: 127.0.0.1:{self.port}", f"Content-Length: {len(content)}"]
        if content:
            head += ["Content-Type: application/json", "Accept: application/json, text/event-stream"]
        if self.token:
            head.append(f"Authorization: Bearer {self.token}")
        message = "\r\n".join([*head, "", content]).encode()
        try:
            connection, reader = self.connect()
            started = time.perf_counter()
            connection.sendall(message)
            status, chunks = read_response(reader)
        except (OSError, ValueError) as error:
            self.connection = None
            raise BenchmarkError(f"{method} {path} failed: {error}") from error
        self.last_seconds = time.perf_counter() - started
        payload = b"".join(chunks)
        if status >= 300:
            raise BenchmarkError(f"{method} {path} returned {status}: {payload[:500].decode(errors='replace')}")
        return payload

    def call(self, route: str, body: object = None, /, **parameters: object) -> Any:
        return json.loads(self.request(api_path(route, **parameters), body))

    def search(self, query: str, kind: str = "first-page", /, **parameters: object) -> Any:
        """Searches without the result cache. Partial results are an error."""
        results = json.loads(self.request(search_path(query, kind, **parameters)))
        if results["summary"]["partial"]:
            raise BenchmarkError(f"the results of `{query}` are partial: {results['summary']['missing'][:3]}")
        return results

    def count_files(self, query: str) -> int:
        return int(self.search(query, "counting")["summary"]["num_files"])

    def shards(self) -> list[dict[str, int]]:
        """Returns the statistics of the shards that this node has open."""
        return [shard["here"] for shard in self.call("status", brief="true")["shards"] if shard["here"]]

    def metric(self, name: str) -> float:
        """Returns the sum over all labels."""
        lines = self.request("/metrics").decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))


def api_path(route: str, /, **parameters: object) -> str:
    return f"/api/v1/{route}?{urllib.parse.urlencode(parameters)}".removesuffix("?")


def search_path(query: str, kind: str, /, **parameters: object) -> str:
    return api_path("search", **{"q": query, "cache": "false", "timeout": "60s", **SEARCHES[kind], **parameters})


def read_response(reader: io.BufferedReader) -> tuple[int, list[bytes]]:
    """Returns the status, and the chunks of the body."""
    if not (status_line := reader.readline()):
        raise ConnectionError("the server closed the connection")
    status, length, is_chunked = int(status_line[9:12]), 0, False
    while len(line := reader.readline().lower()) > 2:
        if line.startswith(b"content-length:"):
            length = int(line.partition(b":")[2])
        is_chunked |= line.startswith(b"transfer-encoding:")
    if not is_chunked:
        return status, [reader.read(length)]
    chunks = []
    while size := int(reader.readline(), 16):
        chunks.append(reader.read(size))
        reader.readline()
    reader.readline()
    return status, chunks
