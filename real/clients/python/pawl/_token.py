"""The token in which the client carries an interactive transaction."""

from collections.abc import Awaitable, Callable
from typing import Any


class Token:
    """It is normally in parts, and a node that has kept the transaction needs only the position."""

    def __init__(self, call: Callable[..., Awaitable[Any]], whole: str) -> None:
        self._call = call
        self._parts = [whole] if whole else []
        self._position = ""
        # How many parts go with the position. It grows if a load balancer spreads the calls over the nodes.
        self._overlap = 0
        # The commit can take the last sets.
        self.is_in_parts = False

    @property
    def whole(self) -> str:
        """Empty until the transaction has begun."""
        return "".join(self._parts)

    async def begin_again(self) -> None:
        """After a conflict. The first run begins with its first steps."""
        self._parts = [(await self._call("Begin", retry=self.whole)).transaction]

    async def execute(self, steps: list[Any]) -> list[Any]:
        reply = await self._send(steps)
        self.is_in_parts, self._position = not reply.transaction, reply.position
        if reply.transaction:
            self._parts = [reply.transaction]
        elif reply.part:
            self._parts.append(reply.part)
        return list(reply.results)

    async def _send(self, steps: list[Any]) -> Any:
        if not self._parts:
            return await self._call("Execute", begin=True, steps=steps)
        if self._position:
            position, self._position = self._position, ""
            latest = "".join(self._parts[-self._overlap:]) if self._overlap else ""
            reply = await self._call("Execute", position=position, transaction=latest, steps=steps)
            if not reply.needs_token:
                return reply
            self._overlap += 1
        return await self._call("Execute", transaction=self.whole, steps=steps)
