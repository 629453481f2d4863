"""What the parts of the orders application share."""

import contextlib
import os
from typing import Any, Iterator

import psycopg2  # type: ignore

MISTAKES = ("none", "lost-update", "enqueue-after-commit", "reply-before-commit", "retry-without-key",
            "job-runs-twice", "interrupted-migration")
MISTAKE = os.environ["MISTAKE"]
if MISTAKE not in MISTAKES:
    raise SystemExit(f"MISTAKE must be one of: {', '.join(MISTAKES)}")

idle_connections: list[Any] = []


@contextlib.contextmanager
def transaction() -> Iterator[Any]:
    """Yields a cursor, and commits at the end. A connection that has failed is not used again."""
    try:
        connection = idle_connections.pop()
    except IndexError:
        connection = psycopg2.connect("host=db dbname=postgres connect_timeout=5 tcp_user_timeout=10000"
                                      " keepalives_idle=5 keepalives_interval=2"
                                      " options='-c idle_in_transaction_session_timeout=5000'")
    try:
        yield connection.cursor()
        connection.commit()
    except BaseException:
        connection.close()
        raise
    idle_connections.append(connection)
