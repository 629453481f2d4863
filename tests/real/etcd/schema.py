"""The API's methods and messages, read from the descriptors that are embedded in the installed etcd.

The tests do not use pawl's .proto files, so they notice a field or method that is missing or misnumbered there.
"""

import dataclasses
import pathlib
import re
import shutil
import sys
import zlib

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

# In dependency order.
FILES = ("kv.proto", "auth.proto", "rpc.proto", "v3lock.proto", "v3election.proto")
GZIP_HEADER = b"\x1f\x8b\x08\0\0\0\0\0\x02\xff"


@dataclasses.dataclass
class Method:
    path: str
    route: str
    request: type
    response: type
    streams: bool


def embedded_files():
    program = pathlib.Path(shutil.which("etcd") or sys.exit("etcd is missing: run `ci/install test`")).read_bytes()
    for match in re.finditer(re.escape(GZIP_HEADER), program):
        serialized = zlib.decompressobj(wbits=31).decompress(program[match.start():match.start() + 65536])
        yield descriptor_pb2.FileDescriptorProto.FromString(serialized)


def load_methods():
    files = {pathlib.PurePath(file.name).name: file for file in embedded_files()}
    pool = descriptor_pool.DescriptorPool()
    factory = message_factory.MessageFactory(pool)
    for index, name in enumerate(FILES):
        file = files[name]
        file.name, file.dependency[:] = name, FILES[:index]
        pool.Add(file)
        for service in file.service:
            for method in service.method:
                types = [factory.GetPrototype(pool.FindMessageTypeByName(type_name[1:]))
                         for type_name in (method.input_type, method.output_type)]
                route = re.search(rb"/v3/[a-z/-]+", method.options.SerializeToString())[0].decode()
                yield method.name, Method(f"/{file.package}.{service.name}/{method.name}", route, *types,
                                          method.server_streaming)


METHODS = dict(load_methods())
