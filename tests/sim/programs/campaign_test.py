"""Many seeds of the correct external nodes. Usage: campaign_test.py PAWL_SIM [TEST...]"""

import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, NODE, SimTest, main  # noqa: E402


class Campaigns(SimTest):
    def test_synced_data_survives(self):
        for node in (["log"], ["file"], ["sqlite", "delete"], ["sqlite", "wal"]):
            with self.subTest(node):
                self.sim("run -w lin-kv --node-count 1 --nemesis crash-all --time-limit 3 --runs 500 --jobs 2",
                         [*NODE, *node])

    def test_a_checksum_survives_corruption(self):
        self.sim("run -w lin-kv --node-count 1 --nemesis corrupt --time-limit 3 --runs 200 --jobs 2",
                 [*NODE, "checksum"])

    def test_committed_offsets_survive_crashes(self):
        for variant in ("", "last-commit-wins"):
            with self.subTest(variant):
                self.sim("run -w kafka --nemesis crash,pause --time-limit 3 --runs 50 --jobs 2",
                         [*NODE, "kafka", variant])

    def test_a_busy_loop_that_lets_time_creep_is_reported(self):
        self.sim("run -w echo --node-count 1 --step-timeout 60",
                 [*NODE, "echo", "while True: sum(range(30_000_000)); time.sleep(0.0002)"], 65, "look for a busy loop")

    def test_broadcast_survives_the_network(self):
        self.sim("run -w broadcast --nemesis partition,loss,duplicate,delay,pause --runs 100 --jobs 2",
                 ["node", str(EXAMPLES / "nodes/broadcast.js")])


if __name__ == "__main__":
    main()
