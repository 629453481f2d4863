"""Servers that keep their data in memory. Usage: small_stores.py memcached | http"""

import collections
import http.server
import itertools
import json
import pathlib
import socketserver
import sys

values, elements, ids = {}, collections.deque(), itertools.count()


class Memcached(socketserver.StreamRequestHandler):
    def handle(self):
        command, key, *_ = self.rfile.readline().split()
        if command == b"set":
            values[key] = self.rfile.readline()
            self.wfile.write(b"STORED\r\n")
        else:
            self.wfile.write(b"VALUE\r\n" + values[key] if key in values else b"END\r\n")


class Http(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        function, *path = self.path[1:].split("/")
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        status, text = 200, ""
        if function == "read":
            status, text = (200, values[path[0]]) if path[0] in values else (404, "")
        elif function == "rows":
            text = json.dumps({"rows": [{"value": values[path[0]]}] if path[0] in values else []})
        elif function == "delete":
            status = 404 if values.pop(path[0], None) is None else 204
        elif function == "cas" and values.get(path[0]) != path[1]:
            status = 409
        elif function in ("write", "cas"):
            values[path[0]] = json.loads(body)["value"]
        elif function == "add":
            elements.append(body)
        elif function == "dequeue":
            status, text = (200, elements.popleft()) if elements else (204, "")
        else:
            text = json.dumps(next(ids) if function == "generate" else
                              list(elements) if function == "list" else sum(map(int, elements)))
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


pathlib.Path("started").touch()
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1", 8000), Http if sys.argv[1] == "http" else Memcached).serve_forever()
