"""Clusters with a REST port, and small REST and gRPC clients for them."""

import base64
import contextlib
import dataclasses
import functools
import http.client
import importlib
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import grpc

from fixture import BIN, ROOT, nodes, wait_for

VALUE_MAX = 1536 * 1024


def b64(data):
    return base64.b64encode(data).decode()


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def __getitem__(self, field):
        return json.loads(self.body)[field]


def send(node, route, body=None, headers=None, **query):
    """`route` is "METHOD PATH". Returns the connection."""
    method, path = route.split()
    connection = http.client.HTTPConnection(node.rest, timeout=60)
    connection.request(method, path + ("?" + urllib.parse.urlencode(query) if query else ""),
                       json.dumps(body) if isinstance(body, dict) else body, headers or {})
    return connection


def request(*arguments, **options):
    with contextlib.closing(send(*arguments, **options)) as connection:
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read())


def next_event(stream):
    """The fields of the next server-sent event, with `data` parsed."""
    fields = {}
    for line in stream:
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if name in ("id", "event", "data"):
            fields[name] = json.loads(value) if name == "data" else value
        elif fields:
            return fields
    raise EOFError("the stream has ended")


def protos(*names):
    """The modules of these files in core/wire; by default, of pawl.proto and store.proto."""
    modules = generated_modules()
    return [modules[name] for name in names or ("pawl", "store")]


@functools.cache
def generated_modules():
    files = [path.relative_to(ROOT) for path in ROOT.glob("core/wire/**/*.proto")]
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(["protoc", "-I.", f"--python_out={directory}", *files], cwd=ROOT, check=True)
        sys.path.insert(0, directory)
        names = [path.stem for path in files if "\nservice " in (ROOT / path).read_text()]
        return {name: importlib.import_module(f"core.wire.{name}_pb2") for name in names}


def all_methods():
    return {f"{service.name}.{method.name}": method for module in generated_modules().values()
            for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}


def error_in(call):
    """The pawl.v1.Error of a failed gRPC call, and the name of its code."""
    api = protos()[0]
    details = api.StatusDetails.FromString(dict(call.trailing_metadata())["grpc-status-details-bin"])
    error = api.Error.FromString(details.details[0].value)
    return error, api.ErrorCode.Name(error.code)


class ApiTest(unittest.TestCase):
    """The tests of a class share one cluster."""

    node_count = 3
    flags = []

    @classmethod
    def prepare(cls, cluster):
        """Runs before the nodes start."""

    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="pawl-api-")))
        cls.cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, cls.node_count)
        cls.addClassCleanup(cls.cluster.kill)
        for node in cls.cluster.nodes:
            node.serve_rest()
            # These tests send each request once, so a pause of a busy machine must not cost an election or a timeout.
            node.command += ["--election-ms", "1500", "--forward-ms", "10000"] if cls.node_count > 1 else []
            node.command += cls.flags
        cls.prepare(cls.cluster.shard())
        cls.cluster.start()
        cls.cluster.leader_of("orders", 60)
        for node in cls.cluster.nodes:
            wait_for(lambda: request(node, "GET /v1/keys").status == 200, "the store does not serve")
        cls.node = cls.cluster.nodes[-1]

    def rest(self, *arguments, status=200, code=None, node=None, **options):
        response = request(node or self.node, *arguments, **options)
        self.assertEqual(response.status, status, response.body[:500])
        if code:
            self.assertEqual((response["code"], response["certainty"]), (code, "DID_NOT_HAPPEN"))
        return response

    def stream(self, *arguments, node=None, **options):
        response = self.enterContext(send(node or self.node, *arguments, **options).getresponse())
        self.assertEqual((response.status, response.headers["Content-Type"]), (200, "text/event-stream"))
        return response

    def channel(self, node=None):
        # Without window growth, a client that does not read holds back the server.
        options = [("grpc.enable_http_proxy", 0), ("grpc.http2.bdp_probe", 0)]
        return self.enterContext(grpc.insecure_channel((node or self.node).grpc, options))

    def rpc(self, method, node=None, **fields):
        """Calls "Service/Method". Returns a future, or the iterator of a stream."""
        service, name = method.split("/")
        module = protos()[service == "Store"]
        descriptor = module.DESCRIPTOR.services_by_name[service].methods_by_name[name]
        message = getattr(module, descriptor.input_type.name)(**fields).SerializeToString()
        parse = getattr(module, descriptor.output_type.name).FromString
        if name in ("Watch", "Wait", "Campaign", "Observe"):
            return self.channel(node).unary_stream(f"/pawl.v1.{method}", None, parse)(message, timeout=120)
        return self.channel(node).unary_unary(f"/pawl.v1.{method}", None, parse).future(message, timeout=60)
