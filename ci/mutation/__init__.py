"""The modules of ci/mutants. A subcommand is a module with `add_arguments` and `succeeds`."""
