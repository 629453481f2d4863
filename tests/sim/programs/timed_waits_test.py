"""How long waits last under faults. Usage: timed_waits_test.py PAWL_SIM [TEST...]"""

import json
import re
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, NODE, PYTHON, main  # noqa: E402
from servers_test import ServerTest, block, driver, program, python, server  # noqa: E402
from timed_waits import CANCELLATIONS  # noqa: E402

FILES = "files: " + json.dumps([str(HERE / "timed_waits.py"), str(HERE / "behaviours.py")])
WAITS = f"{shlex.join(PYTHON)} -B timed_waits.py"


def waits_in(text):
    return {what: int(seconds) for what, seconds in re.findall(r"waited (.*) (\d+) s$", text, re.MULTILINE)}


def waits_after(jump):
    return {**{f"{wait} {clock} {kind}": 10 - jump * ((clock, kind) == ("wall", "absolute"))
               for wait in ("futex", "sleep", "timerfd", "timer") for clock in ("wall", "monotonic")
               for kind in ("relative", "absolute")},
            **{f"{story}:{errors}": 10 - jump * follows for story, (errors, follows) in CANCELLATIONS.items()}}


def once(kind, after_ms, more):
    return f"fault {{ kind: {kind} every_ms {{ min: {after_ms} max: {after_ms} }} {more} }}"


class ClockJumps(ServerTest):
    """An absolute time on the wall clock follows a jump, and no other does. A test must not set the machine's clock,
    so the expected results are those of `timed_waits.py jumps` on Linux 6.1 in a virtual machine."""

    def check(self, jumps, flags="", command=()):
        """Replays seeds until each of the jumps has happened."""
        for seed in range(1, 20):
            waits = waits_in(self.sim(f"replay s.textproto --no-evidence --seed {seed} {flags}", command))
            jump = 10 - waits.get("futex wall absolute", 10)
            if jump in jumps:
                self.assertEqual(waits_after(jump), waits)
                jumps.remove(jump)
            if not jumps:
                return
        self.fail(f"no wait followed a jump of {jumps} s")

    def jump(self, seconds):
        return once("CLOCK_JUMP", 2000, f"jump_ms {{ min: {seconds}000 max: {seconds}000 }}")

    def test_on_a_server(self):
        # Drift cancels no timer.
        drift = "clocks { drift_ppm_max: 5000 drift_at_limit: true }"
        self.scenario(server(f"{WAITS} jumps & exec {program('serve')}", FILES), driver("import time; time.sleep(3)"),
                      block("check", "sleep 15"), self.jump(5), drift, faults_ms=2500)
        self.check({5, -5})

    def test_on_an_idle_node(self):
        start = f"sys.path.append({str(HERE)!r}); import timed_waits; timed_waits.jumps()"
        self.scenario('workload: "g-set" nodes: 1 knob { name: "thread_stall_permille" min: 0 max: 0 }', self.jump(7),
                      faults_ms=2500)
        run = f"import runpy, sys; {start}; sys.argv[:] = sys.argv[1:]; runpy.run_path(sys.argv[0], None, '__main__')"
        self.check({7}, "--rate 0", [*PYTHON, "-c", run, NODE[-1], "set"])


class Keepalive(ServerTest):
    def test_the_user_timeout_replaces_the_number_of_probes(self):
        expected = {"2 0 ETIMEDOUT": 3, "9 2500 ETIMEDOUT": 3, "9 1 ETIMEDOUT": 2, "1 3500 ETIMEDOUT": 4}
        real = waits_in(subprocess.run([*PYTHON, "-B", HERE / "timed_waits.py", "keepalive"], capture_output=True,
                                       text=True, check=True).stderr)
        # A busy machine may be a little late.
        self.assertEqual(expected, {what: seconds - (seconds == expected.get(what, 0) + 1)
                                    for what, seconds in real.items()})
        hold = python("import socket; s = socket.create_server(('', 80)); held = [s.accept()[0]]\n"
                      "held[0].send(b'x')\nwhile True: held.append(s.accept()[0])")
        greet = python("import socket; socket.create_connection(('db', 80)).recv(1)")
        cut = once("PARTITION", 500, 'hosts: "db" lasts_ms { min: 6000 max: 6000 }')
        trace = self.replay(server(hold), block("driver", f"{greet}; {WAITS} keepalive db", FILES), cut, faults_ms=6000)
        self.assertEqual(expected, waits_in(trace))


if __name__ == "__main__":
    main()
