"""The table of system calls, and the simulator against Linux. Usage: calls_test.py PAWL_SIM [TEST...]

Each file *behaviours.py runs on Linux and in the simulator, and must print the same. A row of the table names the
functions in those files that test it, and strace must see them make its calls. The program call-table lies next to
PAWL_SIM. With REWRITE=1 in the environment, the reference page is written instead of checked.
"""

import collections
import errno
import functools
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True

from harness import HERE, NODE, PYTHON, SIM, SimTest, main  # noqa: E402

PROGRAMS = sorted(HERE.glob("*behaviours.py"))
PAGE = HERE.parents[2] / "docs/reference/system-calls.md"
FAILING = ("refused", "replaced", "unsupported")


@functools.cache
def table():
    return json.loads(subprocess.check_output([pathlib.Path(SIM).with_name("call-table")]))


def name_of(row, call):
    return f"{call}({row['option']})" if row["option"] else call


def row_for(call, arguments):
    return next((row for row in table() if call in row["calls"].split() and all(
        arguments[test["index"]] & test["mask"] == test["value"] for test in row["arguments"])), None)


def on_linux(program, *wrapper):
    with tempfile.TemporaryDirectory() as directory:
        result = subprocess.run([*wrapper, *PYTHON, "-B", program], cwd=directory, stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, env={**os.environ, "ON_LINUX": "1"},
                                start_new_session=True, umask=0o022, timeout=900)
    assert result.returncode == 0, result.stderr
    return re.findall("^behaviour .*", result.stderr, re.MULTILINE)


def calls_on_linux(program):
    """Yields the name of each case, and the calls that it makes with their arguments."""
    with tempfile.NamedTemporaryFile("r", errors="replace") as log:
        on_linux(program, "strace", "-f", "-qq", "-s", "80", "-e", "raw=!write", "-o", log.name)
        calls = set()
        for call, rest in re.findall(r"^\d+ +(\w+)\((.*)", log.read(), re.MULTILINE):
            if ended := re.match(r'2, "behaviour (\w+):', rest):
                yield ended[1], calls
                calls = set()
            else:
                numbers = [] if call == "write" else re.findall(r"\b(?:0x\w+|0)\b", rest.partition(")")[0])
                calls.add((call, (*(int(number, 16) for number in numbers), *[0] * 6)))


def reference_page():
    """The page's own introduction, and then the table."""
    lines = [PAGE.read_text().partition("\n## ")[0].rstrip()]
    for section, rows in itertools.groupby(table(), lambda row: row["section"]):
        lines += ["", f"## {section}", "", "| Call | Treatment | Effect or reason | Test |", "|---|---|---|---|"]
        seen = set()
        for row in rows:
            calls = ", ".join(f"`{call}`" for call in row["calls"].split())
            option = f"`{row['option']}`" if row["option"].isupper() else row["option"]
            is_rest = not option and row["calls"] in seen
            seen.add(row["calls"])
            treatment = row["treatment"] + (f": `{row['error']}`" if row["error"] else "")
            reason = row["reason"][0].upper() + row["reason"][1:].rstrip(".") + "."
            cells = (calls + (f" {option}" if option else ", otherwise" if is_rest else ""),
                     treatment + " (hosts)" * row["is_for_hosts"], reason, ", ".join(row["test"].split()))
            lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


class CallsTest(SimTest):
    def on_a_host(self, command, verb="run --rerun-every 1", files=PROGRAMS, **options):
        """Returns the output of pawl-sim. The command's own is in kept/seed-1/check.log."""
        files = json.dumps([str(file) for file in (*files, HERE / "tcp_programs.py")])
        serve = json.dumps(f"{shlex.join(PYTHON)} tcp_programs.py serve")
        greet = json.dumps(shlex.join([*PYTHON, "-c", "import socket; s = socket.create_connection(('db', 80)); "
                                                      "s.send(b'read\\n'); s.recv(9)"]))
        (self.directory / "s.textproto").write_text(f"""title: "t" span {{ warmup_ms: 0 faults_ms: 1000 }}
            server {{ hosts: "db" command: {serve} files: {files} }} driver {{ command: {greet} }}
            check {{ command: {json.dumps(command)} files: {files} }}""")
        return self.sim(f"{verb} s.textproto --no-evidence --keep kept --step-timeout 60", **options)


class AsOnLinux(CallsTest):
    """Has a test for each file, such as test_socket_behaviours."""
    maxDiff = None

    def compare(self, program):
        expected = on_linux(program)
        self.assertEqual(1 + len(re.findall("^@case", program.read_text(), re.MULTILINE)),
                         sum(bool(re.match(r"behaviour \w+:", line)) for line in expected))
        self.on_a_host(f"mkdir empty && cd empty && {shlex.join(PYTHON)} -B ../{program.name}")
        log = (self.directory / "kept/seed-1/check.log").read_text()
        self.assertEqual(expected, re.findall("^behaviour .*", log, re.MULTILINE))

    def test_a_node_without_a_network(self):
        program = HERE / "behaviours.py"
        trace = self.sim("replay -w echo --time-limit 1 --node-count 1",
                         ["sh", "-c", f"{shlex.join([*PYTHON, str(program)])} && {shlex.join([*NODE, 'echo', ''])}"])
        self.assertEqual(on_linux(program)[1:], re.findall("stderr: (behaviour .*)", trace)[1:])


for each in PROGRAMS:
    setattr(AsOnLinux, f"test_{each.stem}", functools.partialmethod(AsOnLinux.compare, each))


class Table(CallsTest):
    maxDiff = None

    def test_rows_are_complete(self):
        for row in table():
            with self.subTest(name_of(row, row["calls"])):
                self.assertEqual(len(row["calls"].split()), len(row["numbers"]), "a name is misspelt")
                self.assertTrue(row["reason"])
                self.assertEqual(bool(row["option"]), bool(row["arguments"]))

    def test_every_row_has_a_test_that_makes_its_calls(self):
        made = collections.defaultdict(set)
        for program in PROGRAMS:
            for case, calls in calls_on_linux(program):
                made[case] |= {(call, id(row_for(call, arguments))) for call, arguments in calls}
        self.assertEqual([], [f"{name_of(row, call)} is not made by '{row['test']}'"
                              for row in table() if row["treatment"] not in FAILING for call in row["calls"].split()
                              if not any((call, id(row)) in made[case] for case in row["test"].split())])
        self.assertEqual(set(), {case for row in table() for case in row["test"].split() if not made[case]}
                         - {"refusals"})

    def test_the_reference_page_is_current(self):
        if "REWRITE" in os.environ:
            PAGE.write_text(reference_page())
        self.assertTrue(reference_page() == PAGE.read_text(), "run this test with REWRITE=1")

    def attempts(self, *treatments):
        """Yields each row of these kinds, each of its calls, and Python code that makes the call."""
        for row in table():
            arguments = [-1] * 6
            for test in row["arguments"]:
                arguments[test["index"]] = test["value"]
            for call, number in zip(row["calls"].split(), row["numbers"] if row["treatment"] in treatments else []):
                self.assertIs(row, row_for(call, arguments))
                yield row, call, f"print('result', raw(libc.syscall({number}, *{arguments})))"

    def run_attempts(self, lines, **options):
        script = self.directory / "attempts.py"
        # The pauses keep each step below the trace's limit of lines.
        script.write_text("from behaviours import libc, raw, time\n" + "\ntime.sleep(0.01)\n".join(lines))
        return self.on_a_host(f"{shlex.join(PYTHON)} -uB attempts.py", "replay", [*PROGRAMS, script], **options)

    def test_refusals(self):
        rows, calls, lines = zip(*self.attempts("refused", "replaced"))
        trace = self.run_attempts(lines)
        self.assertEqual([getattr(errno, row["error"]) for row in rows],
                         [getattr(errno, name) for name in re.findall("log: result (.*)", trace)])
        gaps = re.findall(r"check the simulator refuses python\S*: (.*)", trace)
        for row, call in zip(rows, calls):
            is_recorded = name_of(row, call) in gaps or (
                not row["option"] and any(gap.startswith(f"{call}(0xffffffff") for gap in gaps))
            self.assertEqual(row["treatment"] == "refused", is_recorded, name_of(row, call))
        for row, call, line in self.attempts("unsupported"):
            self.run_attempts([line], code=65, says=f"system call {call} in python.*: {re.escape(row['reason'])}")

    def test_a_call_without_a_row_is_named_in_the_failure(self):
        self.run_attempts(["assert raw(libc.syscall(1000)) != 'ENOSYS'"], code=1,
                          says="VIOLATION.*AssertionError; the simulator refused python.*: system call 1000")


if __name__ == "__main__":
    main()
