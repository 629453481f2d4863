"""A local copy of the keys under a prefix."""

import asyncio
import math
import os
import threading
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, field
from typing import Self

from . import ops
from ._blocking import Runner
from ._caller import Caller
from ._deadline import CancelToken, Deadline
from ._operation import Data
from ._state import log
from ._watch import AsyncWatch
from .errors import NotAppliedError, PawlError
from .results import Entry


@dataclass
class _Version:
    """One state of a copy. Only readers refer to those before the latest."""

    # Cancelled when it has a successor, or the mirror has ended.
    outdated: CancelToken = field(default_factory=CancelToken)
    # What the successor has changed.
    changes: dict[bytes, Entry | None] = field(default_factory=dict)
    successor: "_Version | None" = None


class _Copy:
    """One task keeps it current. Any thread may read it."""

    def __init__(self, caller: Caller, prefix: Data, space: str) -> None:
        self._caller = caller
        self._prefix, self._space = prefix, space
        self._pid = os.getpid()
        self._mutex = threading.Lock()
        self._entries: dict[bytes, Entry] = {}
        self._error: Exception | None = RuntimeError("the mirror has not been started")
        self._version = _Version()
        self._task: asyncio.Task[None] | None = None

    def get(self, key: Data) -> Entry | None:
        self._check()
        with self._mutex:
            return self._entries.get(key.encode() if isinstance(key, str) else key)

    def snapshot(self) -> dict[bytes, Entry]:
        self._check()
        with self._mutex:
            return dict(self._entries)

    def _check(self) -> None:
        if self._error:
            raise self._error.with_traceback(None)
        if os.getpid() != self._pid:
            raise RuntimeError("this mirror belongs to the parent of a fork(); create it in the child process")

    async def next_snapshot(self, seen: CancelToken | None) -> tuple[dict[bytes, Entry], CancelToken]:
        """Also returns what to pass in order to wait for the next change."""
        if seen:
            await Deadline(math.inf, seen).wait(math.inf)
        return self.snapshot(), self._version.outdated

    async def next_changes(self, seen: _Version | None) -> tuple[dict[bytes, Entry | None], _Version]:
        if seen is None:
            return {**self.snapshot()}, self._version
        changes: dict[bytes, Entry | None] = {}
        while not changes:
            await Deadline(math.inf, seen.outdated).wait(math.inf)
            self._check()
            while seen.successor:
                changes.update(seen.changes)
                seen = seen.successor
        return changes, seen

    async def start(self) -> None:
        if self._task:
            raise RuntimeError("a mirror can be started only once; call mirror() again")
        revision = await self._list()
        self._task = self._caller.spawn(self._keep_current(revision))
        self._task.add_done_callback(self._end)
        self._error = None

    async def close(self) -> None:
        if self._task:
            self._task.cancel()
            await asyncio.wait([self._task])

    def _end(self, task: asyncio.Task[None]) -> None:
        error = None if task.cancelled() else task.exception()
        self._error = error if isinstance(error, Exception) else NotAppliedError("CANCELLED", "the mirror is closed")
        self._version.outdated.cancel()

    async def _keep_current(self, revision: int | None) -> None:
        while True:
            try:
                await self._follow(await self._list() if revision is None else revision)
            except PawlError as error:
                if error.code not in ("COMPACTED", "FUTURE_REVISION") and not self._caller.may_recover(error):
                    raise
                log.warning("mirror interrupted prefix=%r error=%r", self._prefix, str(error))
            revision = None
            await self._caller.pause_before_restart()

    async def _list(self) -> int:
        """Replaces the whole content, because deletions may have been missed."""
        entries: dict[bytes, Entry] = {}
        start, revision = b"", 0
        while True:
            page = await self._caller.call(
                ops.scan_page(self._prefix, start=start, space=self._space, revision=revision))
            entries.update((it.key, it) for it in page.entries)
            start, revision = page.next, revision or page.revision
            if not start:
                break
        changes: dict[bytes, Entry | None] = dict.fromkeys(self._entries.keys() - entries.keys())
        changes.update((key, it) for key, it in entries.items() if self._entries.get(key) != it)
        with self._mutex:
            self._entries = entries
        self._announce(changes)
        return revision

    async def _follow(self, revision: int) -> None:
        """Applies each batch of events at once."""
        async with AsyncWatch(self._caller, key=None, prefix=self._prefix, space=self._space,
                              from_revision=revision + 1) as watch:
            while events := await watch._next_batch():
                with self._mutex:
                    for event in events:
                        if event.deleted:
                            self._entries.pop(event.entry.key, None)
                        else:
                            self._entries[event.entry.key] = event.entry
                self._announce({it.entry.key: None if it.deleted else it.entry for it in events})

    def _announce(self, changes: dict[bytes, Entry | None]) -> None:
        previous, self._version = self._version, _Version()
        previous.changes, previous.successor = changes, self._version
        previous.outdated.cancel()


class _Reads:
    _copy: _Copy

    def get(self, key: Data) -> Entry | None:
        """Reads a key from memory. Raises the error that ended the mirror, if it has ended."""
        return self._copy.get(key)

    def snapshot(self) -> dict[bytes, Entry]:
        """Returns a copy of all entries, by key. Raises the error that ended the mirror, if it has ended."""
        return self._copy.snapshot()


class AsyncMirror(_Reads):
    """Follows a watch, and lists the keys again if that has left the history. An outage keeps the last content."""

    def __init__(self, caller: Caller, prefix: Data, space: str) -> None:
        self._copy = _Copy(caller, prefix, space)

    async def start(self) -> Self:
        """Lists the keys, and starts following them. `async with` does the same."""
        await self._copy.start()
        return self

    async def snapshots(self) -> AsyncIterator[dict[bytes, Entry]]:
        """Yields a snapshot at once, and another after each change. A slow reader skips to the latest."""
        seen = None
        while True:
            entries, seen = await self._copy.next_snapshot(seen)
            yield entries

    async def changes(self) -> AsyncIterator[dict[bytes, Entry | None]]:
        """Yields all entries at once, and then those that have changed, with None for a deleted key."""
        seen = None
        while True:
            changes, seen = await self._copy.next_changes(seen)
            yield changes

    async def close(self) -> None:
        """Ends the mirror. Reading it then fails with CANCELLED."""
        await self._copy.close()

    async def __aenter__(self) -> Self:
        return await self.start()

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Mirror(_Reads):
    """Follows a watch, and lists the keys again if that has left the history. An outage keeps the last content."""

    def __init__(self, caller: Caller, prefix: Data, space: str, run: Runner) -> None:
        self._copy = _Copy(caller, prefix, space)
        self._run = run

    def start(self) -> Self:
        """Lists the keys, and starts following them. `with` does the same."""
        self._run(self._copy.start())
        return self

    def snapshots(self) -> Iterator[dict[bytes, Entry]]:
        """Yields a snapshot at once, and another after each change. A slow reader skips to the latest."""
        seen = None
        while True:
            entries, seen = self._run(self._copy.next_snapshot(seen))
            yield entries

    def changes(self) -> Iterator[dict[bytes, Entry | None]]:
        """Yields all entries at once, and then those that have changed, with None for a deleted key."""
        seen = None
        while True:
            changes, seen = self._run(self._copy.next_changes(seen))
            yield changes

    def close(self) -> None:
        """Ends the mirror. Reading it then fails with CANCELLED. Any thread may call this."""
        self._run(self._copy.close())

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.close()
