"""Released protobuf fields, enum values and methods keep their names, numbers and types. Additions are allowed.

Logs, rows, backups, tokens, peer frames and the client API all depend on them. To pin the additions of a new release,
run this test with PAWL_REWRITE=1.
"""

import os
import pathlib
import subprocess
import tempfile
import unittest

from google.protobuf import descriptor_pb2

ROOT = pathlib.Path(__file__).resolve().parents[2]
GOLDEN = ROOT / "tests/wire/golden/schema.txt"
Field = descriptor_pb2.FieldDescriptorProto


def short(type_name):
    return type_name.rpartition(".")[2]


def describe_field(message, field):
    words = [str(field.number), short(field.type_name) or Field.Type.Name(field.type).removeprefix("TYPE_").lower()]
    if field.label == Field.LABEL_REPEATED:
        words.append("repeated")
    elif field.proto3_optional:
        words.append("optional")
    elif field.HasField("oneof_index"):
        words.append(message.oneof_decl[field.oneof_index].name)
    return f"{field.name}={':'.join(words)}"


def describe_types(scope, messages, enums):
    for enum in enums:
        yield f"{scope}.{enum.name}", [f"{it.name}={it.number}" for it in enum.value]
    for message in messages:
        name = f"{scope}.{message.name}"
        yield name, [describe_field(message, it) for it in message.field]
        yield from describe_types(name, message.nested_type, message.enum_type)


def describe(files):
    """The members of each message, enum and service, by its full name."""
    schema = {}
    for file in files:
        schema.update(describe_types(file.package, file.message_type, file.enum_type))
        for service in file.service:
            schema[f"{file.package}.{service.name}"] = [
                f"{it.name}={'stream:' * it.client_streaming}{short(it.input_type)}:"
                f"{'stream:' * it.server_streaming}{short(it.output_type)}" for it in service.method]
    return schema


def compile_protos():
    with tempfile.NamedTemporaryFile() as output:
        subprocess.run(["protoc", f"-I{ROOT}", f"--descriptor_set_out={output.name}",
                        *ROOT.glob("core/wire/**/*.proto")], check=True)
        return descriptor_pb2.FileDescriptorSet.FromString(output.read()).file


def lost_members(schema):
    released = (line.split() for line in GOLDEN.read_text().splitlines())
    return [f"{name} {it}" for name, *members in released for it in members if it not in schema.get(name, ())]


class Schema(unittest.TestCase):
    maxDiff = None

    def test_released_members_are_unchanged(self):
        schema = describe(compile_protos())
        self.assertEqual([], lost_members(schema))
        if "PAWL_REWRITE" in os.environ:
            GOLDEN.write_text("".join(" ".join([name, *members]) + "\n" for name, members in sorted(schema.items())))

    def test_a_changed_number_is_found_and_a_new_field_is_not(self):
        files = compile_protos()
        (row,) = (it for file in files for it in file.message_type if it.name == "VersionRow")
        row.field.add(name="added", number=1000, type=Field.TYPE_BOOL)
        row.field[0].number = 1001
        self.assertEqual(["pawl.wire.commit_proto.VersionRow space=1:bytes"], lost_members(describe(files)))


if __name__ == "__main__":
    unittest.main()
