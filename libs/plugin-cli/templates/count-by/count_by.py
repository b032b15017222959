"""Counts the matched lines of a query by repository, language, folder or any field."""

from collections import Counter

from componentize_py_types import Err
from wit_world.imports import search


class WitWorld:
    def run(self, arguments: list[str]) -> str:
        if len(arguments) < 2:
            raise Err("expected repo, language, folder or the name of a field, and a query")
        answer = search.find(" ".join(arguments[1:]), 1000)
        counts: Counter[str] = Counter()
        for file in answer.files:
            counts[group(file, arguments[0]) or "-"] += file.matched_lines
        rows = sorted(counts.items(), key=lambda row: (-row[1], row[0]))
        table = "".join(f"{count:6}  {name}\n" for name, count in rows)
        return table + ("" if answer.complete else "Not all files are counted.\n")


def group(file: search.Found, by: str) -> str:
    folder = file.path.partition("/")[0] if "/" in file.path else ""
    fields = [it.partition(":")[2] for it in file.labels if it.startswith(f"field.{by}:")]
    return str({"repo": file.repo, "language": file.language, "folder": folder}.get(by, next(iter(fields), "")))
