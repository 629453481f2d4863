// Generates src/gen from the API's .proto files, and copies the license. PAWL_SOURCE overrides the repository root.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

const root = process.env.PAWL_SOURCE ?? "../../..";
const files = new Set(["core/wire/transactions.proto"]);
for (const file of files) {
  const source = readFileSync(join(root, file), "utf8");
  for (const [, imported] of source.matchAll(/^import (?:public )?"(core\/.*)";/gm)) files.add(imported);
}
for (const output of ["src/gen", "dist"]) rmSync(output, { recursive: true, force: true });
mkdirSync("src/gen");
execFileSync("protoc", ["-I", root, "--es_out=target=ts,import_extension=js:src/gen", ...files], { stdio: "inherit" });
copyFileSync(join(root, "LICENSE"), "LICENSE");
