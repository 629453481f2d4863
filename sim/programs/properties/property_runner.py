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
VARIANT_PATH = "/dev/shm/pawl-other-calls.jsonl"
COLUMNS = {"client": "text", "request": "text", "body": "text", "outcome": "text", "status": "integer", "reply": "text",
           "at_ms": "bigint", "grpc_status": "integer"}
POSTGRESQL_CALLS = "json_to_recordset(%s) as calls({})".format(
    ", ".join(f"{name} {kind}" for name, kind in COLUMNS.items()))
MYSQL_CALLS = "json_table(%s, '$[*]' columns({})) as calls".format(
    ", ".join(f"{name} {kind.replace('text', 'mediumtext')} path '$.{name}'" for name, kind in COLUMNS.items()))
ROWS_SHOWN = 3
# These are the codes of types in the description of a result.
POSTGRESQL_BOOLEAN = 16
MYSQL_INTEGERS = 1, 3, 8

calls: list[dict[str, Any]] = []
# By the index of a call, the starts of its bodies that are null because they could not be read.
hidden_bodies: dict[int, dict[str, str]] = {}
connections: dict[str, Any] = {}


def run_command(command: str, environment: list[str], calls_path: str) -> dict[str, Any]:
    import subprocess
    variables = dict(setting.split("=", 1) for setting in environment)
    done = subprocess.run(command, shell=True, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          errors="replace", env={**os.environ, "PAWL_CALLS": calls_path, **variables})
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


def run_query(query: str, url: str, told: list[dict[str, Any]]) -> dict[str, Any]:
    parameters = None
    stated = query
    if "pawl_calls" in query.lower():
        # A temporary table would write to the database under test.
        source = POSTGRESQL_CALLS if url.startswith("postgres") else MYSQL_CALLS
        own = query.strip().rstrip(";").replace("%", "%%")
        query = f"with pawl_calls as (select * from {source}) select * from ({own}\n) as property"
        parameters = [json.dumps(told)]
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


def run_with(request: dict[str, Any], told: list[dict[str, Any]] | None) -> dict[str, Any]:
    """Evaluates the property with other calls. For None, a command finds no file."""
    if not request["command"]:
        return run_query(request["query"], request["database"], told or [])
    with open(VARIANT_PATH, "w") as variant:
        variant.writelines(json.dumps(call) + "\n" for call in told or [])
    return run_command(request["command"], request["environment"], VARIANT_PATH + (".absent" if told is None else ""))


def essence(answer: dict[str, Any]) -> tuple[Any, ...]:
    return answer.get("status"), bool(answer.get("errors")), "error" in answer, answer.get("count") == 0


def missing_input(request: dict[str, Any], answer: dict[str, Any]) -> str | None:
    """Names what the property needs and could not be given. It needs a value if another one changes its result."""
    if not request["command"] and "pawl_calls" not in request["query"].lower():
        return None
    if request["has_hidden_calls"] and (not request["command"] or essence(run_with(request, None)) != essence(answer)):
        return "the calls that TLS has hidden; let the driver use plain HTTP, or write its calls to $PAWL_HISTORY"
    if not hidden_bodies:
        return None
    variants = [[call | hidden_bodies.get(index, {}) for index, call in enumerate(calls)]]
    # A parser fails on the null and on the start alike.
    if answer.get("errors") or "error" in answer:
        variants.append([call for index, call in enumerate(calls) if index not in hidden_bodies])
    if all(essence(run_with(request, variant)) == essence(answer) for variant in variants):
        return None
    return (f"a body that is too long or no text, such as that of `{calls[max(hidden_bodies)]['request']}`; "
            "leave such calls out, or write them to $PAWL_HISTORY")


written_count = 0
with open(CALLS_PATH, "w") as calls_file:
    for line in sys.stdin:
        # PostgreSQL's text cannot hold a NUL.
        request = json.loads(line, object_hook=lambda fields: {
            name: value.replace("\0", "\ufffd") if isinstance(value, str) else value for name, value in fields.items()})
        for call in request["calls"]:
            if starts := call.pop("hidden"):
                hidden_bodies[len(calls)] = starts
            calls.append(call)
        if request["command"]:
            calls_file.writelines(json.dumps(call) + "\n" for call in calls[written_count:])
            calls_file.flush()
            written_count = len(calls)
            answer = run_command(request["command"], request["environment"], CALLS_PATH)
        else:
            answer = run_query(request["query"], request["database"], calls)
        needs = missing_input(request, answer)
        print(json.dumps({"needs": needs} if needs else answer), flush=True)
