"""Many watchers get past one large revision, live and from the history, on every port and with default flags."""

import concurrent.futures
import http.client
import json
import socket
import unittest

import grpc

from etcd_client import Gateway, Grpc, prefix
from watchers_test import Base, read_until

KEYS, WATCHERS = 10_000, 150
FINAL_KEY = b"pods/final"


def count_until_final(chunks, marker):
    """How often the marker comes before the final key."""
    data = b""
    for chunk in chunks:
        data += chunk
        if FINAL_KEY in data[-len(chunk) - len(FINAL_KEY):]:
            return data.count(marker)
    raise EOFError("the watch has ended")


class LargeRevision(Base):
    """Each `open_` method starts watches, and returns functions that read one to the end and count its deletions."""

    watchers = WATCHERS // 10

    def open_etcd_stream(self, start):
        call = self.enterContext(Grpc(self.addresses["etcd"], timeout_s=300)).open(
            "Watch", create_request={**prefix(b"pods/"), "start_revision": start, "prev_kv": True})
        for _ in range(WATCHERS - 1):
            call.send(create_request={**prefix(b"pods/"), "start_revision": start, "prev_kv": True})
        responses = [call.read() for _ in range(WATCHERS)]

        def read():
            sizes = {it: [] for it in range(WATCHERS)}
            while any(each[-1:] != [1] for each in sizes.values()):
                response = responses.pop(0) if responses else call.read()
                self.assertFalse(response.canceled, response.cancel_reason)
                deletions = len(response.events)
                if deletions and response.events[-1].kv.key == FINAL_KEY:
                    sizes[response.watch_id] += [deletions - 1] * (deletions > 1) + [1]
                elif deletions:
                    sizes[response.watch_id].append(deletions)
            # etcd never splits a revision.
            self.assertEqual({tuple(it) for it in sizes.values()}, {(KEYS, 1)})
            return KEYS

        return [read]

    def open_etcd_gateway(self, start):
        def read(call):
            events = []
            while len(events) <= KEYS:
                events += call.read_json().get("events", [])
            return sum(it.get("type") == "DELETE" for it in events)

        client = self.enterContext(Gateway(self.addresses["etcd"]))
        calls = [client.open("Watch", create_request={**prefix(b"pods/"), "start_revision": start})
                 for _ in range(self.watchers)]
        self.assertTrue(all(it.read().created for it in calls))
        return [lambda call=it: read(call) for it in calls]

    def open_grpc(self, start):
        options = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1)]
        channel = self.enterContext(grpc.insecure_channel(self.addresses["grpc"], options))
        request = b"\x0a\x04etcd\x1a\x05pods/" + (b"\x30" + bytes([start]) if start else b"")
        calls = [channel.unary_stream("/pawl.v1.Store/Watch")(request, timeout=300) for _ in range(self.watchers)]
        for call in calls:
            next(call)
        return [lambda call=it: count_until_final(call, b"pods/gone") for it in calls]

    def open_rest(self, start):
        def read(response):
            events = []
            for line in response:
                events += json.loads(line[5:])["events"] if line.startswith(b"data:") else []
                if len(events) > KEYS:
                    return sum(it.get("deleted", False) for it in events)

        responses = []
        for _ in range(self.watchers):
            connection = http.client.HTTPConnection(self.addresses["rest"], timeout=300)
            self.addCleanup(connection.close)
            connection.request("GET", f"/v1/watch?space=etcd&prefix=pods/&from_revision={start}")
            responses.append(connection.getresponse())
        return [lambda response=it: read(response) for it in responses]

    def check(self, readers):
        with concurrent.futures.ThreadPoolExecutor(len(readers)) as pool:
            self.assertEqual(set(pool.map(lambda read: read(), readers)), {KEYS})

    def test_watches(self):
        self.start()
        client = self.enterContext(Grpc(self.addresses["etcd"]))
        for first in range(0, KEYS, 125):
            client.Txn(success=[{"request_put": {"key": b"pods/gone%d" % it, "value": b"v" * 100}}
                                for it in range(first, first + 125)])
        ports = self.open_etcd_stream, self.open_etcd_gateway, self.open_grpc, self.open_rest
        live = [reader for port in ports for reader in port(0)]
        revision = client.DeleteRange(**prefix(b"pods/")).header.revision
        client.Put(key=FINAL_KEY)
        self.check(live)
        for port in ports:
            with self.subTest(port.__name__):
                self.check(port(revision))

    def test_subscriptions(self):
        self.start()
        host, port = self.addresses["resp"].rsplit(":", 1)

        def connect(request, reply):
            connection = self.enterContext(socket.create_connection((host, int(port)), 300))
            connection.sendall(request)
            self.assertIn(reply, read_until(connection, reply))
            return connection

        for first in range(0, KEYS, 100):
            pairs = b" ".join(b"pods/gone%d 1" % it for it in range(first, first + 100))
            connect(b"SELECT 1\r\nMSET %s\r\nPING\r\n" % pairs, b"PONG")
        subscribers = [connect(b"PSUBSCRIBE __keyspace@1__:*\r\n", b":1\r\n") for _ in range(self.watchers)]
        connect(b"SELECT 1\r\nFLUSHDB\r\nSET %s 1\r\nPING\r\n" % FINAL_KEY, b"PONG")
        self.check([lambda it=it: count_until_final(iter(lambda: it.recv(1 << 20), b""), b"pods/gone")
                    for it in subscribers])


class Crowd(LargeRevision):
    watchers = WATCHERS


if __name__ == "__main__":
    unittest.main()
