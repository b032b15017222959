"""Score `type:question` on public benchmarks, whose data you download yourself.

semble: DIR has repos.json and annotations/ from github.com/MinishLab/semble (MIT), and checkouts/NAME for each
repository. Every second repository by name is for tuning, and the others stay unseen.
cosqa: DIR is data/search of github.com/Jun-jie-Huang/CoCLR (C-UDA). Each function becomes a file.

To measure reranking, start `tests/integrations/model_server.sh embeddings PORT`, and configure it with --env.
"""

import argparse
import json
import math
import statistics
from pathlib import Path
from typing import Any

from harness.api import Api
from harness.arguments import directory, positive_integer
from harness.console import BenchmarkError
from harness.deployment import Deployment
from harness.importing import serve
from harness.report import Figures, Report

# semble indexes only code.
ONLY_CODE = r"-file:/\.(md|mdx|rst|txt|html|ya?ml|toml|xml|proto|json|csv)$/"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("benchmark", choices=["semble", "cosqa"])
    add("folder", metavar="DIR", type=directory, help="the benchmark's data")
    add("--set", choices=["tuning", "unseen"], default="unseen", help="semble's repositories (default: %(default)s)")
    add("--limit", metavar="N", type=positive_integer, help="use only the first N queries of CoSQA")


def measure(options: argparse.Namespace, report: Report) -> None:
    score = semble if options.benchmark == "semble" else cosqa
    with Deployment(options.binary, options.env) as deployment:
        report.add(options.benchmark, "nDCG@10, %", score(deployment, options))


def search(api: Api, question: str, filters: str) -> Any:
    return api.search(f"type:question {json.dumps(question, ensure_ascii=False)} {filters}", limit=10)


def is_hit(file: Any, label: Any) -> bool:
    if file["path"] != label["path"]:
        return False
    numbers = [line["number"] for line in file["lines"]]
    return "start_line" not in label or any(label["start_line"] <= line <= label["end_line"] for line in numbers)


def ndcg(results: Any, labels: list[Any]) -> float:
    summary = results["summary"]
    if "words only" in str(summary.get("advice")):
        raise BenchmarkError(f"a search was not reranked: {summary}")
    ranks = [rank for rank, file in enumerate(results["files"]) if any(is_hit(file, label) for label in labels)]
    return sum(1 / math.log2(rank + 2) for rank in ranks) / sum(1 / math.log2(n + 2) for n in range(len(labels[:10])))


def semble_repositories(folder: Path, part: str) -> list[Any]:
    repos = sorted(json.loads((folder / "repos.json").read_text()), key=lambda repo: repo["name"])
    return [repo for repo in repos[part == "unseen" :: 2] if (folder / "checkouts" / repo["name"]).is_dir()]


def semble_tasks(folder: Path, repo: Any) -> list[tuple[str, list[Any]]]:
    """Returns each question with its labels, whose paths are relative to the indexed folder."""
    root = f"{repo.get('benchmark_root') or ''}/"
    tasks = []
    for task in json.loads((folder / "annotations" / f"{repo['name']}.json").read_text()):
        entries = task["relevant"] + task.get("secondary", [])
        labels = [{"path": entry} if isinstance(entry, str) else entry for entry in entries]
        tasks.append((task["query"], [label | {"path": label["path"].removeprefix(root)} for label in labels]))
    return tasks


def semble(deployment: Deployment, options: argparse.Namespace) -> Figures:
    repos = semble_repositories(options.folder, options.set)
    checkouts = options.folder / "checkouts"
    if not repos:
        raise BenchmarkError(f"{checkouts} has none of the {options.set} repositories")
    folders = {repo["name"]: checkouts / repo["name"] / (repo.get("benchmark_root") or "") for repo in repos}
    api = serve(deployment, folders)
    figures: Figures = {}
    for repo in repos:
        filters, tasks = f"repo:^{repo['name']}$ {ONLY_CODE}", semble_tasks(options.folder, repo)
        scores = [ndcg(search(api, question, filters), labels) for question, labels in tasks]
        figures[repo["name"]] = 100 * statistics.mean(scores)
    return figures | {"mean": statistics.mean(figures.values())}


def cosqa(deployment: Deployment, options: argparse.Namespace) -> Figures:
    functions = deployment.directory / "functions"
    functions.mkdir()
    for code, number in json.loads((options.folder / "code_idx_map.txt").read_text()).items():
        (functions / f"{number:07}.py").write_text(code + "\n")
    api = serve(deployment, {"cosqa": functions})
    scores = []
    for task in json.loads((options.folder / "cosqa-retrieval-test-500.json").read_text())[: options.limit]:
        # Nearly every query names the language, which a filter would express.
        question = " ".join(word for word in task["doc"].split() if word.lower() != "python")
        label = {"path": f"{task['retrieval_idx']:07}.py"}
        scores.append(ndcg(search(api, question, "repo:^cosqa$"), [label]))
    return {"mean": 100 * statistics.mean(scores)}
