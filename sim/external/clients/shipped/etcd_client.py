"""A client of etcd, and of pawld's etcd port. It uses the JSON gateway, so it needs no library."""
# Names: etcd
# Workloads: cas-register register set unique-ids lock
# Port: 2379

import base64
import http.client
import json
import math
from typing import Any, Optional

from client_loop import Client, new_parser, serve


def encode(text: object) -> str:
    return base64.b64encode(str(text).encode()).decode()


def put(key: object, value: str, **fields: object) -> dict[str, object]:
    return {"key": encode(key), "value": encode(value), **fields}


def holds(key: object, value: str) -> list[dict[str, str]]:
    return [{"key": encode(key), "target": "VALUE", "value": encode(value)}]


class Etcd(Client):
    def __init__(self, port: int) -> None:
        self.port = port

    def connect(self, server: str) -> None:
        self.connection = http.client.HTTPConnection(server, self.port)
        self.connection.connect()

    def close(self) -> None:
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
