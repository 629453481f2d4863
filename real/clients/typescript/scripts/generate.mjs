// Generates src/gen from the API's descriptors. It calls the protoc plugin directly, so the build needs no protoc.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { CodeGeneratorRequestSchema, CodeGeneratorResponseSchema, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";

const { file: files } = fromBinary(FileDescriptorSetSchema, readFileSync("api.binpb"));
const request = create(CodeGeneratorRequestSchema, {
  protoFile: files,
  fileToGenerate: files.map(({ name }) => name).filter((name) => name.startsWith("core/")),
  parameter: "target=ts,import_extension=js",
});
const plugin = createRequire(import.meta.url).resolve("@bufbuild/protoc-gen-es/bin/protoc-gen-es");
const input = toBinary(CodeGeneratorRequestSchema, request);
const output = execFileSync(process.execPath, [plugin], { input, maxBuffer: Infinity });
const response = fromBinary(CodeGeneratorResponseSchema, output);
if (response.error) throw new Error(response.error);

for (const directory of ["src/gen", "dist"]) rmSync(directory, { recursive: true, force: true });
for (const { name, content } of response.file) {
  const path = join("src/gen", name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}
