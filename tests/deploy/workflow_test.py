"""Lints the example workflow, and runs its commands on the tutorial's node."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree

import yaml
from support import ROOT, TARBALL, output, require

WORKFLOW = ROOT / "sim/external/examples/github-workflow.yml"


class Workflow(unittest.TestCase):
    def test_lint(self):
        output("actionlint", WORKFLOW)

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
