#!/usr/bin/env python3
"""prepare.py DIRECTORY: writes an mdBook project for the manual into an empty directory. build.sh describes the variables.

The pages in docs/ are written for reading in the repository, so some of their links leave that directory. Linked Markdown
documents become pages of the site. Other such links lead to the repository on its code host.
"""

import os
import posixpath
import re
import shutil
import sys
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PACKAGE = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]

# Matches code, which must stay unchanged, or the target and the fragment of a relative link.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`\n]*`|\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)", re.DOTALL)

SDK_PAGE = """\
# Rust SDK

The [`ax-client` documentation](rustdoc/ax_client/index.html) describes the Rust client. Its endpoints, requests and
responses are in [`ax-api`](rustdoc/ax_api/index.html).
"""


def site_path(path: str) -> str:
    """Maps a path in the repository to its path in the site."""
    return path.removeprefix("docs/") if path.startswith("docs/") else f"repository/{path}"


def convert(page: str, linked_pages: list[str]) -> str:
    """Returns the page with its links adjusted to the site. Appends newly found documents to `linked_pages`."""

    def replace(match: re.Match[str]) -> str:
        if not match[1]:
            return match[0]
        target, fragment = posixpath.normpath(posixpath.join(posixpath.dirname(page), match[1])), match[2] or ""
        if (ROOT / target / "README.md").is_file():
            target = posixpath.normpath(f"{target}/README.md")
        if not target.endswith(".md") and not (target.startswith("docs/") and (ROOT / target).is_file()):
            return f"]({PACKAGE['repository']}/blob/{os.environ.get('DOCS_REF', 'main')}/{target}{fragment})"
        if not target.startswith("docs/") and target not in linked_pages:
            linked_pages.append(target)
        return f"]({posixpath.relpath(site_path(target), posixpath.dirname(site_path(page)) or '.')}{fragment})"

    return CODE_OR_LINK.sub(replace, (ROOT / page).read_text())


def redirects() -> str:
    """Returns the entries of mdBook's redirect table: pages that have moved, and the index of each directory."""
    lines = (ROOT / "docs/redirects.txt").read_text().splitlines()
    moves = [line.split() for line in lines if line and not line.startswith("#")]
    for index in sorted((ROOT / "docs").glob("*/**/README.md")):
        path = index.relative_to(ROOT / "docs")
        moves.append([str(path.with_name("index.md")), str(path)])
    entries = ""
    for old, new in moves:
        target = posixpath.relpath(new, posixpath.dirname(old) or ".")
        entries += f'"/{old.removesuffix(".md")}.html" = "{target.removesuffix(".md")}.html"\n'
    return entries


def main(book: Path) -> None:
    source = book / "src"
    shutil.copytree(ROOT / "docs", source)
    pages = sorted(str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md"))
    for page in pages:  # the list grows while documents outside docs/ are found
        copy = source / site_path(page)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(convert(page, pages))

    with (source / "SUMMARY.md").open("a") as summary:
        summary.write("\n# Source code\n\n")
        if not os.environ.get("RUSTDOC_SKIP"):
            (source / "rust-sdk.md").write_text(SDK_PAGE)
            summary.write("- [Rust SDK](rust-sdk.md)\n")
        summary.writelines(f"- [{page}]({site_path(page)})\n" for page in sorted(pages) if not page.startswith("docs/"))

    settings = (HERE / "book.toml").read_text().replace("@VERSION@", PACKAGE["version"])
    settings = settings.replace("@REPOSITORY@", PACKAGE["repository"]).replace("@BASE@", os.environ.get("DOCS_BASE", "/"))
    (book / "book.toml").write_text(settings + redirects())
    shutil.copytree(HERE / "theme", book / "theme")
    shutil.copy(ROOT / "libs/web/assets/icon.svg", book / "theme/favicon.svg")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
