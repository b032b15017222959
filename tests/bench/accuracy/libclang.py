"""Asks libclang what each identifier of a C or C++ project refers to."""

import contextlib
import ctypes
import importlib
import os
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.console import BenchmarkError

from .truth import Mention, Position

FUNCTIONS = {"FUNCTION_DECL", "CXX_METHOD", "CONSTRUCTOR", "DESTRUCTOR", "FUNCTION_TEMPLATE", "CONVERSION_FUNCTION"}
PARAMETERS = {"PARM_DECL", "TEMPLATE_TYPE_PARAMETER", "TEMPLATE_NON_TYPE_PARAMETER", "LABEL_STMT"}
# Unlike other definitions, these do not refer to themselves.
WITHOUT_REFERENCE = {"MACRO_DEFINITION", "LABEL_STMT"}
# An overload set in a template is not resolved until the template is instantiated.
SKIPPED = {"NAMESPACE", "NAMESPACE_ALIAS", "OVERLOADED_DECL_REF", "INCLUSION_DIRECTIVE", "DESTRUCTOR"}


def kind(cursor: Any) -> str:
    try:
        return str(cursor.kind.name)
    except ValueError:
        # The bindings lack the names of some kinds.
        return ""


def constructs(call: Any) -> bool:
    return call.referenced is not None and kind(call.referenced) == "CONSTRUCTOR"


def is_local(cursor: Any) -> bool:
    parent = cursor.semantic_parent
    return kind(cursor) in PARAMETERS or (parent is not None and kind(parent) in FUNCTIONS)


def is_definition(cursor: Any) -> bool:
    # libclang does not count C's tentative definitions, such as `static int count;`.
    is_tentative = kind(cursor) == "VAR_DECL" and cursor.storage_class.name != "EXTERN"
    is_tentative = is_tentative and kind(cursor.semantic_parent) == "TRANSLATION_UNIT"
    return bool(cursor.is_definition() or is_tentative or kind(cursor) in WITHOUT_REFERENCE)


class Reader:
    """Reads translation units, in the project's directory. A header is read with the first unit that includes it."""

    def __init__(self) -> None:
        self.clang = importlib.import_module("clang.cindex")
        self.lines: dict[str, list[bytes]] = {}
        self.finished: set[str] = set()

    def position(self, location: Any) -> Position | None:
        """Returns None outside the project."""
        if location.file is None or os.path.isabs(path := os.path.normpath(location.file.name)):
            return None
        if path not in self.lines:
            self.lines[path] = Path(path).read_bytes().split(b"\n")
        before = self.lines[path][location.line - 1][: location.column - 1]
        return Position(path, location.line, len(before.decode(errors="replace")) + 1)

    def symbol(self, cursor: Any) -> str:
        """An instance of a template has the template's symbol, and `typedef struct T T` has the struct's symbol."""
        while (template := self.clang.conf.lib.clang_getSpecializedCursorTemplate(cursor)) is not None:
            cursor = template
        if kind(cursor) == "TYPEDEF_DECL":
            tagged = cursor.underlying_typedef_type.get_declaration()
            cursor = tagged if tagged.spelling == cursor.spelling else cursor
        if is_local(cursor) or not cursor.get_usr():
            return f"{cursor.spelling} {self.position(cursor.location)}"
        return str(cursor.get_usr())

    def unit(self, path: str, flags: list[str]) -> Iterator[Mention]:
        options = self.clang.TranslationUnit.PARSE_DETAILED_PROCESSING_RECORD
        unit = self.clang.TranslationUnit.from_source(path, flags, options=options)
        for diagnostic in unit.diagnostics:
            if diagnostic.severity >= diagnostic.Error:
                raise BenchmarkError(f"libclang cannot compile {path}: {diagnostic}")
        names = [path, *(inclusion.include.name for inclusion in unit.get_includes())]
        files = {os.path.normpath(name) for name in names if not os.path.isabs(name)} - self.finished
        self.finished |= files
        cursors = self.cursors(unit, files)
        for file in sorted(files):
            for token in unit.get_tokens(extent=unit.get_extent(file, (0, os.path.getsize(file)))):
                if token.kind.name == "IDENTIFIER" and (position := self.position(token.location)):
                    found = cursors.get((file, token.location.offset), [])
                    macros = [cursor for cursor in found if kind(cursor) == "MACRO_INSTANTIATION"]
                    # The syntax tree lacks the macros that the body of another macro calls.
                    for cursor in macros or found or [self.clang.Cursor.from_location(unit, token.location)]:
                        yield from self.identifier(unit, cursor, token.spelling, position)

    def cursors(self, unit: Any, files: set[str]) -> dict[tuple[str, int], list[Any]]:
        """Groups the nodes by file and offset. The arguments of a macro keep their own offsets."""
        cursors = defaultdict(list)
        for top in unit.cursor.get_children():
            if top.location.file is None or os.path.normpath(top.location.file.name) not in files:
                continue
            for cursor in top.walk_preorder():
                # These expressions have the location of a child.
                if kind(cursor) == "UNEXPOSED_EXPR" or (kind(cursor) == "CALL_EXPR" and not constructs(cursor)):
                    continue
                file, offset = self.clang.c_object_p(), ctypes.c_uint()
                pointers = ctypes.byref(file), None, None, ctypes.byref(offset)
                self.clang.conf.lib.clang_getFileLocation(cursor.location, *pointers)
                if file:
                    cursors[os.path.normpath(self.clang.File(file).name), offset.value].append(cursor)
        return cursors

    def identifier(self, unit: Any, cursor: Any, name: str, position: Position) -> Iterator[Mention]:
        target = cursor if kind(cursor) in WITHOUT_REFERENCE else cursor.referenced
        if target is None or kind(target) in SKIPPED:
            return
        declared = self.position(target.location)
        # Within a macro's body or a declaration, the cursor may be the enclosing one.
        if target.spelling.partition("<")[0] != name or (cursor == target and declared != position):
            return
        mention = Mention(position, name, self.symbol(target), local=is_local(target), external=declared is None)
        if kind(target) == "CONSTRUCTOR":
            mention.constructs = self.symbol(target.semantic_parent)
        if declared == position:
            mention.definition, mention.declaration = is_definition(target), True
        yield mention
        if declared is not None and declared != position:
            for place in self.generated(unit, target, declared, name):
                yield Mention(place, name, mention.symbol, is_definition(target), True, generated=True)

    def generated(self, unit: Any, target: Any, declared: Position, name: str) -> Iterator[Position]:
        """If a macro generates the declaration, yields the macro's call, and the name in the macro's body."""
        if self.lines[declared.path][declared.line - 1].decode(errors="replace").startswith(name, declared.column - 1):
            return
        yield declared
        # Tokens have the location at which they are spelled.
        for token in unit.get_tokens(extent=self.clang.SourceRange.from_locations(target.location, target.location)):
            if token.spelling == name and (spelled := self.position(token.location)):
                yield spelled


def read(tree: Path, units: list[str], flags: list[str]) -> list[Mention]:
    with contextlib.chdir(tree):
        reader = Reader()
        return [mention for path in units for mention in reader.unit(path, flags)]
