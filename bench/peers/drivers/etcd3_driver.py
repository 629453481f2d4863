"""The calls of bench/client_calls through python-etcd3. It speaks the protocol of tests/clients/README.md."""

import itertools
import json
import sys
from collections.abc import Callable
from typing import Any

import etcd3  # type: ignore

Fields = dict[str, Any]


def update(client: Any, body: Callable[[Callable[[str], str]], dict[str, str]]) -> None:
    """An optimistic transaction. `body` gets a function that reads, and returns the writes."""
    unchanged = []

    def read(key: str) -> str:
        value, metadata = client.get(key)
        unchanged.append(client.transactions.mod(key) == metadata.mod_revision)
        return str(value.decode())

    puts = [client.transactions.put(key, value) for key, value in body(read).items()]
    if not client.transaction(unchanged, puts, [])[0]:
        raise RuntimeError("a transaction had a conflict")


def run_steps(client: Any, steps: list[Fields]) -> Fields:
    values: list[str] = []

    def body(read: Callable[[str], str]) -> dict[str, str]:
        values.extend(read(it["key"]) for it in steps if "value" not in it)
        return {it["key"]: it["value"] for it in steps if "value" in it}

    update(client, body)
    return {"values": values}


def perform(client: Any, request: Fields) -> Fields:
    key, steps = request.get("key"), client.transactions
    match request["op"]:
        case "get":
            return {"value": client.get(key)[0].decode()}
        case "set":
            return {"revision": str(client.put(key, request["value"]).header.revision)}
        case "next":
            return {"value": str(client.put(request["name"], "").header.revision)}
        case "swap":
            return {"swapped": client.transaction([steps.value(key) == request["expected"]],
                                                  [steps.put(key, request["value"])], [steps.get(key)])[0]}
        case "scope":
            with client.lock(request["name"], ttl=request["lease_ms"] // 1000):
                pass
        case "transfer":
            update(client, lambda read: {request[side]: str(int(read(request[side])) + delta)
                                         for side, delta in (("from", -1), ("to", 1))})
        case "steps":
            return run_steps(client, request["steps"])
        case "scan":
            return {"items": [[it.key.decode(), value.decode()] for value, it in client.get_prefix(request["prefix"])]}
        case "watch":
            events, cancel = client.watch_prefix(request["prefix"], start_revision=int(request["after"]) + 1)
            last = next(itertools.islice(events, request["count"] - 1, None))
            cancel()
            return {"value": last.key.decode()}
        case unknown if unknown != "connect":
            raise NotImplementedError(unknown)
    return {}


def main() -> None:
    client = None
    for request in map(json.loads, sys.stdin):
        if request["op"] == "connect":
            client = etcd3.client(*request["endpoints"][0].split(":"), timeout=600,
                                  grpc_options=[("grpc.enable_http_proxy", 0)])
        for _ in range(request.get("repeat", 1)):
            result = perform(client, request)
        print(json.dumps({"id": request["id"], "ok": result}), flush=True)


if __name__ == "__main__":
    main()
