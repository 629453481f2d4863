"""Interactive transactions."""

import asyncio
import contextlib
import functools
import threading
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Iterator
from typing import Any, TypeVar

from . import _wire
from ._blocking import Runner
from ._caller import Caller
from ._connection import decode_error
from ._deadline import Deadline
from ._methods import AsyncSteps, Steps
from ._operation import Operation, raw
from ._token import Token
from ._write_buffer import WriteBuffer
from .errors import ConflictError, PawlError, _typed

T = TypeVar("T")
Send = Callable[[Operation[Any], Deadline], Awaitable[Any]]


class AsyncTransaction(AsyncSteps):
    """Reads one snapshot, and buffers writes until the commit. It cannot commit once a write has failed."""

    def __init__(self, caller: Caller, deadline: Deadline, retry: str, send: Send) -> None:
        self._caller = caller
        self._send_request = send
        self._deadline = deadline
        self._token = Token(self._call, retry)
        self._has_pins = bool(retry)
        self._conflict: ConflictError | None = None
        self._failed_write: BaseException | None = None
        self._ended = False
        self._buffer = WriteBuffer()
        # Each step needs the token of the one before it.
        self._turn = asyncio.Lock()

    async def execute(self, operation: Operation[T]) -> T:
        with self._noting_failure(operation._writes):
            async with self._turn:
                self._check_open()
                if (reply := self._buffer.hold(operation._request)) is not None:
                    return operation._decode(reply)
                [result] = await self._send([operation._request])
        if result.HasField("error"):
            raise _typed(decode_error(result.error))
        return operation._decode_step(result)

    async def execute_batch(self, operations: Iterable[Operation[object]]) -> list[Any]:
        """Runs steps from `pawl.ops` in one request, all or none. A missing sequence has the result None."""
        steps = list(operations)
        with self._noting_failure(any(step._writes for step in steps)):
            async with self._turn:
                results = await self._send([step._request for step in steps])
        return [None if result.HasField("error") else step._decode_step(result) for step, result in zip(steps, results)]

    def _building(self) -> contextlib.AbstractContextManager[None]:
        return self._noting_failure(writes=True)

    @contextlib.contextmanager
    def _noting_failure(self, writes: bool) -> Iterator[None]:
        """The function can catch the error, or cancel the step, and the commit would then lack that write."""
        try:
            yield
        except BaseException as error:
            if writes and self._failed_write is None:
                self._failed_write = error
            raise

    def _check_writes(self) -> None:
        if (cause := self._failed_write) is None:
            return
        if isinstance(cause, PawlError):
            code, detail = cause.code, cause.detail
        else:
            code, detail = "INVALID_ARGUMENT" if isinstance(cause, Exception) else "CANCELLED", repr(cause)
        raise _typed(PawlError(code, f"nothing was committed, because a write failed: {detail}")) from cause

    async def _send(self, requests: list[Any]) -> list[Any]:
        """Also sends the buffer. A failure keeps it, so that no commit can omit a write."""
        self._check_open()
        steps = [_wire.step(request) for request in self._buffer.requests + requests]
        if not steps:
            return []
        results = (await self._token.execute(steps))[len(steps) - len(requests):]
        self._buffer.sent(requests, results)
        return results

    def _check_open(self) -> None:
        if self._conflict:
            raise self._conflict
        if self._ended:
            raise RuntimeError("the transaction has ended")

    async def _call(self, method: str, **fields: Any) -> Any:
        try:
            return await self._send_request(raw(f"Transactions/{method}", **fields), self._deadline)
        except ConflictError as conflict:
            self._conflict = conflict
            raise

    async def _begin(self) -> None:
        if self._has_pins:
            await self._token.begin_again()

    async def _commit(self) -> None:
        async with self._turn:
            self._check_writes()
            self._check_open()
            steps = [_wire.step(request) for request in self._buffer.requests]
            if not self._token.is_in_parts and (steps or not self._token.whole):
                await self._token.execute(steps)
                steps = []
            await self._call("Commit", transaction=self._token.whole, steps=steps)
            self._ended = True

    async def _abort(self, cause: BaseException) -> bool:
        """Returns whether to run again: only after a conflict of this transaction, however the function reported it."""
        self._ended = True
        if self._conflict and isinstance(cause, Exception) and not self._deadline.over:
            return True
        if self._has_pins:
            self._caller.spawn(self._unpin())
        return False

    async def _unpin(self) -> None:
        with contextlib.suppress(PawlError):  # Pins expire after a second.
            rollback = raw("Transactions/Rollback", transaction=self._token.whole)
            await self._caller.call(rollback, self._caller.deadline(1))


class Transaction(Steps):
    """Reads one snapshot, and buffers writes until the commit. It cannot commit once a write has failed."""

    def __init__(self, transaction: AsyncTransaction) -> None:
        """The requests of `transaction` block, so that its coroutines never wait for an event loop."""
        self._transaction = transaction
        self._turn = threading.RLock()

    def _run(self, work: Coroutine[Any, Any, T]) -> T:
        with contextlib.closing(work), self._turn:
            try:
                work.send(None)
            except StopIteration as end:
                result: T = end.value
                return result
        raise RuntimeError("a signal handler cannot use the transaction that it has interrupted")

    def _building(self) -> contextlib.AbstractContextManager[None]:
        return self._transaction._building()

    def execute(self, operation: Operation[T]) -> T:
        return self._run(self._transaction.execute(operation))

    def execute_batch(self, operations: Iterable[Operation[object]]) -> list[Any]:
        """Runs steps from `pawl.ops` in one request, all or none. A missing sequence has the result None."""
        return self._run(self._transaction.execute_batch(list(operations)))


async def _send_blocking(caller: Caller, run: Runner, operation: Operation[T], deadline: Deadline) -> T:
    return caller.call_blocking(operation, run, deadline)


def runs(caller: Caller, run: Runner | None = None) -> Iterator[AsyncTransaction]:
    """The runs of one transaction. They share a deadline and an idempotency key. With `run`, their requests block."""
    caller, deadline, retry = caller.keyed(), caller.deadline(), ""
    send: Send = caller.call
    if run:
        send = functools.partial(_send_blocking, caller, run)
    while True:
        transaction = AsyncTransaction(caller, deadline, retry, send)
        yield transaction
        retry = transaction._token.whole
