#!/usr/bin/env python3
"""Packs a folder as the container image of ax: a tar archive with an OCI layout, which `docker load` reads as well.

    oci.py FOLDER ARCHIVE --version 0.1.0 --architecture amd64 [--revision COMMIT]

Needs no root and no daemon. The same folder gives the same bytes: times come from SOURCE_DATE_EPOCH, owners from here.
"""

import argparse
import gzip
import hashlib
import io
import json
import os
import tarfile
from datetime import UTC, datetime
from pathlib import Path

USER = 65532  # "nonroot" of other images without a system
SOURCE = "https://github.com/automatosx/automatosx"
MANIFEST = "application/vnd.oci.image.manifest.v1+json"
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"


def digest(data: bytes | memoryview) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def encode(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()


def entry(name: str, epoch: int) -> tarfile.TarInfo:
    info = tarfile.TarInfo(name)
    info.mtime = epoch
    return info


def pack(folder: Path, epoch: int) -> io.BytesIO:
    """The folder as a tar archive. Only `data` belongs to the user; nothing else can be changed."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT) as archive:
        for path in sorted(folder.rglob("*")):
            name = path.relative_to(folder).as_posix()
            found = archive.gettarinfo(path, name)
            info = entry(name, epoch)
            info.type, info.mode, info.linkname = found.type, found.mode, found.linkname
            info.uid = info.gid = USER if name == "data" else 0
            if not info.isreg():
                archive.addfile(info)
                continue
            info.type, info.size = tarfile.REGTYPE, path.stat().st_size
            with path.open("rb") as file:
                archive.addfile(info, file)
    return packed


def config(labels: dict[str, str], architecture: str, created: str, layer: str) -> dict[str, object]:
    run = {
        "User": f"{USER}:{USER}",
        "Entrypoint": ["/usr/bin/ax"],
        "Cmd": ["serve", "--data", "/data", "--listen", ":7080"],
        # OpenSSL looks elsewhere by itself.
        "Env": ["PATH=/usr/bin", "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt"],
        "WorkingDir": "/data",
        "Volumes": {"/data": {}},
        "ExposedPorts": {"7080/tcp": {}},
        "Labels": labels,
    }
    return {
        "architecture": architecture,
        "os": "linux",
        "created": created,
        "config": run,
        "rootfs": {"type": "layers", "diff_ids": [layer]},
        "history": [{"created": created, "created_by": "make image"}],
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("archive", type=Path)
    parser.add_argument("--version", required=True)
    parser.add_argument("--architecture", required=True)
    parser.add_argument("--revision", default="")
    options = parser.parse_args()
    epoch = int(os.environ.get("SOURCE_DATE_EPOCH", "1"))
    created = datetime.fromtimestamp(epoch, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    about = {
        "title": "AutomatosX",
        "description": "Code search over all your repositories: the standalone server, each role of a cluster, the client",
        "version": options.version,
        "revision": options.revision,
        "created": created,
        "licenses": "Apache-2.0",
        "source": SOURCE,
        "documentation": f"{SOURCE}/blob/main/docs/getting-started/install.md",
    }
    labels = {f"org.opencontainers.image.{key}": value for key, value in about.items() if value}

    blobs: dict[str, bytes] = {}

    def blob(media_type: str, data: bytes) -> dict[str, object]:
        blobs[digest(data)] = data
        return {"mediaType": media_type, "digest": digest(data), "size": len(data)}

    layer = pack(options.folder, epoch).getbuffer()
    layer_blob = blob(LAYER, gzip.compress(layer, compresslevel=6, mtime=0))
    config_blob = blob(CONFIG, encode(config(labels, options.architecture, created, digest(layer))))
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": config_blob,
        "layers": [layer_blob],
        "annotations": labels,
    }
    manifest_blob = blob(MANIFEST, encode(manifest))
    name = f"automatosx:{options.version}"
    manifest_blob["platform"] = {"architecture": options.architecture, "os": "linux"}
    manifest_blob["annotations"] = {
        "io.containerd.image.name": f"docker.io/library/{name}",
        "org.opencontainers.image.ref.name": options.version,
    }
    files = {f"blobs/{key.replace(':', '/')}": data for key, data in sorted(blobs.items())}
    files["index.json"] = encode({"schemaVersion": 2, "manifests": [manifest_blob]})
    files["oci-layout"] = encode({"imageLayoutVersion": "1.0.0"})

    def place(described: dict[str, object]) -> str:
        return f"blobs/{str(described['digest']).replace(':', '/')}"

    # What Docker reads.
    files["manifest.json"] = encode(
        [{"Config": place(config_blob), "RepoTags": [name], "Layers": [place(layer_blob)]}]
    )
    with tarfile.open(options.archive, "w", format=tarfile.PAX_FORMAT) as archive:
        for name, data in files.items():
            info = entry(name, epoch)
            info.size = len(data)
            archive.addfile(info, io.BytesIO(data))
    print(manifest_blob["digest"])


if __name__ == "__main__":
    main()
