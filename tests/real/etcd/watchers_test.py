"""Connections with a watch, on every port: how many fit, and that new connections never push them out."""

import base64
import contextlib
import json
import pathlib
import resource
import socket
import subprocess
import tempfile
import unittest

import grpc

from etcd_client import Grpc, campaign, etcd, nodes
from etcd_fixture import BIN, EtcdTest

NO_ROOM = b"no room for another connection with a watch; use another node, or raise "
FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (min(FILES, 65536), FILES))


def read_until(connection, *texts):
    data = b""
    while not any(text in data for text in texts) and (more := connection.recv(4096)):
        data += more
    return data


class SocketWatch:
    def __init__(self, address, request, started, event):
        host, port = address.rsplit(":", 1)
        self.socket, self.event = socket.create_connection((host, int(port)), 30), event
        self.socket.sendall(request)
        self.first = read_until(self.socket, started, NO_ROOM)

    def is_alive(self):
        if self.event == b"pong":
            self.socket.sendall(b"PING\r\n")
        return self.event in read_until(self.socket, self.event)

    def close(self):
        self.socket.close()


class GrpcWatch:
    def __init__(self, address):
        self.channel = grpc.insecure_channel(address, [("grpc.use_local_subchannel_pool", 1),
                                                       ("grpc.enable_http_proxy", 0)])
        self.responses = self.channel.unary_stream("/pawl.v1.Store/Watch")(b"\x0a\x04etcd\x12\x06policy", timeout=120)
        try:
            self.first = next(self.responses)
        except grpc.RpcError as error:
            self.first = error.details().encode()

    def is_alive(self):
        return any(b"policy" in response for response in self.responses)

    def close(self):
        self.channel.close()


def etcd_watch(address):
    body = json.dumps({"create_request": {"key": base64.b64encode(b"policy").decode()}}).encode()
    request = b"POST /v3/watch HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
    return SocketWatch(address, request, b'"created"', b'"events"')


def rest_watch(address):
    request = b"GET /v1/watch?space=etcd&key=policy HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
    return SocketWatch(address, request, b"cursor", b'"entry"')


WATCHES = {"etcd": etcd_watch, "rest": rest_watch, "grpc": GrpcWatch,
           "resp": lambda address: SocketWatch(address, b"SUBSCRIBE news\r\n", b":1\r\n", b"pong")}


class Base(EtcdTest):
    def start(self, *flags, files=None):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-watchers-")))
        self.addresses = dict(zip(("peer", *WATCHES), etcd.free_addresses(5)))
        self.log = directory / "log"
        command = [BIN / "pawld", "--data", directory / "data", *flags,
                   *(f"--{name}={address}" for name, address in self.addresses.items())]
        with open(self.log, "wb") as log:
            node = nodes.start([*(["prlimit", f"--nofile={files}"] if files else []), *command], stdout=log,
                               stderr=subprocess.STDOUT)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        campaign.wait_for(lambda: etcd.post(self.addresses["etcd"], "/v3/kv/range", key="AA=="), "pawld did not start")

    def open(self, port):
        return self.enterContext(contextlib.closing(WATCHES[port](self.addresses[port])))

    def open_until_refused(self, port, limit):
        watches = []
        while NO_ROOM not in (watch := self.open(port)).first:
            watches.append(watch)
            self.assertLess(len(watches), 2000)
        campaign.wait_for(lambda: NO_ROOM + limit in self.log.read_bytes(), "the log does not name the limit", 5)
        return watches

    def all_get_the_next_event(self, watches):
        with Grpc(self.addresses["etcd"]) as client:
            client.Put(key=b"policy", value=b"x")
        self.assertEqual(sum(watch.is_alive() for watch in watches), len(watches))


class Limits(Base):
    def test_a_flag_binds_on_every_port(self):
        self.start(*(f"--{port}-connections=32" for port in WATCHES))
        watches = []
        for port in WATCHES:
            with self.subTest(port):
                own = self.open_until_refused(port, f"--{port}-connections".encode())
                self.assertEqual(len(own), 28)
                host, number = self.addresses[port].rsplit(":", 1)
                for _ in range(60):
                    self.enterContext(socket.create_connection((host, int(number))))
                own.pop().close()
                campaign.wait_for(lambda: NO_ROOM not in self.open(port).first, "an ended watch made no room", 10)
                watches += own
        self.all_get_the_next_event(watches)

    def test_the_files_bind(self):
        self.start(files=1024)
        watches = self.open_until_refused("etcd", b"the open file limit")
        self.assertGreater(len(watches), 400)
        self.assertIn(NO_ROOM, self.open("rest").first)
        done = subprocess.run([BIN / "pawl", "--endpoints", self.addresses["grpc"], "set", "k", "v"],
                              capture_output=True)
        self.assertEqual(done.returncode, 0, done)
        self.all_get_the_next_event(watches)

    @unittest.skipIf(FILES < 4096, "needs 4,096 open files")
    def test_the_memory_binds(self):
        self.start("--all-clients-mb=128")
        self.all_get_the_next_event(self.open_until_refused("etcd", b"--all-clients-mb"))


class Many(Base):
    @unittest.skipIf(FILES < 20_000, "needs 20,000 open files")
    def test_15000_clients_with_default_flags(self):
        self.start()
        self.all_get_the_next_event([self.open("etcd") for _ in range(15_000)])


if __name__ == "__main__":
    unittest.main()
