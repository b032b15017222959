"""Installs and runs the compilers. Their output is cached next to the project's source tree."""

import json
import os
import shutil
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from harness.console import say
from harness.processes import run

from . import indexes, libclang, python_bindings, truth
from .projects import DOWNLOADERS, Project, maven_jar, pip
from .truth import Mention

SCIP_PYTHON = "@sourcegraph/scip-python@0.6.6"
SCIP_TYPESCRIPT = "@sourcegraph/scip-typescript@0.4.0"
SCIP_GO = "github.com/scip-code/scip-go/cmd/scip-go@v0.2.9"
# The compiler plugin of scip-java.
SEMANTICDB_JAVAC = "com.sourcegraph:semanticdb-javac:0.10.4"
LIBCLANG = "libclang==18.1.1"
JAVAC_PACKAGES = ("api", "code", "model", "tree", "util")


class Build:
    """The directory of one project in the cache."""

    def __init__(self, project: Project, cache: Path) -> None:
        self.project, self.tools, self.directory = project, cache / "tools", cache / project.name
        self.tree, self.index = self.directory / "tree", self.directory / "index.scip"
        self.repo, self.truth = self.directory / "repo", self.directory / "truth.jsonl"

    def sources(self) -> list[str]:
        paths = (path for pattern in self.project.sources for path in self.tree.glob(pattern))
        return sorted(str(path.relative_to(self.tree)) for path in paths)

    def prepare(self) -> None:
        """Creates `repo` and `truth.jsonl`, unless they exist."""
        if self.truth.exists():
            return
        self.tools.mkdir(parents=True, exist_ok=True)
        downloaded = self.directory / "downloaded"
        if not downloaded.exists():
            say(f"{self.project.name}: downloading")
            shutil.rmtree(self.directory, ignore_errors=True)
            self.directory.mkdir()
            DOWNLOADERS[self.project.language](self.project, self.tree)
            downloaded.touch()
        say(f"{self.project.name}: compiling")
        mentions = list(COMPILERS[self.project.language](self))
        # A file that the compiler skipped, such as one for another platform, has no truth and is not indexed.
        manifests = [name for name in ("go.mod", "Cargo.toml", "package.json") if (self.tree / name).exists()]
        shutil.rmtree(self.repo, ignore_errors=True)
        paths = {mention.position.path for mention in mentions}.union(manifests)
        if self.index.exists():
            # A file that only re-exports modules has no mentions, but imports lead through it.
            paths |= indexes.scip_paths(self.index).intersection(self.sources())
        for path in paths:
            (self.repo / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.tree / path, self.repo / path)
        truth.write(self.truth, truth.occurrences(mentions))

    def npm_program(self, package: str) -> Path:
        program = self.tools / "node/node_modules/.bin" / package.split("@")[1].partition("/")[2]
        if not program.exists():
            run(["npm", "install", "--silent", "--prefix", self.tools / "node", package])
        return program

    def scip(self, command: list[str | Path], encoding: str, settings: dict[str, str] | None = None) -> list[Mention]:
        """Runs an indexer. `encoding` is the unit of its columns, which most indexers do not declare."""
        if not self.index.exists():
            partial = self.index.with_suffix(".partial")
            run([*command, "--output", partial], self.tree, settings)
            partial.rename(self.index)
        return indexes.read_scip(self.index, self.tree, set(self.sources()), encoding)


def python(build: Build) -> Iterable[Mention]:
    libraries, environment = build.directory / "libraries", build.directory / "environment.json"
    if not libraries.exists():
        pip("install", "--no-compile", "--target", libraries, *build.project.dependencies)
    files = [str(path.relative_to(libraries)) for path in libraries.rglob("*.py")]
    environment.write_text(json.dumps([{"name": "libraries", "version": "1", "files": files}]))
    configuration = {"include": build.sources(), "extraPaths": ["src", str(libraries)]}
    (build.tree / "pyrightconfig.json").write_text(json.dumps(configuration))
    identity = ["--project-name", build.project.package, "--project-version", build.project.version]
    command: list[str | Path] = [build.npm_program(SCIP_PYTHON), "index", *identity, "--environment", environment]
    return python_bindings.mark(build.scip(command, "utf-16-le"), build.tree)


def typescript(build: Build) -> Iterable[Mention]:
    options = {"target": "esnext", "moduleResolution": "node", "strictNullChecks": True, "types": []}
    (build.tree / "tsconfig.json").write_text(json.dumps({"compilerOptions": options, "files": build.sources()}))
    return build.scip([build.npm_program(SCIP_TYPESCRIPT), "index"], "utf-16-le")


def go(build: Build) -> Iterable[Mention]:
    program = build.tools / "bin/scip-go"
    if not program.exists():
        run(["go", "install", SCIP_GO], build.tools, {"GOBIN": str(program.parent)})
    command: list[str | Path] = [program, "index", "--module-version", build.project.version, "--skip-implementations"]
    return build.scip(command, "utf-8", {"CGO_ENABLED": "0"})


def java(build: Build) -> Iterable[Mention]:
    output, copy = build.directory / "classes", build.directory / "without-tabs"
    # The plugin reports wrong columns after a tab.
    for path in build.sources():
        (copy / path).parent.mkdir(parents=True, exist_ok=True)
        (copy / path).write_bytes((build.tree / path).read_bytes().replace(b"\t", b" "))
    jars = [maven_jar(name, build.tools) for name in (SEMANTICDB_JAVAC, *build.project.dependencies)]
    exports = [f"-J--add-exports=jdk.compiler/com.sun.tools.javac.{name}=ALL-UNNAMED" for name in JAVAC_PACKAGES]
    plugin = f"-Xplugin:semanticdb -sourceroot:{copy} -targetroot:{output}"
    options = ["-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-cp", os.pathsep.join(map(str, jars))]
    run(["javac", *exports, *options, plugin, "-d", output, *build.sources()], copy)
    return indexes.read_semanticdb(sorted(output.rglob("*.semanticdb")), build.tree)


def rust(build: Build) -> Iterable[Mention]:
    if not build.index.exists():
        run(["rustup", "component", "add", "rust-analyzer", "rust-src"], build.tree)
    return build.scip(["rust-analyzer", "scip", "."], "utf-8", {"CARGO_TARGET_DIR": str(build.directory / "target")})


def c_family(build: Build) -> Iterable[Mention]:
    bindings = build.tools / "clang"
    if not bindings.exists():
        pip("install", "--target", bindings, LIBCLANG)
    sys.path.append(str(bindings))
    # The wheel lacks the compiler's own headers, such as stddef.h.
    flags = [*build.project.flags, "-isystem", run(["gcc", "-print-file-name=include"]).strip()]
    # These files need GoogleTest, another platform or a configuration step.
    units = [path for path in build.sources() if not any(word in path for word in ("test", "windows"))]
    return libclang.read(build.tree, units, flags)


COMPILERS: dict[str, Callable[[Build], Iterable[Mention]]] = {
    "python": python,
    "typescript": typescript,
    "go": go,
    "java": java,
    "rust": rust,
    "c": c_family,
    "cpp": c_family,
}
