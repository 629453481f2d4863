"""Runs each argument as a statement in DuckDB. Closing the database takes a checkpoint."""

import sys

import duckdb  # type: ignore

with duckdb.connect("t.duckdb") as database:
    for statement in sys.argv[1:]:
        print(database.execute(statement).fetchall())
