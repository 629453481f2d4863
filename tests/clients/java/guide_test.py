"""Runs the Java guide past a dead node and a lost response, and compiles all of Java's .proto files. Usage: BIN"""

import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

BIN = pathlib.Path(sys.argv.pop(1)).resolve()
HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from drivers import nodes, wait_until_healthy  # noqa: E402
from proxy import Fault, Network, Proxy  # noqa: E402


class Guide(unittest.TestCase):
    def test_program(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-java-")))
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, 1)
        self.addCleanup(cluster.kill)
        cluster.nodes[0].serve_rest()
        cluster.start()
        wait_until_healthy(cluster)
        [program] = re.findall(r"```java\n(.*?)```", (HERE.parents[2] / "docs/clients/java.md").read_text(), re.DOTALL)
        (directory / "Orders.java").write_text(program)

        proxy = self.enterContext(contextlib.closing(Proxy(Network(), [cluster.nodes[0].rest])))
        proxy.drop(Fault.CUT, after=1)
        urls = [f"http://{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}", f"http://{proxy.endpoints[0]}"]
        done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", directory / "Orders.java", *urls],
                              capture_output=True, text=True, timeout=200)
        self.assertEqual((done.returncode, done.stdout, proxy.dropped), (0, "1\n", 1), done.stderr)
        self.assertEqual(json.loads(cluster.ask("next-sequence", "orders").stdout)["value"], 2)
        self.assertEqual(cluster.ask("list-locks").stdout, "")


class Protos(unittest.TestCase):
    def test_all_compile(self):
        out, copy = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), BIN.parent / "java"
        files = [it.relative_to(copy) for it in copy.rglob("*.proto")]
        subprocess.run(["protoc", "-I.", f"--java_out={out}", *files], cwd=copy, check=True)
        subprocess.run(["javac", "-cp", "/usr/share/java/protobuf.jar", *out.rglob("*.java")], check=True)


if __name__ == "__main__":
    unittest.main()
