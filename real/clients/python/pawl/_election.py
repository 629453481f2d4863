"""Following the holder of a lock."""

import math
from dataclasses import replace

from . import _wire
from ._caller import Caller
from ._lock import POLL_SECONDS
from ._operation import Operation, into
from .errors import NotFoundError
from .results import Holder


class Observer:
    """Uses long polls instead of the event stream, so that it soon detects a silent node."""

    def __init__(self, caller: Caller, name: str) -> None:
        self._caller = caller
        self._name = name
        self._seen: tuple[int, str] | None = None

    async def next(self) -> Holder | None:
        """Returns the current holder at first, and later waits for another token or owner."""
        while True:
            holder = await self._poll()
            if (current := (holder.token, holder.owner) if holder else (0, "")) != self._seen:
                self._seen = current
                return holder

    async def _poll(self) -> Holder | None:
        caller, deadline, seen = self._caller, self._caller.deadline(), None
        if self._seen:
            caller = replace(caller, attempt_timeout=caller.attempt_timeout + POLL_SECONDS)
            deadline = caller.deadline(math.inf)
            seen = _wire.message_class("HolderSeen")(token=self._seen[0], owner=self._seen[1])
        try:
            return await caller.call(Operation("Locks/Get", into(Holder, "lock"), name=self._name, seen=seen), deadline)
        except NotFoundError:
            return None
