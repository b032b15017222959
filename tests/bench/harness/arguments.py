"""Types of command-line arguments."""

import argparse
import shutil
from pathlib import Path


def positive_integer(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"`{text}` is not a positive integer")
    return int(text)


def absolute_path(text: str) -> Path:
    return Path(text).expanduser().resolve()


def directory(text: str) -> Path:
    if not absolute_path(text).is_dir():
        raise argparse.ArgumentTypeError(f"{text} is not a directory")
    return absolute_path(text)


def executable(text: str) -> Path:
    if not (found := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file")
    return Path(found).absolute()


def setting(text: str) -> tuple[str, str]:
    name, separator, value = text.partition("=")
    if not name or not separator:
        raise argparse.ArgumentTypeError(f"`{text}` does not have the form NAME=VALUE")
    return name, value
