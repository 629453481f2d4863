"""Packs a copy of the library, and runs the guide's examples and ApiChecks.cs in an empty project, on REST and gRPC.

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

from cluster import nodes  # noqa: E402

NO_FEEDS = "<configuration><packageSources><clear /></packageSources></configuration>"


class Package(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-dotnet-")))

    def dotnet(self, *words, directory="."):
        # A shared package cache would supply an earlier build of the same version.
        environment = os.environ | {"NUGET_PACKAGES": str(self.directory / "packages")}
        done = subprocess.run([HERE / "sdk", *words], cwd=self.directory / directory, env=environment,
                              capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def start_node(self, directory, tls):
        directory.mkdir(exist_ok=True)
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, 1)
        self.addCleanup(cluster.kill)
        cluster.nodes[0].serve_rest()
        if tls:
            cluster.use_tls()
        cluster.start()
        return cluster.nodes[0]

    def test_guide_and_api(self):
        guide = (GUIDES / "dotnet.md").read_text()
        program = "".join(re.findall(r"```csharp\n(.*?)```", guide, re.DOTALL))
        program = re.sub(r'"http(s?)://[^"]+"', lambda url: "args[1]" if url[1] else "args[0]", program)
        program = program.replace("Client(args[0])", 'Client(args[0], new() { UseGrpc = args[2] == "grpc" })')
        program = program.replace("CaFile =", 'UseGrpc = args[2] == "grpc", CaFile =')
        expected = re.findall(r"Console\.WriteLine.*;  // (.*)", program)
        self.assertTrue(expected)

        feed, app = self.directory / "feed", self.directory / "app"
        (self.directory / "nuget.config").write_text(NO_FEEDS)
        self.dotnet("pack", shutil.copytree(ROOT / "real/clients/dotnet", self.directory / "copy"), "-o", feed)
        self.dotnet("new", "console", "-o", app, "--no-restore", "--no-update-check")
        version = re.search(r"--version (\S+)", (ROOT / "docs/clients/dotnet.md").read_text())[1]
        self.dotnet("add", app, "package", "Pawl.Client", "--version", version, "--source", feed)
        (app / "Program.cs").write_text(program + 'await ApiChecks.Run(args[0], args[2] == "grpc");\n')
        shutil.copy(HERE / "ApiChecks.cs", app)
        self.dotnet("build", app, "-o", "out", "-warnaserror")
        for port in "rest", "grpc":
            with self.subTest(port):
                secure = self.start_node(self.directory / port, tls=True)
                plain = self.start_node(self.directory / port / "plain", tls=False)
                printed = self.dotnet(self.directory / "out/app.dll", f"http://{getattr(plain, port)}",
                                      f"https://{getattr(secure, port)}", port, directory=port)
                self.assertEqual(printed.splitlines(), expected + ["API checks passed"])


if __name__ == "__main__":
    unittest.main()
