#!/usr/bin/env python3
"""Measures how many of Universal Ctags' non-local definitions AutomatosX finds, by language and kind.

    cargo build -p ax-syntax --example definitions
    tests/bench/definitions.py target/debug/examples/definitions FOLDER...

The example program calls the same function as an indexer, with the same limits. A tag counts as found if the same file
has a definition of that name within two lines. Kinds have the names that ctags gives them, and are not compared.

Tags are left out if they are anonymous, in a function's scope, or of a kind that defines nothing, such as imports.

Some of ctags' parsers also report local variables as global, or read examples in comments. The columns "checked" and
"checked recall" leave out the tags that the text shows to be such mistakes. That check does not use AutomatosX.

In C and C++, ctags mistakes some macros for the names that are defined. Define these macros to get the real names, as in
`--define __initdata= --define 'TEST(suite,name)=void name()'`.
"""

import argparse
import functools
import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# For a declaration of several lines, ctags may report a line other than that of the name.
MAX_LINE_DISTANCE = 2
# For an Objective-C method, ctags reports the line after the last part of the selector.
MAX_SELECTOR_LINES = 10
# The languages that both programs support, each with the kinds of tags that are not definitions.
IGNORED_KINDS = {
    "C": "header",
    "C#": "",
    "C++": "header",
    "CUDA": "header",
    "Elixir": "implementation test",
    "Erlang": "",
    "Go": "packageName unknown",
    "Java": "",
    "JavaScript": "",
    "Kotlin": "",
    "Lua": "",
    "ObjectiveC": "",
    "PHP": "alias",
    "Perl": "label",
    "Protobuf": "protodef",
    "Python": "module namespace unknown",
    "R": "functionVar library nameattr source",
    "Ruby": "library",
    "Rust": "implementation",
    "SQL": "label",
    "Sh": "heredoc script",
    "TypeScript": "",
}
FUNCTION_KINDS = {"function", "func", "method", "singletonMethod", "generator", "getter", "setter", "procedure"}
SCOPE_SEPARATOR = re.compile(r"::|[.\\]")
# For the languages in which ctags loses track of scopes: a line that opens a function, a loop or a callback.
SCRIPT_FUNCTION = re.compile(r"\bfunction\b|=>|^\s*for\b|^(?!\s*(\} else )?(if|switch|\} catch)\b).*\)(:.*)? \{$")
OPENS_FUNCTION = {
    "JavaScript": SCRIPT_FUNCTION,
    "TypeScript": SCRIPT_FUNCTION,
    "Kotlin": re.compile(r"\b(fun|init|get|set)\b.*[{=]$|\b(val|var)\b.*\{$"),
    "PHP": re.compile(r"\bfunction\b"),
    "R": re.compile(r"\bfunction\b|[(,] ?\{$"),
}
# Keywords that ctags reports as names, and the name that it invents for an unnamed companion object.
SCRIPT_KEYWORDS = "const export exports extends new require"
NOT_NAMES = {"JavaScript": SCRIPT_KEYWORDS, "TypeScript": SCRIPT_KEYWORDS, "Kotlin": "Companion", "SQL": "KEY"}
VARIABLE_KINDS = {"class", "constant", "field", "globalVar", "list", "property", "variable", "vector"}

Lines = dict[tuple[str, str], list[int]]


@dataclass(frozen=True)
class Tag:
    path: str
    line: int
    language: str
    kind: str
    name: str
    scope: tuple[str, ...]

    def is_function(self) -> bool:
        return self.kind in FUNCTION_KINDS or (self.language, self.kind) == ("Python", "member")


def list_files(folders: list[Path]) -> Iterator[str]:
    for folder in folders:
        for parent, children, names in os.walk(folder):
            children[:] = sorted(set(children) - {".git"})
            paths = (os.path.join(parent, name) for name in sorted(names))
            yield from (path for path in paths if path.isprintable() and not os.path.islink(path))


def run(command: list[str], paths: list[str], stderr: int | None = None) -> list[str]:
    """Passes the paths to a program, and returns the lines of its output."""
    listing = "".join(f"{path}\n" for path in paths).encode()
    try:
        output = subprocess.run(command, input=listing, stdout=subprocess.PIPE, stderr=stderr, check=True).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"cannot run {command[0]}: {error}")
    return output.decode(errors="replace").split("\n")[:-1]


def read_tags(paths: list[str], languages: list[str], macros: list[str]) -> list[Tag]:
    """Returns the named, non-local definitions that ctags finds."""
    options = ["--quiet", "--options=NONE", "--output-format=json", "--fields=NFnKlsE", "--sort=no", "-f", "-"]
    options += [argument for macro in macros for argument in ("-D", macro)]
    tags, anonymous = [], set()
    for line in run(["ctags", *options, f"--languages={','.join(languages)}", "-L", "-"], paths, subprocess.DEVNULL):
        row = json.loads(line)
        if row["_type"] != "tag" or "name" not in row or row["language"] not in languages:
            continue
        scope = tuple(SCOPE_SEPARATOR.split(row["scope"])) if "scope" in row else ()
        tag = Tag(row["path"], row["line"], row["language"], row["kind"], row["name"], scope)
        tags.append(tag)
        if "anonymous" in row.get("extras", "") or re.match(r"__anon|[Aa]nonymous[A-Z]|<lambda>", tag.name):
            anonymous.add(tag)
    functions = {(tag.path, (*tag.scope, tag.name)) for tag in tags if tag.is_function()}

    def is_wanted(tag: Tag) -> bool:
        is_local = any((tag.path, tag.scope[: depth + 1]) in functions for depth in range(len(tag.scope)))
        return not (is_local or tag in anonymous or tag.kind in IGNORED_KINDS[tag.language].split())

    return [tag for tag in dict.fromkeys(tags) if is_wanted(tag)]


@functools.cache
def read_lines(path: str) -> list[str]:
    return Path(path).read_bytes().decode(errors="replace").replace("\r", "").split("\n")


def enclosing_lines(lines: list[str]) -> Iterator[str]:
    """Yields the lines that enclose the last one, judging by their indentation."""
    limit = len(lines[-1]) - len(lines[-1].lstrip())
    for line in reversed(lines[:-1]):
        indent = len(line) - len(line.lstrip())
        if indent < limit and line.strip() not in ("", "{"):
            limit = indent
            yield line


def is_mistake(tag: Tag) -> bool:
    """Whether the tag is a local variable, an example in documentation, a keyword or number, or no function."""
    lines = read_lines(tag.path)[: tag.line]
    if tag.language == "Elixir":
        return sum(line.count('"""') for line in lines) % 2 == 1
    if tag.name in NOT_NAMES.get(tag.language, "").split() or tag.name.isdigit():
        return True
    if tag.language == "Lua":
        return not re.search(r"\bfunction\b", re.sub(r"""(["']).*?\1""", "", lines[-1]))
    opens_function = OPENS_FUNCTION.get(tag.language)
    if not opens_function or tag.kind not in VARIABLE_KINDS or re.search(r"\bclass\b", lines[-1]):
        return False
    return any(opens_function.search(line) for line in enclosing_lines(lines))


def plain(name: str) -> str:
    """Removes the qualifier, quotes, sigil and white space, which the two programs record differently."""
    name = re.sub(r"""[\s"'`\[\]]""", "", name).removeprefix("r#")
    return re.split(r"::|[.\\:]", name.rstrip(":"))[-1].lstrip("$@#~")


def read_definitions(program: str, paths: list[str]) -> Lines:
    """Returns the lines at which each file defines each name."""
    lines: Lines = defaultdict(list)
    for row in run([program], paths):
        path, _, line, _, name, _ = row.split("\t")
        lines[path, plain(name)].append(int(line))
    return lines


def is_found(tag: Tag, lines: Lines) -> bool:
    names = {plain(tag.name)}
    if tag.language == "ObjectiveC":
        names.add(tag.name.partition(":")[0])
    if (tag.language, tag.kind) == ("Ruby", "alias"):
        # ctags drops the last character of `alias empty? blank?`.
        names.update(tag.name + suffix for suffix in "?!=")
    if (tag.language, tag.kind) == ("Ruby", "accessor"):
        # `attr_accessor :size` has two tags, `size` and `size=`, for one name in the text.
        names.add(tag.name.removesuffix("="))
    before = MAX_SELECTOR_LINES if (tag.language, tag.kind) == ("ObjectiveC", "method") else MAX_LINE_DISTANCE
    offsets = (line - tag.line for name in names for line in lines.get((tag.path, name), []))
    return any(-before <= offset <= MAX_LINE_DISTANCE for offset in offsets)


def sample(misses: list[Tag], count: int) -> list[str]:
    """Describes up to `count` tags, spread evenly over the list."""
    chosen = misses[:: max(1, len(misses) // count)][:count] if count > 0 else []
    shown = ("".join(read_lines(tag.path)[tag.line - 1 : tag.line]).strip()[:100] for tag in chosen)
    return [f"{tag.path}:{tag.line}: {tag.name}: {text}" for tag, text in zip(chosen, shown)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the `definitions` example of ax-syntax")
    parser.add_argument("folders", nargs="+", type=Path, metavar="FOLDER")
    parser.add_argument("--language", action="append", choices=IGNORED_KINDS, help="measure only this language")
    parser.add_argument("--define", action="append", default=[], metavar="MACRO=TEXT", help="define a macro for ctags")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a Markdown table")
    parser.add_argument("--misses", type=int, default=0, metavar="N", help="show N missed tags of each kind")
    options = parser.parse_args()
    tags = read_tags(list(list_files(options.folders)), options.language or list(IGNORED_KINDS), options.define)
    if not tags:
        sys.exit("ctags found no definitions; check the folders and --language")
    lines = read_definitions(options.program, sorted({tag.path for tag in tags}))
    groups: dict[tuple[str, str], list[Tag]] = defaultdict(list)
    for tag in tags:
        groups[tag.language, tag.kind].append(tag)
    rows, examples = [], []
    for (language, kind), group in sorted(groups.items()):
        checked = [tag for tag in group if not is_mistake(tag)]
        misses = [tag for tag in checked if not is_found(tag, lines)]
        found, shown = sum(is_found(tag, lines) for tag in group), sample(misses, options.misses)
        counts = {"tags": len(group), "found": found, "recall": found / len(group), "checked": len(checked)}
        recall = 1 - len(misses) / len(checked) if checked else None
        rows.append({"language": language, "kind": kind, **counts, "checked_recall": recall, "misses": shown})
        examples += [f"{language} {kind}: {miss}" for miss in shown]
    if options.json:
        print(json.dumps(rows, indent=2))
        return
    print("| language | kind | tags | found | recall | checked | checked recall |\n|---|---|---|---|---|---|---|")
    for row in rows:
        last = "{checked_recall:.1%}" if row["checked"] else "-"
        print(("| {language} | {kind} | {tags} | {found} | {recall:.1%} | {checked} | " + last + " |").format_map(row))
    if examples:
        print("", *examples, sep="\n")


if __name__ == "__main__":
    main()
