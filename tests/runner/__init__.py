"""Runs the Rust test programs and the browser tests side by side, and prints one summary. `tests/run.sh` starts it."""
