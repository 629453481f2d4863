"""A client of etcd, and of pawld's etcd port. It uses the JSON gateway, so it needs no library."""
# Names: etcd
# Workloads: cas-register register delete-register set unique-ids lock watch
# Port: 2379

import base64
import http.client
import json
import math
import select
import socket
from typing import Any, Optional

from client_loop import Client, Watches, new_parser, serve


def encode(text: object) -> str:
    return base64.b64encode(str(text).encode()).decode()


def put(key: object, value: str, **fields: object) -> dict[str, object]:
    return {"key": encode(key), "value": encode(value), **fields}


def holds(key: object, value: str) -> list[dict[str, str]]:
    return [{"key": encode(key), "target": "VALUE", "value": encode(value)}]


class Watch:
    """The changes of one key from a revision on. In HTTP/1.0 the stream has no chunks, but only lines."""

    def __init__(self, address: tuple[str, int], key: str, revision: int) -> None:
        self.next_revision, self.unread = revision, b""
        body = json.dumps({"create_request": {"key": encode(key), "start_revision": max(revision, 1)}})
        self.socket = socket.create_connection(address)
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
            changes += [(int(event["kv"]["mod_revision"]), base64.b64decode(event["kv"]["value"]).decode())
                        for event in reply["result"].get("events", ())]
        self.next_revision = max([self.next_revision, *(revision + 1 for revision, _ in changes)])
        return changes

    def close(self) -> None:
        self.socket.close()


class Etcd(Client):
    def __init__(self, port: int) -> None:
        self.port = port
        self.watches = Watches(lambda key, revision: Watch((self.connection.host, port), f"watched/{key}", revision))

    def connect(self, server: str) -> None:
        self.connection = http.client.HTTPConnection(server, self.port)
        self.connection.connect()

    def close(self) -> None:
        self.watches.close()
        self.connection.close()

    def post(self, method: str, **body: object) -> Any:
        self.connection.request("POST", f"/v3/{method}", json.dumps(body).encode())
        reply = json.load(self.connection.getresponse())
        if "header" not in reply:
            raise RuntimeError(reply.get("message", reply))
        return reply

    def values(self, **body: object) -> list[str]:
        return [base64.b64decode(each["value"]).decode() for each in self.post("kv/range", **body).get("kvs", ())]

    def register_read(self, key: int) -> Optional[str]:
        return next(iter(self.values(key=encode(key))), None)

    def register_write(self, key: int, value: str) -> None:
        self.post("kv/put", **put(key, value))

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
