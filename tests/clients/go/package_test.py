"""Runs the guide's examples in empty projects that install the module in each way, and the Go tests in api/.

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
GUIDES = pathlib.Path(os.environ.get("PAWL_GUIDES", ROOT / "docs/clients"))
MODULE = (ROOT / "real/clients/go/go.mod").read_text().split()[1]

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

    def test_go_get_from_git(self):
        """Git may use only the file protocol."""
        guide = (ROOT / "docs/clients/go.md").read_text()
        checkout, app = self.directory / "pawl", self.directory / "app"
        shutil.copytree(ROOT / "real/clients/go", checkout / "real/clients/go")
        for command in "init -qb main", "add .", "-c user.name=test -c user.email=test@example.com commit -qm copy":
            subprocess.run(["git", *command.split()], cwd=checkout, check=True)
        app.mkdir()
        (self.directory / ".gitconfig").write_text('[protocol]\nallow = never\n[protocol "file"]\nallow = always\n')
        program = re.search(r"```go\n(.*?)```", guide, re.DOTALL)[1]
        self.assertIn(f'"{MODULE}"', program)
        (app / "main.go").write_text(program.replace("127.0.0.1:7424", self.start_node()))
        install = re.search(r"```sh\n(.*?)```", guide, re.DOTALL)[1].replace("file:///path/to/pawl", checkout.as_uri())
        variables = {"HOME": str(self.directory), "PATH": os.environ["PATH"],
                     "GOCACHE": self.go(app, "env", "GOCACHE").strip(), "GOFLAGS": "-modcacherw -buildvcs=false",
                     "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOMODCACHE": str(self.directory / "cache")}
        # Go also asks the module's domain whether a shorter path is a module. That request ends at a closed local port.
        variables["HTTPS_PROXY"] = variables["HTTP_PROXY"] = f"http://{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
        done = subprocess.run(["sh", "-ec", f"go mod init example.com/app\n{install}go run ."], cwd=app, env=variables,
                              capture_output=True, text=True, timeout=500)
        self.assertEqual((done.returncode, done.stdout), (0, "1\n"), done.stderr)
        self.assertNotIn("replace", (app / "go.mod").read_text())

    def test_guide(self):
        """With a copy under the name `pawl`."""
        guide, app = (GUIDES / "go.md").read_text().replace(f'"{MODULE}"', '"pawl"'), self.directory / "app"
        shutil.copytree(ROOT / "real/clients/go", app / "third_party/pawl")
        first, *later = re.findall(r"```go\n(.*?)```", guide, re.DOTALL)
        program = first.removesuffix("}\n") + "".join(later) + "}\n"
        program = program.replace("import (", 'import ("errors"; "time"').replace("127.0.0.1:7424", self.start_node())
        (app / "main.go").write_text(first)
        self.go(app, "mod", "init", "app")
        self.go(app, *re.search(r"go (mod edit [^`\n]*)", guide)[1].split())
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
