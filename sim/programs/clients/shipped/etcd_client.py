"""A client of etcd, and of pawld's etcd port. It uses the JSON gateway, so it needs no library."""
# Names: etcd
# Workloads: cas-register register delete-register set unique-ids lock watch
# Port: 2379

from __future__ import annotations

import binascii
import json
import math
import select
import socket

from client_loop import TYPE_CHECKING, Client, Watches, new_parser, serve

if TYPE_CHECKING:
    from typing import Any, Optional

COMPACT_EVERY = 16


def encode(text: object) -> str:
    return binascii.b2a_base64(str(text).encode(), newline=False).decode()


def decode(text: str) -> str:
    return binascii.a2b_base64(text).decode()


def dial(host: str, port: int) -> socket.socket:
    # A name that is no bytes would load the tables of Unicode.
    return socket.create_connection((host.encode(), port))  # type: ignore[arg-type]


def put(key: object, value: str, **fields: object) -> dict[str, object]:
    return {"key": encode(key), "value": encode(value), **fields}


def holds(key: object, value: str) -> list[dict[str, str]]:
    return [{"key": encode(key), "target": "VALUE", "value": encode(value)}]


class Watch:
    """The changes of one key from a revision on. In HTTP/1.0 the stream has no chunks, but only lines."""

    def __init__(self, address: tuple[str, int], key: str, revision: int) -> None:
        self.next_revision, self.unread = revision, b""
        body = json.dumps({"create_request": {"key": encode(key), "start_revision": max(revision, 1)}})
        self.socket = dial(*address)
        self.socket.sendall(f"POST /v3/watch HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        while b"\r\n\r\n" not in self.unread:
            self.receive()
        self.unread = self.unread.partition(b"\r\n\r\n")[2]

    def receive(self) -> None:
        if not (data := self.socket.recv(1 << 16)):
            raise ConnectionError(f"the watch has ended: {self.unread[:100]!r}")
        self.unread += data

    def take_changes(self) -> list[tuple[int, str]]:
        while select.select([self.socket], [], [], 0)[0]:
            self.receive()
        *lines, self.unread = self.unread.split(b"\n")
        changes = []
        for reply in map(json.loads, lines):
            if "result" not in reply or reply["result"].get("canceled"):
                raise RuntimeError(reply)
            changes += [(int(event["kv"]["mod_revision"]), decode(event["kv"]["value"]))
                        for event in reply["result"].get("events", ())]
        self.next_revision = max([self.next_revision, *(revision + 1 for revision, _ in changes)])
        return changes

    def close(self) -> None:
        self.socket.close()


class Etcd(Client):
    def __init__(self, port: int) -> None:
        self.port = port
        self.watches = Watches(lambda key, revision: Watch((self.server, port), f"watched/{key}", revision))

    def connect(self, server: str) -> None:
        self.server, self.socket = server, dial(server, self.port)
        self.responses = self.socket.makefile("rb", 1 << 16)

    def close(self) -> None:
        self.watches.close()
        self.responses.close()
        self.socket.close()

    def line(self) -> bytes:
        if not (line := self.responses.readline()).endswith(b"\n"):
            raise ConnectionError("the server has closed the connection")
        return line.strip().lower()

    def response(self) -> bytes:
        """The body. Python's own HTTP client would cost more than etcd does. A cut body is no valid JSON."""
        self.line()
        headers = dict(line.replace(b" ", b"").partition(b":")[::2] for line in iter(self.line, b""))
        if b"content-length" in headers:
            return bytes(self.responses.read(int(headers[b"content-length"])))
        chunks = []
        while size := int(self.line(), 16):
            chunks.append(self.responses.read(size + 2)[:size])
        while self.line():
            pass
        return b"".join(chunks)

    def post(self, method: str, **body: object) -> Any:
        text = json.dumps(body)
        self.socket.sendall(f"POST /v3/{method} HTTP/1.1\r\nHost: {self.server}:{self.port}\r\n"
                            f"Content-Length: {len(text)}\r\n\r\n{text}".encode())
        reply = json.loads(self.response())
        if "header" not in reply:
            raise RuntimeError(reply.get("message", reply))
        return reply

    def values(self, **body: object) -> list[str]:
        return [decode(each["value"]) for each in self.post("kv/range", **body).get("kvs", ())]

    def register_read(self, key: int) -> Optional[str]:
        return next(iter(self.values(key=encode(key))), None)

    def register_write(self, key: int, value: str) -> None:
        revision = int(self.post("kv/put", **put(key, value))["header"]["revision"])
        # By default etcd never compacts, but in production it must.
        if revision % COMPACT_EVERY == 0 and revision > COMPACT_EVERY:
            try:
                self.post("kv/compaction", revision=revision - COMPACT_EVERY)
            except RuntimeError:
                pass  # Another client has compacted further.

    def register_cas(self, key: int, source: str, to: str) -> bool:
        reply = self.post("kv/txn", compare=holds(key, source), success=[{"request_put": put(key, to)}])
        return bool(reply.get("succeeded"))

    def register_delete(self, key: int) -> None:
        self.post("kv/deleterange", key=encode(key))

    def watch_send(self, key: int, value: str) -> int:
        return int(self.post("kv/put", **put(f"watched/{key}", value))["header"]["revision"])

    def watch_poll(self, offsets: dict[str, int]) -> Any:
        return self.watches.poll(offsets)

    def set_add(self, value: str) -> None:
        self.post("kv/put", **put(f"set/{value[:20]}", value))

    def set_read(self) -> list[str]:
        return self.values(key=encode("set/"), range_end=encode("set0"))

    def unique_ids_generate(self) -> int:
        return int(self.post("kv/put", **put("id", ""))["header"]["revision"])

    def lock_acquire(self, owner: str, ttl_ms: int) -> Optional[int]:
        lease = self.post("lease/grant", TTL=math.ceil(ttl_ms / 1000))["ID"]
        reply = self.post("kv/txn", compare=[{"key": encode("lock"), "target": "VERSION", "version": 0}],
                          success=[{"request_put": put("lock", owner, lease=lease)}])
        return int(reply["header"]["revision"]) if reply.get("succeeded") else None

    def lock_release(self, owner: str, token: int) -> None:
        self.post("kv/txn", compare=holds("lock", owner), success=[{"request_delete_range": {"key": encode("lock")}}])


serve(Etcd(new_parser(__doc__, 2379).parse_args().port))
