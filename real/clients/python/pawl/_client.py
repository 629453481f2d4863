"""The two clients. Client runs the coroutines of AsyncClient's implementation on a background thread."""

import copy
import dataclasses
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from typing import Any, Self, TypeVar

from . import _leader, _transaction
from ._allocator import Allocator, AsyncAllocator
from ._blocking import Runner, Stalled
from ._caller import Caller
from ._credentials import Credentials, Path, Tls
from ._deadline import CancelToken
from ._election import Observer
from ._lock import AsyncLock, Claim, Lock
from ._methods import AsyncCalls, Calls
from ._mirror import AsyncMirror, Mirror
from ._operation import Data, Operation
from ._state import ConnectionState, StateReporter
from ._transaction import AsyncTransaction, Transaction
from ._transport import Transport
from ._watch import AsyncWatch, Watch
from .errors import PawlError, _typed
from .results import Entry, Guard, Holder

T = TypeVar("T")
# A fork can hold the background thread up for some seconds, which must not end a watch or a wait for a lock.
_PATIENCE_SECONDS_MIN = 10


class _Options:
    def __init__(self, endpoints: str | Iterable[str], *, timeout: float = 10, attempt_timeout: float = 2,
                 tls: Tls | None = None, user: str | None = None, password: str | None = None,
                 token: str | None = None, password_file: Path | None = None, token_file: Path | None = None,
                 insecure: bool = False, ordered_endpoints: bool = False, proxy: str | None = None,
                 on_state_change: Callable[[ConnectionState], object] | None = None) -> None:
        """Takes gRPC addresses (host:port), as a list or separated by commas, and connects at the first call.

        `timeout` limits a call with all its retries. After `attempt_timeout` seconds, a call leaves a silent node.
        The endpoints are shuffled unless `ordered_endpoints` is set. Files are read again after a failure.
        Without `tls`, a password or token goes only to loopback, unless `insecure` or PAWL_INSECURE=1 is set.
        `on_state_change` runs on a thread of its own in Client, and on the event loop in AsyncClient.
        """
        if inspect.iscoroutinefunction(on_state_change):
            raise TypeError("on_state_change must not be an async function")
        credentials = Credentials(tls, user, password, password_file, token, token_file, insecure)
        reporter = StateReporter(on_state_change, may_block=isinstance(self, Client))
        transport = Transport(endpoints, ordered_endpoints, credentials, proxy, reporter)
        self._caller = Caller(transport, timeout, attempt_timeout)

    def with_options(self, *, timeout: float | None = None, idempotency_key: str | None = None,
                     guard: Guard | None = None, cancel: CancelToken | None = None) -> Self:
        """Returns a view of this client whose calls use these options. Closing either closes both.

        An `idempotency_key` is good for one write. With a `guard`, writes raise FencedError once that lock has ended.
        """
        options = {"timeout": timeout, "idempotency_key": idempotency_key, "guard": guard, "cancel": cancel}
        given: dict[str, Any] = {name: value for name, value in options.items() if value is not None}
        view = copy.copy(self)
        view._caller = dataclasses.replace(self._caller, **given)
        return view


class AsyncClient(_Options, AsyncCalls):
    """The asyncio client. The tasks of one event loop can share it."""

    async def execute(self, operation: Operation[T]) -> T:
        return await self._caller.call(operation)

    async def scan(self, prefix: Data = b"", *, start: Data = b"", end: Data = b"", space: str = "",
                   revision: int = 0, page_size: int = 1000, ephemeral: bool = False) -> AsyncIterator[Entry]:
        """Yields the keys of one snapshot in byte order. The timeout applies to each page."""
        while True:
            page = await self.scan_page(prefix, start=start, end=end, space=space, revision=revision, limit=page_size,
                                        ephemeral=ephemeral)
            for entry in page.entries:
                yield entry
            if not page.next:
                return
            start, revision = page.next, revision or page.revision

    def watch(self, key: Data | None = None, *, prefix: Data = b"", start: Data = b"", end: Data = b"", space: str = "",
              from_revision: int = 0, cursor: str = "", with_previous: bool = False,
              ephemeral: bool = False) -> AsyncWatch:
        """Follows a key, prefix or range, by default from now. Use the result in `async with`."""
        return AsyncWatch(self._caller, key=key, prefix=prefix, start=start, end=end, space=space,
                          from_revision=from_revision, cursor=cursor, with_previous=with_previous, ephemeral=ephemeral)

    def lock(self, name: str, *, lease: float = 10, wait: float | None = None, owner: str = "",
             slots: int = 1, in_memory: bool = False) -> AsyncLock:
        """A lock for up to `slots` holders. `async with` waits for it: without limit, or for `wait` seconds."""
        return AsyncLock(Claim(self._caller, name, lease, wait, owner, slots, in_memory))

    async def lead(self, name: str, work: Callable[[AsyncLock], Awaitable[T]], *, lease: float = 10,
                   owner: str = "") -> T:
        """Waits for a lock, and returns the result of `work`. A loss cancels `work`, and starts a new campaign.

        Closing the client or cancelling its CancelToken also cancels `work`. The lock is released after it has ended.
        """
        return await _leader.lead_async(self._caller, lambda: self.lock(name, lease=lease, owner=owner), work)

    def mirror(self, prefix: Data = b"", *, space: str = "") -> AsyncMirror:
        """A local copy of the keys under a prefix. Use the result in `async with`."""
        return AsyncMirror(self._caller, prefix, space)

    async def observe(self, name: str) -> AsyncIterator[Holder | None]:
        """Yields the holder of a lock, or None, and then each change. The timeout applies only to the first."""
        observer = Observer(self._caller, name)
        while True:
            yield await observer.next()

    def allocator(self, name: str, *, block: int = 1000, create: bool = False) -> AsyncAllocator:
        """An allocator that reserves `block` values of a sequence at a time."""
        return AsyncAllocator(self._caller, name, block, create)

    async def transaction(self, function: Callable[[AsyncTransaction], Awaitable[T]]) -> T:
        """Runs `function`, commits, and returns its result. A conflict runs it again; an exception rolls back."""
        runs = _transaction.runs(self._caller)
        while True:
            transaction = next(runs)
            try:
                await transaction._begin()
                result = await function(transaction)
                await transaction._commit()
                return result
            except BaseException as cause:
                if not await transaction._abort(cause):
                    raise

    async def close(self) -> None:
        """Cancels calls and watches, sets `lost` on all locks, and disconnects.

        A lock in `async with` or `lead` is released when that has ended, for which this waits up to two seconds.
        Other locks are released at once.
        """
        await self._caller.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Client(_Options, Calls):
    """The synchronous client. Threads can share it, and a forked child reconnects."""

    @property
    def _run(self) -> Runner:
        return Runner(max(self._caller.timeout, _PATIENCE_SECONDS_MIN))

    def execute(self, operation: Operation[T]) -> T:
        caller = self._caller.keyed() if operation._writes else self._caller
        try:
            return caller.call_blocking(operation, Runner(caller.timeout))
        except Stalled as stall:
            key = caller.shared_key
            raise _typed(PawlError("TIMED_OUT", str(stall)), key is not None, key.value if key else None) from None

    def scan(self, prefix: Data = b"", *, start: Data = b"", end: Data = b"", space: str = "", revision: int = 0,
             page_size: int = 1000, ephemeral: bool = False) -> Iterator[Entry]:
        """Yields the keys of one snapshot in byte order. The timeout applies to each page."""
        while True:
            page = self.scan_page(prefix, start=start, end=end, space=space, revision=revision, limit=page_size,
                                  ephemeral=ephemeral)
            yield from page.entries
            if not page.next:
                return
            start, revision = page.next, revision or page.revision

    def watch(self, key: Data | None = None, *, prefix: Data = b"", start: Data = b"", end: Data = b"", space: str = "",
              from_revision: int = 0, cursor: str = "", with_previous: bool = False, ephemeral: bool = False) -> Watch:
        """Follows a key, prefix or range, by default from now. Use the result in `with`."""
        return Watch(AsyncWatch(self._caller, key=key, prefix=prefix, start=start, end=end, space=space,
                                from_revision=from_revision, cursor=cursor, with_previous=with_previous,
                                ephemeral=ephemeral), self._run)

    def lock(self, name: str, *, lease: float = 10, wait: float | None = None, owner: str = "", slots: int = 1,
             in_memory: bool = False) -> Lock:
        """A lock for up to `slots` holders. `with` waits for it: without limit, or for `wait` seconds."""
        return Lock(Claim(self._caller, name, lease, wait, owner, slots, in_memory), self._run)

    def lead(self, name: str, work: Callable[[Lock], T], *, lease: float = 10, owner: str = "") -> T:
        """Waits for a lock, and returns the result of `work`, which must return when `lock.lost` is set.

        After a loss, this discards the result or exception of `work`, and campaigns again. Closing the client or
        cancelling its CancelToken also sets `lock.lost`. The lock is released after `work` has returned.
        """
        if inspect.iscoroutinefunction(work):
            raise TypeError("an async function needs AsyncClient.lead")
        return _leader.lead(self._caller, lambda: self.lock(name, lease=lease, owner=owner), work)

    def mirror(self, prefix: Data = b"", *, space: str = "") -> Mirror:
        """A local copy of the keys under a prefix. Use the result in `with`."""
        return Mirror(self._caller, prefix, space, self._run)

    def observe(self, name: str) -> Iterator[Holder | None]:
        """Yields the holder of a lock, or None, and then each change. The timeout applies only to the first."""
        observer = Observer(self._caller, name)
        while True:
            yield self._run(observer.next())

    def allocator(self, name: str, *, block: int = 1000, create: bool = False) -> Allocator:
        """An allocator that reserves `block` values of a sequence at a time."""
        return Allocator(AsyncAllocator(self._caller, name, block, create), self._run)

    def transaction(self, function: Callable[[Transaction], T]) -> T:
        """Runs `function`, commits, and returns its result. A conflict runs it again; an exception rolls back."""
        if inspect.iscoroutinefunction(function):
            raise TypeError("an async function needs AsyncClient.transaction")
        runs = _transaction.runs(self._caller, self._run)
        while True:
            transaction = next(runs)
            blocking = Transaction(transaction)
            try:
                blocking._run(transaction._begin())
                result = function(blocking)
                blocking._run(transaction._commit())
                return result
            except BaseException as cause:
                if not self._run(transaction._abort(cause)):
                    raise

    def close(self) -> None:
        """Cancels calls and watches, sets `lost` on all locks, and disconnects.

        A lock in `with` or `lead` is released when that has ended, for which this waits up to two seconds. Other
        locks are released at once.
        """
        self._run(self._caller.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
