"""Single attempts over gRPC. grpc.aio is not used, because it does not support event loops in several threads.

No coroutine refers to a gRPC object, so that all of them can be freed before a fork without an event loop's help.
"""

import asyncio
import functools
import queue
import threading
import time
import types
from typing import Any

import grpc

from . import _gevent, _wire
from ._credentials import Credentials
from ._deadline import Deadline, resolve
from ._mark import LatestMark
from ._nodes import Node
from ._runtime import runtime
from ._workers import workers
from .errors import Certainty, PawlError

_CHANNEL_OPTIONS = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0),
                    ("grpc.max_receive_message_length", -1), ("grpc.max_metadata_size", 1 << 20)]
# gRPC's messages for a call that got no connection. Any other failure counts as sent.
_NOT_SENT = ("failed to connect to all addresses", "DNS resolution failed", "errors resolving")
# What gRPC reports of the REST port, what the etcd port sends, and what the remaining ports send.
_OTHER_PORTS = ("with status: 404", "pawl: this method is not implemented", "pawl: this is the port of ")
_BARE_CODES = {"DEADLINE_EXCEEDED": "TIMED_OUT", "UNIMPLEMENTED": "UNSUPPORTED", "RESOURCE_EXHAUSTED": "OVERLOADED",
               "UNAUTHENTICATED": "UNAUTHENTICATED", "PERMISSION_DENIED": "PERMISSION_DENIED",
               "INVALID_ARGUMENT": "INVALID_ARGUMENT", "NOT_FOUND": "UNKNOWN"}


class ConnectionFailed(PawlError):
    """An attempt got no response."""


class Interrupted(PawlError):
    """An attempt was ended by this process, through no fault of the node."""


def _interrupted() -> PawlError:
    return Interrupted("UNREACHABLE", "a fork or a reconnection interrupted the call", Certainty.MAY_HAVE_HAPPENED)


def _has_real_time() -> bool:
    """gRPC adds its timeout to time.time(), which a test may have frozen."""
    return isinstance(time.time, types.BuiltinFunctionType)


def can_block() -> bool:
    """Whether gRPC's blocking calls are usable. Only their timeout ends them, and gevent has few real threads."""
    return _has_real_time() and not _gevent.is_active()


def _no_response(deadline: Deadline) -> PawlError:
    error = deadline.error()
    kind = Interrupted if deadline.cancelled else ConnectionFailed
    return kind(error.code, error.detail, Certainty.MAY_HAVE_HAPPENED)


def decode_error(error: Any) -> PawlError:
    code = error.DESCRIPTOR.fields_by_name["code"].enum_type.values_by_number.get(error.code)
    certainty = next((known for known in Certainty if known.value == error.certainty), Certainty.MAY_HAVE_HAPPENED)
    return PawlError(code.name if code else "UNKNOWN", error.detail, certainty, None, error.revision, error.took_else)


def _failure(call: Any, mark: LatestMark) -> PawlError:
    mark.observe(call.trailing_metadata())
    for name, value in call.trailing_metadata() or ():
        if name == "grpc-status-details-bin":
            for packed in _wire.message_class("StatusDetails").FromString(value).details:
                if packed.type_url.endswith("/pawl.v1.Error"):
                    return decode_error(_wire.message_class("Error").FromString(packed.value))
    status, detail = call.code().name, call.details() or ""
    if status == "UNAVAILABLE" and detail.startswith(_NOT_SENT):
        return ConnectionFailed("UNREACHABLE", detail)
    if status == "RESOURCE_EXHAUSTED" and "message larger than max" in detail:
        return PawlError("INVALID_ARGUMENT", detail)
    if status == "UNIMPLEMENTED" and any(sign in detail for sign in _OTHER_PORTS):
        return PawlError("UNSUPPORTED", f"wrong port: use the address of pawld's --grpc ({detail})")
    code = _BARE_CODES.get(status, "UNREACHABLE")
    kind = ConnectionFailed if code in ("UNREACHABLE", "TIMED_OUT") else PawlError
    return kind(code, detail, Certainty.MAY_HAVE_HAPPENED)


class Connection:
    """A channel to one node. It closes when the transport and all calls have released it."""

    def __init__(self, node: Node, credentials: Credentials, mark: LatestMark, proxy: str | None) -> None:
        self.node = node
        self.mark = mark
        self.pem = credentials.pem
        self._credentials = credentials
        self._options = [*_CHANNEL_OPTIONS, ("grpc.http_proxy", proxy) if proxy else ("grpc.enable_http_proxy", 0)]
        if node.target != node.endpoint:
            # gRPC also checks the certificate against this name.
            self._options.append(("grpc.default_authority", node.endpoint))
        self._channel: Any = None
        self._users = 1
        self._responded = False

    def release(self) -> None:
        self._users -= 1
        if not self._users:
            self.close()

    def close(self) -> None:
        """A later call opens a new channel."""
        with runtime.gate:
            channel, self._channel, self._responded = self._channel, None, False
            if self in runtime.channels:
                runtime.channels.remove(self)
                channel.close()

    @property
    def _metadata(self) -> list[tuple[str, str]]:
        return self._credentials.metadata + self.mark.metadata

    def _open(self) -> Any:
        if self._channel is None:
            target = self.node.target
            runtime.start(target)
            self._channel = (grpc.secure_channel(target, grpc.ssl_channel_credentials(*self.pem), self._options)
                             if self.pem else grpc.insecure_channel(target, self._options))
            runtime.channels.add(self)
        return self._channel

    async def call(self, method: str, request: bytes, timeout: float, deadline: Deadline, *, writes: bool) -> Any:
        self._users += 1
        metadata = self._metadata
        try:
            if writes and not self._responded:
                await self._probe(timeout, deadline)
            reply = await self._send(f"/pawl.v1.{method}", request, metadata, timeout, deadline, writes)
            return _wire.method_classes(method)[1].FromString(reply)
        finally:
            self.release()

    def call_here(self, method: str, request: bytes, timeout: float, *, writes: bool) -> Any:
        """Blocks any thread. Returns the response or a PawlError, or None if it has sent nothing."""
        call = BlockingCall(self, writes)
        if runtime.is_stopping or not self._responded:
            runtime.calls.discard(call)
            return None
        result = call.run(f"/pawl.v1.{method}", request, timeout, self._metadata)
        return result if isinstance(result, PawlError) else _wire.method_classes(method)[1].FromString(result)

    async def _probe(self, timeout: float, deadline: Deadline) -> None:
        """Connects before a write is sent, so that a timeout while connecting leaves no unknown outcome."""
        try:
            await self._send("/grpc.health.v1.Health/Check", b"", [], timeout, deadline, writes=False)
        except PawlError as error:
            if error.code in ("UNREACHABLE", "TIMED_OUT", "CANCELLED"):
                raise type(error)(error.code, error.detail) from None

    async def _send(self, path: str, request: bytes, metadata: list[tuple[str, str]], timeout: float,
                    deadline: Deadline, writes: bool) -> Any:
        if deadline.over:
            error = deadline.error()
            raise Interrupted(error.code, error.detail)
        # The wait below ends the call even without gRPC's timeout.
        limit = min(timeout, deadline.left) if _has_real_time() else None
        outcome: asyncio.Future[Any] = asyncio.Future()
        call = self._start(path, request, limit, metadata, writes, outcome)
        try:
            await deadline.wait(timeout, outcome)
            result = outcome.result() if outcome.done() else _no_response(deadline)
        finally:
            if call:
                call.cancel()
        if isinstance(result, Exception):
            raise result
        self._responded = True
        return result

    def _start(self, path: str, request: bytes, limit: float | None, metadata: list[tuple[str, str]], writes: bool,
               outcome: asyncio.Future[Any]) -> "UnaryCall | None":
        """Returns the call if it can be cancelled. Otherwise it runs until its limit, even if nobody waits for it."""
        with runtime.gate:
            channel = self._open()
            if can_block() and (worker := workers.reserve()):
                worker.put((functools.partial(BlockingCall(self, writes).run, path, request, limit, metadata), outcome))
                return None
            return UnaryCall(channel.unary_unary(path).future(request, limit, metadata), writes, self.mark, outcome)

    def stream(self, method: str, request: bytes) -> "Stream":
        decode = _wire.method_classes(method)[1].FromString
        with runtime.gate:
            stream = Stream(self, self._open().unary_stream(f"/pawl.v1.{method}", response_deserializer=decode)(
                request, metadata=self._metadata))
        self._users += 1
        return stream


class BlockingCall:
    """Occupies the thread that runs it."""

    def __init__(self, connection: Connection, writes: bool) -> None:
        self.writes = writes
        self._connection = connection
        runtime.calls.add(self)

    def cancel(self) -> None:
        """Only for a fork, because it ends all calls of the connection."""
        self._connection.close()

    def run(self, path: str, request: bytes, limit: float | None, metadata: list[tuple[str, str]]) -> Any:
        """Returns the response or a PawlError."""
        try:
            return self._invoke(path, request, limit, metadata)
        finally:
            runtime.calls.discard(self)

    def _invoke(self, path: str, request: bytes, limit: float | None, metadata: list[tuple[str, str]]) -> Any:
        if (channel := self._connection._channel) is None:
            return _interrupted()
        try:
            reply, call = channel.unary_unary(path).with_call(request, limit, metadata)
            self._connection.mark.observe(call.initial_metadata())
            return reply
        except grpc.RpcError as failure:
            return _failure(failure, self._connection.mark) if self._connection._channel is channel else _interrupted()
        except ValueError:
            if self._connection._channel is channel:
                raise
            return _interrupted()


class UnaryCall:
    """`result` receives the response or a PawlError."""

    def __init__(self, call: Any, writes: bool, mark: LatestMark, result: asyncio.Future[Any]) -> None:
        self.writes = writes
        self._mark = mark
        self.result = result
        self._call = call
        self._cancelled = False
        runtime.calls.add(self)
        call.add_done_callback(self._finish)

    def cancel(self) -> None:
        self._cancelled = True
        if (call := self._call) is not None:
            call.cancel()

    def _finish(self, call: Any) -> None:
        try:
            if call.code() == grpc.StatusCode.OK:
                self._mark.observe(call.initial_metadata())
                resolve(self.result, call.result())
            else:
                resolve(self.result, _interrupted() if self._cancelled else _failure(call, self._mark))
        finally:
            self._call = None
            runtime.calls.discard(self)


class Stream:
    """A response stream. Its thread reads only on demand, so a slow consumer buffers nothing here."""

    def __init__(self, connection: Connection, call: Any) -> None:
        self.connection = connection
        self.writes = False
        self._call = call
        self._cancelled = False
        self._pending: asyncio.Future[Any] | None = None
        self._stopped: asyncio.Future[None] = asyncio.Future()
        self._demand: queue.SimpleQueue[asyncio.Future[Any] | None] = queue.SimpleQueue()
        runtime.calls.add(self)
        threading.Thread(target=self._serve, name="pawl-stream", daemon=True).start()

    def _serve(self) -> None:
        try:
            while future := self._demand.get():
                resolve(future, self._next())
        finally:
            self._call = None
            runtime.calls.discard(self)
            resolve(self._stopped)

    def _next(self) -> Any:
        try:
            reply = next(self._call)
            self.connection.mark.observe(self._call.initial_metadata())
            return reply
        except grpc.RpcError:
            return _interrupted() if self._cancelled else _failure(self._call, self.connection.mark)
        except (StopIteration, ValueError):
            return ConnectionFailed("UNREACHABLE", "the stream has ended", Certainty.MAY_HAVE_HAPPENED)

    async def read(self, timeout: float, deadline: Deadline) -> Any:
        if self._pending is None:
            self._pending = asyncio.Future()
            self._demand.put(self._pending)
        await deadline.wait(timeout, self._pending, self._stopped)
        if not self._pending.done():
            raise _interrupted() if self._cancelled else _no_response(deadline)
        result, self._pending = self._pending.result(), None
        if isinstance(result, PawlError):
            raise result
        return result

    def cancel(self) -> None:
        self._cancelled = True
        if (call := self._call) is not None:
            call.cancel()
        self._demand.put(None)

    def close(self) -> None:
        if self in runtime.calls:
            self.cancel()
        self.connection.release()
