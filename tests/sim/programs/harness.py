"""Runs pawl-sim on external nodes, each test in a directory of its own."""

import os
import pathlib
import platform
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "sim/examples"
READY_SCENARIOS = [path for folder in ("servers", "clusters", "applications")
                   for path in sorted(EXAMPLES.glob(f"{folder}/*.textproto"))]
SHIPPED_CLIENTS = HERE.parents[2] / "sim/programs/clients/shipped"
SIM = os.path.abspath(sys.argv[1])
COMPILED_CLIENTS = pathlib.Path(SIM).parents[1] / "clients"
PYTHON = [sys.executable, "-S"]
NODE = [*PYTHON, str(HERE / "node.py")]


def ready_scenario(name):
    """The scenario that `init NAME` copies."""
    return next(path for path in READY_SCENARIOS if path.stem == name)


class SimTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.scratch = self.directory / "scratch"
        self.scratch.mkdir()
        self.environment = {**os.environ, "TMPDIR": str(self.scratch), "PAWL_SIM_CHECK_NAMES": "1",
                            "PAWL_SIM_CACHE": ""}

    def sim(self, arguments, command=(), code=0, says="", one_seed=True, **options):
        """Checks the exit code and the output, and returns the output. With `one_seed`, a bare `run` makes one run."""
        words = shlex.split(arguments)
        if one_seed and words[0] == "run" and not {"--runs", "--seed", "--seconds"} & set(words):
            words[1:1] = "--runs", "1"
        # Tests run side by side.
        if words[0] in ("run", "minimize", "cause") and "--jobs" not in words:
            words[1:1] = "--jobs", "1"
        result = subprocess.run([SIM, *words, *(["--", *command] if command else [])], text=True,
                                cwd=self.directory, env=self.environment, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, timeout=3000, **options)
        output = re.sub(r".*warning: this system refuses to turn off address.*\n", "", result.stdout)
        # The lines of progress depend on the speed of the machine.
        output = re.sub(r"(?m)^  \d+ of \d+ (runs after \d+ )?s: .*\n", "", output)
        output = re.sub(r"(?m)^  \d+ % of the budget used.*\n", "", output)
        # So does the place of the line about a failed seed.
        self.failed_at_once = re.findall(r"(?m)^  seed (\d+) has failed; it is repeated", output)
        output = re.sub(r"(?m)^  \w+ \d+ has failed; it is repeated.*\n", "", output)
        self.assertEqual(code, result.returncode, output[-3000:])
        self.assertRegex(output, says or ".")
        self.assertEqual([], list(self.scratch.iterdir()))
        return output

    def passes(self, flags, command):
        return self.sim(f"run --no-evidence --rerun-every 0 {flags}", command, 0, " 0 violations, 0 unknown")

    def fails(self, flags, command, says):
        return self.sim(f"run --no-evidence --stop --oracles-off deterministic {flags}", command, 1, says)


def main():
    if platform.machine() != "x86_64":
        print("skipped: external nodes need x86-64")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
