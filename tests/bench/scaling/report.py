"""The results, as Markdown tables or JSON."""

import json
from dataclasses import asdict, dataclass, field

Figures = dict[str, float]


@dataclass(frozen=True)
class FanOutRow:
    size: str
    shards: int
    query_nodes: int
    figures: Figures


@dataclass
class Report:
    version: str
    cores: int
    corpus: str
    complete: bool = False
    standalone: dict[str, Figures] = field(default_factory=dict)
    fan_out: list[FanOutRow] = field(default_factory=list)
    differences: list[str] = field(default_factory=list)

    def to_json(self) -> str:
        return json.dumps(asdict(self), indent=2)

    def to_markdown(self) -> str:
        parts = [f"Binary: {self.version}\nCores: {self.cores}\nCorpus: {self.corpus}"]
        if self.standalone:
            columns = self.standalone.values()
            names = dict.fromkeys(name for figures in columns for name in figures)
            rows = [[name, *(format_figure(figures.get(name)) for figures in columns)] for name in names]
            parts.append(format_table(["standalone server", *self.standalone], rows))
        if self.fan_out:
            rows = [
                [row.size, *map(format_figure, (row.shards, row.query_nodes, *row.figures.values()))]
                for row in self.fan_out
            ]
            parts.append(format_table(["cluster", "shards", "query nodes", *self.fan_out[0].figures], rows))
        if self.differences:
            parts.append("\n- ".join(["Differences from ripgrep:", *self.differences]))
        if not self.complete:
            parts.append("The benchmark did not finish, so these results are incomplete.")
        return "\n\n".join(parts)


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
