"""`--nemesis all` on raft_node.cc: the correct node passes, and its planted bugs are found.

Usage: raft_campaign.py PAWL_SIM [TEST...]. It prints the cost of finding each bug."""

import json
import os
import resource
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import SIM, SimTest, main  # noqa: E402

RAFT = os.path.join(os.path.dirname(SIM), "raft-node")
FLAGS = "run --workload lin-kv --nemesis all --no-evidence"
CPU_SECONDS_MAX = 60
# About a CPU minute. A budget in seeds does not depend on the machine's speed.
SEEDS_MAX = 170
FOUND_MIN = 9


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Raft(SimTest):
    def test_the_correct_node_passes(self):
        print(self.sim(f"{FLAGS} --runs 500", [RAFT], 0, "500 runs, 0 violations, 0 unknown"))

    def test_planted_bugs_are_found(self):
        bugs = subprocess.run([RAFT, "--list"], capture_output=True, text=True, check=True).stdout.split()
        found, in_time = [], []
        for bug in bugs:
            before = cpu_seconds()
            command = [SIM, *FLAGS.split(), "--stop", "--runs", str(SEEDS_MAX), "--json", "-", "--", RAFT, bug]
            result = subprocess.run(command, capture_output=True, text=True, env=self.environment, cwd=self.directory)
            campaign = json.loads(result.stdout)["campaigns"][0]
            spent = max(cpu_seconds() - before, campaign["processor_s"])
            oracle = next((run["oracle"] for run in campaign["bad_runs"] if "oracle" in run), None)
            self.assertNotEqual("deterministic", oracle)
            found += [bug] * bool(oracle)
            in_time += [bug] * (bool(oracle) and spent <= CPU_SECONDS_MAX)
            print(f"{bug:24} {campaign['runs']:4} seeds {spent:5.1f} CPU s  {oracle or 'not found'}", flush=True)
        print(f"{len(in_time)} of {len(bugs)} found within {CPU_SECONDS_MAX} CPU seconds each")
        self.assertGreaterEqual(len(found), FOUND_MIN, found)


if __name__ == "__main__":
    main()
