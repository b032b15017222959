#!/usr/bin/env python3
"""Writes the configurations that watch.sh starts its servers with.

config.py prometheus FASTER PROMETHEUS ALERTMANAGER NODE_EXPORTER <(cluster.sh status)
config.py rules FASTER FILE
config.py alertmanager FILE
config.py collector PROGRAM OTLP JAEGER FOLDER
"""

import re
import sys
from pathlib import Path

ROLES = ("query", "indexer", "ingest", "coordinator")
MILLISECONDS = {"s": 1_000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}


def prometheus(faster: str, own: str, alertmanager: str, node: str) -> str:
    """Scrapes every process of the cluster, whose names and ports come from standard input."""
    interval = f"{max(1_000, 5_000 // int(faster))}ms"
    rows = [line.split() for line in sys.stdin]
    targets = [
        f'      - {{targets: ["127.0.0.1:{port}"], labels: {{role: {role}, process: {name}}}}}'
        for name, _, port, *_ in rows
        if (role := name.partition("-")[0]) in ROLES
    ]
    return f"""\
global: {{scrape_interval: {interval}, scrape_timeout: {interval}, evaluation_interval: {interval}}}
rule_files: [alerts/*.yaml]
alerting: {{alertmanagers: [{{static_configs: [{{targets: ["{alertmanager}"]}}]}}]}}
scrape_configs:
  - job_name: automatosx
    static_configs:
{chr(10).join(targets)}
  - {{job_name: node, static_configs: [{{targets: ["{node}"]}}]}}
  - {{job_name: prometheus, static_configs: [{{targets: ["{own}"]}}]}}
"""


def rules(faster: str, file: str) -> str:
    """The rules, with each window and waiting time of five minutes or more divided."""

    def divided(match: re.Match[str]) -> str:
        time = int(match[2]) * MILLISECONDS[match[3]]
        return f"{match[1]}{time // int(faster) if time >= 5 * MILLISECONDS['m'] else time}ms"

    return re.sub(r"(\[|for: )(\d+)([smhd])\b", divided, Path(file).read_text())


def alertmanager(file: str) -> str:
    """The example's routes and inhibitions, with receivers that send nothing."""
    text = Path(file).read_text()
    routes, receivers = re.split(r"^receivers:\n", text[text.index("\nroute:") :], flags=re.MULTILINE)
    names = re.findall(r"^  - name: (\S+)", receivers, flags=re.MULTILINE)
    return f"{routes}receivers: [{', '.join(f'{{name: {name}}}' for name in names)}]\n"


def collector(program: str, otlp: str, jaeger: str, folder: str) -> str:
    """Takes spans over OTLP: Jaeger shows them, and another collector writes them to a file."""
    receivers = f'receivers: {{otlp: {{protocols: {{grpc: {{endpoint: "{otlp}"}}}}}}}}'
    if Path(program).name == "jaeger":
        return f"""\
# http://{jaeger} (Jaeger)
{receivers}
extensions:
  jaeger_storage: {{backends: {{memory: {{memory: {{max_traces: 100000}}}}}}}}
  jaeger_query: {{storage: {{traces: memory}}, http: {{endpoint: "{jaeger}"}}, grpc: {{endpoint: "127.0.0.1:0"}}}}
exporters: {{jaeger_storage_exporter: {{trace_storage: memory}}}}
service:
  extensions: [jaeger_storage, jaeger_query]
  telemetry: {{metrics: {{level: none}}}}
  pipelines: {{traces: {{receivers: [otlp], exporters: [jaeger_storage_exporter]}}}}
"""
    return f"""\
# {folder}/traces.jsonl
{receivers}
exporters: {{file: {{path: {folder}/traces.jsonl}}}}
service:
  telemetry: {{metrics: {{level: none}}}}
  pipelines: {{traces: {{receivers: [otlp], exporters: [file]}}}}
"""


COMMANDS = {write.__name__: write for write in (prometheus, rules, alertmanager, collector)}

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        sys.exit(__doc__)
    print(COMMANDS[sys.argv[1]](*sys.argv[2:]), end="")
