"""Takes orders, and lists the charges. It exits when it loses its database, and is then started again."""

import http.server
import json
import os

import psycopg2  # type: ignore

database = psycopg2.connect(host="db", dbname="postgres")
database.autocommit = True


class Shop(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        item = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.respond_with("insert into orders (item) values (%s) returning item", item)

    def do_GET(self) -> None:
        self.respond_with("select item from charges")

    def respond_with(self, statement: str, *arguments: str) -> None:
        cursor = database.cursor()
        try:
            cursor.execute(statement, arguments)
        except psycopg2.OperationalError:
            os._exit(1)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps([item for item, in cursor]).encode())


http.server.HTTPServer(("", 8000), Shop).serve_forever()
