"""Turns the functions of `ops` into methods with the same parameters. A new operation needs one line per API here."""

import abc
import contextlib
import inspect
from collections.abc import Callable, Coroutine
from typing import Any, Concatenate, ParamSpec, TypeVar, get_args

from . import ops, streams
from ._operation import Operation

P = ParamSpec("P")
T = TypeVar("T")


def _describe(method: Any, build: Callable[..., object]) -> None:
    """Makes help() show the operation's name, parameters and docstring."""
    signature = inspect.signature(build)
    parameters = [inspect.Parameter("self", inspect.Parameter.POSITIONAL_ONLY), *signature.parameters.values()]
    method.__signature__ = inspect.Signature(parameters, return_annotation=get_args(signature.return_annotation)[0])
    method.__name__ = method.__qualname__ = build.__name__
    method.__doc__ = build.__doc__


def _blocking(build: Callable[P, Operation[T]]) -> Callable[Concatenate["Steps", P], T]:
    def method(self: "Steps", /, *args: P.args, **kwargs: P.kwargs) -> T:
        with self._building():
            operation = build(*args, **kwargs)
        return self.execute(operation)

    _describe(method, build)
    return method


def _awaitable(build: Callable[P, Operation[T]]) -> Callable[Concatenate["AsyncSteps", P], Coroutine[Any, Any, T]]:
    async def method(self: "AsyncSteps", /, *args: P.args, **kwargs: P.kwargs) -> T:
        with self._building():
            operation = build(*args, **kwargs)
        return await self.execute(operation)

    _describe(method, build)
    return method


class _Builder:
    def _building(self) -> contextlib.AbstractContextManager[None]:
        """Surrounds the check of an operation's arguments."""
        return contextlib.nullcontext()


class Steps(_Builder, abc.ABC):
    """The operations of both a client and a transaction."""

    @abc.abstractmethod
    def execute(self, operation: Operation[T]) -> T:
        """Runs an operation from `pawl.ops`."""

    create_sequence = _blocking(ops.create_sequence)
    next = _blocking(ops.next)
    reserve = _blocking(ops.reserve)
    get_sequence = _blocking(ops.get_sequence)
    alter_sequence = _blocking(ops.alter_sequence)
    delete_sequence = _blocking(ops.delete_sequence)
    get = _blocking(ops.get)
    exists = _blocking(ops.exists)
    set = _blocking(ops.set)
    delete = _blocking(ops.delete)
    extend = _blocking(ops.extend)
    increment = _blocking(ops.increment)
    append = _blocking(ops.append)
    scan_page = _blocking(ops.scan_page)
    delete_range = _blocking(ops.delete_range)


class Calls(Steps):
    """Adds the operations that cannot be part of an interactive transaction."""

    list_sequences = _blocking(ops.list_sequences)
    get_lock = _blocking(ops.get_lock)
    list_ranges = _blocking(ops.list_ranges)
    split_range = _blocking(ops.split_range)
    merge_ranges = _blocking(ops.merge_ranges)
    move_range = _blocking(ops.move_range)
    get_space = _blocking(ops.get_space)
    compact = _blocking(ops.compact)
    txn = _blocking(ops.txn)
    run_script = _blocking(ops.run_script)
    create_stream = _blocking(streams.create_stream)
    delete_stream = _blocking(streams.delete_stream)
    list_streams = _blocking(streams.list_streams)
    describe_stream = _blocking(streams.describe_stream)
    append_stream = _blocking(streams.append_stream)
    read_stream = _blocking(streams.read_stream)
    commit_offset = _blocking(streams.commit_offset)
    trim_stream = _blocking(streams.trim_stream)


class AsyncSteps(_Builder, abc.ABC):
    """The operations of both a client and a transaction."""

    @abc.abstractmethod
    async def execute(self, operation: Operation[T]) -> T:
        """Runs an operation from `pawl.ops`."""

    create_sequence = _awaitable(ops.create_sequence)
    next = _awaitable(ops.next)
    reserve = _awaitable(ops.reserve)
    get_sequence = _awaitable(ops.get_sequence)
    alter_sequence = _awaitable(ops.alter_sequence)
    delete_sequence = _awaitable(ops.delete_sequence)
    get = _awaitable(ops.get)
    exists = _awaitable(ops.exists)
    set = _awaitable(ops.set)
    delete = _awaitable(ops.delete)
    extend = _awaitable(ops.extend)
    increment = _awaitable(ops.increment)
    append = _awaitable(ops.append)
    scan_page = _awaitable(ops.scan_page)
    delete_range = _awaitable(ops.delete_range)


class AsyncCalls(AsyncSteps):
    """Adds the operations that cannot be part of an interactive transaction."""

    list_sequences = _awaitable(ops.list_sequences)
    get_lock = _awaitable(ops.get_lock)
    list_ranges = _awaitable(ops.list_ranges)
    split_range = _awaitable(ops.split_range)
    merge_ranges = _awaitable(ops.merge_ranges)
    move_range = _awaitable(ops.move_range)
    get_space = _awaitable(ops.get_space)
    compact = _awaitable(ops.compact)
    txn = _awaitable(ops.txn)
    run_script = _awaitable(ops.run_script)
    create_stream = _awaitable(streams.create_stream)
    delete_stream = _awaitable(streams.delete_stream)
    list_streams = _awaitable(streams.list_streams)
    describe_stream = _awaitable(streams.describe_stream)
    append_stream = _awaitable(streams.append_stream)
    read_stream = _awaitable(streams.read_stream)
    commit_offset = _awaitable(streams.commit_offset)
    trim_stream = _awaitable(streams.trim_stream)
