"""A cluster of nine names its limit, and takes a new member once one is removed."""

import support
from backup_test import BackupTest
from support import flag, set_flag, wait_for


class FullCluster(BackupTest):
    def test_the_limit_is_named_and_the_advice_works(self):
        cluster = self.started(9, "--groups", "1", "--election-ms", "2000")
        first = cluster.nodes[0]
        tenth = self.cluster(1).nodes[0]
        for name, value in ("--id", 10), ("--members", None), ("--join", flag(first, "--peer")):
            set_flag(tenth, name, value)
        tenth.start()
        for words in ("replace", 9, 10), ("add", 10):
            self.assertIn("at most 9 members: remove one first", self.pawl(first, "member", *words, status=1))
        wait_for(lambda: cluster.ask("health").returncode == 0, "a healthy cluster")
        self.pawl(first, "member", "remove", 9)
        self.assertIn("node 10 is a member and votes", self.pawl(first, "member", "add", 10))


if __name__ == "__main__":
    support.main()
