"""Protobuf messages, built from the packaged descriptors.

A private descriptor pool is tied to no protoc release, and cannot clash with an application's generated code.
"""

import dataclasses
import functools
import importlib.resources
from collections.abc import MutableSequence
from typing import Any, TypeVar

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from .results import Entry, Guard, PartitionState, StreamRecord, StreamSettings

T = TypeVar("T")
_NESTED: dict[str, type] = {"KeyValue": Entry, "Guard": Guard, "PartitionState": PartitionState,
                            "StreamRecord": StreamRecord, "StreamSettings": StreamSettings}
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


def build(kind: Any, **fields: Any) -> Any:
    """Makes a message. None leaves an optional field unset, and text for a bytes field is encoded as UTF-8."""
    for name, value in fields.items():
        field = kind.DESCRIPTOR.fields_by_name[name]
        if value is None and field.type in (_BYTES, _STRING) and field.containing_oneof is None:
            raise TypeError(f"{name} must not be None")
        if isinstance(value, str) and field.type == _BYTES:
            fields[name] = value.encode()
        elif isinstance(value, Guard):
            fields[name] = dataclasses.asdict(value)
    return kind(**fields)


def step(request: Any) -> Any:
    """Wraps a request as a step of a transaction."""
    kind = message_class("Step")
    for field in kind.DESCRIPTOR.fields:
        if field.message_type.name == request.DESCRIPTOR.name:
            return kind(**{field.name: request})
    raise ValueError(f"{request.DESCRIPTOR.name} cannot be a step of a transaction")


def read(message: Any, name: str) -> Any:
    """One field as a plain value; None if it is optional and unset."""
    field, value = message.DESCRIPTOR.fields_by_name[name], getattr(message, name)
    if field.message_type is None:
        return value if field.containing_oneof is None or message.HasField(name) else None
    kind = _NESTED[field.message_type.name]
    if isinstance(value, MutableSequence):
        return [convert(kind, item) for item in value]
    return convert(kind, value) if message.HasField(name) else None


def convert(kind: type[T], message: Any) -> T:
    """Fills a result class from the message's fields of the same names."""
    return kind(*[read(message, name) for name in kind.__annotations__])
