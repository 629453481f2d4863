"""The scenarios for servers that Debian has pass and repeat. Usage: popular_servers_test.py PAWL_SIM [TEST...]"""

import shutil
import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, SimTest, main  # noqa: E402


class Popular(SimTest):
    def setUp(self):
        super().setUp()
        shutil.copytree(EXAMPLES / "servers/popular", self.directory, dirs_exist_ok=True)
        self.environment["PATH"] = "/usr/bin:/bin:/usr/sbin"

    def test_they_pass_and_repeat(self):
        for name in ("postgresql", "mariadb", "nginx", "haproxy-gunicorn"):
            with self.subTest(name):
                self.sim(f"run {name}.textproto --rerun-every 1 --step-timeout 60", says=" 0 violations, 0 unknown")

    def test_postgresql_loses_a_commit_without_fsync(self):
        scenario = self.directory / "postgresql.textproto"
        # Without fsync a power cut also empties the lock files, and could take the table itself.
        start = "rm -f pg/postmaster.pid /tmp/.s.*; exec sh postgresql.sh -c fsync=off"
        text = scenario.read_text().replace("exec sh postgresql.sh", start).replace("KILL_PROCESS", "CRASH")
        scenario.write_text(text.replace("as n' postgres", r"as n' -c \"copy t to program 'cat; sync'\" postgres"))
        self.fails("postgresql.textproto --runs 10 --step-timeout 60", (), "the counter went from")


if __name__ == "__main__":
    main()
