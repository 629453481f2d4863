"""Installs the npm package in an empty project and runs the guide there, then runs api_test.ts. Needs PAWL_BIN."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.insert(0, str(ROOT / "ci"))

from cluster import nodes  # noqa: E402


def run(*command, cwd=None):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        raise AssertionError(f"{command} failed:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.built = pathlib.Path(run(HERE / "prepare"))
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        binaries = pathlib.Path(os.environ["PAWL_BIN"])
        cluster = nodes.Cluster(binaries / "pawld", binaries / "pawl", cls.directory, 1)
        cls.addClassCleanup(cluster.kill)
        cluster.start()
        cluster.leader(60)
        cls.endpoint = cluster.endpoints

    def test_guide_runs_in_an_empty_project(self):
        project = self.directory / "project"
        project.mkdir()
        (project / "package.json").write_text('{"type": "module"}')
        archive = run("npm", "pack", "--ignore-scripts", "--pack-destination", project, cwd=self.built)
        run("npm", "install", "--prefer-offline", "--no-audit", "--ignore-scripts", f"./{archive}", cwd=project)

        guide = (ROOT / "docs/clients/typescript.md").read_text(encoding="utf-8")
        source = "".join(re.findall(r"^```ts\n(.*?)^```", guide, re.M | re.S))
        self.assertIn("127.0.0.1:7420", source)
        (project / "guide.ts").write_text(source.replace("127.0.0.1:7420", self.endpoint))
        run(self.built / "node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--target", "es2022", "--lib", "es2022",
            "--module", "node16", "guide.ts", cwd=project)
        printed = run("node", "guide.js", cwd=project).splitlines()
        self.assertEqual(printed, re.findall(r"console\.log\(.*; // (.*)", source))

    def test_api(self):
        report = run("node", "--test-reporter=tap", self.built / "test/out/api_test.js", self.endpoint)
        self.assertIn("# fail 0", report)


if __name__ == "__main__":
    unittest.main()
