"""Installs a copy of the package in an empty project, and runs the guide, gunicorn and the cases there. Usage: BIN"""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import unittest
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "real" / "clients"))

from fixture import ROOT, ClusterTest, nodes  # noqa: E402

# Another interpreter tests other releases of grpcio and protobuf.
PYTHON = os.environ.get("PAWL_CLIENT_PYTHON", sys.executable)
GUIDES = pathlib.Path(os.environ.get("PAWL_GUIDES", ROOT / "docs/clients"))


class PackageTest(ClusterTest):
    def run_in(self, directory, *command):
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=200)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn("Traceback", done.stderr)

    def install(self, from_git=False):
        checkout, project = self.directory(), self.directory()
        source = shutil.copytree(ROOT / "real/clients/python", checkout / "real/clients/python",
                                 ignore=shutil.ignore_patterns("build", "*.egg-info"))
        if from_git:
            for command in "init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm copy":
                self.run_in(checkout, "git", *command.split())
            source = f"git+{checkout.as_uri()}#subdirectory=real/clients/python"
        self.run_in(project, sys.executable, "-m", "pip", "install", "--no-index", "--no-deps", "--no-build-isolation",
                    "--target", project, source)
        self.assertTrue((project / "pawl/py.typed").exists())
        return project

    def test_git_install_runs_under_gunicorn(self):
        project = self.install(from_git=True)
        shutil.copy(HERE / "web_app.py", project)
        listener = self.enterContext(socket.create_server((nodes.LOOPBACK, nodes.free_ports(1)[0])))
        server = nodes.start(
            [PYTHON, "-m", "gunicorn", "--preload", "--workers", "2", "--max-requests", "3", "--timeout", "90",
             "--bind", f"fd://{listener.fileno()}", "web_app:application"], cwd=project, pass_fds=[listener.fileno()],
            env=os.environ | {"PAWL_ENDPOINTS": self.start(1).endpoints, "HOME": str(project)})
        self.addCleanup(server.wait)
        self.addCleanup(server.terminate)
        http = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = "http://{}:{}/".format(*listener.getsockname())
        # A worker is replaced after three requests, so later ones are forked from a master whose watch has resumed.
        self.assertEqual([int(http.open(url, timeout=90).read()) for _ in range(10)], list(range(1, 11)))

    def test_installed_wheel(self):
        project = self.install()
        endpoint = self.start(1).endpoints
        with self.subTest("guide"):
            examples = re.findall(r"```python\n(.*?)```", (GUIDES / "python.md").read_text(), re.DOTALL)
            self.assertTrue(examples)
            (project / "guide.py").write_text("\n".join(examples).replace("localhost:7420", endpoint))
            self.run_in(project, PYTHON, "guide.py")
        with self.subTest("API"):
            cases = shutil.copy(HERE / "api_cases.py", project)
            self.run_in(project, PYTHON, cases, endpoint, str(nodes.free_ports(1)[0]))
        with self.subTest("fork"):
            self.run_in(project, PYTHON, shutil.copy(HERE / "fork_cases.py", project), endpoint)
        with self.subTest("gevent, freezegun and signals"):
            self.run_in(project, PYTHON, shutil.copy(HERE / "patched_cases.py", project), endpoint)


if __name__ == "__main__":
    unittest.main()
