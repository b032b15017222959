"""The subcommands. Each module has its help as a docstring, and the functions `add_arguments` and `measure`."""
