"""Object stores that answer as Google Cloud Storage (its XML API) and Azure Blob Storage do, as far as this project asks.

Each keeps its objects in memory, creates a name at most once when asked to, and lists as of now. Who asks is not verified.
What was taken from their documentation:

- Google: `x-goog-if-generation-match: 0` creates only; otherwise 412. Uploads in parts as with S3.
  https://cloud.google.com/storage/docs/xml-api/overview
- Google: a name can be written or deleted once per second. Faster requests might get 429. Here they always do, even if
  their condition would fail, which is the worst case. https://cloud.google.com/storage/quotas
- Azure: `If-None-Match: *` creates only; otherwise 409. A blob may be put together from blocks.
  https://learn.microsoft.com/rest/api/storageservices/blob-service-rest-api

    clouds.py google|azure PORT
"""

from __future__ import annotations

import hashlib
import re
import sys
import threading
import time
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape

PAGE = 1000


class Object(NamedTuple):
    """What stands under a name."""

    data: bytes
    generation: int
    modified: float

    @property
    def tag(self) -> str:
        return f'"{hashlib.md5(self.data).hexdigest()}-{self.generation}"'


class Store:
    """Objects by their path, the bucket included."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.changed: dict[str, float] = {}
        self.objects: dict[str, Object] = {}
        self.parts: dict[tuple[str, str], bytes] = {}
        self.generation = 0

    def put(self, name: str, data: bytes, creates: bool) -> Object | None:
        """Writes an object; `None` if it should be new and is not."""
        with self.lock:
            if creates and name in self.objects:
                return None
            self.generation += 1
            self.changed[name] = time.monotonic()
            self.objects[name] = Object(data, self.generation, time.time())
            return self.objects[name]

    def remove(self, name: str) -> bool:
        """Deletes an object. Returns whether it existed."""
        with self.lock:
            if self.objects.pop(name, None) is None:
                return False
            self.changed[name] = time.monotonic()
            return True

    def names(self, bucket: str, prefix: str, after: str) -> list[str]:
        with self.lock:
            start = f"{bucket}/"
            names = (name.removeprefix(start) for name in self.objects if name.startswith(start))
            return sorted(name for name in names if name.startswith(prefix) and name > after)


STORE = Store()


class Cloud(BaseHTTPRequestHandler):
    """What both have in common."""

    protocol_version = "HTTP/1.1"
    query: dict[str, str]
    name: str

    def answer(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for key, value in (headers or {}).items():
            self.send_header(key, value)
        if "Content-Length" not in (headers or {}):
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def read(self) -> bytes:
        return self.rfile.read(int(self.headers.get("Content-Length") or 0))

    def locate(self) -> None:
        address = urlsplit(self.path)
        self.name = unquote(address.path).strip("/")
        self.query = dict(parse_qsl(address.query, keep_blank_values=True))

    def about(self, found: Object) -> dict[str, str]:
        return {
            "ETag": found.tag,
            "Last-Modified": formatdate(found.modified, usegmt=True),
            "x-goog-generation": str(found.generation),
        }

    def get(self) -> None:
        found = STORE.objects.get(self.name)
        if found is None:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        about, size = self.about(found), len(found.data)
        wanted = self.headers.get("Range") or self.headers.get("x-ms-range")
        match = re.fullmatch(r"bytes=(\d*)-(\d*)", wanted or "")
        if match is None:
            return self.answer(200, found.data, about | {"Content-Length": str(size)})
        first, last = match.groups()
        start = int(first) if first else max(0, size - int(last))
        end = min(size, int(last) + 1) if first and last else size
        if start >= size:
            return self.answer(416, b"", {"Content-Range": f"bytes */{size}"})
        body = found.data[start:end]
        return self.answer(206, body, about | {"Content-Range": f"bytes {start}-{end - 1}/{size}"})

    def page(self, prefix: str, after: str, delimiter: str, most: int) -> tuple[list[str], list[str], str]:
        """Names and folders below a prefix, and where the next page begins, if there is one."""
        names: list[str] = []
        folders: list[str] = []
        last = ""
        for name in STORE.names(self.name, prefix, after):
            if len(names) + len(folders) == most:
                return names, folders, last
            rest = name[len(prefix) :]
            if delimiter and delimiter in rest:
                folder = prefix + rest.split(delimiter)[0] + delimiter
                if folder not in folders:
                    folders.append(folder)
            else:
                names.append(name)
            last = name
        return names, folders, ""

    def log_message(self, format: str, *args: object) -> None:
        """Says nothing: a test has thousands of requests."""


class Google(Cloud):
    """Google Cloud Storage."""

    def do_GET(self) -> None:
        self.locate()
        if "list-type" not in self.query:
            return self.get()
        ask = self.query.get
        after = ask("continuation-token") or ask("start-after") or ""
        most = int(ask("max-keys") or PAGE)
        names, folders, more = self.page(ask("prefix") or "", after, ask("delimiter") or "", most)
        body = "".join(self.entry(name) for name in names)
        body += "".join(f"<CommonPrefixes><Prefix>{escape(it)}</Prefix></CommonPrefixes>" for it in folders)
        body += f"<NextContinuationToken>{escape(more)}</NextContinuationToken>" if more else ""
        return self.answer(200, f"<ListBucketResult>{body}</ListBucketResult>".encode())

    do_HEAD = do_GET

    def entry(self, name: str) -> str:
        found = STORE.objects.get(f"{self.name}/{name}")
        if found is None:
            return ""
        modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(found.modified))
        return (
            f"<Contents><Key>{escape(name)}</Key><Size>{len(found.data)}</Size>"
            f"<LastModified>{modified}</LastModified><ETag>{escape(found.tag)}</ETag></Contents>"
        )

    def throttled(self) -> bool:
        """Answers 429 if the name changed within the last second. Hold the lock until the change is made."""
        last = STORE.changed.get(self.name)
        if last is None or time.monotonic() - last >= 1:
            return False
        self.answer(429, b"<Error><Code>SlowDown</Code></Error>")
        return True

    def do_PUT(self) -> None:
        self.locate()
        data = self.read()
        if "uploadId" in self.query:
            STORE.parts[self.query["uploadId"], self.query["partNumber"]] = data
            return self.answer(200, headers={"ETag": f'"{hashlib.md5(data).hexdigest()}"'})
        with STORE.lock:
            if self.throttled():
                return None
            found = STORE.put(self.name, data, self.headers.get("x-goog-if-generation-match") == "0")
        if found is None:
            return self.answer(412, b"<Error><Code>PreconditionFailed</Code></Error>")
        return self.answer(200, headers=self.about(found))

    def do_POST(self) -> None:
        self.locate()
        body = self.read().decode()
        if "uploads" in self.query:
            upload = hashlib.md5(f"{self.name}{time.monotonic_ns()}".encode()).hexdigest()
            result = f"<UploadId>{upload}</UploadId>"
            return self.answer(200, f"<InitiateMultipartUploadResult>{result}</InitiateMultipartUploadResult>".encode())
        upload = self.query["uploadId"]
        numbers = re.findall(r"<PartNumber>(\d+)</PartNumber>", body)
        with STORE.lock:
            if self.throttled():
                return None
            data = b"".join(STORE.parts.pop((upload, number)) for number in numbers)
            found = STORE.put(self.name, data, self.headers.get("x-goog-if-generation-match") == "0")
        if found is None:
            return self.answer(412)
        result = f"<ETag>{escape(found.tag)}</ETag>"
        body = f"<CompleteMultipartUploadResult>{result}</CompleteMultipartUploadResult>"
        return self.answer(200, body.encode(), self.about(found))

    def do_DELETE(self) -> None:
        self.locate()
        if "uploadId" in self.query:
            return self.answer(204)
        with STORE.lock:
            if self.throttled():
                return None
            existed = STORE.remove(self.name)
        return self.answer(204 if existed else 404)


class Azure(Cloud):
    """Azure Blob Storage."""

    def do_GET(self) -> None:
        self.locate()
        if self.query.get("comp") != "list":
            return self.get()
        ask = self.query.get
        most = int(ask("maxresults") or PAGE)
        after = ask("marker") or ask("startFrom") or ""
        names, folders, more = self.page(ask("prefix") or "", after, ask("delimiter") or "", most)
        body = "".join(self.entry(name) for name in names)
        body += "".join(f"<BlobPrefix><Name>{escape(it)}</Name></BlobPrefix>" for it in folders)
        body = f"<Blobs>{body}</Blobs><NextMarker>{escape(more)}</NextMarker>"
        return self.answer(200, f"<EnumerationResults>{body}</EnumerationResults>".encode())

    do_HEAD = do_GET

    def entry(self, name: str) -> str:
        found = STORE.objects.get(f"{self.name}/{name}")
        if found is None:
            return ""
        facts = {
            "Creation-Time": formatdate(found.modified, usegmt=True),
            "Last-Modified": formatdate(found.modified, usegmt=True),
            "Content-Length": str(len(found.data)),
            "Content-Type": "application/octet-stream",
            "Etag": escape(found.tag),
        }
        properties = "".join(f"<{key}>{value}</{key}>" for key, value in facts.items())
        return f"<Blob><Name>{escape(name)}</Name><Properties>{properties}</Properties></Blob>"

    def do_PUT(self) -> None:
        self.locate()
        data = self.read()
        if self.query.get("comp") == "block":
            STORE.parts[self.name, self.query["blockid"]] = data
            return self.answer(201)
        if self.query.get("comp") == "blocklist":
            blocks = re.findall(r"<(?:Uncommitted|Latest)>([^<]+)</", data.decode())
            data = b"".join(STORE.parts[self.name, block] for block in blocks)
        found = STORE.put(self.name, data, self.headers.get("If-None-Match") == "*")
        if found is None:
            return self.answer(409, b"<Error><Code>BlobAlreadyExists</Code></Error>")
        return self.answer(201, headers=self.about(found))

    def do_POST(self) -> None:
        """Deletes a batch of blobs, each by a request of its own within this one."""
        self.locate()
        batch = re.findall(rb"Content-ID: (\d+)\r\n.*?\r\nDELETE /*(\S+) HTTP", self.read(), re.DOTALL)
        answers = ""
        for number, address in batch:
            found = STORE.remove(unquote(address.decode()))
            status = "202 Accepted" if found else "404 The specified blob does not exist."
            answers += f"--batch\r\nContent-Type: application/http\r\nContent-ID: {number.decode()}\r\n\r\n"
            answers += f"HTTP/1.1 {status}\r\nx-ms-version: 2023-11-03\r\n\r\n"
        kind = {"Content-Type": "multipart/mixed; boundary=batch"}
        self.answer(202, f"{answers}--batch--\r\n".encode(), kind)

    def do_DELETE(self) -> None:
        self.locate()
        self.answer(202 if STORE.remove(self.name) else 404)


if __name__ == "__main__":
    cloud, port = sys.argv[1:]
    handler = {"google": Google, "azure": Azure}[cloud]
    ThreadingHTTPServer.daemon_threads = True
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("127.0.0.1", int(port)), handler).serve_forever()
