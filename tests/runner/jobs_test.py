"""No kind of failure of a test program may be reported as a pass."""

import tempfile
import unittest
from pathlib import Path

from .__main__ import run_program
from .jobs import Executor, Job, Result

END = """echo '{ "type": "suite", "event": "ok" }'"""
CRASH = ("(whole program)", "failed")


def event(kind: str, message: str = "") -> str:
    return f"""echo '{{ "type": "test", "name": "a", "event": "{kind}", "message": "{message}" }}'"""


def run(*script: str, is_single_test: bool = False, is_full: bool = False) -> list[tuple[str, str]]:
    results: list[Result] = []
    with tempfile.TemporaryDirectory() as logs:
        job = Job("program", ["sh", "-c", "\n".join(script), "sh"], is_single_test=is_single_test)
        run_program(Executor(Path(logs)), job, is_full, results)
    return [(result.test, result.status) for result in results]


class JobTest(unittest.TestCase):
    def test_event_after_other_output_is_read(self) -> None:
        self.assertEqual(run(event("started"), "printf 'noise\\377'", event("ok"), END), [("a", "passed")])

    def test_failure_is_counted_once(self) -> None:
        self.assertEqual(run(event("failed"), END, "exit 101"), [("a", "failed")])

    def test_crash_or_early_exit_fails(self) -> None:
        self.assertEqual(run(event("started"), "kill -KILL $$"), [CRASH])
        self.assertEqual(run(event("ok"), "exit 0"), [("a", "passed"), CRASH])
        self.assertEqual(run(event("ok"), END, "exit 1"), [("a", "passed"), CRASH])

    def test_exit_status_decides_a_single_test(self) -> None:
        self.assertEqual(run("true", is_single_test=True), [("(whole program)", "passed")])
        self.assertEqual(run("false", is_single_test=True), [CRASH])

    def test_repetition_runs_only_in_a_full_run(self) -> None:
        script = f"""if [ "$*" = "--ignored --exact a" ]; then {event("ok")}; else {event("ignored", "repetition")}; fi"""
        self.assertEqual(run(script, END), [("a", "skipped")])
        self.assertEqual(run(script, END, is_full=True), [("a", "passed")])

    def test_repetition_that_does_not_run_fails(self) -> None:
        script = f"""[ -n "$*" ] || {event("ignored", "repetition")}"""
        self.assertEqual(run(script, END, is_full=True), [("a", "failed")])
