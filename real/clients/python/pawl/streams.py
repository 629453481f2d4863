"""The operations on streams. Like those of `ops`, each is also a method of the clients."""

from collections.abc import Iterable

from ._operation import Data, Operation, into, milliseconds
from .results import Appended, PartitionState, StreamInfo, StreamList, StreamPage


def create_stream(stream: str, *, partitions: int = 1, retention: float | None = None,
                  retention_bytes: int = 0) -> Operation[bool]:
    """Creates a stream that keeps records for `retention` seconds. Returns False if an equal one exists."""
    return Operation("Store/CreateStream", lambda reply: bool(reply.created), stream=stream, partitions=partitions,
                     retention_ms=milliseconds("retention", retention), retention_bytes=retention_bytes)


def delete_stream(stream: str) -> Operation[bool]:
    """Deletes a stream. Returns False if there is none."""
    return Operation("Store/DeleteStream", lambda reply: bool(reply.deleted), stream=stream)


def list_streams(prefix: str = "", *, start: str = "") -> Operation[StreamList]:
    """Lists one page of streams."""
    return Operation("Store/ListStreams", into(StreamList), prefix=prefix, start=start)


def describe_stream(stream: str, *, consumer: str = "") -> Operation[StreamInfo]:
    """Returns the settings and offsets of a stream."""
    return Operation("Store/DescribeStream", into(StreamInfo), stream=stream, consumer=consumer)


def append_stream(stream: str, values: Iterable[Data], *, key: Data = b"", partition: int | None = None,
                  if_offset: int | None = None) -> Operation[Appended]:
    """Appends a batch to one partition, by default that of `key`."""
    if isinstance(values, (str, bytes)):
        raise TypeError("values must be a list, not a single string")
    return Operation("Store/AppendStream", into(Appended), stream=stream, key=key, partition=partition,
                     if_offset=if_offset, values=[it.encode() if isinstance(it, str) else it for it in values])


def read_stream(stream: str, partition: int = 0, *, offset: int | None = None, consumer: str = "", limit: int = 1000,
                wait: bool = False) -> Operation[StreamPage]:
    """Reads from `offset`, the consumer's offset or the oldest record. `wait` waits up to 0.7 s for a record."""
    return Operation("Store/ReadStream", into(StreamPage), stream=stream, partition=partition, offset=offset,
                     consumer=consumer, limit=limit, wait_ms=1 if wait else 0)


def commit_offset(stream: str, consumer: str, offset: int, *, partition: int = 0,
                  if_offset: int | None = None, if_stream_id: int = 0) -> Operation[PartitionState]:
    """Stores the next offset that a consumer will read.

    Raises ConflictError if `if_offset` is not its current one, or if the stream is no longer the one whose page had
    the `stream_id` given as `if_stream_id`.
    """
    return Operation("Store/CommitOffset", into(PartitionState), stream=stream, consumer=consumer, offset=offset,
                     partition=partition, if_offset=if_offset, if_stream_id=if_stream_id)


def trim_stream(stream: str, offset: int, *, partition: int = 0) -> Operation[PartitionState]:
    """Deletes the batches that lie entirely before `offset`."""
    return Operation("Store/TrimStream", into(PartitionState), stream=stream, offset=offset, partition=partition)
