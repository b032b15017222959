"""settings.py MANUAL SCHEMA: names the settings that only one of them has, the manual or the schema of the chart's values."""

import json
import re
import sys
from pathlib import Path

# What the chart sets itself, because its other objects rest on it.
OWN = re.compile(r"\.(listen|(grpc|metrics|history)_listen|backend)$|^access\.required$|^cluster\.(admin_token|data|node|zone)$|\.advertise$")


def main(manual: str, schema: str) -> int:
    values = json.loads(Path(schema).read_text())["properties"]
    known = {
        f"{section}.{key}"
        for part in (values["config"], values["secrets"])
        for section, keys in part["properties"].items()
        for key in keys["properties"]
    }
    documented = set(re.findall(r"^\| `([a-z_]+\.[a-z_]+)` \|", Path(manual).read_text(), re.MULTILINE))
    missing = {key for key in documented - known if not OWN.search(key)}
    unknown = {key for key in known - documented if key.removesuffix("_file") not in documented}   # a secret's file
    for key in sorted(missing):
        print(f"{key} is in the manual, but not in the chart's schema")
    for key in sorted(unknown):
        print(f"{key} is in the chart's schema, but not in the manual")
    return 1 if missing or unknown or not documented else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
