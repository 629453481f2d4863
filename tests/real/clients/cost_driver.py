"""Fills a node with data of a given size and shape, and records which operations the cost table has called."""

import contextlib
import itertools
import json
import subprocess
import urllib.request

import grpc
from google.protobuf import symbol_database

from api_fixture import all_methods
from fixture import BIN
from resp_client import Client

HOUR_MS = 3_600_000
# The prefix of each shape's names. With "versions", one key, sequence and stream take all the writes.
SHAPES = {"versions": "{v}/", "one group": "{g}/", "across groups": "x-"}
numbers = itertools.count(1)


def chunks(items, size):
    items = list(items)
    return [items[at:at + size] for at in range(0, len(items), size)]


class Cancelling:
    def __init__(self, call):
        self.close = call.cancel


class Driver:
    """A client of one node, for names of one shape."""

    def __init__(self, node, shape, size, cleanup):
        self.node, self.shape, self.size = node, shape, size
        self.prefix = SHAPES[shape]
        self.channel = cleanup.enter_context(grpc.insecure_channel(node.grpc, [("grpc.enable_http_proxy", 0)]))
        self.redis = cleanup.enter_context(Client(node.resp))
        self.redis.socket.settimeout(600)
        self.methods = all_methods()
        self.key, self.sequence, self.stream = self.name("k", 0), self.name("s", 0), f"stream-{shape[0]}"
        self.called, self.used = set(), []
        self.first_timestamp = self.first_revision = 0

    def name(self, kind, number):
        return f"{self.prefix}{kind}{0 if self.shape == 'versions' else number}"

    def fresh(self):
        """A name, or a prefix, that nothing has yet."""
        self.used.append(f"{self.prefix}n{next(numbers)}-")
        return self.used[-1]

    def clear(self):
        """Deletes the keys under the fresh prefixes, so that one load does not slow down the next."""
        while self.used:
            self.call("Store.DeleteRange", prefix=self.used.pop())

    def names(self, prefix, count=None):
        return [f"{prefix}{0 if self.shape == 'versions' else number}" for number in range(count or self.size)]

    def open(self, method_name, /, **fields):
        """Returns the call, which yields the replies as bytes, and their type."""
        self.called.add(method_name)
        method, symbols = self.methods[method_name], symbol_database.Default()
        for name, value in fields.items():
            field = method.input_type.fields_by_name[name]
            if field.type == field.TYPE_BYTES and isinstance(value, str):
                fields[name] = value.encode()
        request = symbols.GetSymbol(method.input_type.full_name)(**fields).SerializeToString()
        call = self.channel.unary_stream("/pawl.v1." + method_name.replace(".", "/"))(request, timeout=600)
        return call, symbols.GetSymbol(method.output_type.full_name)

    def call(self, method_name, /, **fields):
        """Returns the first reply."""
        call, reply_type = self.open(method_name, **fields)
        with contextlib.closing(Cancelling(call)):
            return reply_type.FromString(next(call))

    def refused(self, method_name, /, **fields):
        try:
            self.call(method_name, **fields)
        except grpc.RpcError:
            return
        raise AssertionError(f"{method_name} succeeded")

    def pipe(self, commands):
        for chunk in chunks(commands, 1000):
            errors = [it for it in self.redis.pipeline(*chunk) if isinstance(it, str) and it.startswith("-")]
            assert not errors, (chunk[0][:3], errors[0])

    def put(self, keys, **fields):
        """One transaction leaves one version of a key, so those of one key go through Redis."""
        if self.shape == "versions" and not fields:
            return self.pipe(("SET", key, 1) for key in keys)
        for chunk in chunks(keys, 2000):
            self.call("Store.Txn", steps=[{"set": {"key": key.encode(), "value": b"1", **fields}} for key in chunk])

    def filled(self, **fields):
        prefix = self.fresh()
        self.put(self.names(prefix), **fields)
        return prefix

    def count(self, prefix, **fields):
        return len(self.call("Store.Scan", prefix=prefix, limit=1, **fields).entries)

    def etcd(self, route, **body):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.node.etcd}/v3/{route}", json.dumps(body).encode(), 600) as response:
            return json.load(response)

    def pawl(self, *words):
        subprocess.run([BIN / "pawl", "--endpoints", self.node.grpc, "--timeout", "600", *words], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def lock(self, method="Locks.Acquire"):
        name = self.fresh()
        return {"name": name, "token": self.call(method, name=name, lease_ms=HOUR_MS).lock.token}

    def transaction(self, *steps):
        token = self.call("Transactions.Begin").transaction
        return self.call("Transactions.Execute", transaction=token, steps=steps).transaction

    def fill(self):
        """The data beside which single calls must cost the same at any size."""
        first = self.call("Store.Set", key=self.key, value="1")
        self.first_timestamp, self.first_revision = first.timestamp, first.revision
        self.put(self.names(self.prefix + "k"))
        self.pipe(("SEQ.NEXT", name, "CREATE") for name in self.names(self.prefix + "s"))
        self.pipe(("LOCK.ACQUIRE", f"{self.prefix}l{number}", HOUR_MS) for number in range(self.size // 4))
        self.call("Store.CreateStream", stream=self.stream, partitions=16 if self.shape == "across groups" else 1)
        append = {"append_stream": {"stream": self.stream, "values": [b"v"], "partition": 0}}
        for chunk in chunks(range(self.size), 500):
            self.call("Store.Txn", steps=[append] * len(chunk))
