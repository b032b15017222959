"""Downloads and unpacks Debian source packages, with an apt configuration that is separate from the machine's."""

import contextlib
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

from .console import BenchmarkError, format_bytes, say
from .processes import run
from .workspace import require_space

MIRROR = "http://deb.debian.org/debian"
SUITE = "bookworm"
KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
# Packages are used in this order until the corpus is large enough. Chromium is the largest of the first five, and
# comes last among them so that it cannot displace the others.
PACKAGES = [
    "linux", "llvm-toolchain-16", "gcc-12", "firefox-esr", "chromium",
    "openjdk-17", "ceph", "boost1.81", "libreoffice", "rustc", "qemu", "binutils",
]
# An estimate of the unpacked size, relative to the download.
EXPANSION = 10


class Archive:
    def __init__(self, directory: Path, mirror: str) -> None:
        self.directory, self.mirror, self.is_updated = directory, mirror, False

    def apt_get(self, *arguments: str, directory: Path | None = None) -> str:
        return run(["apt-get", "-qq", "-c", self.directory / "apt.conf", *arguments], directory)

    def update(self) -> None:
        if not shutil.which("apt-get") or not KEYRING.exists():
            raise BenchmarkError(
                f"downloading the corpus needs apt-get and {KEYRING}\n"
                "hint: install the package debian-archive-keyring, or use --source DIR"
            )
        say(f"reading the list of source packages from {self.mirror}")
        for name in ("lists/partial", "cache/archives/partial", "sources.list.d"):
            (self.directory / name).mkdir(parents=True, exist_ok=True)
        (self.directory / "sources.list").write_text(f"deb-src [signed-by={KEYRING}] {self.mirror} {SUITE} main\n")
        # The machine's proxy settings still apply. Its hooks are cleared, because they change the machine's caches.
        (self.directory / "apt.conf").write_text(
            f'Dir::Etc::SourceList "{self.directory}/sources.list";\n'
            f'Dir::Etc::SourceParts "{self.directory}/sources.list.d";\n'
            f'Dir::State::Lists "{self.directory}/lists";\n'
            f'Dir::Cache "{self.directory}/cache";\n'
            "#clear APT::Update::Pre-Invoke;\n"
            "#clear APT::Update::Post-Invoke;\n"
            "#clear APT::Update::Post-Invoke-Success;\n"
        )
        self.apt_get("update", "--error-on=any")
        self.is_updated = True

    def resolve(self, package: str) -> dict[str, int]:
        """Returns the names and sizes of a package's files, without downloading them."""
        if not self.is_updated:
            self.update()
        listing = self.apt_get("source", "--only-source", "--print-uris", package, directory=self.directory)
        rows = [line.split() for line in listing.splitlines() if line.startswith("'")]
        return {row[1]: int(row[2]) for row in rows}

    @contextlib.contextmanager
    def unpacked(self, package: str, tree: Path) -> Iterator[Path]:
        """Yields the upstream source, without Debian's patches. After a failure, the download stays for a retry."""
        files = self.resolve(package)
        size, downloads = sum(files.values()), self.directory / "downloads" / package
        require_space(self.directory, size * (1 + EXPANSION), f"unpacking {package}")
        say(f"{package}: downloading {format_bytes(size)}")
        downloads.mkdir(parents=True, exist_ok=True)
        self.apt_get("source", "--only-source", "--download-only", package, directory=downloads)
        say(f"{package}: unpacking")
        # Additional tarballs, named *.orig-COMPONENT.tar.*, mostly contain translations.
        tarballs = [name for name in files if re.search(r"\.orig\.tar\.\w+$", name)]
        if not tarballs:
            raise BenchmarkError(f"{package} has no upstream tarball\nhint: remove it from --packages")
        extract(downloads / tarballs[0], tree)
        # The tarball of GCC only wraps further tarballs.
        for nested in sorted(tree.glob("*.tar.[gx]z")):
            extract(nested, tree / nested.name.partition(".tar.")[0])
            nested.unlink()
        yield tree
        shutil.rmtree(tree)
        shutil.rmtree(downloads)


def extract(tarball: Path, directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    run(["tar", "-xf", tarball, "-C", directory, "--strip-components=1", "--no-same-owner"])
