"""Watches that resume on another node."""

import asyncio
import collections
import math
from typing import Any, Self

from . import _wire
from ._backoff import Backoff
from ._blocking import Runner
from ._caller import RETRIED, Caller, needs_pause
from ._connection import Interrupted, Stream
from ._deadline import CancelToken, Deadline
from .errors import PawlError, _typed
from .results import Event

# An idle watch reports progress this often.
_PROGRESS_SECONDS = 5
# Workers are forked in a row, and gRPC should have to stop only for the first.
_FORK_PAUSE_SECONDS = 0.25


class AsyncWatch:
    """The changes of some keys, for one consumer. Entering it with `async with` waits until the watch has started."""

    def __init__(self, caller: Caller, key: bytes | str | None, **fields: Any) -> None:
        if key is not None and not key:
            raise ValueError("the key must not be empty; omit it to watch a prefix or range")
        self._caller = caller
        self._request = _wire.build(_wire.message_class("WatchRequest"), key=key or b"", **fields)
        self._cursor_before: str = self._request.cursor
        self._events: collections.deque[Event] = collections.deque()
        self._stream: Stream | None = None
        self._credentials_version = 0
        self._closed = CancelToken()
        self._reading = asyncio.Lock()
        self._closer: asyncio.Task[None] | None = None

    @property
    def cursor(self) -> str:
        """Resumes in a new watch without loss. Events of a response that was only partly consumed are repeated."""
        return self._cursor_before if self._events else str(self._request.cursor)

    async def close(self) -> None:
        """Ends the watch and its iteration."""
        self._closed.cancel()
        self._disconnect()

    async def __aenter__(self) -> Self:
        try:
            await self._receive()
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Event:
        await self._fill()
        if self._closed.cancelled:
            raise StopAsyncIteration
        return self._events.popleft()

    async def _next_batch(self) -> list[Event]:
        """Empty once the watch is closed."""
        await self._fill()
        events = list(self._events)
        self._events.clear()
        return events

    async def _fill(self) -> None:
        async with self._reading:
            while not self._events and not self._closed.cancelled:
                await self._receive()

    def _deadline(self, seconds: float) -> Deadline:
        return Deadline(seconds, self._closed, self._caller.cancel, self._caller.closed)

    def _disconnect(self) -> None:
        if self._stream:
            self._stream.close()
            self._stream = None

    async def _disconnect_at_end(self) -> None:
        try:
            await self._deadline(math.inf).wait(math.inf)
        finally:
            self._disconnect()

    async def _receive(self) -> None:
        """Reads one response. Only the first has a deadline: a watch that has started outlasts any outage."""
        transport, backoff = self._caller.transport, Backoff()
        deadline = self._deadline(math.inf if self._closer else self._caller.timeout)
        last: PawlError | None = None
        while not deadline.over:
            timeout = self._caller.attempt_timeout + (_PROGRESS_SECONDS + 1 if self._stream else 0)
            if not self._stream and (connection := await transport.connection(deadline)):
                self._stream = connection.stream("Store/Watch", self._request.SerializeToString())
                self._credentials_version = transport.credentials.version
            if not (stream := self._stream):
                break
            is_short = deadline.left < timeout
            try:
                reply = await stream.read(timeout, deadline)
            except PawlError as error:
                last = error
            else:
                transport.record(stream.connection, None)
                self._closer = self._closer or self._caller.spawn(self._disconnect_at_end())
                self._cursor_before, self._request.cursor = self.cursor, reply.cursor
                self._events.extend(_wire.convert(Event, event) for event in reply.events)
                return
            self._disconnect()
            transport.record(stream.connection, last, was_cut_short=is_short)
            if transport.has_new_credentials(last, self._credentials_version):
                continue
            if last.code not in RETRIED or deadline.cancelled:
                break
            transport.leave(stream.connection)
            if needs_pause(last):
                await deadline.wait(_FORK_PAUSE_SECONDS if isinstance(last, Interrupted) else backoff.next())
        last = last or transport.failure
        if not self._closed.cancelled:
            raise deadline.error() if last is None or deadline.cancelled else _typed(last)


class Watch:
    """The changes of some keys, for one consumer. Entering it with `with` waits until the watch has started."""

    def __init__(self, watch: AsyncWatch, run: Runner) -> None:
        self._watch = watch
        self._run = run

    @property
    def cursor(self) -> str:
        """Resumes in a new watch without loss. Events of a response that was only partly consumed are repeated."""
        return self._watch.cursor

    def close(self) -> None:
        """Ends the watch and its iteration. Any thread may call this."""
        self._run(self._watch.close())

    def __enter__(self) -> Self:
        self._run(self._watch.__aenter__())
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Event:
        watch = self._watch
        if not watch._events:
            self._run(watch._fill())
        if watch._closed.cancelled:
            raise StopIteration
        return watch._events.popleft()
