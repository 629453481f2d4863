#!/usr/bin/env python3
"""ci/lay-out replaces a program only by one that makes the same runs. Scripts stand in for BOLT and for the simulator."""

import pathlib
import subprocess
import tempfile
import unittest

LAY_OUT = pathlib.Path(__file__).resolve().parents[2] / "ci" / "lay-out"
COPIES = 'cp "$1" "$3"; echo "# rewritten" >>"$3"'


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


class LayOut(unittest.TestCase):
    def lay_out(self, bolt, simulator="echo 900 cafe"):
        """Whether the program was replaced, and what was said."""
        with tempfile.TemporaryDirectory(prefix="lay out ") as name:
            folder = pathlib.Path(name)
            (folder / "one.textproto").touch()
            script(folder / "merge-fdata", "")
            program = script(folder / "pawl-sim", simulator)
            linked = program.read_text()
            done = subprocess.run([LAY_OUT, script(folder / "bolt", bolt), program, folder], capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual([it.name for it in folder.glob("pawl-sim.*")], ["pawl-sim.plain"])
            self.assertEqual((folder / "pawl-sim.plain").read_text(), linked)
            return program.read_text() != linked, done.stderr

    def assert_left(self, outcome, why):
        self.assertFalse(outcome[0])
        self.assertIn(why, outcome[1])

    def test_the_same_runs_take_its_place_without_a_word(self):
        self.assertEqual(self.lay_out(COPIES), (True, ""))

    def test_a_violation_is_a_run_like_any_other(self):
        self.assertEqual(self.lay_out(COPIES, "echo 900 cafe; exit 1"), (True, ""))

    def test_other_runs_do_not(self):
        spoils = f'{COPIES}; [ "$4" = -instrument ] || sed -i s/cafe/dead/ "$3"'
        self.assert_left(self.lay_out(spoils), "makes other runs")

    def test_nor_does_a_program_that_dies_at_its_end(self):
        spoils = f'{COPIES}; [ "$4" = -instrument ] || echo \'kill -SEGV $$\' >>"$3"'
        self.assert_left(self.lay_out(spoils), "makes other runs")

    def test_a_simulator_with_a_bug_is_still_built(self):
        self.assert_left(self.lay_out(COPIES, "kill -ABRT $$"), "did not end well")

    def test_and_so_is_one_that_bolt_does_not_understand(self):
        self.assert_left(self.lay_out("echo BOLT-ERROR: no; exit 1"), "BOLT-ERROR: no")


if __name__ == "__main__":
    unittest.main()
