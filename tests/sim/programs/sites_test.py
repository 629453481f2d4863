"""Faults at the places where programs change their disks. Usage: sites_test.py PAWL_SIM [TEST...]"""

import json
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import NODE, SIM, main  # noqa: E402
from servers_test import KNOWN_BUGS, ServerTest  # noqa: E402

# It replaces the file `state`. Each argument leaves out one precaution.
TOOL = r"""
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
const char* bug = "";
int has(const char* name) { return strcmp(bug, name) == 0; }
__attribute__((noinline)) void flush(int file) { if (fsync(file) != 0 && !has("ignores-errors")) exit(1); }
__attribute__((noinline)) void save(const char* name) {
  const int file = open(name, O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (write(file, "new", 3) != 3 && !has("ignores-errors")) exit(has("segfaults") ? *(volatile int*)0 : 1);
  if (!has("no-fsync")) flush(file);
  close(file);
}
int main(int count, char** words) {
  if (count > 1) bug = words[1];
  save(has("in-place") ? "state" : "state.12.tmp");
  if (!has("in-place") && rename("state.12.tmp", "state") != 0) return 1;
  if (!has("no-directory-fsync")) flush(open(".", O_RDONLY));
  return 0;
}
"""
OLD_OR_NEW = 'case $(cat state) in new) ;; old) test -n "$PAWL_INTERRUPTED" ;; *) false ;; esac'
# It makes its data at its first start, repairs a file that a crash has left, and counts requests in a log.
SERVER = r"""
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
void put(const char* name) { int file = creat(name, 0644); write(file, "x", 1); fsync(file); close(file); }
int is_whole(const char* name) { struct stat status; return stat(name, &status) == 0 && status.st_size == 1; }
int main(int count, char** words) {
  const char* bug = count > 1 ? words[1] : "";
  if (access("repairing", F_OK) == 0 && !strcmp(bug, "recovery")) return puts("a repair was interrupted");
  if (access("format", F_OK) == 0 && !is_whole("format")) {
    if (!strcmp(bug, "start")) return puts("unknown format");
    put("repairing"), unlink("format"), unlink("repairing");
  }
  if (!is_whole("format")) put("format");
  int log = open("log", O_CREAT | O_WRONLY | O_APPEND, 0644), listener = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {AF_INET, htons(80)};
  bind(listener, (void*)&address, sizeof address), listen(listener, 9);
  for (int served = 1;; ++served) {
    int link = accept(listener, 0, 0);
    write(log, "x", 1);
    if (served % 20 == 0) put("rare");
    send(link, "ok\n", 3, MSG_NOSIGNAL), close(link);
  }
}
"""
REQUEST = "read -t 1 < /dev/tcp/db/80"
DRIVER = f"""driver {{ command: "exec bash -c 'while sleep 0.2; do {REQUEST}; done'" endless: true }}"""
BUSY_DRIVER = f"""driver {{ command: "exec bash -c 'while :; do {REQUEST}; done'" endless: true }}"""
CLEAN = " 0 violations, 0 unknown"


class Sites(ServerTest):
    def compile(self, name, source):
        if not (self.directory / name).exists():
            subprocess.run(["cc", "-O2", "-w", "-fomit-frame-pointer", "-xc", "-o", name, "-"], input=source, text=True,
                           cwd=self.directory, check=True)

    def tool(self, bug="", *more):
        self.compile("tool", TOOL)
        self.scenario('setup { command: "printf old > state" }', f'action {{ command: "./tool {bug}" files: "tool" }}',
                      f"check {{ command: {json.dumps(OLD_OR_NEW)} }}", *more)

    def server(self, bug="", *more, driver=DRIVER, faults_ms=500):
        self.compile("server", SERVER)
        self.scenario(f'server {{ hosts: "db" command: "exec ./server {bug}" files: "server" }}', driver, *more,
                      faults_ms=faults_ms)

    def each_site(self, flags="", code=0, says=CLEAN):
        return self.sim(f"run s.textproto --each-site --no-evidence --rerun-every 0 {flags}", (), code, says)

    def sites(self, flags=""):
        """The ID and the number of visits of each site, by its text."""
        lines = re.findall(r"^(\w{8}) +(\d+)  (.*)", self.sim(f"sites s.textproto {flags}"), re.MULTILINE)
        return {text: (site, int(visits)) for site, visits, text in lines}

    def faults_of(self, flags):
        """How many faults have struck each site."""
        self.sim(f"run s.textproto --no-evidence --rerun-every 0 --json r.json {flags}", says=CLEAN)
        counts = json.loads((self.directory / "r.json").read_text())["campaigns"][0]["counts"]
        return {count["name"]: count["total"] for count in counts if count["what"] == "site_faults"}


class Quick(Sites):
    def test_sites_name_the_call_the_file_and_the_functions(self):
        self.tool()
        listing = self.sim("sites s.textproto", says="seed 1 passes 6 sites 6 times")
        self.assertRegex(listing, r"tool, action 1: fsync of state\.#\.tmp by tool\n +in flush < save < main")
        self.assertRegex(listing, r"tool, action 1: fsync of \. by tool\n +in flush < main")
        self.assertIn("rename of state.#.tmp to state by tool", listing)
        # Another seed loads the program at other addresses.
        self.assertEqual(self.sites(), self.sites("--seed 7"))

    def test_a_sound_command_passes_every_fault(self):
        self.tool()
        self.each_site("--site-faults all", says=f"35 runs for 6 sites\n.* 36 runs,{CLEAN}.*\n.*struck 6 of the 6 ")

    def test_each_fault_finds_its_bug(self):
        for bug, flags, says in (
                ("in-place", "", r"check, which exited .* tool got kill-process@\w{8} before the write of state by "
                                 "tool, in save < main"),
                ("no-directory-fsync", "", r"crash@\w{8} at the end of the command.* lost the rename"),
                ("ignores-errors", "--site-faults full-disk", r"full-disk@\w{8} before the write of state.12.tmp"),
                ("segfaults", "--site-faults full-disk", "crash at .*SIGSEGV")):
            with self.subTest(bug):
                self.tool(bug)
                self.each_site(f"--stop {flags}", 1, says)

    def test_a_failure_replays_and_shrinks(self):
        self.tool("in-place")
        found = self.sim("run s.textproto --each-site --stop --minimize", code=1, says=r"-> [0-2] choices")
        verdict = re.search("VIOLATION.*", found)[0]
        whole, minimal = re.findall(r"replay: \S+ (.*)", found)
        self.assertIn(verdict, self.sim(f"{whole} --no-evidence", code=1, says="tool gets kill-process@"))
        self.sim(f"{minimal} --no-evidence", code=1, says="VIOLATION .* before the write of state")
        self.assertEqual(2, len(list(self.directory.glob("pawl-failures/s-1-kill-process@*/timeline.html"))))

    def test_a_server_is_struck_in_its_first_start(self):
        self.server("start")
        self.each_site("--stop", 1, r"unknown format.* db got kill-process@\w{8} before the write of format")

    def test_bad_input(self):
        self.tool()
        for flags, code, says in (("--at-site crash", 64, "not FAULT@SITE"),
                                  ("--at-site crash@00000000.0", 64, "visits count from 1"),
                                  ("--at-site fire@00000000", 64, "no fault 'fire'"),
                                  ("--at-site crash@00000000", 2, "crash@00000000 never struck"),
                                  ("--each-site --at-site none", 64, "excludes"),
                                  ("--site-depth 2", 64, "requires --each-site"),
                                  ("--each-site --site-faults partition", 64, "no fault 'partition'"),
                                  ("--each-site --site-visits second", 64, "not first, last"),
                                  ("--each-site --site-filter nowhere", 2, "passes no site to strike")):
            with self.subTest(flags):
                self.sim(f"run s.textproto {flags}", code=code, says=says)
        self.sim("run -w echo --time-limit 1 --each-site", [*NODE, "echo", ""], 2, "passes no site to strike")
        (self.directory / "own.textproto").write_text('title: "t" clients { script: NEXT }')
        self.sim("run own.textproto --each-site", code=65, says="only scenarios of real programs")
        for block, says in (('fault { kind: PARTITION aim_at: "site" }', "requires CRASH"),
                            ('fault { kind: CRASH aim_at: ["site", "sync"] }', "other aims"),
                            ('at_site: "crash"', "at_site: .* not FAULT@SITE"),
                            ('action { restart_with: "x" }', "needs a command"),
                            ('driver { command: "true" }', "needs a server block")):
            with self.subTest(block):
                self.tool("", block)
                self.sim("run s.textproto", code=65, says=says)
        self.scenario('action { command: "true" }')
        self.sim("run s.textproto", code=65, says="needs a check block")


class Slow(Sites):
    def test_a_sound_server_passes_every_fault_two_deep(self):
        self.server(faults_ms=2500)
        self.each_site("--site-faults all --site-depth 2 --site-visits first,last")

    def test_a_fault_before_the_first_answer_still_gets_a_verdict(self):
        self.server()
        self.each_site("--site-filter 'write of log'")

    def test_a_second_fault_strikes_the_recovery(self):
        self.server("recovery", faults_ms=2500)
        self.each_site()
        self.each_site("--site-depth 2 --stop", 1, r"a repair was interrupted.*\n.* --at-site \S+@\w{8},\S+@\w{8}")

    def test_what_each_power_cut_keeps(self):
        self.scenario('action { command: "for n in a b c d e f; do echo > $n; done; mkdir last" }',
                      'check { command: "echo kept $(ls | wc -l)" }')
        site = self.sites()["tool, action 1: mkdir of last by mkdir"][0]

        def kept(fault, seed=1):
            return int(re.search(r"log: kept (\d+)", self.sim(f"replay s.textproto --seed {seed} --at-site "
                                                              f"{fault}@{site}"))[1])
        self.assertEqual([0, 6, 6, 7], [kept(fault) for fault in ("crash", "crash-keep-all", "kill-process", "pause")])
        self.assertLess(2, len({kept("crash-keep-some", seed) for seed in range(1, 9)}))

    def test_a_failed_disk_finds_an_ignored_error(self):
        self.tool("ignores-errors")
        self.each_site("--site-faults failed-disk --site-filter fsync", 1, r"failed-disk@\w{8} before the fsync")

    def test_a_pause_stops_the_host(self):
        self.server(faults_ms=9000)
        site = self.sites()["db: write of log by server"][0]
        trace = self.sim(f"replay s.textproto --at-site pause@{site}.2", says="run passed")
        paused = re.search(r"(\d+)\.\d+ db gets pause@.*?\n((?:.*\n)*?) *(\d+)\.\d+ db resumes", trace)
        self.assertEqual(5, int(paused[3]) - int(paused[1]))
        self.assertNotRegex(paused[2], r"\n *[1-4]\.\d+ db ->")

    def test_after_an_interrupted_setup_only_readiness_is_judged(self):
        setup = f"""setup {{ command: "exec bash -c '{REQUEST} && {REQUEST}'" }}"""
        for driver in DRIVER, 'driver { workload: "register" client: "false" }':
            self.server("", setup, 'check { command: "false" }')
            site = re.search(r"(\w{8}) +\d+  db: write of log", self.sim("sites s.textproto", code=1))[1]
            self.server("", setup, 'check { command: "false" }', driver=driver)
            self.assertNotIn("runs: false", self.sim(f"replay s.textproto --at-site crash@{site}.2", says="run passed"))
        slow = "[ $PAWL_START = 1 ] || sleep 99; exec ./server"
        self.scenario(f'server {{ hosts: "db" command: "{slow}" files: "server" }}', DRIVER, setup)
        self.sim(f"run s.textproto --at-site crash@{site}", code=1, says="db did not become ready again")

    def test_prepare_has_no_sites_and_an_interrupted_action_starts_over(self):
        self.compile("server", SERVER)
        self.scenario('server { hosts: "db" prepare: "echo > prepared" command: "exec ./server" files: "server" }',
                      DRIVER, 'action { host: "db" command: "echo again=$PAWL_INTERRUPTED; mkdir -p moved" }',
                      faults_ms=3000)
        sites = self.sites()
        self.assertNotIn("prepared", "".join(sites))
        self.assertIn("db, after action 1: write of log by server", sites)
        for fault in "kill-process", "crash", "full-disk":
            self.sim(f"replay s.textproto --at-site {fault}@{sites['db, action 1: mkdir of moved by mkdir'][0]}",
                     says="(?s)log: again=\n.*log: again=1\n.*run passed")

    def test_a_command_beside_a_server(self):
        self.server("", f"""action {{ command: "bash -c '{REQUEST}' && echo > copy" }}""",
                    'check { command: "test -e copy -o -n \\"$PAWL_INTERRUPTED\\"" }', driver="")
        self.each_site("--site-faults kill-process")
        self.each_site("--site-faults crash", 1, r"(?s)tool got crash@\w{8} at the end.* 1 violations")

    def test_jobs_and_shards_make_the_same_runs(self):
        self.tool("in-place")
        flags = "--runs 2 --site-faults all"
        whole = self.each_site(f"{flags} --jobs 2 --json whole.json", 1, "violations")
        for shard in 1, 2, 3:
            subprocess.run([SIM, *f"run s.textproto --each-site {flags} --no-evidence --shard {shard}/3 "
                            f"--json {shard}.json".split()], cwd=self.directory, capture_output=True)
        self.sim("merge 1.json 2.json 3.json --json merged.json", code=1, says=re.search("struck .*", whole)[0])
        whole, merged = (json.loads((self.directory / f"{name}.json").read_text())["campaigns"][0]
                         for name in ("whole", "merged"))
        self.assertEqual((whole["runs"], whole["counts"]), (merged["runs"], merged["counts"]))
        self.assertCountEqual(whole["bad_runs"], merged["bad_runs"])

    def test_aimed_faults_draw_sites_and_not_visits(self):
        times = "every_ms { min: 150 max: 150 } lasts_ms { min: 1 max: 1 }"
        self.server("", f'fault {{ kind: PAUSE aim_at: "site" {times} }}', driver=BUSY_DRIVER, faults_ms=3000)
        sites = self.sites("--nemesis none")
        (common, common_visits), (rare, rare_visits) = (sites[f"db: write of {name} by server"]
                                                        for name in ("log", "rare"))
        self.assertLess(15 * rare_visits, common_visits)
        faults = self.faults_of("--runs 5")
        self.assertLess(faults[common], 3 * faults[rare])

    def test_nemesis_all_strikes_the_first_start(self):
        self.server("start")
        self.sim("run s.textproto --nemesis all --runs 300 --stop --no-evidence", code=1,
                 says="unknown format.* before the (write|fsync) of format")

    def test_a_loop_over_many_files_has_few_sites(self):
        self.scenario('action { command: "bash -c \'for n in {a..z}{a..z}; do : > $n; done\'" }',
                      'check { command: "true" }')
        self.sim("sites s.textproto", says="(?s) 644  tool, action 1: openat of other files.* 34 sites 677 times")

    def test_the_migration_example(self):
        if not shutil.which("sqlite3"):
            self.skipTest("needs sqlite3")
        command = re.search("next: pawl-sim (.*)", self.sim("init migration"))[1]
        self.sim(f"{command} --stop", code=1, says="no such table: users", one_seed=False)
        script = self.directory / "migrate.sql"
        script.write_text(f"begin;\n{script.read_text()}commit;\n")
        self.sim(f"{command} --site-faults all", says=CLEAN)

    def test_the_first_start_of_etcd(self):
        if not shutil.which("etcd") or " 3.4." not in subprocess.check_output(["etcd", "--version"], text=True):
            self.skipTest("needs etcd 3.4")
        self.sim(f"run {KNOWN_BUGS}/etcd-first-start.textproto --each-site --stop --no-evidence", code=1,
                 says=r"n1 did not become ready .* by etcd, in .*wal\.")


if __name__ == "__main__":
    main()
