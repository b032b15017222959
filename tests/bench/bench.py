#!/usr/bin/env python3
"""Runs a benchmark against temporary servers on this machine, and prints Markdown tables or JSON.

docs/reference/benchmarks.md has the published results. To measure a server that is already running, use `ax perf`.

Exit status: 0 success, 1 the results differ from those of the program compared with, 2 error.
"""

import argparse
import os
import sys

from commands import agents, clients, history, imports, navigation, questions, scale, search, structural
from harness.arguments import executable, setting
from harness.console import BenchmarkError
from harness.processes import exit_on_signals, run
from harness.report import Report

COMMANDS = {
    "search": search,
    "clients": clients,
    "import": imports,
    "scale": scale,
    "history": history,
    "navigation": navigation,
    "questions": questions,
    "structural": structural,
    "agents": agents,
}


def parse_options() -> argparse.Namespace:
    formatter = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=formatter)
    commands = parser.add_subparsers(dest="command", metavar="BENCHMARK", required=True)
    for name, module in COMMANDS.items():
        text = module.__doc__ or ""
        command = commands.add_parser(name, help=text.partition("\n")[0], description=text, formatter_class=formatter)
        add = command.add_argument
        add("binary", metavar="AX", type=executable, help="the ax binary")
        add("--json", action="store_true", help="print JSON instead of tables")
        add("--env", metavar="NAME=VALUE", type=setting, action="append", default=[],
            help="set a variable for the servers, which do not inherit your AX_ variables")
        module.add_arguments(command)
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    exit_on_signals()
    report = Report(run([options.binary, "--version"]).strip(), len(os.sched_getaffinity(0)))
    try:
        COMMANDS[options.command].measure(options, report)
        report.complete = True
    finally:
        # A run can take hours, so a failure must not lose the earlier results.
        if report.complete or report.tables:
            print(report.to_json() if options.json else report.to_markdown(), flush=True)
    return 1 if report.differences else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (BenchmarkError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(2)
