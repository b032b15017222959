"""release.py CHART SCRIPT: tests the release workflow's check of the chart, with the real helm and a mock registry."""

import hashlib
import json
import re
import subprocess
import sys
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar

MANIFEST = "application/vnd.oci.image.manifest.v1+json"


def digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


class Registry(BaseHTTPRequestHandler):
    """Serves `objects` by tag or digest. Any other request gets the status `failure`."""

    objects: ClassVar[dict[str, bytes]] = {}
    failure = 404

    def do_HEAD(self) -> None:
        content = self.content()
        self.send_response(200 if content else self.failure)
        self.send_header("Content-Length", str(len(content)))
        if content:
            self.send_header("Content-Type", MANIFEST if "/manifests/" in self.path else "application/octet-stream")
            self.send_header("Docker-Content-Digest", digest(content))
        self.end_headers()

    def do_GET(self) -> None:
        self.do_HEAD()
        self.wfile.write(self.content())

    def content(self) -> bytes:
        return self.objects.get(self.path.rsplit("/", 1)[1], b"")

    def log_message(self, format: str, *args: object) -> None:
        pass


def package(chart: str, folder: Path, app_version: str) -> Path:
    command = ["helm", "package", chart, "--version", "1.0.0", "--app-version", app_version, "--destination", str(folder)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return folder / "automatosx-1.0.0.tgz"


def registry_objects(archive: Path) -> dict[str, bytes]:
    """The manifest and blobs that `helm push` would store."""
    config, layer = b'{"name": "automatosx", "version": "1.0.0", "apiVersion": "v2"}', archive.read_bytes()

    def describe(kind: str, content: bytes) -> dict[str, object]:
        return {"mediaType": f"application/vnd.cncf.helm.{kind}", "digest": digest(content), "size": len(content)}

    parts = {"config": describe("config.v1+json", config), "layers": [describe("chart.content.v1.tar+gzip", layer)]}
    manifest = json.dumps({"schemaVersion": 2, "mediaType": MANIFEST, **parts}).encode()
    return {"1.0.0": manifest} | {digest(content): content for content in (manifest, config, layer)}


def main(chart: str, script: str) -> int:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Registry)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    address = f"oci://127.0.0.1:{server.server_port}/charts/automatosx"
    image = re.findall(r"^  repository: (\S+)", Path(chart, "values.yaml").read_text(), re.MULTILINE)[0]
    failed = False
    with tempfile.TemporaryDirectory() as folder:
        earlier, current = package(chart, Path(folder, "earlier"), "2.0.0"), package(chart, Path(folder), "2.1.10")
        cases: list[tuple[str, Path | None, int, str, str]] = [
            ("an unpublished chart", None, 404, "2.1.10", ""),
            ("a repeated release", current, 404, "2.1.10", ""),
            ("the chart of another release", earlier, 404, "2.1.10", "raise the version"),
            ("a registry that denies access", None, 403, "2.1.10", "could not check"),
            ("a chart with another image", None, 404, "2.1.1", "does not refer to"),
        ]
        for name, published, Registry.failure, tag, error in cases:
            Registry.objects = registry_objects(published) if published else {}
            command = [script, str(current), f"{image}:{tag}", address, "--plain-http"]
            result = subprocess.run(command, capture_output=True, text=True, check=False)
            if bool(result.returncode) != bool(error) or error not in result.stderr:
                print(f"{name}: expected {error or 'success'!r}, got status {result.returncode}: {result.stderr}")
                failed = True
    return int(failed)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
