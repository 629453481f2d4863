"""Holds back the plain sets of a transaction, to send them with its next request."""

from typing import Any

from . import _wire

_BYTES_MAX = 1 << 20
_KEY_BYTES_MAX = 4096


def _is_plain_set(request: Any) -> bool:
    return request.DESCRIPTOR.name == "SetKeyRequest" and all(
        field.name in ("space", "key", "value", "ttl_ms") for field, _ in request.ListFields())


class WriteBuffer:
    """A set is held back only if its result is known, so the result does not depend on when it is sent."""

    def __init__(self) -> None:
        self.requests: list[Any] = []
        self._bytes = 0
        # The `existed` of a plain set reflects only the transaction's own writes. None: only the node knows it.
        self._exists: dict[tuple[str, bytes], bool | None] = {}

    def hold(self, request: Any) -> Any:
        """Returns the response, or None if the request has to be sent."""
        if not _is_plain_set(request) or not 0 < len(request.key) <= _KEY_BYTES_MAX:
            return None
        existed = self._exists.get((request.space, request.key), False)
        if existed is None or self._bytes + request.ByteSize() > _BYTES_MAX:
            return None
        self.requests.append(request)
        self._bytes += request.ByteSize()
        self._exists[request.space, request.key] = True
        return _wire.message_class("WriteReply")(applied=True, existed=existed)

    def sent(self, requests: list[Any], results: list[Any]) -> None:
        """The node has accepted the buffer, followed by these requests."""
        self.requests, self._bytes = [], 0
        for request, result in zip(requests, results):
            if request.DESCRIPTOR.name == "GetKeyRequest":
                continue
            if _is_plain_set(request):
                self._exists[request.space, request.key] = True
            elif hasattr(request, "key"):
                self._exists[request.space, result.write.key or request.key] = None
            elif hasattr(request, "name"):
                self._exists["", request.name.encode()] = None
            elif request.DESCRIPTOR.name == "DeleteRangeRequest":
                self._exists = dict.fromkeys(self._exists)
