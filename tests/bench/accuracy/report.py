"""The scores of a project, and their output as Markdown or JSON."""

import dataclasses
import json
import statistics
from dataclasses import dataclass, field


@dataclass
class Ratio:
    part: float = 0
    whole: int = 0


@dataclass
class Scores:
    project: str
    ratios: dict[str, Ratio] = field(default_factory=dict)
    # The latency and the number of failures, by route.
    requests: dict[str, dict[str, float]] = field(default_factory=dict)
    misses: dict[str, list[str]] = field(default_factory=dict)

    def add(self, name: str, part: float, whole: int) -> None:
        ratio = self.ratios.setdefault(name, Ratio())
        ratio.part += part
        ratio.whole += whole


def table(rows: list[list[str]]) -> str:
    separator = ["---"] + ["--:"] * (len(rows[0]) - 1)
    return "\n".join(f"| {' | '.join(row)} |" for row in (rows[0], separator, *rows[1:]))


def number(value: float | None) -> str:
    return "-" if value is None else str(value) if isinstance(value, int) else f"{value:.1f}"


def latency_table(columns: dict[str, dict[str, float]]) -> str:
    names = dict.fromkeys(name for figures in columns.values() for name in figures)
    rows = [[name, *(number(figures.get(name)) for figures in columns.values())] for name in names]
    return table([["", *columns], *rows])


def accuracy_table(languages: dict[str, Scores]) -> str:
    rows = [["% (sample size)", *languages, "mean"], ["project", *(one.project for one in languages.values()), ""]]
    for name in next(iter(languages.values())).ratios:
        ratios = [scores.ratios[name] for scores in languages.values()]
        shares = [100 * ratio.part / ratio.whole for ratio in ratios if ratio.whole]
        cells = [f"{100 * ratio.part / ratio.whole:.1f} ({ratio.whole})" if ratio.whole else "-" for ratio in ratios]
        rows.append([name, *cells, number(statistics.mean(shares) if shares else None)])
    return table(rows)


def to_markdown(sets: dict[str, dict[str, Scores]]) -> str:
    blocks = []
    for role, languages in sets.items():
        requests = {
            language: {f"{route}, {name}": value for route, row in one.requests.items() for name, value in row.items()}
            for language, one in languages.items()
        }
        blocks += [f"## {role.capitalize()} projects", accuracy_table(languages), latency_table(requests)]
        for scores in languages.values():
            for kind, misses in scores.misses.items():
                blocks += [f"### Misses in {scores.project}: {kind}", "\n".join(f"- {miss}" for miss in misses)]
    return "\n\n".join(blocks)


def to_json(sets: dict[str, dict[str, Scores]]) -> str:
    return json.dumps(sets, default=dataclasses.asdict, indent=2)
