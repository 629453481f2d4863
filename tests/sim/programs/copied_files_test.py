"""No fault takes away the files that a scenario gives to a host. Usage: copied_files_test.py PAWL_SIM [TEST...]"""

import json
import re
import sys

sys.dont_write_bytecode = True

from harness import main  # noqa: E402
from servers_test import ServerTest, python  # noqa: E402

SERVER = """use Socket;
socket(L, PF_INET, SOCK_STREAM, 0); setsockopt(L, SOL_SOCKET, SO_REUSEADDR, 1);
bind(L, sockaddr_in(80, INADDR_ANY)) or die; listen(L, 9);
syswrite(C, "ok"), close(C) while accept(C, L);
"""
DRIVER = """use Socket;
while (1) {
  socket(S, PF_INET, SOCK_STREAM, 0);
  setsockopt(S, SOL_SOCKET, $_, pack("qq", 0, 200000)) for SO_SNDTIMEO, SO_RCVTIMEO;
  sysread(S, $_, 2) if connect(S, sockaddr_in(80, inet_aton("db1")));
  close(S); select(undef, undef, undef, 0.2);
}
"""
# It ends at once, which is a violation, if anything is missing.
START = 'test "$(cat conf/name)" = "$HOST" && test -d /var/lib/db && exec perl server.pl'
OFTEN = "every_ms { min: 50 max: 300 } lasts_ms { min: 10 max: 50 }"
LATE_CUT = "fault { kind: CRASH every_ms { min: 900 max: 1200 } lasts_ms { min: 10 max: 50 } }"
# Each of these strikes while the copy is on its way to the disk.
FAULTS = {
    "power cut": f"fault {{ kind: CRASH {OFTEN} }}",
    "kill": f"fault {{ kind: KILL_PROCESS {OFTEN} }} {LATE_CUT}",
    "kill at a sync": f'fault {{ kind: KILL_PROCESS aim_at: "sync" {OFTEN} }} {LATE_CUT}',
    "failed disk": f"fault {{ kind: FAILED_DISK every_ms {{ min: 50 max: 300 }} }} {LATE_CUT}",
    "hung disk": f"fault {{ kind: HUNG_DISK every_ms {{ min: 50 max: 300 }} }} {LATE_CUT}",
}
NODE_FAULTS = {**FAULTS, "power cut on a new disk": f"fault {{ kind: LOST_FOLDER {OFTEN} }} {FAULTS['power cut']}"}
SLOW_DISK = "disk { sync_us { min: 400000 max: 800000 } }"
NODE = r"""$| = 1; -d $ARGV[0] or die "my directory is gone";
while (<STDIN>) {
  s/"(src|dest)"/$1 eq "src" ? '"dest"' : '"src"'/ge; s/"type": ?"(\w+)"/"type":"$1_ok"/; s/"msg_id"/"in_reply_to"/;
  print;
}
"""
DRIVER_BLOCK = 'driver { command: "exec perl driver.pl" files: "driver.pl" endless: true }'
# How `prepare` or the server's command treats the copy `data`, and whether corruption then strikes it.
CHANGES = (("cat data", False), ("chmod 600 data", False), ("echo more >> data", True), ("truncate -s 9 data", True),
           (python("import mmap, os; mmap.mmap(os.open('data', os.O_RDWR), 0)[0] = 0"), True))


class CopiedFiles(ServerTest):
    def setUp(self):
        super().setUp()
        (self.directory / "server.pl").write_text(SERVER)
        (self.directory / "driver.pl").write_text(DRIVER)

    def test_the_files_of_servers(self):
        (self.directory / "conf").mkdir()
        (self.directory / "conf/name").write_text("$HOST")
        for name, faults in FAULTS.items():
            for rules in "posix", "ext4":
                with self.subTest(name, rules=rules):
                    self.scenario(
                        f'server {{ hosts: ["db1", "db2", "db3"] command: {json.dumps(START)} files: "server.pl" '
                        'templates: "conf" directories: "/var/lib/db" }',
                        DRIVER_BLOCK,
                        f'file_system: "{rules}"', SLOW_DISK, faults, faults_ms=2500)
                    self.passes("s.textproto --runs 6", ())

    def test_corruption_strikes_only_what_a_program_has_changed(self):
        (self.directory / "data").write_text("a first record\n")
        self.environment["PAWL_SIM_CACHE"] = str(self.directory / "cache")
        for change, is_struck in CHANGES:
            for prepare, start in (change, "true"), ("", change):
                with self.subTest(prepare=prepare, start=start):
                    trace = self.replay(
                        f'server {{ hosts: "db1" files: ["server.pl", "data"] prepare: {json.dumps(prepare)} '
                        f'command: {json.dumps(f"{start}; exec perl server.pl")} }}', DRIVER_BLOCK,
                        FAULTS["power cut"], "disk { damage_permille: 1000 }", warmup_ms=300)
                    self.assertEqual({"data"} if is_struck else set(),
                                     set(re.findall(r"corruption: the sector at byte \d+ of (?:\S*/)?(\S+)", trace)))

    def test_the_directories_of_nodes(self):
        (self.directory / "node.pl").write_text(NODE)
        (self.directory / "var/lib/state").mkdir(parents=True)
        for name, faults in NODE_FAULTS.items():
            with self.subTest(name):
                self.scenario("nodes: 3", SLOW_DISK, faults, faults_ms=2500)
                self.passes("s.textproto -w echo --runs 6", ["perl", "node.pl", "var/lib/state"])


if __name__ == "__main__":
    main()
