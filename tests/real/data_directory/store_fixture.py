"""Opens the fixtures of the key/value store, which make_store_fixtures.py writes."""

import contextlib
import http.client
import json
import os
import pathlib
import struct
import time
from typing import Any

import support

# Some sanitizer builds do not have this library.
WRONG_CLOCK = support.BIN / "wrong_clock.so"


def at_time_of_writing(directory: pathlib.Path) -> dict[str, str]:
    """An environment that sets pawld's clock back to when the fixture was written, because history expires by it."""
    offset = directory / "clock-offset"
    offset.write_bytes(struct.pack("q", int((directory / "written-at").read_text()) + 60 - int(time.time())))
    return dict(os.environ, LD_PRELOAD=str(WRONG_CLOCK), PAWL_CLOCK_AHEAD=str(offset))


def add_ports(cluster: support.nodes.Cluster) -> support.nodes.Node:
    """Returns the first node, with REST and etcd ports."""
    node = cluster.nodes[0]
    node.serve_rest()
    support.set_flag(node, "--etcd", f"{support.nodes.LOOPBACK}:{support.nodes.free_ports(1)[0]}")
    return node


def call(node: support.nodes.Node, route: str, body: Any = None, headers: dict | None = None) -> tuple[int, Any]:
    """The status and JSON of a REST or etcd request; of a watch, its first message with events."""
    method, path = route.split()
    address = support.flag(node, "--etcd") if path.startswith("/v3/") else node.rest
    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body,
                           {"Accept": "application/json", **(headers or {})})
        response = connection.getresponse()
        if response.headers["Content-Type"] != "text/event-stream":
            return response.status, json.load(response)
        messages = (json.loads(line[5:]) for line in response if line.startswith(b"data:"))
        return response.status, next(it for it in messages if it.get("events") != [])


def start(node: support.nodes.Node, **options: Any) -> None:
    """Returns once every group serves, and so has resolved its open transactions."""
    def serves() -> bool:
        assert node.is_running(), node.log_tail()
        with contextlib.suppress(OSError):
            return call(node, "GET /v1/keys")[0] == 200
        return False

    node.start(**options)
    support.wait_for(serves, "the store")


def released_fields(reply: Any, released: Any) -> Any:
    """`reply` without the fields that `released` lacks. A time to live counts down, so it may differ a little."""
    if isinstance(reply, list) and isinstance(released, list) and len(reply) == len(released):
        return list(map(released_fields, reply, released))
    if not (isinstance(reply, dict) and isinstance(released, dict)):
        return reply
    fields = {name: released_fields(reply.get(name), value) for name, value in released.items()}
    if "ttl_ms" in fields and abs(int(fields["ttl_ms"]) - int(released["ttl_ms"])) < int(released["ttl_ms"]) / 10:
        fields["ttl_ms"] = released["ttl_ms"]
    return fields
