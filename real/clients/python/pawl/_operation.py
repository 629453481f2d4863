"""A request together with the decoder of its response."""

import math
from collections.abc import Callable
from typing import Any, Generic, TypeAlias, TypeVar

from . import _wire

T = TypeVar("T")
Result = TypeVar("Result", covariant=True)
Data: TypeAlias = bytes | str


class Operation(Generic[Result]):
    """A request that has not been sent. The functions of `pawl.ops` make these."""

    def __init__(self, method: str, decode: Callable[[Any], Result], /, **fields: Any) -> None:
        self._method = method
        self._decode = decode
        self._request = _wire.build(_wire.method_classes(method)[0], **fields)

    @property
    def _writes(self) -> bool:
        return hasattr(self._request, "idempotency_key")

    def _decode_step(self, result: Any) -> Result:
        return self._decode(getattr(result, result.WhichOneof("result")))


def raw(method: str, /, **fields: Any) -> Operation[Any]:
    """An operation whose result is the response message."""
    return Operation(method, lambda reply: reply, **fields)


def into(kind: type[T], field: str = "") -> Callable[[Any], T]:
    """A decoder of the response, or of one of its fields."""
    return lambda reply: _wire.convert(kind, getattr(reply, field) if field else reply)


def milliseconds(name: str, seconds: float | None) -> int | None:
    """Rounds up, because the API takes 0 for "none"."""
    if seconds is None:
        return None
    if not 0 < seconds < math.inf:
        raise ValueError(f"{name} must be a positive number of seconds, not {seconds}")
    return math.ceil(seconds * 1000)
