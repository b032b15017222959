"""aws.py PORT TLS_PORT CERTIFICATE KEY: gives out credentials on loopback as AWS does, and prints those that writers show.

It answers as STS, the agents of EKS and ECS, and an instance's metadata (version 2). The token of a workload is
`workload`. Credentials are named for where they came from. `/bucket` is empty and refuses writes; no signature is checked."""

import json
import re
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

ROLES = "/latest/meta-data/iam/security-credentials/"
SHOWN = ("x-amz-security-token", "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id")


def credentials(source: str, token: str = "Token") -> dict[str, str]:
    return {"AccessKeyId": f"{source}-key", "SecretAccessKey": "secret", token: f"{source}-token", "Expiration": "2100-01-01T00:00:00Z"}


def element(name: str, text: str) -> str:
    return f"<{name}>{text}</{name}>"


class Handler(BaseHTTPRequestHandler):
    def answer(self) -> tuple[int, str]:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        has_session = self.headers["x-aws-ec2-metadata-token"] == "session"
        match self.command, url.path:
            case "POST", "/sts" if (query.get("WebIdentityToken"), query.get("RoleArn")) == ("workload", "role"):
                fields = "".join(element(*field) for field in credentials("web", "SessionToken").items())
                result = element("AssumeRoleWithWebIdentityResult", element("Credentials", fields))
                return 200, element("AssumeRoleWithWebIdentityResponse", result)
            case "GET", "/pod" if self.headers["authorization"] == "workload":
                return 200, json.dumps(credentials("pod"))
            case "GET", "/task":
                return 200, json.dumps(credentials("task"))
            case "PUT", "/latest/api/token":
                return 200, "session"
            case "GET", path if path.startswith(ROLES) and has_session:
                return 200, "role" if path == ROLES else json.dumps(credentials("instance"))
            case "GET", path if path.startswith("/bucket"):
                return (200, element("ListBucketResult", "")) if "list-type" in query else (404, "")
            case "PUT", path if path.startswith("/bucket/"):
                key = re.findall(r"Credential=([^/]+)", self.headers.get("authorization", ""))
                print(" ".join(["written with", *key, *(self.headers.get(name, "-") for name in SHOWN)]), flush=True)
        return 403, ""

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("content-length", 0)))
        status, body = self.answer()
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    do_PUT = do_POST = do_DELETE = do_GET


if __name__ == "__main__":
    plain, secure = (ThreadingHTTPServer(("127.0.0.1", int(port)), Handler) for port in sys.argv[1:3])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[3:])
    secure.socket = context.wrap_socket(secure.socket, server_side=True)
    threading.Thread(target=plain.serve_forever, daemon=True).start()
    print("listening", flush=True)
    secure.serve_forever()
