"""Small servers with one classic bug each, under --nemesis all. Usage: classic_bugs_test.py PAWL_SIM [TEST...]

Each program in classic_bugs takes the name of a bug. Without one it is the correct twin of all its bugs. No scenario
has a fault of its own. The class Slow prints the seed that finds each bug, and the share that 20 seeds find.
"""

import json
import re
import shlex
import subprocess
import sys
import typing

sys.dont_write_bytecode = True

from harness import HERE, PYTHON, SIM, SimTest, main  # noqa: E402

SOURCES = HERE / "classic_bugs"


class Program(typing.NamedTuple):
    hosts: int
    driver: str
    driver_count: int
    model: str
    bugs: str
    # These run under POSIX rules, because ext4 hides them or makes them rare.
    posix_bugs: str = ""


PROGRAMS = {
    "log_store.c": Program(1, "add n1", 1, "set-full", """
        no-fsync replies-before-fsync fsync-of-wrong-file no-fflush sync-file-range appends-after-torn-tail
        aborts-at-torn-tail no-fsync-after-recovery ignores-full-disk ignores-short-write retries-fsync
        ignores-fsync-error trusts-cache-after-fsync-error""", "no-checksum new-file-without-directory-fsync"),
    "mapped_store.c": Program(1, "write n1", 1, "register", "msync-of-wrong-page asynchronous-msync uses-closed-log"),
    "snapshot_store.py": Program(1, "write n1", 1, "register", """
        no-directory-fsync directory-fsync-before-rename overwrites-in-place unlinks-before-rename stale-temporary-file
        stale-lock-file updates-memory-first keeps-lock-after-error""", "rename-without-fsync"),
    "frames.pl": Program(1, "sums n1", 2, "", """
        one-read-per-request drops-pipelined-requests one-buffer-for-all-clients keeps-buffer-of-closed-client
        dies-of-sigpipe dies-of-a-reset leaks-connections"""),
    "chain.py": Program(2, "write n1", 2, "register", """
        asynchronous-replication gives-up-and-acknowledges reads-from-head version-not-durable replica-without-fsync
        applies-late-duplicates"""),
    "leases.py": Program(4, "generate n3 n4", 2, "unique-ids", "no-fencing reads-do-not-fence lease-never-expires"),
}
# What the verdict must say for these bugs.
VERDICTS = {
    ("log_store.c", "no-fsync"): r"n1 lost bytes \d+ to \d+ of wal, written by pwrite at .* no fsync or fdatasync",
    ("log_store.c", "sync-file-range"): r"n1 lost bytes \d+ to \d+ of wal, .* no fsync or fdatasync of the file",
    ("log_store.c", "new-file-without-directory-fsync"): r"lost the creation of wal, .* no fsync of the directory \.",
    ("mapped_store.c", "msync-of-wrong-page"): r"lost bytes 8192 to \d+ of number.db, .* no msync of these bytes",
    ("snapshot_store.py", "no-directory-fsync"): r"the rename of state.new to state, .* no fsync of the directory \.",
    ("snapshot_store.py", "rename-without-fsync"): r"lost bytes \d+ to \d+ of state, .* no fsync or fdatasync",
}


def write_scenario(directory, name, bug):
    """Writes s.textproto."""
    program, source = PROGRAMS[name], SOURCES / name
    interpreter = {".c": "", ".py": shlex.join(PYTHON), ".pl": "perl"}[source.suffix]
    if not interpreter:
        source = directory / source.stem
        if not source.exists():
            subprocess.run(["cc", "-g", "-Wall", "-Werror", "-o", source, SOURCES / name], check=True)
    model = f'model: "{program.model}"' if program.model else "endless: true"
    (directory / "s.textproto").write_text(f"""title: "{name} {bug}"
        server {{ hosts: {json.dumps([f"n{n + 1}" for n in range(program.hosts)])}
                  command: {json.dumps(f"exec {interpreter} ./{source.name} {bug}")}
                  files: {json.dumps([str(source), str(SOURCES / "common.py")])} }}
        driver {{ command: {json.dumps(f"exec {shlex.join(PYTHON)} driver.py {program.driver}")}
                  files: {json.dumps(str(SOURCES / "driver.py"))} count: {program.driver_count} {model} }}
        file_system: "{"posix" if bug in program.posix_bugs.split() else "ext4"}" """)


class ClassicBugs(SimTest):
    def campaign(self, name, bug, runs, flags=""):
        """Returns the exit code and the output."""
        write_scenario(self.directory, name, bug)
        result = subprocess.run(
            [SIM, "run", "s.textproto", "--nemesis", "all", "--runs", str(runs), "--stop", "--no-evidence",
             "--rerun-every", "0", *flags.split()], cwd=self.directory, env=self.environment, capture_output=True,
            text=True, timeout=3000)
        return result.returncode, result.stdout + result.stderr

    def check_twin(self, name, runs):
        for rules in ("ext4", "posix") if PROGRAMS[name].posix_bugs else ("ext4",):
            with self.subTest(name, rules=rules):
                code, output = self.campaign(name, "", runs, f"--file-system {rules}")
                self.assertEqual(0, code, output)

    def check_verdict(self, name, bug, flags=""):
        with self.subTest(bug):
            self.assertRegex(self.campaign(name, bug, 20, flags)[1], f"VIOLATION .*{VERDICTS[name, bug]}")


class Quick(ClassicBugs):
    def test_a_missing_fsync_is_found_and_named(self):
        self.check_verdict("log_store.c", "no-fsync")
        self.check_twin("log_store.c", 2)


class Slow(ClassicBugs):
    def test_verdicts_name_the_file_and_the_missing_call(self):
        for name, bug in VERDICTS:
            self.check_verdict(name, bug)

    def test_a_rename_without_fsync_is_also_found_on_ext4(self):
        self.check_verdict("snapshot_store.py", "rename-without-fsync", "--file-system ext4")

    def test_no_twin_is_accused(self):
        for name in PROGRAMS:
            self.check_twin(name, 50)

    def test_most_bugs_are_found_within_20_seeds(self):
        seeds = {}
        for name, program in PROGRAMS.items():
            for bug in f"{program.bugs} {program.posix_bugs}".split():
                code, output = self.campaign(name, bug, 20, "--oracles-off deterministic")
                self.assertIn(code, (0, 1, 2), output)
                seeds[bug] = re.search(r"VIOLATION (seed \d+.{0,150})", output)
                print(name, bug, seeds[bug][1] if seeds[bug] else "missed", flush=True)
        missed = [bug for bug, seed in seeds.items() if not seed]
        print(f"{len(seeds) - len(missed)} of {len(seeds)} found; missed:", *missed)
        # Which seeds find a rare bug depends on the versions of Python and Perl.
        self.assertLessEqual(len(missed), len(seeds) // 4, missed)


if __name__ == "__main__":
    main()
