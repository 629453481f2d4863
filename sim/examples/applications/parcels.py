"""Usage: parcels.py warehouse | worker | shop"""

from __future__ import annotations

import contextlib
import http.server
import os
import secrets
import sqlite3
import sys
import time
import urllib.request
from typing import Any

QUEUE = "orders"


def warehouse() -> None:
    database = sqlite3.connect("warehouse.db", isolation_level=None)
    database.execute("pragma synchronous = extra")
    database.execute("create table if not exists shipments (key text primary key, item text)")

    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 1

        def reply(self, status: int, text: str) -> None:
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())

        def do_POST(self) -> None:
            order = self.rfile.read(int(self.headers["Content-Length"])).decode()
            if len(order) == int(self.headers["Content-Length"]):
                database.execute("insert or ignore into shipments values (?, ?)",
                                 (self.headers["Idempotency-Key"], order))
                self.reply(201, "")

        def do_GET(self) -> None:
            twice = database.execute("select item from shipments group by item having count(*) > 1")
            self.reply(200, " ".join(row[0] for row in twice))

        def log_message(self, *_: Any) -> None:
            pass

    http.server.HTTPServer(("", 8000), Handler).serve_forever()


def connect() -> Any:
    import amqp  # type: ignore
    connection = amqp.Connection("broker", connect_timeout=2, read_timeout=5, confirm_publish=True)
    connection.connect()
    channel = connection.channel()
    channel.queue_declare(QUEUE, durable=True, auto_delete=False)
    return channel


def worker() -> None:
    """It exits at any error, and is started again. The broker then delivers what it has not acknowledged."""
    channel = connect()

    def ship(message: Any) -> None:
        key = secrets.token_hex(4) if os.environ["MISTAKE"] == "ships-again" else message.body
        request = urllib.request.Request("http://warehouse:8000/shipments", message.body.encode(),
                                         {"Idempotency-Key": key})
        try:
            urllib.request.urlopen(request, timeout=2).close()
        except OSError:
            sys.exit("the warehouse does not answer")
        channel.basic_ack(message.delivery_tag)

    channel.basic_qos(0, 1, False)
    channel.basic_consume(QUEUE, callback=ship)
    print("working", flush=True)
    while True:
        with contextlib.suppress(TimeoutError):
            channel.connection.drain_events(1)


def shop() -> None:
    import amqp
    while True:
        with contextlib.suppress(OSError, amqp.AMQPError):
            channel = connect()
            while True:
                order = amqp.Message(f"order-{secrets.token_hex(4)}", delivery_mode=2, content_encoding="utf-8")
                channel.basic_publish(order, routing_key=QUEUE, confirm_timeout=2)
                time.sleep(0.2)
        time.sleep(0.5)


{"warehouse": warehouse, "worker": worker, "shop": shop}[sys.argv[1]]()
