"""Protobuf messages, built from the packaged descriptors.

A private descriptor pool is tied to no protoc release, and cannot clash with an application's generated code.
"""

import dataclasses
import functools
import importlib.resources
import operator
from collections.abc import Callable, MutableSequence
from typing import Any, TypeVar

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from .results import Entry, Guard, PartitionState, StreamRecord, StreamSettings

T = TypeVar("T")
_NESTED: dict[str, type] = {"KeyValue": Entry, "Guard": Guard, "PartitionState": PartitionState,
                            "StreamRecord": StreamRecord, "StreamSettings": StreamSettings}
# By result class and message class.
_readers: dict[tuple[type, type], list[Callable[[Any], Any]]] = {}
_BYTES, _STRING = descriptor_pb2.FieldDescriptorProto.TYPE_BYTES, descriptor_pb2.FieldDescriptorProto.TYPE_STRING
_POOL = descriptor_pool.DescriptorPool()
_DESCRIPTORS = importlib.resources.files("pawl").joinpath("api.binpb").read_bytes()
for _file in descriptor_pb2.FileDescriptorSet.FromString(_DESCRIPTORS).file:
    _POOL.AddSerializedFile(_file.SerializeToString())
# GetMessageClass replaced GetPrototype in protobuf 4.22.
_class_of = (getattr(message_factory, "GetMessageClass", None)
             or getattr(message_factory.MessageFactory(_POOL), "GetPrototype"))


@functools.cache
def message_class(name: str) -> Any:
    return _class_of(_POOL.FindMessageTypeByName(f"pawl.v1.{name}"))


@functools.cache
def method_classes(method: str) -> tuple[Any, Any]:
    """The request and response classes of a method such as "Store/Get"."""
    service, name = method.split("/")
    found = _POOL.FindServiceByName(f"pawl.v1.{service}").methods_by_name[name]
    return message_class(found.input_type.name), message_class(found.output_type.name)


@functools.cache
def _fields_by_rule(kind: Any) -> tuple[frozenset[str], frozenset[str]]:
    """The names of a message's bytes fields, and of those that take no None."""
    fields = kind.DESCRIPTOR.fields
    return (frozenset(it.name for it in fields if it.type == _BYTES),
            frozenset(it.name for it in fields if it.type in (_BYTES, _STRING) and it.containing_oneof is None))


def build(kind: Any, **fields: Any) -> Any:
    """Makes a message. None leaves an optional field unset, and text for a bytes field is encoded as UTF-8."""
    binary, required = _fields_by_rule(kind)
    given: dict[str, Any] = {}
    for name, value in fields.items():
        if value is None:
            if name in required:
                raise TypeError(f"{name} must not be None")
        elif name in binary and isinstance(value, str):
            given[name] = value.encode()
        else:
            given[name] = dataclasses.asdict(value) if isinstance(value, Guard) else value
    return kind(**given)


@functools.cache
def _step_field(request_name: str) -> str:
    for field in message_class("Step").DESCRIPTOR.fields:
        if field.message_type.name == request_name:
            return str(field.name)
    raise ValueError(f"{request_name} cannot be a step of a transaction")


def step(request: Any) -> Any:
    """Wraps a request as a step of a transaction."""
    return message_class("Step")(**{_step_field(request.DESCRIPTOR.name): request})


def _reader(message: Any, name: str) -> Callable[[Any], Any]:
    """Reads one field of such messages as a plain value; None if it is optional and unset."""
    field, get = message.DESCRIPTOR.fields_by_name[name], operator.attrgetter(name)
    if field.message_type is None and field.containing_oneof is None:
        return get
    if field.message_type is None:
        return lambda it: get(it) if it.HasField(name) else None
    kind = _NESTED[field.message_type.name]
    if isinstance(get(message), MutableSequence):
        return lambda it: [convert(kind, item) for item in get(it)]
    return lambda it: convert(kind, get(it)) if it.HasField(name) else None


def convert(kind: type[T], message: Any) -> T:
    """Fills a result class from the message's fields of the same names."""
    if not (readers := _readers.get((kind, type(message)))):
        readers = _readers[kind, type(message)] = [_reader(message, name) for name in kind.__annotations__]
    return kind(*[read(message) for read in readers])
