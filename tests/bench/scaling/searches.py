"""The search workloads, and their latency."""

import math

import zoekt

from .api import Api
from .console import Progress
from .report import Figures

# Each name is absent as a whole, but consists of frequent trigrams.
NO_RESULTS = [
    f"{verb}_{noun}_never_defined_anywhere"
    for verb in ("read", "create", "update", "parse")
    for noun in ("buffer", "context", "string", "table", "handler")
]


def percentiles(name: str, seconds: list[float]) -> Figures:
    """Returns p50 and p95 by the nearest-rank method."""
    ordered = sorted(seconds)
    return {f"{name}, p{rank}, ms": 1000 * ordered[math.ceil(len(ordered) * rank / 100) - 1] for rank in (50, 95)}


def time_queries(api: Api, queries: list[str], measure: str, rounds: int) -> list[float]:
    """Returns the time of each request. An extra first round warms the page cache and is not included."""
    seconds, progress = [], Progress()
    for query in queries * (rounds + 1):
        api.search(query, measure)
        seconds.append(api.last_seconds)
        progress.update(f"{measure}: {len(seconds):,} of {len(queries) * (rounds + 1):,} requests")
    return seconds[len(queries) :]


def queries_with_results(api: Api) -> list[str]:
    """Searches without results also look for suggestions, so they are measured separately."""
    return [query for query in zoekt.all_queries() if api.search(query, "first-page")["files"]]


def measure_latency(api: Api, queries: list[str], rounds: int) -> Figures:
    figures: Figures = {}
    for name, workload, measure in (
        ("first page", queries, "first-page"),
        ("counting", queries, "counting"),
        ("no results", NO_RESULTS, "first-page"),
    ):
        if workload:
            figures |= percentiles(name, time_queries(api, workload, measure, rounds))
    return figures
