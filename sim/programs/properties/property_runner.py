"""Runs the commands and queries of a scenario's properties. The simulator sends one on each line, and judges the
answers."""

from __future__ import annotations

import json
import os
import re
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

CALLS_PATH = "/dev/shm/pawl-calls.jsonl"
COLUMNS = {"client": "text", "request": "text", "body": "text", "outcome": "text", "status": "integer", "reply": "text",
           "at_ms": "bigint"}
POSTGRESQL_CALLS = "json_to_recordset(%s) as calls({})".format(
    ", ".join(f"{name} {kind}" for name, kind in COLUMNS.items()))
MYSQL_CALLS = "json_table(%s, '$[*]' columns({})) as calls".format(
    ", ".join(f"{name} {kind.replace('text', 'mediumtext')} path '$.{name}'" for name, kind in COLUMNS.items()))
ROWS_SHOWN = 3
# These are the codes of types in the description of a result.
POSTGRESQL_BOOLEAN = 16
MYSQL_INTEGERS = 1, 3, 8

calls: list[dict[str, Any]] = []
connections: dict[str, Any] = {}


def run_command(command: str, environment: list[str]) -> dict[str, Any]:
    import subprocess
    variables = dict(setting.split("=", 1) for setting in environment)
    done = subprocess.run(command, shell=True, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          errors="replace", env={**os.environ, "PAWL_CALLS": CALLS_PATH, **variables})
    # A traceback ends with its reason.
    return {"status": done.returncode, "output": done.stdout.strip()[:2000], "errors": done.stderr.strip()[-400:],
            "has_failed_assertion": "AssertionError" in done.stderr}


def connect(url: str) -> Any:
    if url.startswith("postgres"):
        import psycopg2  # type: ignore
        connection = psycopg2.connect(url)
        connection.autocommit = True
        return connection
    from urllib.parse import unquote, urlsplit

    import pymysql  # type: ignore
    parts = urlsplit(url)
    return pymysql.connect(host=parts.hostname, port=parts.port or 3306, user=unquote(parts.username or "root"),
                           password=unquote(parts.password or ""), database=unquote(parts.path[1:]) or None,
                           autocommit=True)


def shown(value: Any) -> Any:
    """The simulator tells NULL and 0 from other values. A sum is a Decimal."""
    return value if value is None or isinstance(value, bool) else 0 if value == 0 else str(value)


def only_column(query: str, url: str, columns: Any) -> str | None:
    """Says whether the result is just a truth value or a count. Such a result does not say which value is wrong."""
    if len(columns) != 1:
        return None
    _, kind, _, size, *_ = columns[0]
    # MySQL has no type for truth values, and gives them as integers of one digit. A constant is none.
    is_constant = re.match(r"\s*select\s+\d+\s*(as\b|from\b|where\b|;|$)", query, re.I)
    is_digit = kind in MYSQL_INTEGERS and size == 1 and not is_constant
    if kind == POSTGRESQL_BOOLEAN if url.startswith("postgres") else is_digit:
        return "truth value"
    # Only the outermost query matters. With HAVING or GROUP BY, it has no row if nothing is wrong.
    outermost, removed = query, 1
    while removed:
        outermost, removed = re.subn(r"\([^()]*\)", " @ ", outermost)
    is_count = re.search(r"\bselect\s+count\s+@", outermost, re.I)
    return "count" if is_count and not re.search(r"\b(having|group\s+by)\b", outermost, re.I) else None


def run_query(query: str, url: str) -> dict[str, Any]:
    parameters = None
    stated = query
    if "pawl_calls" in query.lower():
        # A temporary table would write to the database under test.
        source = POSTGRESQL_CALLS if url.startswith("postgres") else MYSQL_CALLS
        own = query.strip().rstrip(";").replace("%", "%%")
        query = f"with pawl_calls as (select * from {source}) select * from ({own}\n) as property"
        parameters = [json.dumps(calls)]
    try:
        if url not in connections:
            connections[url] = connect(url)
        with connections[url].cursor() as cursor:
            cursor.execute(query, parameters)
            rows = cursor.fetchall()
            return {"columns": [column[0] for column in cursor.description], "count": len(rows),
                    "only_column": only_column(stated, url, cursor.description),
                    "rows": [[shown(value) for value in row] for row in rows[:ROWS_SHOWN]]}
    except Exception as error:
        connections.pop(url, None)
        return {"error": str(error).strip()}


written_count = 0
with open(CALLS_PATH, "w") as calls_file:
    for line in sys.stdin:
        # PostgreSQL's text cannot hold a NUL.
        request = json.loads(line, object_hook=lambda fields: {
            name: value.replace("\0", "\ufffd") if isinstance(value, str) else value for name, value in fields.items()})
        calls += request["calls"]
        if request["command"]:
            calls_file.writelines(json.dumps(call) + "\n" for call in calls[written_count:])
            calls_file.flush()
            written_count = len(calls)
            answer = run_command(request["command"], request["environment"])
        else:
            answer = run_query(request["query"], request["database"])
        print(json.dumps(answer), flush=True)
