"""An HTTP client that sends an API key. The clients of the other benchmarks only work without sign-in."""

import http.client
import json
import time
import urllib.parse
from typing import Any

import zoekt

from .console import BenchmarkError

TIMEOUT_SECONDS = 120


class Api:
    def __init__(self, port: int, token: str) -> None:
        self.port, self.token = port, token
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECONDS)
        # The time of the last request, until the last byte of the response. It excludes parsing the JSON.
        self.last_seconds = 0.0

    def request(self, path: str, body: object = None) -> bytes:
        method, content = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        started = time.perf_counter()
        try:
            self.connection.request(method, path, content, headers)
            response = self.connection.getresponse()
            payload = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise BenchmarkError(f"{method} {path} failed: {error}") from error
        self.last_seconds = time.perf_counter() - started
        if response.status >= 300:
            message = payload[:500].decode(errors="replace")
            raise BenchmarkError(f"{method} {path} returned {response.status}: {message}")
        return payload

    def call(self, route: str, body: object = None) -> Any:
        return json.loads(self.request(f"/api/v1/{route}", body))

    def search(self, query: str, measure: str) -> Any:
        """Runs one of zoekt.MEASURES without the result cache. Partial results are an error."""
        parameters = {"q": query, "cache": "false", "timeout": "60s", **zoekt.MEASURES[measure][0]}
        results = self.call(f"search?{urllib.parse.urlencode(parameters)}")
        if results["summary"]["partial"]:
            raise BenchmarkError(f"the results of `{query}` are partial: {results['summary']['missing'][:3]}")
        return results

    def count_files(self, query: str) -> int:
        return int(self.search(query, "counting")["summary"]["num_files"])
