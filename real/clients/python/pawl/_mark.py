"""The greatest mark that any cluster has given a client.

Every call sends it, and a cluster that a restored one has replaced then refuses the call.
"""

from collections.abc import Iterable

_HEADER = "pawl-mark"


class LatestMark:
    """Any thread may use it. It has no lock, which a fork could leave locked."""

    def __init__(self) -> None:
        # A client sees one mark for each restore, and only ever adds to the list.
        self._seen: list[str] = []

    @property
    def metadata(self) -> list[tuple[str, str]]:
        return [(_HEADER, max(self._seen))] if self._seen else []

    def observe(self, metadata: Iterable[tuple[str, str]] | None) -> None:
        for name, value in metadata or ():
            if name == _HEADER and value > max(self._seen, default=""):
                self._seen.append(value)
