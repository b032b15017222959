"""Compare blame, logs, diffs, `rev:`, trends and history search with git.

The server indexes the history of the clone's HEAD. Files, commits and words are sampled with a fixed seed. Blame, logs
and diffs can legitimately differ from git's, so only the differences of searches and trends affect the exit status.
"""

import argparse
import random
import re
import statistics
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from harness.api import Api
from harness.arguments import directory, positive_integer
from harness.console import BenchmarkError, say
from harness.deployment import Deployment, total_cpu_seconds
from harness.importing import serve
from harness.processes import children_cpu_seconds, run, timed
from harness.report import Report, percentiles

Case = TypeVar("Case")
IGNORE_FILE = ".git-blame-ignore-revs"
WORD = re.compile(r"[A-Za-z_][A-Za-z0-9_]{5,40}")
RECENT_COMMITS = 200
NUM_TRENDS = 5


@dataclass(frozen=True)
class Repository:
    """Each pair of methods returns the server's and git's results in the same form."""

    clone: Path
    api: Api

    def git(self, *arguments: str) -> str:
        return run(["git", *arguments], self.clone, is_grep=arguments[0] == "grep")

    def items(self, route: str, field: str, **parameters: str) -> list[Any]:
        """Returns a list in the response, from all pages."""
        found = []
        while True:
            page = self.api.call(route, repo="corpus", **parameters)
            found += page[field]
            if not page.get("next"):
                return found
            parameters["cursor"] = page["next"]

    def our_blame(self, path: str) -> list[str]:
        ranges = self.items("blame", "ranges", path=path)
        return [f"{row['commit']['id']} {row['line'] + offset}" for row in ranges for offset in range(row["num_lines"])]

    def git_blame(self, path: str) -> list[str]:
        options = ["--ignore-revs-file", IGNORE_FILE] if (self.clone / IGNORE_FILE).exists() else []
        text = self.git("blame", "--porcelain", *options, "HEAD", "--", path)
        return [f"{commit} {line}" for commit, line in re.findall(r"^([0-9a-f]{40,}) \d+ (\d+)", text, re.MULTILINE)]

    def our_log(self, path: str) -> list[str]:
        return [row["id"] for row in self.items("commits", "commits", path=path, limit="500")]

    def git_log(self, path: str) -> list[str]:
        return self.git("log", "--format=%H", "--", path).split()

    def our_diff(self, commit: str) -> list[str]:
        files = self.items("diff", "files", rev=commit)
        return [f"{row['num_added']} {row['num_removed']} {row['new_path'] or row['old_path']}" for row in files]

    def git_diff(self, commit: str) -> list[str]:
        text = self.git("show", "--format=", "--numstat", "-z", "-M", "--diff-merges=first-parent", commit)
        rows = re.findall(r"(\d*)-?\t(\d*)-?\t(?:\0[^\0]+\0)?([^\0]+)\0", text)
        return [f"{added or 0} {removed or 0} {path}" for added, removed, path in rows]

    def our_count(self, case: tuple[str, str]) -> list[str]:
        word, commit = case
        summary = self.api.search(revision_query(word, commit), "counting")["summary"]
        return [f"{summary['num_files']} {summary['num_lines']}"]

    def git_count(self, case: tuple[str, str]) -> list[str]:
        word, commit = case
        lines = self.git("grep", "-c", "-I", "-F", "-e", word, commit).splitlines() if commit else []
        return [f"{len(lines)} {sum(int(line.rpartition(':')[2]) for line in lines)}"]

    def trend(self, until: str, word: str) -> Any:
        since = f"{int(until[:4]) - 3}{until[4:7]}-28"
        trend = self.api.call("trend", q=revision_query(word, "HEAD"), since=since, until=until, interval="month")
        if trend["partial"]:
            raise BenchmarkError(f"the trend of {word} is partial")
        return trend

    def our_trend(self, until: str, dates: list[str], word: str) -> list[str]:
        """Stores the dates that the server chose in `dates`, for `git_trend`."""
        trend = self.trend(until, word)
        dates[:] = trend["dates"]
        points = zip(dates, trend["repositories"][0]["points"], strict=True)
        return [f"{date} {point['num_files']} {point['num_lines']}" for date, point in points]

    def git_trend(self, dates: list[str], word: str) -> list[str]:
        def commit(date: str) -> str:
            return self.git("rev-list", "-1", "--first-parent", f"--before={date}T23:59:59Z", "HEAD").strip()

        return [f"{date} {self.git_count((word, commit(date)))[0]}" for date in dates]

    def our_commits(self, kind: str, pattern: str) -> list[str]:
        results = self.api.search(f"type:{kind} case:yes /{pattern}/", all="true", lines=1)
        return list({found["commit"] for found in results["files"]})

    def git_commits(self, option: str, pattern: str) -> list[str]:
        return self.git("log", "--format=%H", "-E", option + pattern).split()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("clone", metavar="CLONE", type=directory, help="a git repository with its full history")
    add("--sample", metavar="N", type=positive_integer, default=30, help="cases of each kind (default: %(default)s)")


def measure(options: argparse.Namespace, report: Report) -> None:
    with Deployment(options.binary, options.env) as deployment:
        clone = deployment.directory / "clone"
        run(["git", "clone", "--quiet", "--single-branch", "--no-tags", options.clone, clone])
        repo = Repository(clone, serve(deployment, {"corpus": clone}))
        report.notes += compare_reads(repo, options.sample, report)
        report.differences += compare_revisions(repo, options.sample, report)
        report.differences += compare_history_search(deployment, repo, options.sample, report)


def revision_query(word: str, revision: str) -> str:
    return f"content:{word} case:yes repo:^corpus$ rev:{revision} timeout:300s"


def compare(report: Report, name: str, cases: list[Case], *readers: Callable[[Case], list[str]]) -> list[str]:
    """Times the server's and git's reader for each case, and returns the differences."""
    say(f"comparing {name}")
    total, seconds, ratios, differences = 0, [], [], []
    for case in cases:
        (ours, our_seconds), (theirs, git_seconds) = (timed(partial(read, case)) for read in readers)
        shared, count = len(set(ours) & set(theirs)), max(len(ours), len(theirs))
        if shared < count:
            differences.append(f"{name}, {case}: {count - shared} of {count} results differ")
        total += count
        seconds.append(our_seconds)
        ratios.append(our_seconds / git_seconds)
    if cases:
        report.add("compared with git", name, {
            "results": total,
            **percentiles("time", seconds, (50, 100)),
            "ratio, geometric mean": statistics.geometric_mean(ratios),
            "speed-up, median": 1 / statistics.median(ratios),
        })
    return differences


def compare_reads(repo: Repository, count: int, report: Report) -> list[str]:
    def sample(values: list[str]) -> list[str]:
        return random.Random(1).sample(values, min(count, len(values)))

    listed = (entry.split("\t", 1) for entry in repo.git("ls-files", "--eol", "-z").split("\0")[:-1])
    files = sample([path for endings, path in listed if endings.startswith(("i/lf", "i/crlf"))])
    directories = sorted({str(Path(path).parent) for path in files} - {"."}) or ["."]
    return [
        *compare(report, "blame", files, repo.our_blame, repo.git_blame),
        *compare(report, "cached blame", files, repo.our_blame, repo.git_blame),
        *compare(report, "directory log", directories, repo.our_log, repo.git_log),
        *compare(report, "diff", sample(repo.git("rev-list", "HEAD").split()), repo.our_diff, repo.git_diff),
    ]


def compare_revisions(repo: Repository, count: int, report: Report) -> list[str]:
    generator, differences = random.Random(1), []
    commits = repo.git("rev-list", "--first-parent", "HEAD").split()
    # Each word is as likely as its share of the text, so that both common and rare ones are searched for.
    words = repo.git("grep", "-h", "-o", "-I", "-E", "[A-Za-z_]{5,30}", "HEAD").split()
    if len(words) < NUM_TRENDS:
        raise BenchmarkError("the repository has too little text to sample words from")
    for name, candidates in (("recent rev:", commits[:RECENT_COMMITS]), ("any rev:", commits)):
        cases = [(generator.choice(words), generator.choice(candidates)) for _ in range(count)]
        differences += compare(report, name, cases, repo.our_count, repo.git_count)
    dates: list[str] = []
    ours = partial(repo.our_trend, repo.git("log", "-1", "--format=%cs").strip(), dates)
    theirs = partial(repo.git_trend, dates)
    return differences + compare(report, "trend", generator.sample(words, NUM_TRENDS), ours, theirs)


def sample_patterns(lines: list[str], count: int) -> list[str]:
    """Returns regexes that mean the same to git: a word, two words on a line, or either of two words."""
    generator, patterns = random.Random(1), []
    usable = [line for line in lines if len(WORD.findall(line)) >= 2]
    for number in range(count if usable else 0):
        words = WORD.findall(generator.choice(usable))
        forms = [generator.choice(words), max(words, key=len), f"{words[0]}.*{words[1]}", "|".join(words[-2:])]
        patterns.append(forms[number % len(forms)])
    return patterns


def compare_history_search(deployment: Deployment, repo: Repository, count: int, report: Report) -> list[str]:
    patches, git_cpu = timed(lambda: repo.git("log", "-p", "--format="), children_cpu_seconds)
    cpu_before = total_cpu_seconds(deployment.daemons)
    deployment.run_client(repo.api, "repos", "add", str(repo.clone), "--name", "corpus", "--history", "all", "--wait")
    deployment.wait_for_merges(repo.api)
    deployment.settle(deployment.daemons)
    cpu = total_cpu_seconds(deployment.daemons) - cpu_before
    report.add("history index", "CPU-s", {"indexing, with merges": cpu, "git log -p": git_cpu})
    differences = []
    for kind, option, lines in (
        ("diff", "-G", re.findall(r"^[-+](?!--|\+\+)(.*)", patches, re.MULTILINE)),
        ("commit", "--grep=", repo.git("log", "--format=%B").splitlines()),
    ):
        readers = partial(repo.our_commits, kind), partial(repo.git_commits, option)
        differences += compare(report, f"type:{kind}", sample_patterns(lines, count), *readers)
    return differences
