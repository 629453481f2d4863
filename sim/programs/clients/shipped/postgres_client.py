"""A client of PostgreSQL, and of servers that speak its protocol."""
# Names: postgres
# Workloads: list-append register cas-register delete-register set counter unique-ids queue lock bank
# Port: 5432
# Login: --user $POSTGRES_USER --password $POSTGRES_PASSWORD
# Login: --user postgres --password $POSTGRES_PASSWORD
# Login: --user $POSTGRES_USER
# Login: --user postgres
# Needs: psycopg2, Debian's python3-psycopg2 or conda-forge's psycopg2

from __future__ import annotations

import select

import psycopg2.extensions  # type: ignore

from client_loop import TYPE_CHECKING, new_parser, serve
from sql_workloads import SqlClient, add_sql_options

if TYPE_CHECKING:
    from typing import Any


def wait(connection: Any) -> None:
    """As psycopg2.extras.wait_select, whose module is slow to import."""
    while (state := connection.poll()) != psycopg2.extensions.POLL_OK:
        waiting = select.poll()
        waiting.register(connection, select.POLLIN if state == psycopg2.extensions.POLL_READ else select.POLLOUT)
        waiting.poll()


# Otherwise the library waits in C, where the time limit cannot interrupt it.
psycopg2.extensions.set_wait_callback(wait)


class Postgres(SqlClient):
    text_type = "text"
    now = "extract(epoch from clock_timestamp())"
    on_conflict = "on conflict (k) do update set"

    def open(self, server: str, isolation: str) -> Any:
        options = self.options
        connection = psycopg2.connect(host=server, port=options.port, user=options.user, password=options.password,
                                      dbname=options.database)
        connection.set_session(isolation_level=isolation)
        return connection

    def is_rollback(self, error: Exception) -> bool:
        return getattr(error, "pgcode", None) in ("40001", "40P01")

    def is_read_only(self, error: Exception) -> bool:
        return getattr(error, "pgcode", None) == "25006"


parser = new_parser(__doc__, 5432)
add_sql_options(parser, user="pawl", database="postgres")
serve(Postgres(parser.parse_args()))
