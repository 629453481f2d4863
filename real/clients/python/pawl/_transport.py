"""The choice of a node, and the pauses that all calls of a client share in an outage."""

import asyncio
import functools
import os
import random
import urllib.parse
import weakref
from collections.abc import Iterable
from typing import Any

from ._backoff import Backoff
from ._connection import Connection, ConnectionFailed, Interrupted
from ._credentials import Credentials
from ._deadline import CancelToken, Deadline, now, resolve
from ._mark import LatestMark
from ._nodes import Endpoint, Node
from ._state import ConnectionState, StateReporter
from .errors import PawlError, _typed
from .results import Guard

# How long a client's first calls wait for addresses. After that they connect by name.
_FIRST_LOOKUP_SECONDS = 0.2


def _parse(endpoints: str | Iterable[str]) -> list[str]:
    parsed = [item.strip() for item in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
    if not parsed:
        raise ValueError("at least one endpoint is required")
    for endpoint in parsed:
        host, _, port = endpoint.rpartition(":")
        if not host or "/" in host or not port.isdecimal() or not 0 < int(port) < 65536:
            raise ValueError(f"an endpoint must be host:port, not {endpoint!r}")
    return parsed


def _host_of_proxy(proxy: str) -> str:
    url = urllib.parse.urlsplit(proxy)
    if url.scheme != "http" or not url.hostname or not url.port:
        raise ValueError("the proxy must be http://host:port")
    return url.hostname


class Transport:
    """Uses one node until it fails. A failed channel is replaced, so gRPC's reconnect backoff never delays a call."""

    def __init__(self, endpoints: str | Iterable[str], ordered: bool, credentials: Credentials, proxy: str | None,
                 reporter: StateReporter) -> None:
        if proxy is not None:
            credentials.check_destination(_host_of_proxy(proxy))
        self._names = _parse(endpoints)
        for name in self._names:
            credentials.check_destination(name.rpartition(":")[0])
        self.credentials = credentials
        self._mark = LatestMark()
        self.closed = CancelToken()
        # The cluster's wall clock minus ours.
        self.clock_offset_ms = 0
        # A node has accepted a call, and so the credentials.
        self.has_succeeded = False
        # The guards for which a write was refused, so that the application knows of their loss.
        self.refused_guards: weakref.WeakSet[Guard] = weakref.WeakSet()
        self._ordered, self._proxy, self._reporter = ordered, proxy, reporter
        self._reset()
        _transports.add(self)

    def _reset(self) -> None:
        """Leaves nothing that belongs to a parent process."""
        if not self._ordered:
            random.SystemRandom().shuffle(self._names)  # The application may have seeded the default generator.
        self._endpoints = [Endpoint(it, ordered=self._ordered, is_proxied=bool(self._proxy)) for it in self._names]
        self.nodes = [it.nodes[0] for it in self._endpoints]
        self._current = self.nodes[0]
        self._first_lookup_end: float | None = None
        # For each, whether closing the client waits for it.
        self.tasks: dict[asyncio.Task[Any], bool] = {}
        # The connection failure that holds calls back.
        self.failure: PawlError | None = None
        self._connections: dict[Node, Connection] = {}
        # A call has succeeded on it, and no connection has failed since.
        self._steady: Connection | None = None
        self._failures = 0
        self._backoff, self._reconnect_at = Backoff(), 0.0
        self._reporter.reset()

    async def connection(self, deadline: Deadline) -> Connection | None:
        """Waits until an attempt may start. Returns None if the call is over first."""
        await self._await_first_lookup(deadline)
        while not deadline.over:
            if now() < self._reconnect_at:
                await deadline.wait(self._reconnect_at - now())
                continue
            self._apply_lookups()
            if self._current not in self._connections:
                self._reload()
                self._connections[self._current] = Connection(self._current, self.credentials, self._mark, self._proxy)
            return self._connections[self._current]
        return None

    def steady_connection(self) -> Connection | None:
        """The current connection, if one more success on it would change nothing here. For any thread."""
        connection = self._steady
        if connection is None or not self._is_current(connection) or any(it.lookup for it in self._endpoints):
            return None
        return connection

    async def _await_first_lookup(self, deadline: Deadline) -> None:
        if self._first_lookup_end is None:
            self._first_lookup_end = now() + _FIRST_LOOKUP_SECONDS
            self._start_lookups()
        for endpoint in self._endpoints:
            if endpoint.lookup and now() < self._first_lookup_end:
                ended: asyncio.Future[None] = asyncio.Future()
                endpoint.lookup.add_done_callback(functools.partial(resolve, ended))
                await deadline.wait(self._first_lookup_end - now(), ended)

    def _start_lookups(self) -> None:
        for endpoint in self._endpoints:
            endpoint.start_lookup()

    def _apply_lookups(self) -> None:
        for endpoint in self._endpoints:
            has_current = self._current in endpoint.nodes
            if not endpoint.apply_lookup():
                continue
            self.nodes = [node for it in self._endpoints for node in it.nodes]
            if has_current and self._current not in endpoint.nodes:
                self._current = endpoint.nodes[0]
            for node in self._connections.keys() - self.nodes:
                self._connections.pop(node).release()

    def record(self, connection: Connection, error: PawlError | None, *, was_cut_short: bool = False) -> None:
        """Notes how an attempt ended. `was_cut_short`: the call's deadline gave the node less than its usual time."""
        self.has_succeeded |= error is None
        if isinstance(error, Interrupted) or self._connections.get(connection.node) is not connection:
            return
        is_current = self._is_current(connection)
        if isinstance(error, ConnectionFailed):
            self.leave(connection)
            self._connections.pop(connection.node).release()
            if is_current and not (was_cut_short and error.code == "TIMED_OUT"):
                self._fail(connection.node.endpoint, _typed(error))
        elif is_current:
            if error is None:
                self._steady = connection
            if self.failure:
                self.failure, self._failures, self._backoff = None, 0, Backoff()
            self._reporter.report(ConnectionState(True, connection.node.endpoint))

    def _fail(self, endpoint: str, error: PawlError) -> None:
        self.failure, self._steady = error, None
        self._failures += 1
        if self._failures % len(self.nodes) == 0:
            self._reconnect_at = now() + self._backoff.next()
        self._reporter.report(ConnectionState(False, endpoint, error))

    def _is_current(self, connection: Connection) -> bool:
        return self._connections.get(self._current) is connection

    def leave(self, connection: Connection) -> None:
        """Moves to the next node, unless another call has done so."""
        if self._is_current(connection):
            self._current = self.nodes[(self.nodes.index(self._current) + 1) % len(self.nodes)]
            self._start_lookups()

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
