"""Progress messages and errors. Both go to standard error, because standard output is for the report."""

import sys
import time

STARTED = time.monotonic()


class BenchmarkError(Exception):
    """A failure that is reported as a message, without a traceback."""


def say(message: str) -> None:
    minutes, seconds = divmod(int(time.monotonic() - STARTED), 60)
    print(f"[{minutes:3}:{seconds:02}] {message}", file=sys.stderr, flush=True)


def format_bytes(size: float) -> str:
    return f"{size / 1e9:.1f} GB" if size >= 1e9 else f"{size / 1e6:.1f} MB"


class Progress:
    """Prints at most one message every ten seconds."""

    def __init__(self) -> None:
        self.printed_at = time.monotonic()

    def update(self, message: str) -> None:
        if time.monotonic() - self.printed_at >= 10:
            self.printed_at = time.monotonic()
            say(f"  {message}")
