"""The modules of tests/bench/scale.py."""
