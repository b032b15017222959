"""Formats the progress and the summary of a run."""

from collections import Counter, defaultdict

from .jobs import Result

NUM_SLOWEST = 10
MAX_DETAIL_LINES = 60
MAX_LINE_LENGTH = 600
# Skipped tests are only counted if more of them have the same reason.
MAX_NAMED_SKIPS = 3


def totals(results: list[Result], seconds: float) -> str:
    counts = Counter(result.status for result in results)
    elapsed = f"{seconds // 60:.0f} min {int(seconds % 60)} s"
    return f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped in {elapsed}"


def failure(result: Result) -> list[str]:
    lines = [line[:MAX_LINE_LENGTH] for line in result.detail.strip().splitlines()]
    if len(lines) > MAX_DETAIL_LINES:
        lines[MAX_DETAIL_LINES // 2 : -MAX_DETAIL_LINES // 2] = ["[the program's log has the omitted lines]"]
    return ["", f"FAILED: {result.program} {result.test}", *(f"    {line}" for line in lines)]


def skips(results: list[Result]) -> list[str]:
    by_reason: dict[str, list[str]] = defaultdict(list)
    for result in results:
        if result.status == "skipped":
            by_reason[result.detail].append(f"      {result.program} {result.test}")
    lines = ["", "Skipped tests:"] if by_reason else []
    for reason, tests in sorted(by_reason.items()):
        lines += [f"  {reason} ({len(tests)})", *(tests if len(tests) <= MAX_NAMED_SKIPS else [])]
    return lines


def summary(results: list[Result]) -> str:
    slowest = sorted(results, key=lambda result: -result.seconds)[:NUM_SLOWEST]
    lines = ["", "Slowest tests:", *(f"  {result.seconds:4.0f} s  {result.program} {result.test}" for result in slowest)]
    lines += skips(results)
    lines += [line for result in results if result.status == "failed" for line in failure(result)]
    return "\n".join(lines)
