"""Lints the example workflows, and runs their commands on the tutorial's node and on Redis."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree

import yaml
from support import ROOT, TARBALL, output, require

EXAMPLES = ROOT / "sim/examples/github"
WORKFLOW = EXAMPLES / "nodes.yml"


class Workflow(unittest.TestCase):
    def test_lint(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        output("git", "init", "-q", work)
        for name, place in ("nodes", "workflows"), ("servers", "workflows"), ("action", "actions/pawl-sim"):
            (work / ".github" / place).mkdir(parents=True, exist_ok=True)
            shutil.copy(EXAMPLES / f"{name}.yml", work / ".github" / place)
        output("actionlint", *work.glob(".github/workflows/*"))

    def test_the_action_finds_the_bug_of_a_server(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        output("tar", "-xzf", TARBALL, "-C", work, "--strip-components=1")
        steps = yaml.safe_load((EXAMPLES / "action.yml").read_text())["runs"]["steps"]
        steps += yaml.safe_load((EXAMPLES / "servers.yml").read_text())["jobs"]["verdict"]["steps"]
        commands = {step.get("name"): step.get("run") for step in steps} | {"Init": "pawl-sim init -- redis-server"}
        variables = {"SCENARIO": "redis-server.textproto", "RUNS": "8", "ROUND": "1", "OPTIONS": "--holds 0",
                     "PATH": f"{work}/bin:/usr/bin", "HOME": work}

        def run(name, **more):
            return subprocess.call(["bash", "-eo", "pipefail", "-c", commands[name]], cwd=work,
                                   env=variables | more, stdout=subprocess.DEVNULL)

        self.assertEqual([0, 0, 0, 1], [run("Init"), run("Simulate", SHARD="1/2"), run("Simulate", SHARD="2/2"),
                                        run("Merge")])
        self.assertTrue(xml.etree.ElementTree.parse(work / "results.xml").findall(".//failure"))
        self.assertIn("timeline.html", (work / "campaign.html").read_text())
        self.assertEqual(1, run("Simulate", SHARD="1/1"))
        self.assertEqual(65, run("Simulate", SHARD="1/2", SCENARIO="campaign.html"))

    def test_only_containers_get_their_prerequisites(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        steps = yaml.safe_load((EXAMPLES / "action.yml").read_text())["runs"]["steps"]
        script = next(step["run"] for step in steps if step["name"] == "Install what containers need")
        # This sudo changes nothing, but apt must know the packages.
        (work / "sudo").write_text('#!/bin/sh\necho "$*" >> log\n[ "$2" != install ] || exec "$@" --simulate\n')
        (work / "sudo").chmod(0o755)
        needed = ["apt-get update", "apt-get install -y skopeo umoci",
                  "sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0"]
        for scenario, commands in (('compose: "compose.yaml"', needed), ('server { image: "redis" }', needed),
                                   ('server { command: "redis-server" }  # image: "redis"', [])):
            with self.subTest(scenario):
                for name, text in ("scenario", scenario), ("log", ""), ("variables", ""):
                    (work / name).write_text(text)
                subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=work, check=True, capture_output=True,
                               env={"PATH": f"{work}:/usr/bin", "SCENARIO": "scenario", "GITHUB_ENV": "variables"})
                self.assertEqual(commands, (work / "log").read_text().splitlines())
                self.assertEqual(bool(commands), "unshare -Ur" in (work / "variables").read_text())

    def test_the_cache_keeps_unreadable_files_without_root(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        steps = yaml.safe_load((EXAMPLES / "action.yml").read_text())["runs"]["steps"]
        pack, unpack = (next(step["run"] for step in steps if step["name"] == f"{verb} the cache")
                        for verb in ("Pack", "Unpack"))
        user = {"user": "nobody", "group": "nogroup", "extra_groups": []} if os.getuid() == 0 else {}
        if user:
            shutil.chown(home, "nobody")
        shadow = home / ".cache/pawl-sim/shadow"
        for script in unpack, f"echo x > {shadow}; chmod 0 {shadow}", pack, f"rm -f {shadow}", unpack:
            subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=home, check=True, **user,
                           env={"PATH": "/usr/bin", "HOME": home, "PAWL_AS_OWNER": "unshare -Ur"})
        self.assertEqual((0, 2), (shadow.stat().st_mode & 0o777, shadow.stat().st_size))

    def test_commands_find_the_bug_and_keep_the_evidence(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        output("tar", "-xzf", TARBALL, "-C", work, "--strip-components=1")
        shutil.copy(work / "share/pawl/examples/nodes/kv.py", work / "node.py")
        workflow = yaml.safe_load(WORKFLOW.read_text())
        commands = {step.get("name"): step.get("run") for job in workflow["jobs"].values() for step in job["steps"]}
        variables = workflow["env"] | {"RUNS": "8", "ROUND": "1", "PATH": f"{work}/bin:/usr/bin", "HOME": work}

        def run(name, **more):
            return subprocess.call(["bash", "-eo", "pipefail", "-c", commands[name]], cwd=work,
                                   env=variables | more, stdout=subprocess.DEVNULL)

        for shard in workflow["jobs"]["shard"]["strategy"]["matrix"]["shard"]:
            self.assertEqual(run("Simulate", SHARD=str(shard)), 0)
        self.assertEqual(run("Merge"), 1)
        self.assertTrue(xml.etree.ElementTree.parse(work / "results.xml").findall(".//failure"))
        self.assertTrue(list(work.glob("pawl-failures/*/timeline.html")))
        self.assertNotEqual(run("Simulate", SHARD="1", NODE=os.devnull), 0)


if __name__ == "__main__":
    require("actionlint")
    unittest.main()
