#!/usr/bin/env python3
"""Tests the chart terraform/modules/helm/etcd with real etcd processes. Start it with etcd.sh.

Helm renders the chart against a fake Kubernetes API, so that `lookup` sees the previous release. Each container then runs as
a process, with its rendered arguments, variables, Secrets and probes. Network policies and images are not tested.
"""

import base64
import contextlib
import http.server
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import yaml

Manifest = dict[str, Any]

CHART = pathlib.Path(__file__).parents[2] / "terraform/modules/helm/etcd"
NAME = "automatosx-etcd"
# Built from tests/kubernetes/etcd/go.mod.
SERVER = "bundled-etcd"
ADDRESSES = {f"{NAME}-{number}": f"127.0.1.{number + 1}" for number in range(3)}
KINDS = {
    "v1": {"secrets": "Secret", "services": "Service", "persistentvolumeclaims": "PersistentVolumeClaim"},
    "apps/v1": {"statefulsets": "StatefulSet"},
    "batch/v1": {"jobs": "Job"},
    "policy/v1": {"poddisruptionbudgets": "PodDisruptionBudget"},
    "networking.k8s.io/v1": {"networkpolicies": "NetworkPolicy"},
}


class Refused(Exception):
    """Helm did not render the chart, or a hook failed."""


class Cluster:
    """The installed objects, by kind and name, and the etcd processes that stand in for the pods."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.objects: dict[tuple[str, str], Manifest] = {}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.kubeconfig = directory / "kubeconfig"

    def answer(self, path: str) -> Manifest | None:
        """Answers a GET request to the Kubernetes API."""
        if path == "/version":
            return {"major": "1", "minor": "34", "gitVersion": "v1.34.0"}
        if path == "/api":
            return {"versions": ["v1"]}
        if path == "/apis":
            versions = {name.split("/")[0]: {"groupVersion": name, "version": "v1"} for name in KINDS if "/" in name}
            return {"groups": [{"name": group, "versions": [version]} for group, version in versions.items()]}
        version, _, rest = path.split("/", 2)[2].partition("/namespaces/automatosx/")
        kinds = KINDS.get(version, {})
        if not rest:
            resources = [{"name": plural, "kind": kind, "namespaced": True} for plural, kind in kinds.items()]
            return {"groupVersion": version, "resources": resources} if kinds else None
        plural, name = rest.split("/")
        return self.objects.get((kinds[plural], name))

    def render(self, *flags: str) -> list[Manifest]:
        command = ["helm", "template", NAME, str(CHART), "--namespace=automatosx", f"--kubeconfig={self.kubeconfig}"]
        command += ["--dry-run=server", "--is-upgrade", "--disable-openapi-validation", *flags]
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory)}
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise Refused(result.stderr)
        return [manifest for manifest in yaml.safe_load_all(result.stdout) if manifest]

    def apply(self, *flags: str, after_each_pod: Callable[[], None] = lambda: None) -> None:
        """Acts like `helm upgrade --install --wait`: runs the hooks, and then restarts changed pods one by one."""
        manifests = self.render(*flags)
        for job in (manifest for manifest in manifests if manifest["kind"] == "Job"):
            self.run_job(job["spec"]["template"]["spec"])
        previous = self.pod_spec() if self.processes else None
        self.objects |= {(each["kind"], each["metadata"]["name"]): each for each in manifests if each["kind"] != "Job"}
        if previous is None:
            self.restart(*ADDRESSES)
        elif previous != self.pod_spec():
            for pod in reversed(ADDRESSES):
                self.restart(pod)
                after_each_pod()

    def pod_spec(self) -> Any:
        return self.objects["StatefulSet", NAME]["spec"]["template"]["spec"]

    def mount(self, secret: str) -> pathlib.Path:
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        for name, content in self.objects["Secret", secret]["data"].items():
            (directory / name).write_bytes(base64.b64decode(content))
        return directory

    def process(self, spec: Manifest, container: Manifest, pod: str) -> tuple[list[str], dict[str, str]]:
        """Returns a container's command line and environment, with local paths and the pod's own IP address."""
        secrets = {volume["name"]: volume["secret"]["secretName"] for volume in spec.get("volumes", [])}
        replacements = {"$(POD_NAME)": pod, "0.0.0.0": ADDRESSES.get(pod, ""), "/usr/local/bin/": ""}
        for mount in container["volumeMounts"]:
            source = self.directory / pod if mount["name"] == "data" else self.mount(secrets[mount["name"]])
            replacements[mount["mountPath"] + "/"] = f"{source}/"

        def localise(text: str) -> str:
            for old, new in replacements.items():
                text = text.replace(old, new)
            return text

        environment = {variable["name"]: localise(variable.get("value", pod)) for variable in container["env"]}
        command = [localise(word) for word in container["command"] + container["args"]]
        return command, environment | {"PATH": os.environ["PATH"]}

    def run_job(self, spec: Manifest) -> None:
        for container in spec["initContainers"] + spec["containers"]:
            command, environment = self.process(spec, container, "job")
            result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
            if result.returncode != 0:
                raise Refused(f"{command}: {result.stderr}")

    def stop(self, *pods: str) -> None:
        for process in (self.processes.pop(pod) for pod in pods if pod in self.processes):
            process.terminate()
            try:
                process.wait(timeout=20)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def restart(self, *pods: str) -> None:
        self.stop(*pods)
        spec = self.pod_spec()
        container = spec["containers"][0]
        for pod in pods:
            command, environment = self.process(spec, container, pod)
            command[0] = SERVER
            with (self.directory / f"{pod}.log").open("ab") as log:
                self.processes[pod] = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        for pod in pods:
            for probe in (container[kind]["httpGet"] for kind in ("readinessProbe", "livenessProbe")):
                wait_for(f"http://{ADDRESSES[pod]}:{ports[probe['port']]}{probe['path']}")

    def etcdctl(self, *arguments: str) -> str:
        """Acts like `kubectl exec POD -- etcdctl`."""
        spec = self.pod_spec()
        _, environment = self.process(spec, spec["containers"][0], f"{NAME}-0")
        return subprocess.check_output(["etcdctl", *arguments], env=environment, text=True)

    def client_flags(self) -> list[str]:
        """Returns etcdctl's flags for the endpoint and the files that client-values.yaml gives to AutomatosX."""
        values = yaml.safe_load((CHART / "client-values.yaml").read_text())
        files = values["certificates"]["coordination"]
        directory = self.mount(files["existingSecret"])
        return [
            "--endpoints=" + ",".join(values["config"]["coordination"]["endpoints"]),
            f"--cacert={directory / files['ca']}",
            f"--cert={directory / files['certificate']}",
            f"--key={directory / files['key']}",
        ]


def wait_for(url: str) -> None:
    deadline = time.monotonic() + 60
    while True:
        try:
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5).close()
            return
        except OSError as error:
            assert time.monotonic() < deadline, f"the probe {url} fails: {error}"
            time.sleep(0.2)


def can_write(flags: list[str], key: str = "key", seconds: int = 3) -> bool:
    command = ["etcdctl", *flags, f"--command-timeout={seconds}s", "put", key, "value"]
    return subprocess.run(command, env={"PATH": os.environ["PATH"]}, capture_output=True, check=False).returncode == 0


def assert_writes(flags: list[str], key: str = "key") -> None:
    # A write can be lost while etcd elects a leader.
    assert any(can_write(flags, key, seconds=10) for _ in range(3)), f"cannot write with {flags}"


def assert_refused(action: Callable[[], object], reason: str) -> None:
    try:
        action()
    except Refused as error:
        assert reason in str(error), error
    else:
        raise AssertionError(f"expected an error with {reason!r}")


@contextlib.contextmanager
def new_cluster() -> Iterator[Cluster]:
    class Api(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = cluster.answer(self.path.partition("?")[0])
            self.send_response(200 if body else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            missing = {"apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": "NotFound", "code": 404}
            self.wfile.write(json.dumps(body or missing).encode())

        def log_message(self, format: str, *arguments: Any) -> None:
            pass

    with tempfile.TemporaryDirectory() as directory, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api) as server:
        cluster = Cluster(pathlib.Path(directory))
        kubeconfig = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
        }
        cluster.kubeconfig.write_text(json.dumps(kubeconfig))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield cluster
        except Exception:
            for log in cluster.directory.glob("*.log"):
                print(log.name, *log.read_text().splitlines()[-10:], sep="\n", file=sys.stderr)
            raise
        finally:
            for process in cluster.processes.values():
                process.kill()
                process.wait()
            server.shutdown()


PLAIN = [f"--endpoints=http://{NAME}:2379"]


def assert_only_certificate_holders_connect(cluster: Cluster) -> None:
    flags = cluster.client_flags()
    assert_writes(flags)
    assert not can_write(PLAIN), "etcd accepts plain HTTP"
    assert not can_write(flags[:2]), "etcd accepts a client without a certificate"
    for address in ADDRESSES.values():
        with socket.socket() as connection:
            assert connection.connect_ex((address, 2380)) != 0, "the plain peer port is open"
    assert "http://" not in cluster.etcdctl("member", "list"), "a member advertises a plain URL"


def new_installation_requires_certificates(cluster: Cluster) -> None:
    foreign = {manifest["metadata"]["name"]: manifest for manifest in cluster.render() if manifest["kind"] == "Secret"}
    cluster.apply()
    assert_only_certificate_holders_connect(cluster)

    cluster.objects["Secret", "foreign"] = foreign[f"{NAME}-client"]
    directory = cluster.mount("foreign")
    flags = [*cluster.client_flags()[:2], f"--cert={directory}/tls.crt", f"--key={directory}/tls.key"]
    assert not can_write(flags), "etcd accepts the certificate of another installation"

    installed = dict(cluster.objects)
    cluster.apply()
    assert cluster.objects == installed, "an upgrade replaces the certificates"
    assert_refused(lambda: cluster.render("--set=tls=disabled"), "cannot go back")
    del cluster.objects["Secret", f"{NAME}-client"]
    assert_refused(cluster.render, "is missing")

    # The documented way to replace the certificates.
    del cluster.objects["Secret", f"{NAME}-members"]
    cluster.apply()
    cluster.restart(*ADDRESSES)
    assert cluster.etcdctl("get", "key", "--print-value-only") == "value\n"
    assert_writes(cluster.client_flags())


def migration_keeps_data_and_quorum(cluster: Cluster) -> None:
    cluster.apply("--set=tls=disabled")
    assert_writes(PLAIN, "before")
    # Chart 0.1.0 did not record the mode.
    del cluster.objects["StatefulSet", NAME]["metadata"]["annotations"]
    assert_refused(cluster.apply, "does not use TLS")

    cluster.apply("--set=tls=migrating", after_each_pod=lambda: assert_writes(PLAIN))
    flags = cluster.client_flags()
    assert_writes(flags)

    cluster.stop(f"{NAME}-2")
    assert_refused(cluster.apply, "unhealthy")
    assert ":2382" not in cluster.etcdctl("member", "list"), "peer URLs were changed while a member was down"
    cluster.restart(f"{NAME}-2")

    cluster.apply(after_each_pod=lambda: assert_writes(flags))
    assert_only_certificate_holders_connect(cluster)
    cluster.restart(*ADDRESSES)
    assert cluster.etcdctl("get", "before", "--print-value-only") == "value\n"


def volumes_without_tls_are_not_reused(cluster: Cluster) -> None:
    kind, name = "PersistentVolumeClaim", f"data-{NAME}-0"
    cluster.objects[kind, name] = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}}
    assert_refused(cluster.render, "does not use TLS")


def set_up_network(hosts: pathlib.Path) -> None:
    addresses = subprocess.check_output(["ip", "address", "show", "up"], text=True)
    assert not addresses.strip(), "this is not a new network namespace; start the test with etcd.sh"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # Connections to these addresses also come from them, so etcd's check of a peer's address can pass.
    for address in ADDRESSES.values():
        subprocess.run(["ip", "address", "add", f"{address}/32", "dev", "lo"], check=True)
    lines = [f"{address} {pod}.{NAME}-members" for pod, address in ADDRESSES.items()]
    hosts.write_text("\n".join([*lines, f"{ADDRESSES[f'{NAME}-0']} {NAME}", "127.0.0.1 localhost", ""]))
    subprocess.run(["mount", "--bind", str(hosts), "/etc/hosts"], check=True)


def assert_server_has_image_version() -> None:
    version = yaml.safe_load((CHART / "values.yaml").read_text())["image"].rpartition(":v")[2]
    printed = subprocess.check_output([SERVER, "--version"], text=True)
    assert f"Version: {version}\n" in printed, f"pin etcd {version} in tests/kubernetes/etcd/go.mod, and rebuild {SERVER}"


def main() -> None:
    assert_server_has_image_version()
    with tempfile.TemporaryDirectory() as directory:
        set_up_network(pathlib.Path(directory, "hosts"))
        for test in new_installation_requires_certificates, migration_keeps_data_and_quorum, volumes_without_tls_are_not_reused:
            with new_cluster() as cluster:
                test(cluster)
            print(f"etcd: {test.__name__}: good", flush=True)


if __name__ == "__main__":
    main()
