"""The results, as Markdown tables or JSON."""

import json
import math
from dataclasses import asdict, dataclass, field

Figures = dict[str, float]


@dataclass
class Report:
    version: str
    cores: int
    complete: bool = False
    # The figures by table, column and row.
    tables: dict[str, dict[str, Figures]] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    # Results that should equal those of another program, and do not.
    differences: list[str] = field(default_factory=list)

    def add(self, table: str, column: str, figures: Figures) -> None:
        self.tables.setdefault(table, {}).setdefault(column, {}).update(figures)

    def to_json(self) -> str:
        return json.dumps(asdict(self), indent=2)

    def to_markdown(self) -> str:
        parts = [f"Binary: {self.version}\nCores: {self.cores}"]
        for title, columns in self.tables.items():
            names = dict.fromkeys(name for figures in columns.values() for name in figures)
            rows = [[name, *(format_figure(figures.get(name)) for figures in columns.values())] for name in names]
            parts.append(format_table([title, *columns], rows))
        for title, lines in (("Notes:", self.notes), ("Differences:", self.differences)):
            if lines:
                parts.append("\n- ".join([title, *lines]))
        if not self.complete:
            parts.append("The benchmark did not finish, so these results are incomplete.")
        return "\n\n".join(parts)


def percentiles(name: str, seconds: list[float], ranks: tuple[int, ...] = (50, 95)) -> Figures:
    """Uses the nearest-rank method, so p100 is the maximum."""
    ordered = sorted(seconds)
    return {f"{name}, p{rank}, ms": 1000 * ordered[math.ceil(len(ordered) * rank / 100) - 1] for rank in ranks}


def format_figure(value: float | None) -> str:
    if value is None:
        return ""
    if isinstance(value, bool):
        return "yes" if value else "NO"
    decimals = 0 if isinstance(value, int) or value >= 100 else 1 if value >= 10 else 2
    return f"{value:,.{decimals}f}"


def format_table(header: list[str], rows: list[list[str]]) -> str:
    """Pads the cells, so that the table is also readable in a terminal."""
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]
    rule = ["-" * widths[0], *("-" * (width - 1) + ":" for width in widths[1:])]
    lines = []
    for row in (header, rule, *rows):
        cells = [row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines)
