#!/usr/bin/env python3
"""Generates the dashboards in this directory, or in the given one. One line here replaces fifty of Grafana's JSON.

Change a panel below, run this file, and commit the JSON with it. `tests/watch/check.sh` fails if they differ, and
`tests/watch/panels.py` queries the Prometheus of a running cluster for each panel's data.
"""

import json
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

SECONDS, SHARE, PER_SECOND, BYTES, BYTES_PER_SECOND, NUMBER = "s", "percentunit", "cps", "bytes", "Bps", "short"


@dataclass(frozen=True)
class Panel:
    """`queries` maps legends to expressions. A panel is red at or above `limit`, or below it with `at_least`."""

    title: str
    unit: str
    queries: dict[str, str]
    kind: str = "timeseries"
    limit: float | None = None
    at_least: bool = False
    about: str = ""


def stat(title: str, unit: str, query: str, **more: Any) -> Panel:
    """A single current value."""
    return Panel(title, unit, {"": query}, kind="stat", **more)


def rate(metric: str, by: str = "") -> str:
    """A counter's per-second rate, summed over processes."""
    return f'sum by ({by}) (rate({metric}{{namespace=~"$namespace"}}[$__rate_interval]))'


def gauge(metric: str, by: str = "", how: str = "max") -> str:
    """A gauge, aggregated over processes."""
    return f'{how} by ({by}) ({metric}{{namespace=~"$namespace"}})'


def quantiles(metric: str, *shares: float) -> dict[str, str]:
    """Quantiles of a histogram. Intervals without events are omitted."""
    buckets = rate(f"{metric}_bucket", "le")
    return {f"p{share * 100:g}": f"histogram_quantile({share}, {buckets}) >= 0" for share in shares}


def share(part: str, whole: str) -> str:
    """The ratio of two counters over the selected time range."""
    return f"sum(increase({part}[$__range])) / sum(increase({whole}[$__range]))"


def within(metric: str, bound: str) -> str:
    """The fraction of a histogram's events up to a bound, in the time range. Prometheus 3 formats 2 as 2.0."""
    here = 'namespace=~"$namespace"'
    return share(f'{metric}_bucket{{{here},le=~"{bound}([.]0)?"}}', f"{metric}_count{{{here}}}")


SEARCHES = (
    'namespace=~"$namespace",route=~"/|/api/v1/(search|search/stream|symbols|definitions|references|file'
    '|blame|commits|diff|trend|review|rewrite)"'
)
FAILED = share(
    f'ax_query_http_requests_total{{{SEARCHES},status=~"5..",status!="504"}}',
    f"ax_query_http_requests_total{{{SEARCHES}}}",
)
ALERTS = 'count(ALERTS{alertname=~"Ax.+",alertstate="firing",namespace=~"$namespace"}) or vector(0)'

# A dashboard is rows of panels that share the width.
DASHBOARDS: dict[str, dict[str, list[Panel]]] = {
    "Overview": {
        "SLOs over the selected time range": [
            stat("Search success rate", SHARE, f"1 - {FAILED}", limit=0.999, at_least=True, about="Objective: 99.9 %"),
            stat("Searches within 100 ms", SHARE, within("ax_query_search_seconds", "0.1"),
                 limit=0.95, at_least=True, about="Objective: 95 %"),
            stat("Indexed within 2 s", SHARE, within("ax_indexer_emitted_to_published_seconds", "2"),
                 limit=0.99, at_least=True, about="Objective: 99 %"),
            stat("Current maximum lag", SECONDS, gauge("ax_indexer_lag_seconds"), limit=30, about="Objective: 30 s"),
            stat("Stalled shards", NUMBER, gauge("ax_indexer_blocked", how="sum"), limit=1),
            stat("Alerts", NUMBER, ALERTS, limit=1),
        ],
        "Searches": [
            Panel("Searches", PER_SECOND, {"searches": rate("ax_query_searches_total")}),
            Panel("Duration", SECONDS, quantiles("ax_query_search_seconds", 0.5, 0.95, 0.99), limit=0.1),
            Panel("Errors and partial results", PER_SECOND, {
                "{{code}}": rate("ax_query_http_errors_total", "code"),
                "partial": rate("ax_query_partial_total"),
            }),
        ],
        "Pushes": [
            Panel("Changes indexed", PER_SECOND, {"changes": rate("ax_indexer_changes_total")}),
            Panel("Duration", SECONDS, quantiles("ax_indexer_emitted_to_published_seconds", 0.5, 0.99), limit=2),
            Panel("Errors", PER_SECOND, {
                "ingest {{code}}": rate("ax_ingest_errors_total", "code"),
                "indexer {{code}}": rate("ax_indexer_errors_total", "code"),
            }),
        ],
        "Processes": [
            Panel("Cores in use", NUMBER, {"{{instance}}": rate("process_cpu_seconds_total", "instance")}),
            Panel("Memory", BYTES, {"{{instance}}": gauge("process_anonymous_memory_bytes", "instance")},
                  about="Excludes memory-mapped files"),
            Panel("Members", NUMBER, {
                "query nodes": gauge("ax_query_members"),
                "indexers": gauge("ax_coordinator_indexers"),
                "leaders": gauge("ax_coordinator_leading", how="sum"),
            }),
        ],
    },
    "Queries": {
        "Requests": [
            Panel("By route", PER_SECOND, {"{{route}}": rate("ax_query_http_requests_total", "route")}),
            Panel("By status", PER_SECOND, {"{{status}}": rate("ax_query_http_requests_total", "status")}),
            Panel("Errors", PER_SECOND, {"{{code}}": rate("ax_query_http_errors_total", "code")}),
        ],
        "Latency": [
            Panel("Whole search", SECONDS, quantiles("ax_query_search_seconds", 0.5, 0.95, 0.99), limit=0.1),
            Panel("Shard search", SECONDS, quantiles("ax_query_leaf_seconds", 0.5, 0.95, 0.99)),
            Panel("Waiting", NUMBER, {
                "requests": gauge("ax_query_root_waiting", how="sum"),
                "shard searches": gauge("ax_query_leaf_waiting", how="sum"),
            }, about="If the queue is never empty, add query nodes"),
        ],
        "Between nodes": [
            Panel("Requests to a second replica", PER_SECOND, {
                "hedged (first was slow)": rate("ax_query_hedges_total"),
                "retried (first failed)": rate("ax_query_retries_total"),
            }),
            Panel("Failed shard searches", PER_SECOND, {"{{code}}": rate("ax_query_leaf_errors_total", "code")}),
            Panel("Buffered responses", BYTES, {"{{instance}}": gauge("ax_query_answer_bytes", "instance")}),
        ],
        "Caches": [
            Panel("Result cache", PER_SECOND, {
                "hits": rate("ax_query_result_cache_hits_total"),
                "misses": rate("ax_query_result_cache_misses_total"),
            }),
            Panel("Segments on disk", BYTES, {"{{instance}}": gauge("ax_query_cache_bytes", "instance")}),
            Panel("Segments fetched", PER_SECOND, {"segments": rate("ax_query_cache_misses_total")}),
        ],
    },
    "Indexing": {
        "Indexing latency": [
            Panel("From emission to publication", SECONDS,
                  quantiles("ax_indexer_emitted_to_published_seconds", 0.5, 0.95, 0.99), limit=2),
            Panel("From publication to searchable", SECONDS,
                  quantiles("ax_query_publish_to_searchable_seconds", 0.5, 0.95, 0.99)),
            Panel("From commit to searchable", SECONDS,
                  quantiles("ax_query_commit_to_searchable_seconds", 0.5, 0.95, 0.99),
                  about="Includes imports of old commits"),
        ],
        "Shards": [
            Panel("Age of oldest pending change", SECONDS, {"{{shard}}": gauge("ax_indexer_lag_seconds", "shard")}, limit=30),
            Panel("Pending changes", NUMBER, {"{{shard}}": gauge("ax_indexer_lag_records", "shard")}),
            Panel("Stalled or rebuilding", NUMBER, {
                "{{shard}} stalled": gauge("ax_indexer_blocked", "shard"),
                "{{shard}} rebuilding": gauge("ax_indexer_rebuilding", "shard"),
            }),
        ],
        "Ingest": [
            Panel("Repositories", NUMBER, {"repositories": gauge("ax_ingest_repositories")}),
            Panel("Files emitted", PER_SECOND, {"files": rate("ax_ingest_files_total")}),
            Panel("Failed repository checks", PER_SECOND, {"{{code}}": rate("ax_ingest_errors_total", "code")}),
        ],
        "Git mirrors": [
            Panel("Missing standbys", NUMBER, {"repositories": gauge("ax_ingest_missing_standbys", how="sum")}),
            Panel("Standby fetches", PER_SECOND, {"fetches": rate("ax_ingest_standby_fetches_total")}),
        ],
        "Indexers": [
            Panel("Failures", PER_SECOND, {
                "{{code}}": rate("ax_indexer_errors_total", "code"),
                "{{code}}, retried": rate("ax_indexer_setbacks_total", "code"),
                "{{code}}, quarantined": rate("ax_indexer_quarantined_total", "code"),
            }),
            Panel("Segments", NUMBER, {"{{shard}}": gauge("ax_indexer_segments", "shard")}),
            Panel("Text awaiting symbol extraction", BYTES, {"{{shard}}": gauge("ax_indexer_unparsed_bytes", "shard")}),
        ],
    },
    "Dependencies": {
        "Object store": [
            Panel("Traffic", BYTES_PER_SECOND, {
                "written": rate("ax_store_sent_bytes_total"),
                "read": rate("ax_store_received_bytes_total"),
            }),
            Panel("Store requests", PER_SECOND, {"{{kind}}": rate("ax_store_requests_total", "kind")}),
            Panel("Manifests", PER_SECOND, {"{{outcome}}": rate("ax_store_publish_total", "outcome")}),
            Panel("Corrupt objects refetched", PER_SECOND, {"{{kind}}": rate("ax_store_refetch_total", "kind")}),
        ],
        "Change stream": [
            Panel("Messages appended", PER_SECOND, {"messages": rate("ax_changes_appended_records_total")}),
            Panel("Append duration", SECONDS, quantiles("ax_changes_append_seconds", 0.5, 0.99)),
            Panel("Replicas per change", NUMBER, {"brokers": gauge("ax_changes_copies", how="min")}),
        ],
        "Coordination": [
            Panel("etcd size", BYTES, {
                "file": gauge("ax_coordination_etcd_bytes"),
                "in use": gauge("ax_coordination_etcd_used_bytes"),
            }, limit=1.5 * 2**30, about="etcd rejects writes at its quota (2 GiB by default)"),
            Panel("etcd timeouts", PER_SECOND, {"calls": rate("ax_coordination_etcd_timeouts_total")}),
            Panel("Leader", NUMBER, {"{{instance}}": gauge("ax_coordinator_leading", "instance")}),
            Panel("Lag of a standby region", SECONDS, {"lag": gauge("ax_coordinator_standby_lag_seconds")}),
        ],
    },
}

SOURCE = {"type": "prometheus", "uid": "${datasource}"}
WIDTH = 24


def panel_json(panel: Panel, number: int, place: dict[str, int]) -> dict[str, Any]:
    """A panel in Grafana's format."""
    below, above = ("red", "green") if panel.at_least else ("green", "red")
    steps: list[dict[str, Any]] = [{"color": below, "value": None}]
    if panel.limit is not None:
        steps.append({"color": above, "value": panel.limit})
    defaults: dict[str, Any] = {"unit": panel.unit, "thresholds": {"mode": "absolute", "steps": steps}}
    if panel.kind == "stat":
        options: dict[str, Any] = {
            "colorMode": "background", "graphMode": "none", "textMode": "auto", "justifyMode": "auto",
            "orientation": "auto", "wideLayout": True, "showPercentChange": False, "percentChangeColorMode": "standard",
            "reduceOptions": {"calcs": ["lastNotNull"], "fields": "", "values": False},
        }
    else:
        line = {"mode": "off" if panel.limit is None else "line"}
        defaults |= {"min": 0, "custom": {"fillOpacity": 10, "showPoints": "never", "thresholdsStyle": line}}
        options = {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": True, "calcs": []},
            "tooltip": {"mode": "multi", "sort": "desc"},
        }
    targets = [
        {"refId": chr(ord("A") + i), "datasource": SOURCE, "expr": query, "legendFormat": legend,
         "instant": panel.kind == "stat"}
        for i, (legend, query) in enumerate(panel.queries.items())
    ]
    return {
        "id": number, "type": panel.kind, "title": panel.title, "description": panel.about, "gridPos": place,
        "datasource": SOURCE, "fieldConfig": {"defaults": defaults, "overrides": []}, "options": options,
        "targets": targets,
    }


def panels_json(rows: dict[str, list[Panel]]) -> list[dict[str, Any]]:
    """Rows from top to bottom, each below its title."""
    panels: list[dict[str, Any]] = []
    top = 0
    for title, row in rows.items():
        place = {"x": 0, "y": top, "w": WIDTH, "h": 1}
        panels.append({"id": len(panels) + 1, "type": "row", "title": title, "collapsed": False, "gridPos": place,
                       "panels": []})
        height, width = 4 if row[0].kind == "stat" else 7, WIDTH // len(row)
        for i, panel in enumerate(row):
            place = {"x": i * width, "y": top + 1, "w": width, "h": height}
            panels.append(panel_json(panel, len(panels) + 1, place))
        top += 1 + height
    return panels


def dashboard_json(title: str, rows: dict[str, list[Panel]]) -> dict[str, Any]:
    """A dashboard in Grafana's format. Each links to the others."""
    return {
        "uid": f"automatosx-{title.lower()}",
        "title": f"AutomatosX: {title}",
        "tags": ["automatosx"],
        "schemaVersion": 39,
        "refresh": "30s",
        "graphTooltip": 1,
        "time": {"from": "now-3h", "to": "now"},
        "links": [{"type": "dashboards", "title": "AutomatosX", "tags": ["automatosx"], "includeVars": True,
                   "keepTime": True, "asDropdown": False, "targetBlank": False, "icon": "", "tooltip": "", "url": ""}],
        "annotations": {"list": []},
        "templating": {"list": [
            {"name": "datasource", "label": "Prometheus", "type": "datasource", "query": "prometheus"},
            {"name": "namespace", "label": "Namespace", "type": "query", "datasource": SOURCE, "refresh": 2,
             "query": "label_values(ax_query_searches_total, namespace)", "includeAll": True, "allValue": ".*",
             "current": {"text": "All", "value": "$__all"}},
        ]},
        "panels": panels_json(rows),
    }


if __name__ == "__main__":
    folder = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parent
    for name, content in DASHBOARDS.items():
        text = json.dumps(dashboard_json(name, content), indent=1)
        (folder / f"{name.lower()}.json").write_text(f"{text}\n")
