"""The search workloads, and their latency."""

import tomllib
from pathlib import Path

from .api import Api
from .console import Progress
from .report import Figures, percentiles

WORKLOADS = Path(__file__).resolve().parents[1] / "workloads"
# The number of queries from words.txt. The lists in first-page.toml bring the total to 102.
NUM_WORDS = 88
# Each name is absent as a whole, but consists of frequent trigrams.
NO_RESULTS = [
    f"{verb}_{noun}_never_defined_anywhere"
    for verb in ("read", "create", "update", "parse")
    for noun in ("buffer", "context", "string", "table", "handler")
]


def linux_queries() -> list[str]:
    classes = tomllib.loads((WORKLOADS / "first-page.toml").read_text())["queries"]
    listed: list[str] = [query for group in classes for query in group.get("list", [])]
    words = (WORKLOADS / "words.txt").read_text().split()[:NUM_WORDS]
    return words + [query.replace("lang:make ", "lang:makefile ") for query in listed]


def read_queries(file: Path) -> list[str]:
    lines = (line.strip() for line in file.read_text(encoding="utf-8-sig").splitlines())
    return [line for line in lines if line and not line.startswith("# ")]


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
    return [query for query in linux_queries() if api.search(query, "first-page")["files"]]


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
