"""Single attempts over gRPC. grpc.aio is not used, because it does not support event loops in several threads."""

import asyncio
import base64
import os
import pathlib
import queue
import threading
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

import grpc

from . import _wire
from ._deadline import Deadline, resolve
from .errors import Certainty, PawlError

_CHANNEL_OPTIONS = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0),
                    ("grpc.max_receive_message_length", -1), ("grpc.max_metadata_size", 1 << 20)]
# gRPC's messages for a call that got no connection. Any other failure counts as sent.
_NOT_SENT = ("failed to connect to all addresses", "DNS resolution failed", "errors resolving")
_BARE_CODES = {"DEADLINE_EXCEEDED": "TIMED_OUT", "UNIMPLEMENTED": "UNSUPPORTED", "RESOURCE_EXHAUSTED": "OVERLOADED",
               "UNAUTHENTICATED": "UNAUTHENTICATED", "PERMISSION_DENIED": "PERMISSION_DENIED",
               "INVALID_ARGUMENT": "INVALID_ARGUMENT", "NOT_FOUND": "UNKNOWN"}


@dataclass(frozen=True)
class Tls:
    """Paths of PEM files: the trusted authorities (by default gRPC's), and a client certificate with its key."""

    ca: str | os.PathLike[str] | None = None
    cert: str | os.PathLike[str] | None = None
    key: str | os.PathLike[str] | None = None

    def __post_init__(self) -> None:
        if (self.cert is None) != (self.key is None):
            raise ValueError("cert and key must be given together")


def authorization(user: str | None, password: str | None, token: str | None) -> list[tuple[str, str]]:
    if (user is None) != (password is None) or (token is not None and user is not None):
        raise ValueError("give either user and password, or token")
    if token is not None:
        if not (token.isascii() and token.isprintable()):
            raise ValueError("the token must be printable ASCII, without a line break")
        return [("authorization", f"Bearer {token}")]
    if user is not None:
        return [("authorization", "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode())]
    return []


def decode_error(error: Any) -> PawlError:
    code = error.DESCRIPTOR.fields_by_name["code"].enum_type.values_by_number.get(error.code)
    certainty = next((known for known in Certainty if known.value == error.certainty), Certainty.MAY_HAVE_HAPPENED)
    return PawlError(code.name if code else "UNKNOWN", error.detail, certainty, None, error.revision, error.took_else)


def _failure(call: Any) -> PawlError:
    for name, value in call.trailing_metadata() or ():
        if name == "grpc-status-details-bin":
            for packed in _wire.message_class("StatusDetails").FromString(value).details:
                if packed.type_url.endswith("/pawl.v1.Error"):
                    return decode_error(_wire.message_class("Error").FromString(packed.value))
    status, detail = call.code().name, call.details() or ""
    if status == "UNAVAILABLE" and detail.startswith(_NOT_SENT):
        return PawlError("UNREACHABLE", detail)
    if status == "RESOURCE_EXHAUSTED" and "message larger than max" in detail:
        return PawlError("INVALID_ARGUMENT", detail)
    return PawlError(_BARE_CODES.get(status, "UNREACHABLE"), detail, Certainty.MAY_HAVE_HAPPENED)


class Connection:
    """A channel to one node. It closes when the transport and all calls have released it."""

    def __init__(self, endpoint: str, credentials: Any, metadata: list[tuple[str, str]]) -> None:
        self._channel = (grpc.secure_channel(endpoint, credentials, _CHANNEL_OPTIONS) if credentials
                         else grpc.insecure_channel(endpoint, _CHANNEL_OPTIONS))
        self._metadata = metadata
        self._users = 1
        self._responded = False

    def release(self) -> None:
        self._users -= 1
        if not self._users:
            self._channel.close()

    async def call(self, method: str, request: bytes, timeout: float, deadline: Deadline, *, writes: bool) -> Any:
        self._users += 1
        try:
            if writes and not self._responded:
                await self._probe(timeout, deadline)
            reply = await self._send(f"/pawl.v1.{method}", request, self._metadata, timeout, deadline)
            return _wire.method_classes(method)[1].FromString(reply)
        finally:
            self.release()

    async def _probe(self, timeout: float, deadline: Deadline) -> None:
        """Connects before a write is sent, so that a timeout while connecting leaves no unknown outcome."""
        try:
            await self._send("/grpc.health.v1.Health/Check", b"", [], timeout, deadline)
        except PawlError as error:
            if error.code in ("UNREACHABLE", "TIMED_OUT", "CANCELLED"):
                raise PawlError(error.code, error.detail) from None

    async def _send(self, path: str, request: bytes, metadata: list[tuple[str, str]], timeout: float,
                    deadline: Deadline) -> Any:
        if deadline.over:
            raise deadline.error()
        call = self._channel.unary_unary(path).future(request, min(timeout, deadline.left), metadata)
        try:
            done: asyncio.Future[None] = asyncio.Future()
            call.add_done_callback(lambda _: resolve(done))
            await deadline.wait(timeout, done)
            if not call.done():
                error = deadline.error()
                raise PawlError(error.code, error.detail, Certainty.MAY_HAVE_HAPPENED)
            if call.code() != grpc.StatusCode.OK:
                raise _failure(call)
            self._responded = True
            return call.result()
        finally:
            call.cancel()

    def stream(self, method: str, request: bytes) -> "Stream":
        start = self._channel.unary_stream(f"/pawl.v1.{method}",
                                           response_deserializer=_wire.method_classes(method)[1].FromString)
        self._users += 1
        return Stream(self, start(request, metadata=self._metadata))


class Stream:
    """A response stream. Its thread reads only on demand, so a slow consumer buffers nothing here."""

    def __init__(self, connection: Connection, call: Any) -> None:
        self.connection = connection
        self._call = call
        self._pending: asyncio.Future[Any] | None = None
        self._demand: queue.SimpleQueue[asyncio.Future[Any] | None] = queue.SimpleQueue()
        threading.Thread(target=self._serve, name="pawl-stream", daemon=True).start()

    def _serve(self) -> None:
        while future := self._demand.get():
            try:
                resolve(future, next(self._call))
            except grpc.RpcError:
                resolve(future, _failure(self._call))
            except (StopIteration, ValueError):
                resolve(future, PawlError("UNREACHABLE", "the stream has ended"))

    async def read(self, timeout: float, deadline: Deadline) -> Any:
        if self._pending is None:
            self._pending = asyncio.Future()
            self._demand.put(self._pending)
        await deadline.wait(timeout, self._pending)
        if not self._pending.done():
            raise deadline.error()
        result, self._pending = self._pending.result(), None
        if isinstance(result, PawlError):
            raise result
        return result

    def close(self) -> None:
        self._demand.put(None)
        self._call.cancel()
        self.connection.release()


class Transport:
    """Uses one node until it fails. Each move opens a new channel, so gRPC's reconnect backoff never delays a call."""

    def __init__(self, endpoints: str | Iterable[str], tls: Tls | None, metadata: list[tuple[str, str]]) -> None:
        self.endpoints = [item.strip() for item in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
        if not self.endpoints:
            raise ValueError("at least one endpoint is required")
        for endpoint in self.endpoints:
            host, _, port = endpoint.rpartition(":")
            if not host or "/" in host or not port.isdecimal() or not 0 < int(port) < 65536:
                raise ValueError(f"an endpoint must be host:port, not {endpoint!r}")
        self._credentials = tls and grpc.ssl_channel_credentials(
            *[None if path is None else pathlib.Path(path).read_bytes() for path in (tls.ca, tls.key, tls.cert)])
        self._metadata = metadata
        self._index = 0
        self._current: Connection | None = None

    def connection(self) -> Connection:
        if self._current is None:
            self._current = Connection(self.endpoints[self._index], self._credentials, self._metadata)
        return self._current

    def leave(self, failed: Connection) -> None:
        """Moves to the next node, unless another call has done so."""
        if failed is self._current:
            self._index = (self._index + 1) % len(self.endpoints)
            self.close()

    def close(self) -> None:
        if self._current:
            self._current.release()
            self._current = None
