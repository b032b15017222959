"""A TCP proxy on loopback that adds latency to each S3 request, and helpers to measure it, for on_demand.py.

    slow_s3.py UPSTREAM_PORT LATENCY_MS

The proxy prints its port. For each line on standard input, it then prints the number of requests and response bytes so
far. It exits when standard input is closed. It does not delay connection setup, and does not limit bandwidth.
"""

import contextlib
import fcntl
import hashlib
import hmac
import http.client
import math
import os
import socket
import statistics
import subprocess
import sys
import threading
import time
import urllib.parse
from pathlib import Path

BUCKET, ACCESS_KEY, SECRET_KEY = "bench", "bench", "bench-secret"
CHUNK_BYTES = 1 << 20


class Proxy:
    def __init__(self, upstream_port: int, delay_seconds: float) -> None:
        self.upstream_port, self.delay_seconds = upstream_port, delay_seconds
        self.lock = threading.Lock()
        self.num_requests = self.num_bytes = 0

    def accept(self, listener: socket.socket) -> None:
        while True:
            threading.Thread(target=self.serve, args=(listener.accept()[0],), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.upstream_port)) as server:
            for connection in (client, server):
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = threading.Thread(target=self.forward_requests, args=(client, server), daemon=True)
            requests.start()
            with contextlib.suppress(OSError):
                self.forward_responses(server, client)
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)
            requests.join()

    def forward_requests(self, client: socket.socket, server: socket.socket) -> None:
        # A request that arrives in several packets is delayed once, because the data is read after the delay.
        # A large upload would be delayed repeatedly, but query nodes upload nothing.
        with contextlib.suppress(OSError):
            while client.recv(1, socket.MSG_PEEK):
                time.sleep(self.delay_seconds)
                with self.lock:
                    self.num_requests += 1
                server.sendall(client.recv(1 << 16))
        with contextlib.suppress(OSError):
            server.shutdown(socket.SHUT_RDWR)

    def forward_responses(self, server: socket.socket, client: socket.socket) -> None:
        """Moves the data with splice(2), so that it is never copied into this process."""
        reader, writer = os.pipe()
        try:
            with contextlib.suppress(PermissionError):  # The limit on pipe memory only makes the chunks smaller.
                fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, CHUNK_BYTES)
            while remaining := os.splice(server.fileno(), writer, CHUNK_BYTES):
                with self.lock:
                    self.num_bytes += remaining
                while remaining:
                    remaining -= os.splice(reader, client.fileno(), remaining)
        finally:
            os.close(reader)
            os.close(writer)


def signed_headers(address: str, path: str) -> dict[str, str]:
    """Returns the AWS Signature Version 4 headers of a GET request."""
    now, payload = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256().hexdigest()
    headers = {"host": address, "x-amz-content-sha256": payload, "x-amz-date": now}
    names, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
    request = "\n".join(["GET", path, "", *(f"{name}:{value}" for name, value in headers.items()), "", names, payload])
    key = f"AWS4{SECRET_KEY}".encode()
    for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"]:
        key = hmac.digest(key, part.encode(), "sha256")
    credentials = f"Credential={ACCESS_KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {credentials}"}


def small_get_ms(address: str, store: Path) -> float:
    """Returns the median latency of a GET of the smallest object, on an open connection."""
    buckets = store / "buckets"
    objects = [path for path in (buckets / BUCKET).rglob("*") if path.is_file() and ".sgwtmp" not in path.parts]
    smallest = min(objects, key=lambda path: path.stat().st_size or math.inf)
    path, times = urllib.parse.quote(f"/{smallest.relative_to(buckets)}"), []
    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        for _ in range(21):
            headers, started = signed_headers(address, path), time.perf_counter()
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            body = response.read()
            times.append(time.perf_counter() - started)
            if response.status != 200:
                sys.exit(f"GET {path} failed with HTTP {response.status}: {body[:300]!r}")
    return 1000 * statistics.median(times)


class ProxyControl:
    """The control connection to a proxy that runs in its own process."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdin and process.stdout
        self.input, self.output = process.stdin, process.stdout
        self.address = f"127.0.0.1:{int(self.output.readline())}"

    def traffic(self) -> tuple[int, int]:
        """Returns the number of requests and of response bytes so far."""
        self.input.write(b"\n")
        self.input.flush()
        num_requests, num_bytes = self.output.readline().split()
        return int(num_requests), int(num_bytes)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    proxy = Proxy(int(sys.argv[1]), float(sys.argv[2]) / 1000)
    listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
    threading.Thread(target=proxy.accept, args=(listener,), daemon=True).start()
    print(listener.getsockname()[1], flush=True)
    for _ in sys.stdin:
        print(proxy.num_requests, proxy.num_bytes, flush=True)


if __name__ == "__main__":
    main()
