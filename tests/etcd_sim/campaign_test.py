"""Runs the etcd adapter in the swarm scenario. Usage: campaign_test.py PAWL_ETCD_SIM"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

PROGRAM = sys.argv.pop(1)
SCENARIO = pathlib.Path(__file__).resolve().parents[2] / "scenarios/everything.textproto"


class Campaign(unittest.TestCase):
    def test_is_clean_and_reaches_every_etcd_coverage_point(self):
        with tempfile.TemporaryDirectory() as folder:
            table = pathlib.Path(folder) / "marks.tsv"
            done = subprocess.run([PROGRAM, "run", SCENARIO, "--runs", "120", "--no-evidence", "--marks-out", table],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout)
            rows = [line.split("\t") for line in table.read_text().splitlines() if line.startswith("etcd.")]
        self.assertTrue(rows)
        self.assertEqual([name for name, runs, _ in rows if runs == "0"], [])


if __name__ == "__main__":
    unittest.main()
