"""The benchmark's projects, and how to download them from package registries."""

import json
import shutil
import sys
import urllib.request
import zipfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness import debian
from harness.console import BenchmarkError
from harness.processes import run

MAVEN_CENTRAL = "https://repo.maven.apache.org/maven2"


@dataclass(frozen=True)
class Project:
    language: str
    # `tuning` or `unseen`. Do not change the product because of a miss in an unseen project.
    role: str
    package: str
    version: str
    # Patterns for Path.glob. They select the files that the compiler reads, and the server indexes.
    sources: tuple[str, ...]
    # Packages that the compiler needs, if the language's tools do not download them.
    dependencies: tuple[str, ...] = ()
    # Compiler flags, for C and C++.
    flags: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return f"{self.package.replace(':', '/').rpartition('/')[2]}-{self.version}"


LIBUV_UNIX = (
    "async core dl fs getaddrinfo getnameinfo loop-watcher loop pipe poll process random-devurandom signal stream tcp "
    "thread tty udp proctitle linux-core linux-inotify linux-syscalls procfs-exepath random-getrandom "
    "random-sysctl-linux epoll"
)
PYTEST = "pytest==8.3.3"
PROJECTS = [
    Project(
        "python", "tuning", "flask", "3.0.3", ("src/**/*.py", "tests/*.py"),
        ("werkzeug==3.0.4", "jinja2==3.1.4", "itsdangerous==2.2.0", "click==8.1.7", "blinker==1.8.2", PYTEST),
    ),
    Project("python", "unseen", "click", "8.1.7", ("src/**/*.py", "tests/*.py"), (PYTEST,)),
    Project("typescript", "tuning", "mobx", "6.13.5", ("src/**/*.ts",)),
    Project("typescript", "unseen", "@tanstack/query-core", "5.59.0", ("src/*.ts",)),
    Project("go", "tuning", "github.com/gin-gonic/gin", "v1.10.0", ("**/*.go",)),
    Project("go", "unseen", "github.com/spf13/cobra", "v1.8.1", ("**/*.go",)),
    Project(
        "java", "tuning", "com.google.code.gson:gson", "2.11.0", ("com/**/*.java",),
        ("com.google.errorprone:error_prone_annotations:2.27.0",),
    ),
    Project("java", "unseen", "org.jsoup:jsoup", "1.18.1", ("org/**/*.java",), ("org.jspecify:jspecify:1.0.0",)),
    Project("rust", "tuning", "ignore", "0.4.23", ("**/*.rs",)),
    Project("rust", "unseen", "tar", "0.4.43", ("**/*.rs",)),
    Project("c", "tuning", "lua5.4", "5.4.4", ("src/l*.c",), flags=("-DLUA_USE_LINUX",)),
    Project(
        "c", "unseen", "libuv1", "1.44.2", ("src/*.c", *(f"src/unix/{name}.c" for name in LIBUV_UNIX.split())),
        flags=("-Iinclude", "-Isrc", "-D_GNU_SOURCE"),
    ),
    Project(
        "cpp", "tuning", "leveldb", "1.23", ("db/*.cc", "table/*.cc", "util/*.cc"),
        flags=("-std=c++11", "-I.", "-Iinclude", "-DLEVELDB_PLATFORM_POSIX"),
    ),
    Project("cpp", "unseen", "yaml-cpp", "0.7.0", ("src/*.cpp",), flags=("-std=c++11", "-Iinclude")),
]
LANGUAGES = list(dict.fromkeys(project.language for project in PROJECTS))


def maven_jar(coordinates: str, directory: Path, classifier: str = "") -> Path:
    """Downloads GROUP:ARTIFACT:VERSION, unless the directory already has it."""
    group, artifact, version = coordinates.split(":")
    jar = directory / f"{artifact}-{version}{classifier}.jar"
    if not jar.exists():
        url = f"{MAVEN_CENTRAL}/{group.replace('.', '/')}/{artifact}/{version}/{jar.name}"
        try:
            with urllib.request.urlopen(url, timeout=60) as response:
                jar.write_bytes(response.read())
        except OSError as error:
            raise BenchmarkError(f"cannot download {url}: {error}") from error
    return jar


def pip(*arguments: str | Path) -> None:
    run([sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check", *arguments])


def from_pypi(project: Project, tree: Path) -> None:
    requirement = f"{project.package}=={project.version}"
    pip("download", "--no-deps", "--no-binary", project.package, "--dest", tree.parent, requirement)
    debian.extract(next(tree.parent.glob("*.tar.gz")), tree)


def from_npm(project: Project, tree: Path) -> None:
    tarball = run(["npm", "pack", "--silent", f"{project.package}@{project.version}"], tree.parent).strip()
    debian.extract(tree.parent / tarball, tree)


def from_go_proxy(project: Project, tree: Path) -> None:
    module = json.loads(run(["go", "mod", "download", "-json", f"{project.package}@{project.version}"], tree.parent))
    run(["cp", "-r", "--no-preserve=mode", module["Dir"], tree])


def from_maven(project: Project, tree: Path) -> None:
    with zipfile.ZipFile(maven_jar(f"{project.package}:{project.version}", tree.parent, "-sources")) as jar:
        jar.extractall(tree)


def from_crates_io(project: Project, tree: Path) -> None:
    """Lets cargo download the crate as the dependency of an empty package."""
    manifest = tree.parent / "download" / "Cargo.toml"
    manifest.parent.mkdir()
    manifest.write_text(
        '[package]\nname = "download"\nedition = "2021"\n[lib]\npath = "lib.rs"\n[workspace]\n'
        f'[dependencies]\n{project.package} = "={project.version}"\n'
    )
    packages = json.loads(run(["cargo", "metadata", "--format-version=1"], manifest.parent))["packages"]
    crate = next(package for package in packages if package["name"] == project.package)
    shutil.copytree(Path(crate["manifest_path"]).parent, tree)


def from_debian(project: Project, tree: Path) -> None:
    archive = debian.Archive(tree.parent.parent / "apt", debian.MIRROR)
    if not any(f"_{project.version}" in name for name in archive.resolve(project.package)):
        raise BenchmarkError(f"Debian no longer has {project.name}\nhint: update its version in {__file__}")
    with archive.unpacked(project.package, tree.with_name("unpacked")) as unpacked:
        shutil.copytree(unpacked, tree)


DOWNLOADERS: dict[str, Callable[[Project, Path], None]] = {
    "python": from_pypi,
    "typescript": from_npm,
    "go": from_go_proxy,
    "java": from_maven,
    "rust": from_crates_io,
    "c": from_debian,
    "cpp": from_debian,
}
