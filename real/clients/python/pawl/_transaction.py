"""Interactive transactions."""

import asyncio
import contextlib
from collections.abc import Iterator
from typing import Any, TypeVar

from . import _wire
from ._blocking import Runner
from ._caller import Caller
from ._deadline import Deadline
from ._methods import AsyncSteps, Steps
from ._operation import Operation, raw
from ._transport import decode_error
from .errors import ConflictError, PawlError, _typed

T = TypeVar("T")


class AsyncTransaction(AsyncSteps):
    """Reads one snapshot, and buffers writes until the commit."""

    def __init__(self, caller: Caller, deadline: Deadline, retry: str) -> None:
        self._caller = caller
        self._deadline = deadline
        self._token = retry
        self._has_pins = bool(retry)
        self._conflict: ConflictError | None = None
        self._ended = False
        # Each step needs the token of the one before it.
        self._turn = asyncio.Lock()

    async def execute(self, operation: Operation[T]) -> T:
        async with self._turn:
            reply = await self._call("Execute", transaction=self._token, steps=[_wire.step(operation._request)])
            self._token = reply.transaction
        if reply.results[0].HasField("error"):
            raise _typed(decode_error(reply.results[0].error))
        return operation._decode_step(reply.results[0])

    async def _call(self, method: str, **fields: Any) -> Any:
        if self._conflict:
            raise self._conflict
        if self._ended:
            raise RuntimeError("the transaction has ended")
        try:
            return await self._caller.call(raw(f"Transactions/{method}", **fields), self._deadline)
        except ConflictError as conflict:
            self._conflict = conflict
            raise

    async def _begin(self) -> None:
        self._token = (await self._call("Begin", retry=self._token)).transaction

    async def _commit(self) -> None:
        async with self._turn:
            await self._call("Commit", transaction=self._token)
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
            await self._caller.call(raw("Transactions/Rollback", transaction=self._token), self._caller.deadline(1))


class Transaction(Steps):
    """Reads one snapshot, and buffers writes until the commit."""

    def __init__(self, transaction: AsyncTransaction, run: Runner) -> None:
        self._transaction = transaction
        self._run = run

    def execute(self, operation: Operation[T]) -> T:
        return self._run(self._transaction.execute(operation))


def runs(caller: Caller) -> Iterator[AsyncTransaction]:
    """The runs of one transaction. They share a deadline and an idempotency key."""
    caller, deadline, retry = caller.keyed(), caller.deadline(), ""
    while True:
        transaction = AsyncTransaction(caller, deadline, retry)
        yield transaction
        retry = transaction._token
