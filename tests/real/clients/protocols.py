"""The same few requests in the protocol of each client port."""

import json

from api_fixture import b64
from raw_calls import Request
from resp_client import encode

LEASE_MS = 600_000


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, value):
    """A protobuf field: an integer, or bytes with their length."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


class Grpc:
    port, ok = "grpc", "OK"

    def put(self, key, value):
        return Request("/pawl.v1.Store/Set", field(2, key) + field(3, value))

    def get(self, key):
        return Request("/pawl.v1.Store/Get", field(2, key))

    def watch(self, key):
        return Request("/pawl.v1.Store/Watch", field(2, key))

    def lock(self, name):
        return Request("/pawl.v1.Locks/Wait", field(1, name) + field(3, LEASE_MS))

    def in_event(self, value):
        """How a value, whose length is a multiple of three, appears in a response."""
        return value


class EtcdGrpc(Grpc):
    port = "etcd"

    def put(self, key, value):
        return Request("/etcdserverpb.KV/Put", field(1, key) + field(2, value))

    def get(self, key):
        return Request("/etcdserverpb.KV/Range", field(1, key))

    def watch(self, key):
        return Request("/etcdserverpb.Watch/Watch", field(1, field(1, key)))

    def lock(self, name):
        return Request("/v3lockpb.Lock/Lock", field(1, name))


class Rest:
    port, ok = "rest", "200"

    def put(self, key, value):
        return Request(f"/v1/keys/{key.decode()}", value, "PUT")

    def get(self, key):
        return Request(f"/v1/keys/{key.decode()}", method="GET")

    def watch(self, key):
        return Request(f"/v1/watch?key={key.decode()}", method="GET")

    def lock(self, name):
        return Request(f"/v1/locks/{name.decode()}:wait?lease_ms={LEASE_MS}")

    def in_event(self, value):
        return b64(value).encode()


class EtcdJson(Rest):
    port = "etcd"

    def request(self, route, body):
        return Request(f"/v3/{route}", json.dumps(body).encode())

    def put(self, key, value):
        return self.request("kv/put", {"key": b64(key), "value": b64(value)})

    def get(self, key):
        return self.request("kv/range", {"key": b64(key)})

    def watch(self, key):
        return self.request("watch", {"create_request": {"key": b64(key)}})

    def lock(self, name):
        return self.request("lock/lock", {"name": b64(name)})


class Redis:
    port, ok = "resp", "OK"

    def put(self, key, value):
        return Request(body=encode(["SET", key, value]))

    def get(self, key):
        return Request(body=encode(["GET", key]))

    def lock(self, name):
        return Request(body=encode(["LOCK.ACQUIRE", name, LEASE_MS, "WAIT", LEASE_MS]))


class Monitoring:
    """It stores nothing, so a probe stands in for the write."""

    port, ok = "http", "200"

    def put(self, key, value):
        return Request(f"/livez?{value.decode()}", method="GET")
