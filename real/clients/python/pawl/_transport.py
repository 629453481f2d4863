"""The choice of a node, and the pauses that all calls of a client share in an outage."""

import asyncio
import os
import random
import urllib.parse
import weakref
from collections.abc import Iterable
from typing import Any

from ._backoff import Backoff
from ._connection import Connection, ConnectionFailed, Interrupted
from ._credentials import Credentials
from ._deadline import CancelToken, Deadline, now
from ._state import ConnectionState, StateReporter
from .errors import PawlError, _typed


def _parse(endpoints: str | Iterable[str]) -> list[str]:
    parsed = [item.strip() for item in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
    if not parsed:
        raise ValueError("at least one endpoint is required")
    for endpoint in parsed:
        host, _, port = endpoint.rpartition(":")
        if not host or "/" in host or not port.isdecimal() or not 0 < int(port) < 65536:
            raise ValueError(f"an endpoint must be host:port, not {endpoint!r}")
    return parsed


def _check_proxy(proxy: str) -> None:
    url = urllib.parse.urlsplit(proxy)
    if url.scheme != "http" or not url.hostname or not url.port:
        raise ValueError("the proxy must be http://host:port")


class Transport:
    """Uses one node until it fails. A failed channel is replaced, so gRPC's reconnect backoff never delays a call."""

    def __init__(self, endpoints: str | Iterable[str], ordered: bool, credentials: Credentials, proxy: str | None,
                 reporter: StateReporter) -> None:
        if proxy is not None:
            _check_proxy(proxy)
        self.endpoints = _parse(endpoints)
        self.credentials = credentials
        self.closed = CancelToken()
        # The cluster's wall clock minus ours.
        self.clock_offset_ms = 0
        self._ordered, self._proxy, self._reporter = ordered, proxy, reporter
        self._reset()
        _transports.add(self)

    def _reset(self) -> None:
        """Leaves nothing that belongs to a parent process."""
        if not self._ordered:
            random.SystemRandom().shuffle(self.endpoints)  # The application may have seeded the default generator.
        self.tasks: set[asyncio.Task[Any]] = set()
        # The connection failure that holds calls back.
        self.failure: PawlError | None = None
        self._connections: dict[str, Connection] = {}
        self._index = self._failures = 0
        self._backoff, self._reconnect_at = Backoff(), 0.0
        self._reporter.reset()

    async def connection(self, deadline: Deadline) -> Connection | None:
        """Waits until an attempt may start. Returns None if the call is over first."""
        while not deadline.over:
            if now() < self._reconnect_at:
                await deadline.wait(self._reconnect_at - now())
                continue
            endpoint = self.endpoints[self._index]
            if endpoint not in self._connections:
                self._reload()
                self._connections[endpoint] = Connection(endpoint, self.credentials, self._proxy)
            return self._connections[endpoint]
        return None

    def record(self, connection: Connection, error: PawlError | None, *, was_cut_short: bool = False) -> None:
        """Notes how an attempt ended. `was_cut_short`: the call's deadline gave the node less than its usual time."""
        if isinstance(error, Interrupted) or self._connections.get(connection.endpoint) is not connection:
            return
        is_current = self._is_current(connection)
        if isinstance(error, ConnectionFailed):
            self.leave(connection)
            self._connections.pop(connection.endpoint).release()
            if is_current and not (was_cut_short and error.code == "TIMED_OUT"):
                self._fail(connection.endpoint, _typed(error))
        elif is_current:
            if self.failure:
                self.failure, self._failures, self._backoff = None, 0, Backoff()
            self._reporter.report(ConnectionState(True, connection.endpoint))

    def _fail(self, endpoint: str, error: PawlError) -> None:
        self.failure = error
        self._failures += 1
        if self._failures % len(self.endpoints) == 0:
            self._reconnect_at = now() + self._backoff.next()
        self._reporter.report(ConnectionState(False, endpoint, error))

    def _is_current(self, connection: Connection) -> bool:
        return self._connections.get(self.endpoints[self._index]) is connection

    def leave(self, connection: Connection) -> None:
        """Moves to the next node, unless another call has done so."""
        if self._is_current(connection):
            self._index = (self._index + 1) % len(self.endpoints)

    def has_new_credentials(self, error: PawlError, version: int) -> bool:
        """Whether the credentials of `version` were refused, and have been replaced."""
        if error.code != "UNAUTHENTICATED":
            return False
        self._reload()
        return self.credentials.version != version

    def _reload(self) -> None:
        self.credentials.reload()
        if any(it.pem != self.credentials.pem for it in self._connections.values()):
            self.disconnect()

    def disconnect(self) -> None:
        while self._connections:
            self._connections.popitem()[1].release()


def _detach_from_parent() -> None:
    for transport in _transports:
        # Finalizing the parent's tasks would run their cleanup, which releases the parent's locks.
        _parents_tasks.append(transport.tasks)
        transport.closed._forget_waiters()
        transport._reset()


_transports: weakref.WeakSet[Transport] = weakref.WeakSet()
_parents_tasks: list[object] = []
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_detach_from_parent)
