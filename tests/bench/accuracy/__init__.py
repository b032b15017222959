"""The projects, compilers and scores of the `navigation` benchmark."""
