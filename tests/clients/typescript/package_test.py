"""Installs the npm package in an empty project and runs the guide there, then runs api_test.ts. Needs PAWL_BIN."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PACKAGE = ROOT / "real/clients/typescript"
GUIDES = pathlib.Path(os.environ.get("PAWL_GUIDES", ROOT / "docs/clients"))

from cluster import nodes  # noqa: E402


def run(*command, cwd=None):
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        raise AssertionError(f"{command} failed:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def manifest(directory):
    return json.loads((directory / "package.json").read_text())


class Installed(unittest.TestCase):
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

    def project(self, name):
        project = self.directory / name
        project.mkdir()
        (project / "package.json").write_text('{"type": "module"}')
        return project


class Package(Installed):
    def test_guide_runs_in_an_empty_project(self):
        project = self.project("project")
        # Some releases of npm run the script `prepare` despite --ignore-scripts, and other tests use this build.
        copy = self.directory / "built"
        shutil.copytree(self.built / "dist", copy / "dist")
        (copy / "package.json").write_text(json.dumps(manifest(PACKAGE) | {"scripts": {}}))
        archive = run("npm", "pack", "--pack-destination", project, cwd=copy)
        run("npm", "install", "--prefer-offline", "--no-audit", "--ignore-scripts", f"./{archive}", cwd=project)

        guide = (GUIDES / "typescript.md").read_text(encoding="utf-8")
        source = "".join(re.findall(r"^```ts\n(.*?)^```", guide, re.M | re.S))
        self.assertIn("127.0.0.1:7420", source)
        (project / "guide.ts").write_text(source.replace("127.0.0.1:7420", self.endpoint))
        run(self.built / "node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--target", "es2022", "--lib", "es2022",
            "--module", "node16", "guide.ts", cwd=project)
        printed = run("node", "guide.js", cwd=project).splitlines()
        self.assertEqual(printed, re.findall(r"console\.log\(.*; // (.*)", source))

    def test_both_manifests_agree(self):
        for field in "name", "version", "type", "engines", "dependencies":
            self.assertEqual(manifest(ROOT)[field], manifest(PACKAGE)[field])

    def test_api(self):
        report = run("node", "--test-reporter=tap", self.built / "test/out/api_test.js", self.endpoint)
        self.assertIn("# fail 0", report)


class Git(Installed):
    """Each install builds the package."""

    def check_install(self, name, directory, *root_files):
        repository, project = self.directory / name, self.project(f"{name}-project")
        shutil.copytree(PACKAGE, repository / directory, ignore=shutil.ignore_patterns("node_modules"))
        for file in root_files:
            shutil.copy(ROOT / file, repository)
        for command in "init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm copy":
            run("git", *command.split(), cwd=repository)
        run("npm", "install", "--prefer-offline", "--no-audit", f"git+{repository.as_uri()}", cwd=project)
        (project / "main.js").write_text(f"""
            import {{ PawlClient }} from "pawl-client";
            const pawl = new PawlClient({{ endpoints: ["{self.endpoint}"], timeoutMs: 60_000 }});
            console.log(await pawl.sequences.next("{name}", {{ create: true }}));
            await pawl.close();""")
        self.assertEqual(run("node", "main.js", cwd=project), "1n")

    def test_whole_repository(self):
        self.check_install("whole", "real/clients/typescript", "package.json", ".gitignore")

    def test_copy_of_the_directory(self):
        self.check_install("copy", ".")


if __name__ == "__main__":
    unittest.main()
