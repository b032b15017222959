"""Generates an organisation of small repositories, in teams of a hundred."""

import random
from collections.abc import Iterator

TEAM_SIZE = 100
FILES_PER_REPOSITORY = 30
# This word is in every file.
COMMON_WORD = "return"
VERBS = ["load", "store", "check", "parse", "merge", "send", "find", "build", "close", "count"]
NOUNS = ["order", "invoice", "account", "session", "report", "ticket", "device", "policy", "route", "batch"]


def name(number: int) -> str:
    return f"team-{number // TEAM_SIZE:04}/service-{number % TEAM_SIZE:02}"


def rare_word(number: int) -> str:
    """Returns a word that is in one file of one repository."""
    return "".join(random.Random(number).choices("bcdfghjklmnpqrstvwxz", k=12))


def files(number: int) -> Iterator[tuple[str, str]]:
    """Yields the paths and texts of a repository. No two files in the organisation are the same."""
    generator = random.Random(number)
    yield "README.md", f"# {name(number)}\n\nCalls {COMMON_WORD} the key {rare_word(number)}.\n"
    for index in range(1, FILES_PER_REPOSITORY):
        verb, noun, other = generator.choice(VERBS), *generator.sample(NOUNS, 2)
        text = (
            f"// Finds the {other} of one {noun}.\n"
            f"int {verb}_{noun}(struct {noun} *{noun}) {{\n"
            f"  {COMMON_WORD} {noun}->{other} + {number * FILES_PER_REPOSITORY + index};\n}}\n"
        )
        yield f"src/{noun}_{index}.c", text
