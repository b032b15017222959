#!/usr/bin/env python3
"""Scores code navigation against compilers, or measures its latency on a large repository, and prints Markdown tables.

    tests/bench/navigation.py accuracy target/dist/ax
    tests/bench/navigation.py accuracy target/dist/ax --set tuning --only go rust --misses 20
    tests/bench/navigation.py latency ~/src/linux --port 7080

`accuracy` downloads two projects for each language: one for tuning, and one that stays unseen. It runs scip-python,
scip-typescript, scip-go, the javac plugin of scip-java, rust-analyzer or libclang on them, and caches the result.
This needs npm, go, javac, rustup, g++ and apt-get, and adds the components rust-analyzer and rust-src to rustup.
One server then indexes the selected projects of a set, without any SCIP index. Only the files that the compiler read
are indexed, so files for other platforms are left out.

A use is an identifier that the compiler resolved, and that does not declare its symbol. Imported names are uses. Names
of modules, packages and namespaces are not. Uses are sampled uniformly. A use is ambiguous if the project defines
several symbols with its name. Locals are parameters, type parameters and the names declared in a function.

The first definition is right if it is on the line of the name in the compiler's definition. No result is a miss.
- Any assignment of a Python variable is right, and so is any signature of an overloaded Python or TypeScript function.
  In Java and C++, only the overload that the compiler chose is right.
- If the compiler resolves a name to a constructor, that constructor and its class are right.
- In C and C++, a prototype is right only if the project has no definition. For `typedef struct T T`, both the typedef
  and the struct are right. For a declaration that a macro generates, the macro's call and its body are right.
  A template and its specializations are one symbol.
- An import is right only if it renames the symbol.
- Of several definitions under conditional compilation, only the compiled one is right.
- A call through an interface refers to the interface's method, and not to an implementation.
For a use of a library that is not indexed, any definition is a namesake, except the import in the same file.

References are requested at a use, and compared with all uses of its symbol. The symbol's own declarations are ignored.
A result is wrong if it belongs to another symbol or project. If the compiler reports nothing at its position, as in
inactive code or on an untyped receiver, the result is unjudged and does not affect precision. Precision and recall are
means over the requests. The pooled figures add up the results of all requests, so common symbols dominate them.

`latency` requests definitions, references and hovers at random identifiers of a folder. A server on this machine must
have indexed the folder. Set AX_TOKEN if the server requires sign-in.
"""

import argparse
import json
import os
import sys
from pathlib import Path

from accuracy import latency, report, server
from accuracy.compilers import Build
from accuracy.projects import LANGUAGES, PROJECTS
from accuracy.scoring import Scorer
from scale import absolute_path, positive_integer
from scaling.api import Api
from scaling.console import BenchmarkError, say
from scaling.processes import exit_on_signals
from scaling.workspace import default_cache

SETS = ["tuning", "unseen"]


def parse_options() -> argparse.Namespace:
    common = argparse.ArgumentParser(add_help=False)
    add = common.add_argument
    add("--json", action="store_true", help="print JSON instead of tables")
    add("--seed", type=int, default=1, help="seed of the sample (default: %(default)s)")
    add("--sample", metavar="N", type=positive_integer, default=1000,
        help="number of positions per project; `accuracy` requests references for a fifth (default: %(default)s)")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    modes = parser.add_subparsers(dest="mode", required=True)

    add = modes.add_parser("accuracy", parents=[common], help="score a binary against compilers").add_argument
    add("binary", metavar="AX", type=absolute_path, help="the ax binary")
    add("--only", choices=LANGUAGES, nargs="+", default=LANGUAGES, help="score only these languages")
    add("--set", choices=SETS, help="score only this set of projects")
    add("--misses", metavar="N", type=positive_integer, default=0, help="list N misses of each kind for each project")
    add("--cache", metavar="DIR", type=absolute_path, default=default_cache().with_name("navigation"),
        help="directory for the projects and compilers (default: %(default)s)")

    add = modes.add_parser("latency", parents=[common], help="measure a running server").add_argument
    add("folder", metavar="DIR", type=absolute_path, help="the indexed folder")
    add("--port", type=positive_integer, default=7080, help="the server's port on 127.0.0.1 (default: %(default)s)")
    add("--repo", help="the repository's name on the server (default: the folder's name)")
    return parser.parse_args()


def score_set(role: str, options: argparse.Namespace) -> dict[str, report.Scores]:
    projects = [project for project in PROJECTS if project.role == role and project.language in options.only]
    builds = [Build(project, Path(options.cache)) for project in projects]
    for build in builds:
        build.prepare()
    scores = {}
    with server.serving(options.binary, builds) as (deployment, api):
        for build in builds:
            say(f"{build.project.name}: scoring")
            scores[build.project.language] = Scorer(build, api).score(options.sample, options.seed, options.misses)
            deployment.check_health()
    return scores


def main() -> None:
    options = parse_options()
    exit_on_signals()
    if options.mode == "latency":
        api, repo = Api(options.port, os.environ.get("AX_TOKEN", "")), options.repo or options.folder.name
        routes = latency.measure(api, repo, latency.positions(options.folder, options.sample, options.seed))
        print(json.dumps(routes, indent=2) if options.json else report.latency_table(routes))
        return
    sets = {role: score_set(role, options) for role in ([options.set] if options.set else SETS)}
    print(report.to_json(sets) if options.json else report.to_markdown(sets))


if __name__ == "__main__":
    try:
        main()
    except (BenchmarkError, FileNotFoundError) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(2)
