#!/usr/bin/env python3
"""Scores `type:question` on public benchmarks, whose data you download yourself.

    tests/bench/questions.py semble DIR [--set tuning]
    tests/bench/questions.py cosqa DIR [--limit N]
    tests/bench/questions.py latency DIR

semble: DIR has repos.json and annotations/ from github.com/MinishLab/semble (MIT), and checkouts/NAME for each
repository. Every second repository by name is for tuning, and the others stay unseen.
cosqa: DIR is data/search of github.com/Jun-jie-Huang/CoCLR (C-UDA). Each function becomes a file in DIR/functions.
latency: sends semble's questions about C code, from DIR, to whatever the server has indexed.

The script adds the corpora to a running local server. To measure reranking, configure it on that server.
"""

import argparse
import json
import math
import statistics
import subprocess
import sys
import time
import urllib.parse
from pathlib import Path
from typing import Any

from builds import get
from imports import Figures, print_figures

# semble indexes only code.
ONLY_CODE = r"-file:/\.(md|mdx|rst|txt|html|ya?ml|toml|xml|proto|json|csv)$/"


def search(address: str, question: str, filters: str, **options: str) -> Any:
    query = f"type:question {json.dumps(question, ensure_ascii=False)} {filters}"
    parameters = {"q": query, "limit": "10", "cache": "false", "timeout": "60s", **options}
    return get(address, f"/api/v1/search?{urllib.parse.urlencode(parameters)}")


def index(options: argparse.Namespace, folders: dict[str, Path]) -> None:
    for name, folder in folders.items():
        command = [options.binary, "repos", "add", str(folder.resolve()), "--name", name, "--wait"]
        subprocess.run([*command, "--server", f"http://{options.address}"], stdout=sys.stderr, check=True)
    deadline = time.monotonic() + 600
    while get(options.address, "/api/v1/search?q=sym:main&limit=1")["summary"]["partial"]:
        if time.monotonic() > deadline:
            sys.exit("the server did not extract all symbols")
        time.sleep(1)


def is_hit(file: Any, label: Any) -> bool:
    if file["path"] != label["path"]:
        return False
    numbers = [line["number"] for line in file["lines"]]
    return "start_line" not in label or any(label["start_line"] <= it <= label["end_line"] for it in numbers)


def ndcg(answer: Any, labels: list[Any]) -> float:
    summary = answer["summary"]
    if summary["partial"] or "words only" in str(summary.get("advice")):
        sys.exit(f"a search was incomplete: {summary}")
    ranks = [rank for rank, file in enumerate(answer["files"]) if any(is_hit(file, label) for label in labels)]
    return sum(1 / math.log2(rank + 2) for rank in ranks) / sum(1 / math.log2(n + 2) for n in range(len(labels[:10])))


def semble_repositories(folder: Path, part: str) -> list[Any]:
    repos = sorted(json.loads((folder / "repos.json").read_text()), key=lambda repo: repo["name"])
    return [repo for repo in repos[part == "unseen" :: 2] if (folder / "checkouts" / repo["name"]).is_dir()]


def semble_tasks(folder: Path, repo: Any) -> list[tuple[str, list[Any]]]:
    """Returns each question with its labels, whose paths are relative to the indexed folder."""
    root = f"{repo.get('benchmark_root') or ''}/"
    tasks = []
    for task in json.loads((folder / "annotations" / f"{repo['name']}.json").read_text()):
        labels = [{"path": it} if isinstance(it, str) else it for it in task["relevant"] + task.get("secondary", [])]
        tasks.append((task["query"], [it | {"path": it["path"].removeprefix(root)} for it in labels]))
    return tasks


def semble(options: argparse.Namespace) -> Figures:
    repos = semble_repositories(options.folder, options.set)
    checkouts = options.folder / "checkouts"
    index(options, {it["name"]: checkouts / it["name"] / (it.get("benchmark_root") or "") for it in repos})
    figures: Figures = {}
    for repo in repos:
        filters, tasks = f"repo:^{repo['name']}$ {ONLY_CODE}", semble_tasks(options.folder, repo)
        scores = [ndcg(search(options.address, question, filters), labels) for question, labels in tasks]
        figures[f"{repo['name']}, %"] = 100 * statistics.mean(scores)
    return figures | {"repositories": len(repos), "mean nDCG@10, %": statistics.mean(figures.values())}


def cosqa(options: argparse.Namespace) -> Figures:
    functions = options.folder / "functions"
    functions.mkdir(exist_ok=True)
    for code, number in json.loads((options.folder / "code_idx_map.txt").read_text()).items():
        (functions / f"{number:07}.py").write_text(code + "\n")
    index(options, {"cosqa": functions})
    scores = []
    for task in json.loads((options.folder / "cosqa-retrieval-test-500.json").read_text())[: options.limit]:
        # Nearly every query names the language, which a filter would express.
        question = " ".join(word for word in task["doc"].split() if word.lower() != "python")
        label = {"path": f"{task['retrieval_idx']:07}.py"}
        scores.append(ndcg(search(options.address, question, "repo:^cosqa$"), [label]))
        print(f"{len(scores)} queries: {statistics.mean(scores):.4f}", file=sys.stderr)
    return {"queries": len(scores), "nDCG@10, %": 100 * statistics.mean(scores)}


def latency(options: argparse.Namespace) -> Figures:
    times = []
    for name in ("curl", "libuv", "redis"):
        for question, _ in semble_tasks(options.folder, {"name": name}):
            began = time.perf_counter()
            if search(options.address, question, "")["summary"]["partial"]:
                sys.exit("a search was partial; wait until the import is complete")
            times.append(1000 * (time.perf_counter() - began))
    p95 = statistics.quantiles(times, n=20)[-1]
    return {"queries": len(times), "p50, ms": statistics.median(times), "p95, ms": p95}


def main() -> None:
    parts = {"semble": semble, "cosqa": cosqa, "latency": latency}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=parts)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--binary", default="ax")
    parser.add_argument("--address", default="127.0.0.1:7080")
    parser.add_argument("--set", choices=["tuning", "unseen"], default="unseen")
    parser.add_argument("--limit", type=int, help="use only the first queries of CoSQA")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    print_figures(parts[options.part](options), as_json=options.json)


if __name__ == "__main__":
    main()
