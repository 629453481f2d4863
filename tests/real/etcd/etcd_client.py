"""Clients of the etcd API over gRPC and over the JSON gateway, with one interface."""

import contextlib
import http.client
import json
import pathlib
import queue

import grpc
from google.protobuf import json_format

from schema import METHODS

ROOT = pathlib.Path(__file__).resolve().parents[3]

from cluster import campaign, etcd, nodes  # noqa: E402, F401

TIMEOUT_S = 30
CODES = {code.value[0]: code.name for code in grpc.StatusCode}
EVERYTHING = {"key": b"\0", "range_end": b"\0"}


def programs(argument):
    """The word `etcd` in place of the directory of pawl's programs validates a test against etcd."""
    return None if argument == "etcd" else pathlib.Path(argument).resolve()


def prefix(key):
    return {"key": key, "range_end": key[:-1] + bytes([key[-1] + 1])}


def to_json(message):
    return json_format.MessageToDict(message, preserving_proto_field_name=True)


class Refused(Exception):
    """Its arguments are the name of the gRPC code and the message; from the gateway, also the status and the body."""


@contextlib.contextmanager
def refusals():
    try:
        yield
    except grpc.RpcError as error:
        raise Refused(error.code().name, error.details()) from None


class Client(contextlib.ExitStack):
    """`client.Put(key=...)` returns the response; for a streaming method, the first one."""

    def __getattr__(self, method):
        if method not in METHODS:
            raise AttributeError(method)

        def call(**fields):
            with contextlib.closing(self.open(method, **fields)) as opened:
                return opened.read()

        return call


class GrpcCall:
    def __init__(self, client, method):
        self.method = method
        self.requests = queue.SimpleQueue()
        start = client.channel.stream_stream(method.path, None, method.response.FromString)
        self.responses = start(iter(self.requests.get, None), timeout=client.timeout_s, metadata=client.metadata)

    def send(self, **fields):
        self.requests.put(self.method.request(**fields).SerializeToString())

    def half_close(self):
        self.requests.put(None)

    def read(self):
        with refusals():
            return next(self.responses)

    def read_json(self):
        return to_json(self.read())

    def close(self):
        self.responses.cancel()
        self.half_close()


class Grpc(Client):
    def __init__(self, address, token=None, certificates=None, identity=None, timeout_s=TIMEOUT_S):
        super().__init__()
        self.timeout_s = timeout_s
        self.metadata = [("token", token)] if token else []
        options = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1),
                   ("grpc.use_local_subchannel_pool", 1)]
        if certificates:
            files = [pathlib.Path(certificates.files(identity)[kind]).read_bytes()
                     for kind in (("ca", "key", "cert") if identity else ("ca",))]
            self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options)
        else:
            self.channel = grpc.insecure_channel(address, options)
        self.enter_context(self.channel)

    def open(self, method, /, **fields):
        call = GrpcCall(self, METHODS[method])
        self.callback(call.close)
        call.send(**fields)
        if method not in ("Watch", "LeaseKeepAlive"):
            call.half_close()
        return call

    def raw(self, path, body):
        with refusals():
            return self.channel.unary_unary(path)(body, timeout=self.timeout_s, metadata=self.metadata)


class GatewayCall:
    def __init__(self, connection, method, idle):
        self.connection, self.method, self.idle, self.response = connection, method, idle, None

    def read_json(self):
        self.response = self.response or self.connection.getresponse()
        body = json.loads(self.response.readline() if self.method.streams else self.response.read())
        if self.response.status != 200 or "error" in body:
            error = body["error"] if isinstance(body.get("error"), dict) else body
            raise Refused(CODES[error.get("code") or error["grpc_code"]], error["message"], self.response.status, body)
        return body["result"] if self.method.streams else body

    def read(self):
        return json_format.ParseDict(self.read_json(), self.method.response(), ignore_unknown_fields=True)

    def close(self):
        connection, self.connection = self.connection, None
        if connection and self.response and self.response.isclosed():
            self.idle.put(connection)
        elif connection:
            if self.response:
                self.response.close()
            connection.close()


class Gateway(Client):
    def __init__(self, address, token=None, certificates=None, identity=None):
        super().__init__()
        self.address = address
        self.headers = {"Authorization": token} if token else {}
        self.tls = certificates and certificates.context(identity)
        self.idle = queue.SimpleQueue()

    def connect(self):
        with contextlib.suppress(queue.Empty):
            return self.idle.get_nowait()
        connection = (http.client.HTTPSConnection(self.address, timeout=TIMEOUT_S, context=self.tls) if self.tls
                      else http.client.HTTPConnection(self.address, timeout=TIMEOUT_S))
        self.callback(connection.close)
        return connection

    def send(self, verb, path, body=None):
        connection = self.connect()
        connection.request(verb, path, body, self.headers)
        return connection

    def open(self, name, /, **fields):
        method = METHODS[name]
        body = json.dumps(to_json(method.request(**fields))).encode()
        call = GatewayCall(self.send("POST", method.route, body), method, self.idle)
        self.callback(call.close)
        return call

    def raw(self, verb, path, body=None):
        with contextlib.closing(self.send(verb, path, body)) as connection, connection.getresponse() as response:
            return response.status, response.read()
