"""Reads SCIP and SemanticDB files. This is independent of the product's own SCIP reader."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from .truth import Mention, Position

IDENTIFIER = re.compile(r"(?:#|r#)?(?:[^\W\d]|\$)[\w$]*")
SCIP_DEFINITION = 1
SEMANTICDB_DEFINITION = 2
# The descriptors of a namespace, and of a Python module.
MODULE = re.compile(r"(/|/__init__:)$")
# The descriptors of a parameter and a type parameter, and anything else within a function.
LOCAL = re.compile(r"[)\]]$|\)\..")
DESCRIPTOR_END = re.compile(r"\d*`?(\([^()]*\))?[.#:!)\]]")
CONSTRUCTOR = re.compile(r"(.*#)`<(?:init|constructor)>`\(.*\)\.")


def varint(data: bytes, offset: int) -> tuple[int, int]:
    """Returns the value, and the offset after it."""
    value = shift = 0
    while data[offset] & 0x80:
        value |= (data[offset] & 0x7F) << shift
        offset, shift = offset + 1, shift + 7
    return value | data[offset] << shift, offset + 1


class Message:
    """A protobuf message. Both formats use only varints and length-delimited fields."""

    def __init__(self, data: bytes) -> None:
        self.fields: dict[int, list[Any]] = defaultdict(list)
        offset = 0
        while offset < len(data):
            tag, offset = varint(data, offset)
            value, offset = varint(data, offset)
            if tag & 7 == 2:
                self.fields[tag >> 3].append(data[offset : offset + value])
                offset += value
            else:
                self.fields[tag >> 3].append(value)

    def messages(self, field: int) -> list["Message"]:
        return [Message(data) for data in self.fields[field]]

    def number(self, field: int) -> int:
        return int(sum(self.fields[field]))

    def text(self, field: int) -> str:
        return b"".join(self.fields[field]).decode()

    def packed(self, field: int) -> Iterator[int]:
        data, offset = b"".join(self.fields[field]), 0
        while offset < len(data):
            value, offset = varint(data, offset)
            yield value


def is_named(symbol: str, name: str) -> bool:
    """Whether the symbol's last descriptor has this name. scip-typescript numbers the properties of literals."""
    before, found, after = symbol.rpartition(name.removeprefix("r#"))
    return bool(found and not before[-1:].isalnum() and DESCRIPTOR_END.fullmatch(after))


class Source:
    """A source file whose columns count units of `encoding`."""

    def __init__(self, tree: Path, path: str, encoding: str) -> None:
        text = (tree / path).read_text("utf-8")
        self.path, self.encoding, self.lines = path, encoding, text.split("\n")
        self.aliases = set(re.findall(r"\bas (\w+)", text))

    def mention(self, line: int, start: int, end: int, symbol: str, definition: bool) -> Iterator[Mention]:
        """Yields a mention if the range, which starts at 0, is an identifier that does not name a module."""
        text, width = self.lines[line].encode(self.encoding), len(" ".encode(self.encoding))
        before = text[: start * width].decode(self.encoding, "ignore")
        name = text[start * width : end * width].decode(self.encoding, "ignore")
        if not symbol or not IDENTIFIER.fullmatch(name) or MODULE.search(symbol):
            return
        is_numbered, constructor = symbol.startswith("local "), CONSTRUCTOR.fullmatch(symbol)
        # scip-python attributes some names to an unrelated symbol, such as a slot to its class.
        if not (is_numbered or constructor or name in self.aliases or is_named(symbol, name)):
            return
        yield Mention(
            Position(self.path, line + 1, len(before) + 1),
            name,
            f"{symbol} {self.path}" if is_numbered else symbol,
            definition,
            local=is_numbered or bool(LOCAL.search(symbol)),
            constructs=constructor[1] if constructor else "",
        )


def scip_range(occurrence: Message) -> list[int]:
    """Returns three numbers for a range within a line, in either of the format's two encodings."""
    for typed in occurrence.messages(8):
        return [typed.number(field) for field in (1, 2, 3)]
    return list(occurrence.packed(1))


def scip_paths(index: Path) -> set[str]:
    return {document.text(1) for document in Message(index.read_bytes()).messages(2)}


def read_scip(index: Path, tree: Path, paths: set[str], encoding: str) -> list[Mention]:
    mentions: list[Mention] = []
    for document in Message(index.read_bytes()).messages(2):
        if document.text(1) not in paths:
            continue
        source = Source(tree, document.text(1), encoding)
        for occurrence in document.messages(2):
            if len(numbers := scip_range(occurrence)) == 3:
                line, start, end = numbers
                is_definition = bool(occurrence.number(3) & SCIP_DEFINITION)
                mentions += source.mention(line, start, end, occurrence.text(2), is_definition)
    # A symbol starts with a scheme, a package manager and a package.
    return mark_external(mentions, r"\S+ \S+ \S+")


def read_semanticdb(files: Iterable[Path], tree: Path) -> list[Mention]:
    mentions: list[Mention] = []
    for document in (document for file in files for document in Message(file.read_bytes()).messages(1)):
        source = Source(tree, document.text(2), "utf-16-le")
        for occurrence in document.messages(6):
            symbol = re.sub(r"^local(\d+)$", r"local \1", occurrence.text(2))
            is_definition = occurrence.number(3) == SEMANTICDB_DEFINITION
            for span in occurrence.messages(1):
                mentions += source.mention(span.number(1), span.number(2), span.number(4), symbol, is_definition)
    return mark_external(mentions, r"(\w+/)*")


def mark_external(mentions: list[Mention], package_pattern: str) -> list[Mention]:
    """Marks the symbols of packages in which the project defines nothing."""

    def package(mention: Mention) -> str:
        match = re.match(package_pattern, mention.symbol)
        return match[0] if match else ""

    own = {package(mention) for mention in mentions if mention.definition}
    for mention in mentions:
        mention.external = not mention.symbol.startswith("local ") and package(mention) not in own
        mention.local &= not mention.external
    return mentions
