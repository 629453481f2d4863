"""A stand-in for a payment provider. A charge with a known idempotency key does nothing."""

import collections
import http.server

charges: collections.Counter[str] = collections.Counter()
keys: set[str] = set()


class Provider(http.server.BaseHTTPRequestHandler):
    def reply(self, status: int, text: str) -> None:
        self.wfile.write(f"HTTP/1.0 {status} OK\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    def do_POST(self) -> None:
        order = self.rfile.read(int(self.headers["Content-Length"])).decode()
        key = self.headers["Idempotency-Key"]
        if order and (key is None or key not in keys):
            keys.add(key)
            charges[order] += 1
        self.reply(201, f"charged {order}")

    def do_GET(self) -> None:
        self.reply(200, "".join(f"{order} was charged {n} times\n" for order, n in charges.items() if n > 1))


http.server.ThreadingHTTPServer(("", 8000), Provider).serve_forever()
