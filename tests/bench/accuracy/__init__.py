"""The parts of navigation.py, which scores code navigation against compilers."""
