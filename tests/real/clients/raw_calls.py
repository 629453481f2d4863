"""One interface for calls of raw bytes, over grpcio, grpc-js, Node's HTTP/2 client, HTTP/1.1 and the Redis protocol.

A client's `start(request, timeout=None, keep_open=False)` returns a call. With `keep_open`, the call's `end()`
half-closes it. `read()` returns the next bytes of the response, or None at its end. `outcome` is then the name of a
gRPC code, an HTTP status, "OK" or a Redis error code, "reset N" for an HTTP/2 stream, or "closed".
"""

import base64
import contextlib
import dataclasses
import http.client
import itertools
import json
import queue
import socket
import subprocess
import threading

import grpc

from fixture import ROOT

TIMEOUT_S = 40


@dataclasses.dataclass
class Request:
    path: str = ""
    body: bytes = b""
    method: str = "POST"
    headers: dict = dataclasses.field(default_factory=dict)


class Call:
    outcome = None
    # The message of a gRPC status, and what result() has read.
    text = ""

    def result(self):
        body = b"".join(iter(self.read, None))
        self.text += body.decode(errors="replace")
        return self.outcome

    def read_until(self, wanted):
        """Whether these bytes arrive before the end."""
        seen = b""
        while wanted not in seen:
            if (data := self.read()) is None:
                return False
            seen = seen[-len(wanted):] + data
        return True


class GrpcioCall(Call):
    def __init__(self, channel, request, timeout, keep_open):
        options = {"timeout": timeout, "metadata": tuple(request.headers.items())}
        self.requests = queue.SimpleQueue()
        self.requests.put(request.body)
        if keep_open:
            self.stream = channel.stream_stream(request.path)(iter(self.requests.get, None), **options)
        else:
            self.stream = channel.unary_stream(request.path)(request.body, **options)
        self.cancel = self.stream.cancel

    def end(self):
        self.requests.put(None)

    def read(self):
        with contextlib.suppress(StopIteration, grpc.RpcError):
            return next(self.stream)
        self.outcome, self.text = self.stream.code().name, self.stream.details() or ""
        return None


class GrpcioClient:
    def __init__(self, address):
        # Fixed windows make a client that reads nothing hold the server back.
        # With retries, grpcio 1.51 never ends a call that a GOAWAY has refused, not even if it is canceled.
        self.channel = grpc.insecure_channel(address, [
            ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1), ("grpc.http2.bdp_probe", 0),
            ("grpc.http2.lookahead_bytes", 65535), ("grpc.enable_retries", 0)])
        self.close = self.channel.close

    def start(self, request, timeout=None, keep_open=False):
        return GrpcioCall(self.channel, request, timeout, keep_open)


class NodeDriver:
    """The process that runs the Node.js clients."""

    def __init__(self):
        built = subprocess.check_output([ROOT / "tests/clients/typescript/prepare"], text=True).strip()
        self.process = subprocess.Popen(["node", f"{built}/test/out/call_driver.js"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        self.numbers, self.calls, self.lock = itertools.count(), {}, threading.Lock()
        self.reader = threading.Thread(target=self.read_events, daemon=True)
        self.reader.start()

    def close(self):
        self.process.stdin.close()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()

    def send(self, **command):
        with self.lock:
            self.process.stdin.write(json.dumps(command).encode() + b"\n")
            self.process.stdin.flush()

    def read_events(self):
        for event in map(json.loads, self.process.stdout):
            self.calls[event["call"]].events.put(event)


class NodeCall(Call):
    def __init__(self, driver):
        self.driver, self.number, self.events = driver, next(driver.numbers), queue.SimpleQueue()
        driver.calls[self.number] = self

    def end(self):
        self.driver.send(op="end", call=self.number)

    def cancel(self):
        self.driver.send(op="cancel", call=self.number)

    def read(self):
        if self.outcome is None:
            event = self.events.get(timeout=TIMEOUT_S)
            if "data" in event:
                return base64.b64decode(event["data"])
            self.outcome, self.text = event["outcome"], event["text"]
        return None


class NodeClient:
    def __init__(self, driver, library, address):
        self.driver = driver
        self.fields = {"client": next(driver.numbers), "library": library, "address": address}

    def close(self):
        self.driver.send(op="close", client=self.fields["client"])

    def start(self, request, timeout=None, keep_open=False):
        call = NodeCall(self.driver)
        self.driver.send(op="start", call=call.number, method=request.method, path=request.path,
                         headers=request.headers, body=base64.b64encode(request.body).decode(), timeout=timeout,
                         keep_open=keep_open, **self.fields)
        return call


class SocketCall(Call):
    """It has a connection to itself, and gives it back if that can be used again."""

    def __init__(self, client, connection, request):
        self.client, self.connection, self.request, self.response = client, connection, request, None

    def send(self, data):
        # A refusal can come before the end of the request.
        def send_all():
            with contextlib.suppress(OSError):
                self.connection.sendall(data)

        self.sender = threading.Thread(target=send_all, daemon=True)
        self.sender.start()

    def end(self):
        self.sender.join()
        self.connection.shutdown(socket.SHUT_WR)
        self.client = None

    def cancel(self):
        self.connection.shutdown(socket.SHUT_RDWR)

    def read(self):
        if self.outcome is None:
            with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
                return self.read_response()
            self.outcome = "closed"
        return None

    def finish(self, outcome, is_reusable):
        self.outcome = outcome
        if is_reusable and self.client:
            self.client.idle.append(self.connection)


class Http1Call(SocketCall):
    def begin(self):
        request = self.request
        fields = {"host": "localhost", "content-length": len(request.body), **request.headers}
        head = "\r\n".join([f"{request.method} {request.path} HTTP/1.1", *(f"{k}: {v}" for k, v in fields.items()),
                            "\r\n"]).encode()
        if "expect" not in fields:
            return self.send(head + request.body)
        self.connection.sendall(head)
        assert self.connection.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        self.send(request.body)

    def read_response(self):
        if self.response is None:
            self.response = http.client.HTTPResponse(self.connection)
            self.response.begin()
        if data := self.response.read1():
            return data
        self.response.close()
        if self.response.length:
            raise ConnectionError
        return self.finish(str(self.response.status), not self.response.will_close)


class RedisCall(SocketCall):
    def begin(self):
        self.send(self.request.body)

    def read_response(self):
        with self.connection.makefile("rb") as reader:
            line = reader.readline()
            size = int(line[1:]) + 2 if line.startswith(b"$") else 0
            value = reader.read(size)
        if not line or len(value) < size:
            raise ConnectionError
        self.finish(line[1:].split()[0].decode() if line.startswith(b"-") else "OK", not line.startswith(b"-"))
        return line + value


class SocketClient:
    def __init__(self, call_type, address):
        self.call_type, self.address, self.idle, self.connections = call_type, address, [], []

    def close(self):
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
            connection.close()

    def start(self, request, timeout=None, keep_open=False):
        assert timeout is None, "only gRPC has deadlines"
        if not self.idle:
            self.connections.append(socket.create_connection(self.address.split(":"), timeout=TIMEOUT_S))
            self.idle.append(self.connections[-1])
        call = self.call_type(self, self.idle.pop(), request)
        call.begin()
        return call
