"""Sends navigation requests, and measures their latency."""

import random
import re
from collections import defaultdict
from pathlib import Path
from typing import Any

from harness.api import Api
from harness.console import BenchmarkError, Progress, say
from harness.report import percentiles

from .truth import Position

ROUTES = ("definitions", "references", "hover")
SUFFIXES = {".c", ".h", ".cc", ".cpp", ".go", ".java", ".rs", ".ts"}
# Comments, strings, includes and numbers match first, so that the group matches only identifiers.
TOKEN = re.compile(r"""(?s)/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'\\?.'|#\s*include[^\n]*|#\s*\w+|\d\w*|(\w+)""")
KEYWORDS = re.compile(
    "bool|break|case|char|class|const|continue|default|do|double|else|enum|extern|false|float|fn|for|func|goto|if|"
    "import|inline|int|let|long|new|private|pub|public|return|short|signed|sizeof|static|struct|switch|this|true|"
    "typedef|union|unsigned|var|void|volatile|while"
)


class Client:
    """Records the latency and the failures of requests about one repository."""

    def __init__(self, api: Api, repo: str) -> None:
        self.api, self.repo = api, repo
        self.seconds: dict[str, list[float]] = defaultdict(list)
        self.failures: dict[str, list[str]] = defaultdict(list)

    def get(self, route: str, position: Position, **parameters: int) -> Any:
        """Returns an empty object if the request fails."""
        query = {"repo": self.repo, "path": position.path, "line": position.line, "col": position.column, **parameters}
        try:
            body = self.api.call(route, **query)
        except BenchmarkError as error:
            if not self.failures[route]:
                say(f"warning: {error}")
            self.failures[route].append(str(error))
            return {}
        self.seconds[route].append(self.api.last_seconds)
        return body

    def figures(self, route: str) -> dict[str, float]:
        figures = percentiles("time", self.seconds[route]) if self.seconds[route] else {}
        return figures | {"failed requests": len(self.failures[route])}


def positions(folder: Path, count: int, seed: int) -> list[Position]:
    """Picks files uniformly, so that large generated headers do not dominate, and one identifier in each."""
    generator = random.Random(seed)
    files = sorted(path for path in folder.rglob("*") if path.suffix in SUFFIXES and not path.is_symlink())
    found = []
    for file in generator.choices(files, k=count) if files else []:
        text = file.read_text("utf-8-sig", "replace") if file.is_file() else ""
        if starts := [match.start() for match in TOKEN.finditer(text) if match[1] and not KEYWORDS.fullmatch(match[1])]:
            start = generator.choice(starts)
            line, column = text.count("\n", 0, start) + 1, start - text.rfind("\n", 0, start)
            found.append(Position(str(file.relative_to(folder)), line, column))
    if not found:
        raise BenchmarkError(f"{folder} has no source files\nhint: the suffixes are {' '.join(sorted(SUFFIXES))}")
    return found


def measure(api: Api, repo: str, sample: list[Position]) -> dict[str, dict[str, float]]:
    """Gives each route its own third of the positions, so that no request warms the caches for another route."""
    client, progress = Client(api, repo), Progress()
    num_partial = dict.fromkeys(ROUTES, 0)
    for number, position in enumerate(sample):
        route = ROUTES[number % len(ROUTES)]
        num_partial[route] += client.get(route, position).get("summary", {}).get("partial", False)
        progress.update(f"{number:,} of {len(sample):,} requests")
    if not client.seconds:
        raise BenchmarkError("every request failed")
    return {
        route: {"responses": len(client.seconds[route]), "partial": num_partial[route], **client.figures(route)}
        for route in ROUTES
    }
