"""Runs the guide's examples in an empty project with a copy of the module, and the Go tests in api/.

Usage: package_test.py BIN
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

BIN = pathlib.Path(sys.argv.pop(1)).resolve()
HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]

from cluster import nodes  # noqa: E402


class Package(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-go-")))

    def go(self, directory, *words, **variables):
        done = subprocess.run([HERE / "sdk", *words], cwd=directory, env=os.environ | variables, capture_output=True,
                              text=True, timeout=500)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start_node(self):
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory, 1)
        self.addCleanup(cluster.kill)
        cluster.nodes[0].serve_rest()
        cluster.start()
        return cluster.nodes[0].rest

    def test_guide(self):
        guide, app = (ROOT / "docs/clients/go.md").read_text(), self.directory / "app"
        shutil.copytree(ROOT / "real/clients/go", app / "third_party/pawl")
        first, *later = re.findall(r"```go\n(.*?)```", guide, re.DOTALL)
        program = first.removesuffix("}\n") + "".join(later) + "}\n"
        program = program.replace("import (", 'import ("errors"; "time"').replace("127.0.0.1:7424", self.start_node())
        (app / "main.go").write_text(first)
        self.go(app, "mod", "init", "app")
        self.go(app, *re.search(r"^go (mod edit .*)", guide, re.MULTILINE)[1].split())
        self.go(app, "mod", "tidy")
        self.go(app, "vet")
        (app / "main.go").write_text(program)
        self.assertEqual(self.go(app, "run", ".").splitlines(), re.findall(r"fmt\.Println.* // (.*)", program))

    def test_api(self):
        self.go(HERE, "test", "-count=1", "-vet=off", "./api", PAWL_REST=self.start_node())

    def test_every_error_code_has_a_constant(self):
        enum = re.search(r"enum ErrorCode \{(.*?)\}", (ROOT / "core/wire/error.proto").read_text(), re.DOTALL)[1]
        constants = re.findall(r'Code = "(\w+)"', (ROOT / "real/clients/go/errors.go").read_text())
        self.assertEqual(set(constants) ^ set(re.findall(r"(\w+) = [1-9]", enum)),
                         {"UNREACHABLE", "CANCELLED", "CLOSED", "LOCK_LOST"})


if __name__ == "__main__":
    unittest.main()
