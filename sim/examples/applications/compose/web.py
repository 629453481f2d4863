"""Takes orders and charges. With the argument `migrate`, it creates the tables instead."""

import contextlib
import http.server
import pathlib
import secrets
import sys

import psycopg2  # type: ignore
import redis  # type: ignore

password = pathlib.Path("/run/secrets/db-password").read_text()
queue = redis.Redis("queue", socket_connect_timeout=2, socket_timeout=2)


def execute(statement: str, *arguments: str) -> None:
    database = psycopg2.connect(host="db", user="postgres", password=password, connect_timeout=2,
                                tcp_user_timeout=5000, keepalives_idle=2, keepalives_interval=1)
    with contextlib.closing(database):
        database.autocommit = True
        database.cursor().execute(statement, arguments)


class Shop(http.server.BaseHTTPRequestHandler):
    def reply(self, status: int, text: str) -> None:
        self.wfile.write(f"HTTP/1.0 {status} {http.HTTPStatus(status).phrase}\r\n\r\n{text}".encode())

    def do_GET(self) -> None:
        self.reply(200, "open")

    def do_POST(self) -> None:
        try:
            if self.path == "/orders":
                order = f"order-{secrets.token_hex(4)}"
                execute("insert into orders values (%s)", order)
                queue.rpush("orders", order)
            else:
                order = self.path.removeprefix("/charges/")
                execute("insert into charges values (%s) on conflict do nothing", order)
            self.reply(201, order)
        except (psycopg2.Error, redis.RedisError) as error:
            self.reply(503, str(error))


if sys.argv[1:] == ["migrate"]:
    execute("create table if not exists orders (id text primary key); create table if not exists charges (id text)")
else:
    http.server.ThreadingHTTPServer(("", 8000), Shop).serve_forever()
