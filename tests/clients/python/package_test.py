"""Builds the wheel, installs it in an empty project, and runs the guide and api_cases.py there. Usage: BIN"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "real" / "clients"))

from fixture import ROOT, ClusterTest, nodes  # noqa: E402

# Another interpreter tests other releases of grpcio and protobuf.
PYTHON = os.environ.get("PAWL_CLIENT_PYTHON", sys.executable)


class PackageTest(ClusterTest):
    def run_in(self, directory, *command):
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=200)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn("Traceback", done.stderr)

    def install(self):
        checkout, project = self.directory(), self.directory()
        for part in ("core/wire", "real/clients/python"):
            shutil.copytree(ROOT / part, checkout / part, ignore=shutil.ignore_patterns("build", "*.egg-info"))
        pip = sys.executable, "-m", "pip"
        self.run_in(checkout, *pip, "wheel", "--no-index", "--no-deps", "--no-build-isolation", "real/clients/python")
        [wheel] = checkout.glob("pawl_client-*-py3-none-any.whl")
        self.run_in(project, *pip, "install", "--no-index", "--no-deps", "--target", project, wheel)
        self.assertTrue((project / "pawl/py.typed").exists())
        return project

    def test_installed_wheel(self):
        project = self.install()
        endpoint = self.start(1).endpoints
        with self.subTest("guide"):
            examples = re.findall(r"```python\n(.*?)```", (ROOT / "docs/clients/python.md").read_text(), re.DOTALL)
            self.assertTrue(examples)
            (project / "guide.py").write_text("\n".join(examples).replace("localhost:7420", endpoint))
            self.run_in(project, PYTHON, "guide.py")
        with self.subTest("API"):
            cases = shutil.copy(HERE / "api_cases.py", project)
            self.run_in(project, PYTHON, cases, endpoint, str(nodes.free_ports(1)[0]))


if __name__ == "__main__":
    unittest.main()
