"""Score code navigation against compilers, or measure its latency on a large repository.

    tests/bench/bench.py navigation target/dist/ax --set tuning --only go rust --misses 20
    tests/bench/bench.py navigation target/dist/ax --latency ~/src/linux

The benchmark downloads two projects for each language: one for tuning, and one that stays unseen. It runs scip-python,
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
"""

import argparse

from accuracy import latency
from accuracy.compilers import Build
from accuracy.projects import LANGUAGES, PROJECTS
from accuracy.scoring import Scorer
from harness.arguments import absolute_path, directory, positive_integer
from harness.console import say
from harness.deployment import Deployment
from harness.importing import serve
from harness.report import Report
from harness.workspace import default_cache

SETS = ["tuning", "unseen"]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--latency", metavar="DIR", type=directory, help="only time requests at random identifiers in this folder")
    add("--seed", type=int, default=1, help="seed of the sample (default: %(default)s)")
    add("--sample", metavar="N", type=positive_integer, default=1000,
        help="number of positions per project; references are scored for a fifth (default: %(default)s)")
    add("--only", choices=LANGUAGES, nargs="+", default=LANGUAGES, help="score only these languages")
    add("--set", choices=SETS, help="score only this set of projects")
    add("--misses", metavar="N", type=positive_integer, default=0, help="list N misses of each kind for each project")
    add("--cache", metavar="DIR", type=absolute_path, default=default_cache() / "navigation",
        help="directory for the projects and compilers (default: %(default)s)")


def measure(options: argparse.Namespace, report: Report) -> None:
    if options.latency:
        sample = latency.positions(options.latency, options.sample, options.seed)
        with Deployment(options.binary, options.env) as deployment:
            api = serve(deployment, {"corpus": options.latency})
            report.tables["latency"] = latency.measure(api, "corpus", sample)
        return
    for role in [options.set] if options.set else SETS:
        score_set(role, options, report)


def score_set(role: str, options: argparse.Namespace, report: Report) -> None:
    projects = [project for project in PROJECTS if project.role == role and project.language in options.only]
    builds = [Build(project, options.cache) for project in projects]
    for build in builds:
        build.prepare()
    with Deployment(options.binary, options.env) as deployment:
        api = serve(deployment, {build.project.name: build.repo for build in builds})
        for build in builds:
            name, scorer = build.project.name, Scorer(build, api)
            say(f"{name}: scoring")
            report.add(f"{role} projects, %", name, scorer.score(options.sample, options.seed))
            report.add(f"{role} projects, sample sizes", name, scorer.wholes)
            for route in ("definitions", "references"):
                report.add(f"{role} projects, {route}", name, scorer.client.figures(route))
            for kind, misses in scorer.misses.items():
                report.notes += [f"{name}, {kind}: {miss}" for miss in misses[: options.misses]]
            deployment.check_health()
