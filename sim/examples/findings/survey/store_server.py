"""Serves a set from an embedded database. Usage: store_server.py duckdb|lmdb|sqlite

Each request has a thread. Where the database allows it, three processes share it. Any error of the database ends them
all, and they are then started again. An element begins as a draft, so that updates and deletions are tested too.
"""

import http.server
import json
import multiprocessing.connection
import os
import sys
import traceback
from typing import Any

SCHEMA = "create table if not exists items (v text, state text, primary key (v, state))"


class DuckDb:
    PROCESSES = 1

    def __init__(self) -> None:
        import duckdb  # type: ignore
        # The low threshold makes it take checkpoints during a run.
        self.database = duckdb.connect("set.duckdb", config={"checkpoint_threshold": "2KB"})
        self.execute(SCHEMA)

    def execute(self, statement: str, *arguments: str) -> list[Any]:
        return [row[0] for row in self.database.cursor().execute(statement, arguments).fetchall()]

    def add(self, value: str) -> None:
        self.execute("insert into items values (?, 'draft'), (?, 'spare')", value, value)
        self.execute("update items set state = 'done' where v = ? and state = 'draft'", value)
        self.execute("delete from items where v = ? and state = 'spare'", value)

    def read(self) -> list[Any]:
        return self.execute("select v from items where state = 'done'")


class Sqlite(DuckDb):
    PROCESSES = 3

    def __init__(self) -> None:
        self.idle: list[Any] = []
        self.execute(SCHEMA)

    def connect(self) -> Any:
        import sqlite3
        connection = sqlite3.connect("set.sqlite", timeout=600, isolation_level=None, check_same_thread=False)
        connection.executescript("pragma journal_mode = wal; pragma synchronous = full; pragma wal_autocheckpoint = 8")
        return connection

    def execute(self, statement: str, *arguments: str) -> list[Any]:
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = self.connect()
        rows = [row[0] for row in connection.execute(statement, arguments).fetchall()]
        self.idle.append(connection)
        return rows


class Lmdb:
    PROCESSES = 3

    def __init__(self) -> None:
        import lmdb  # type: ignore
        self.database = lmdb.open("set.lmdb", map_size=1 << 28)

    def add(self, value: str) -> None:
        key = value[:100].encode()
        with self.database.begin(write=True) as transaction:
            transaction.put(b"draft " + key, value.encode())
        with self.database.begin(write=True) as transaction:
            transaction.put(b"done " + key, transaction.pop(b"draft " + key))

    def read(self) -> list[Any]:
        with self.database.begin() as transaction:
            return [value.decode() for key, value in transaction.cursor() if key.startswith(b"done ")]


class Handler(http.server.BaseHTTPRequestHandler):
    store: Any

    def answer(self, call: Any, *arguments: str) -> None:
        try:
            body = json.dumps(call(*arguments)).encode()
        except Exception:
            traceback.print_exc()
            os._exit(1)
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.answer(self.store.read)

    def do_POST(self) -> None:
        self.answer(self.store.add, self.path[1:])

    def log_message(self, *_: object) -> None:
        pass


def serve() -> None:
    Handler.store = kind()
    server.serve_forever()


kind: Any = {"duckdb": DuckDb, "lmdb": Lmdb, "sqlite": Sqlite}[sys.argv[1]]
forking = multiprocessing.get_context("fork")
# One process creates the database alone. None may keep it open across a fork.
creator = forking.Process(target=kind)
creator.start()
creator.join()
if creator.exitcode == 0:
    server = http.server.ThreadingHTTPServer(("", 8000), Handler)
    workers = [forking.Process(target=serve, daemon=True) for _ in range(kind.PROCESSES)]
    for worker in workers:
        worker.start()
    multiprocessing.connection.wait([worker.sentinel for worker in workers])
sys.exit(1)
