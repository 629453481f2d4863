"""A host's own directories, and what its tools see. Usage: host_test.py PAWL_SIM [TEST...]"""

import json
import os
import re
import sys

sys.dont_write_bytecode = True

from harness import SimTest, main  # noqa: E402

LISTENER = ("perl -MSocket -e 'socket(T, AF_INET, SOCK_STREAM, 0); bind(T, pack_sockaddr_in(4444, INADDR_ANY));"
            " listen(T, 1); socket(U, AF_INET6, SOCK_DGRAM, 0); bind(U, pack_sockaddr_in6(53, Socket::IN6ADDR_ANY));"
            " sleep 99'")


class Host(SimTest):
    def replay(self, command, fields="", more="", **expected):
        (self.directory / "s.textproto").write_text(f"""title: "t" span {{ warmup_ms: 0 faults_ms: 600 }} {more}
            server {{ hosts: "n1" command: {json.dumps(command)} {fields} }}
            driver {{ command: "sleep 1" }}""")
        return self.sim("replay s.textproto --no-evidence", **{"code": 2, "says": "no server answered", **expected})

    def test_its_directories_are_its_own_and_run_is_lost_at_a_power_cut(self):
        name = f"pawl-test-{os.getpid()}"
        on_disk = ["$HOME", "/var/log", "/var/tmp", "/var/lib/dpkg", "/srv/pawl/test/deep", "/var/log/own"]
        in_memory = ["/run", "/var/lock", "/var/run/own"]
        script = f"""for d in {" ".join(on_disk + in_memory)}; do
                test -d $d && test -e $d/{name}/a/file; echo $PAWL_START $d $?
                mkdir -p $d/{name}/a && cd $d/.. && touch "${{d##*/}}/{name}/a/file" || exit 3
            done; test -d /var/run/{name} -a -d /run/lock/{name} -a -d /var//log/{name} && sync && exec {LISTENER}"""
        trace = self.replay(
            script, 'directories: ["/var/lib/dpkg/", "/srv/pawl/test/deep", "/var/log/own", "/run/own"]',
            "fault { kind: CRASH aim: NOW every_ms { min: 500 max: 500 } lasts_ms { min: 999 max: 999 } }")
        self.assertEqual(["1"] * len(on_disk + in_memory), re.findall(r"log: 1 /\S+ (\d)", trace))
        self.assertEqual(["0"] * len(on_disk) + ["1"] * len(in_memory), re.findall(r"log: 2 /\S+ (\d)", trace))
        for directory in on_disk + in_memory:
            self.assertFalse(os.path.exists(f"{os.path.expandvars(directory)}/{name}"))

    def test_directories_of_the_system_are_refused(self):
        for path, says in ("lib", "not an absolute path"), ("/", "system"), ("/usr", "system"), ("/proc/a", "system"):
            with self.subTest(path):
                self.replay("true", f'directories: "{path}"', code=65, says=f"directories: .*{says}")

    def test_ps_and_ss_show_the_whole_host_and_nothing_else(self):
        check = "ps -eo comm= > all; sort all | xargs; pgrep perl; ss -Hlnptu; ls /proc > all; wc -l < all"
        trace = self.replay(f"echo pid $$; exec {LISTENER}", f"ready {{ command: {json.dumps(check)} }}")
        pid = re.search(r"log: pid (\d+)", trace)[1]
        for line in ("perl ps sh", pid, "4", rf'tcp +LISTEN .* 0.0.0.0:4444 .*"perl",pid={pid},fd=3\)\) *',
                     rf'udp +UNCONN .*:53 .*"perl",pid={pid},fd=4\)\) *'):
            self.assertRegex(trace, f"readiness check: {line}\n")

    def test_a_process_has_started_when_the_clock_says(self):
        age = 'echo age of $0: $(($(date +%s) - $(date +%s -d "$(ps -o lstart= $$)")))'
        both = f"sh -c '{age}' child; eval '{age.replace('$0', 'first')}'"
        for fault in "KILL_PROCESS", "CRASH":
            with self.subTest(fault):
                trace = self.replay(f"{both}; exec {LISTENER}", more=f"""fault {{ kind: {fault} aim: NOW
                    every_ms {{ min: 500 max: 500 }} lasts_ms {{ min: 999 max: 999 }} }}""")
                self.assertEqual(["child", "first"] * 2, re.findall(r"log: age of (\w+): [01]\n", trace))


if __name__ == "__main__":
    main()
