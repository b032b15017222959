#!/usr/bin/env python3
"""Lists what a build of ax holds, as CycloneDX 1.6.

    sbom.py AX OUTPUT [DEBIAN_PACKAGE...]

The crates are those that cargo links into ax on this system; macros and build scripts are not among them, but the C
sources that a build script compiles in are. Debian packages are what an image has besides.
"""

import hashlib
import json
import os
import re
import subprocess
import sys
import uuid
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote

ROOT = Path(__file__).resolve().parents[3]
# One line of `cargo tree`: depth, crate, version, licence, repository.
LINE = re.compile(r"(\d+)\t(\S+) v(\S+)[^\t]*\t([^\t]*)\t(\S*)")
# One crate of a registry in Cargo.lock.
LOCKED = re.compile(r'name = "(.+)"\nversion = "(.+)"\nsource = .+\nchecksum = "(.+)"')

Component = dict[str, object]


def run(*command: str) -> str:
    return subprocess.run(command, check=True, cwd=ROOT, stdout=subprocess.PIPE, text=True).stdout


def crate(name: str, version: str, licence: str, repository: str, checksum: str | None) -> Component:
    found: Component = {"type": "library", "name": name, "version": version}
    if licence:
        found["licenses"] = [{"expression": re.sub(r"\s*/\s*", " OR ", licence)}]
    if checksum:
        found["purl"] = f"pkg:cargo/{name}@{quote(version)}"
        found["hashes"] = [{"alg": "SHA-256", "content": checksum}]
    if repository:
        found["externalReferences"] = [{"type": "vcs", "url": repository}]
    found["bom-ref"] = found.get("purl", f"{name}@{version}")
    return found


class Crates:
    """The crates in ax, and which needs which."""

    def __init__(self) -> None:
        lock = (ROOT / "Cargo.lock").read_text(encoding="utf-8")
        self.checksums = {(name, version): checksum for name, version, checksum in LOCKED.findall(lock)}
        self.components: dict[str, Component] = {}
        self.needs: dict[str, set[str]] = {}
        self.read("normal,no-proc-macro", only=None)
        self.read("normal,build,no-proc-macro", only="-src")  # as openssl-src, which a build script compiles

    def read(self, edges: str, only: str | None) -> None:
        """Adds what `cargo tree` prints: everything, or crates whose names end in `only` below known ones."""
        form = "\t{p}\t{l}\t{r}"
        tree = run("cargo", "tree", "--locked", "-p", "ax", "--prefix", "depth", "-e", edges, "-f", form)
        above: list[str] = []
        for depth, name, version, licence, repository in LINE.findall(tree):
            found = crate(name, version, licence, repository, self.checksums.get((name, version)))
            reference = str(found["bom-ref"])
            del above[int(depth) :]
            parent = above[-1] if above else None
            above.append(reference)
            if only and not (name.endswith(only) and parent in self.components):
                continue
            self.components[reference] = found
            self.needs.setdefault(reference, set())
            if parent:
                self.needs[parent].add(reference)


def debian(packages: list[str]) -> list[Component]:
    """The system that an image has, by which scanners look up vulnerabilities, and its packages."""
    if not packages:
        return []
    lines = Path("/etc/os-release").read_text(encoding="utf-8").splitlines()
    about = {key: value.strip('"') for key, _, value in (line.partition("=") for line in lines)}
    system, release = about["ID"], about.get("VERSION_ID", "sid")
    found: list[Component] = [{"type": "operating-system", "name": system, "version": release, "bom-ref": system}]
    for package in packages:
        form = "${Package} ${Version} ${Architecture} ${source:Package}"
        name, version, architecture, source = run("dpkg-query", "-W", "-f", form, package).split()
        where = f"arch={architecture}&distro={system}-{release}&upstream={source}"
        purl = f"pkg:deb/{system}/{name}@{quote(version)}?{where}"
        found.append({"type": "library", "name": name, "version": version, "purl": purl, "bom-ref": purl})
    return found


def main() -> None:
    program, output, packages = Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:]
    crates = Crates()
    reference = next(key for key in crates.components if key.startswith("ax@"))
    about = crates.components.pop(reference)
    sha256 = hashlib.sha256(program.read_bytes()).hexdigest()
    about |= {"type": "application", "hashes": [{"alg": "SHA-256", "content": sha256}]}
    system = debian(packages)
    crates.needs[reference] |= {str(found["bom-ref"]) for found in system}
    made = datetime.fromtimestamp(int(os.environ.get("SOURCE_DATE_EPOCH", "1")), UTC)
    bom = {
        "$schema": "http://cyclonedx.org/schema/bom-1.6.schema.json",
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "serialNumber": f"urn:uuid:{uuid.uuid5(uuid.NAMESPACE_OID, sha256 + ' '.join(packages))}",
        "version": 1,
        "metadata": {"timestamp": made.isoformat(), "lifecycles": [{"phase": "build"}], "component": about},
        "components": sorted([*crates.components.values(), *system], key=lambda found: str(found["bom-ref"])),
        "dependencies": [
            {"ref": ref, "dependsOn": sorted(needs)} for ref, needs in sorted(crates.needs.items())
        ],
    }
    output.write_text(json.dumps(bom, indent=1) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
