"""The simulated disk is as harsh as ext4, and no harsher. Usage: power_cut_test.py PAWL_SIM [TEST...]

Each story of disk_stories.py has a set of states that a power cut may leave. The simulator must leave all of them and
no others, and real ext4 one of them. A copy of a mounted loop device's image is a power cut.
"""

import functools
import re
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, PYTHON, main  # noqa: E402
from servers_test import ATTEMPT, ServerTest, block, driver, python, server  # noqa: E402

STORIES = HERE / "disk_stories.py"
# Of the files `file`, `new`, `other` and `pages`, each page is old, new, torn or zeros.
STATES = {
    "unsynced": {"file=o", "file=n", "file=t"},
    "fsync": {"file=n"},
    "append_and_fdatasync": {"file=on"},
    "new_file_and_fsync": {"file=o new=n"},
    "new_file_and_directory_fsync": {"file=o new=", "file=o new=n", "file=o new=t"},
    "replace": {"file=o", "file=o new=n", "file=n"},
    "replace_and_directory_fsync": {"file=n", "file=0"},
    "replace_and_both_fsyncs": {"file=n"},
    "fsync_and_replace": {"file=o new=n", "file=n"},
    "rename_to_a_new_name": {"file=o other=", "file=o other=n", "file=o other=t"},
    "unlink": {"file=o", ""},
    "unlink_and_fsync_of_another_directory": {""},
    "rename_and_append": {"other=o pages=n"},
    "unlink_and_dsync_append": {"pages=n"},
    "unlink_and_overwrite": {"file=n", "file=n pages=oo"},
    "late_fdatasync_overwrite": {"file=n", "file=n pages=oo"},
    "late_fsync_overwrite": {"file=n"},
    "late_dsync_overwrite": {"file=n", "file=n pages=oo"},
    "late_sync_overwrite": {"file=n"},
    "late_aio_fdatasync_overwrite": {"file=n", "file=n pages=oo"},
    "late_aio_fsync_overwrite": {"file=n"},
    "late_aio_dsync_overwrite": {"file=n", "file=n pages=oo"},
    "late_aio_sync_overwrite": {"file=n"},
    "unlink_and_fill_a_hole": {"pages=nn"},
    "rewrite_and_close": {"file=o", "file=", "file=n", "file=t"},
    "rewrite_close_and_directory_fsync": {"file=n", "file=0"},
    "rewrite_and_directory_fsync": {"file=o", "file=", "file=n", "file=t"},
    "truncate_and_fsync": {"file="},
    "msync_one_page": {"file=o pages=no", "file=o pages=nn", "file=o pages=nt"},
    "dsync_one_page": {"file=o pages=no", "file=o pages=nn", "file=o pages=nt"},
}
# On a real disk, these depend on how long the write-back takes.
WITH_A_FAST_DISK = {
    "replace_and_late_directory_fsync": {"file=n"},
    "replace_and_two_commits": {"file=n pages=n"},
}
# These show one rule each.
FIRST_TIER = {"unsynced", "fsync", "unlink", "replace", "replace_and_directory_fsync", "unlink_and_overwrite",
              "unlink_and_fill_a_hole", "late_fsync_overwrite", "rewrite_close_and_directory_fsync",
              "truncate_and_fsync", "dsync_one_page"}
# For each story of failed_syncs.py: what the program reads, and what a power cut then leaves. The first pair holds
# while the failed page stays in the cache, and the second if it is evicted at once.
AFTER_A_FAILED_SYNC = {
    "retry": (("n", "0"), ("0", "0")),
    "append": (("nn", "0n"), ("0n", "0n")),
    "rewrite": (("n", "n"), ("n", "n")),
    "rewrite_one_byte": (("n", "n"), ("t", "t")),
    "evict": (("0", "0"), ("0", "0")),
    "read_directly": (("0", "0"), ("0", "0")),
}
LISTEN = python("import socket; s = socket.create_server(('', 80))\nwhile True: s.accept()[0].send(b'x')")


def states_in(text, story):
    return {re.sub(r" ?pages=$", "", it) for it in re.findall(f'survives {story} "(.*)"', text)}


def fates_in(text):
    """By story of failed_syncs.py, the pairs of what was read and what has survived."""
    shown = dict(re.findall(r"shows (\S+) (\w+)", text))
    fates = {}
    for name, state in re.findall(r"survives (\S+) (\w+)", text):
        if name in shown:
            fates.setdefault(name.partition(".")[0], set()).add((shown[name], state))
    return fates


def fault(kind, lasts_ms):
    times = f"every_ms {{ min: 200 max: 200 }} lasts_ms {{ min: {lasts_ms} max: {lasts_ms} }}"
    return f"fault {{ kind: {kind} aim: NOW {times} }}"


class StoryTest(ServerTest):
    def check_story(self, story, states):
        command = f"exec {shlex.join(PYTHON)} disk_stories.py serve {story}"
        waiter = driver(f"import time; time.sleep({7 if len(states) > 1 else 1.5})")
        trace = self.replay(server(command, f'files: "{STORIES}"'), waiter, fault("CRASH", 1), faults_ms=9000,
                            warmup_ms=100)
        self.assertEqual(states, states_in(trace, story))


class Rules(StoryTest):
    def test_a_full_disk_takes_what_is_allocated(self):
        fill = ATTEMPT + """
import os, time
files = [os.open(name, os.O_RDWR | os.O_CREAT) for name in 'abc']
os.write(files[0], bytes(100)); os.posix_fallocate(files[1], 0, 8192); os.ftruncate(files[2], 8192)
while os.statvfs('.').f_bavail: time.sleep(0.01)
print('full', attempt(os.writev, files[0], [bytes(3000)] * 2), attempt(os.write, files[0], b'x'),
      attempt(os.pwrite, files[0], bytes(50), 0), attempt(os.pwrite, files[1], bytes(9000), 100),
      attempt(os.write, files[2], b'x'), attempt(os.posix_fallocate, files[1], 0, 99), attempt(os.mkdir, 'd'))"""
        for rules, says in (("ext4", "3996 ENOSPC 50 8092 ENOSPC None ENOSPC"),
                            ("posix", "ENOSPC ENOSPC 50 8092 ENOSPC None ENOSPC")):
            self.replay(server(f"{python(fill)} & exec {LISTEN}"), driver("import time; time.sleep(3)"),
                        fault("FULL_DISK", 200), f'file_system: "{rules}"', faults_ms=4000, warmup_ms=100,
                        says=f"log: full {says}\n")

    def test_a_full_disk_may_lack_inodes(self):
        create = ATTEMPT + """
import os, time
def opened(name): return attempt(lambda: os.close(os.open(name, os.O_WRONLY | os.O_CREAT)))
opened('old')
for number in range(999):
    time.sleep(0.05)
    if not os.statvfs('.').f_bavail: print('full', os.statvfs('.').f_ffree > 0, opened(str(number)), opened('old'))"""
        trace = self.replay(server(f"{python(create)} & exec {LISTEN}"), driver("import time; time.sleep(3)"),
                            fault("FULL_DISK", 200), faults_ms=4000, warmup_ms=100)
        self.assertEqual({"True None None", "False ENOSPC None"}, set(re.findall("log: full (.*)", trace)))

    def test_a_failed_sync_may_drop_its_pages(self):
        retry = ATTEMPT + """
import os, time
file = os.open('f', os.O_RDWR | os.O_CREAT); other = os.open('f', os.O_RDONLY)
while True:
    os.pwrite(file, b'old', 0)
    if attempt(os.fsync, file): time.sleep(0.01); continue
    time.sleep(0.03); os.pwrite(file, b'newer', 0)
    if attempt(os.fsync, file):
        print('after EIO', os.pread(file, 3, 0), *(attempt(os.fsync, it) for it in (file, other, other))); break"""
        trace = self.replay(server(f"while {python(retry)}; do :; done & exec {LISTEN}"),
                            block("driver", python("import socket, time\nwhile True: time.sleep(1); "
                                                   "socket.socket().connect_ex(('db', 80))"), "endless: true"),
                            fault("FAILED_DISK", 40), faults_ms=6000, warmup_ms=100)
        self.assertEqual({"b'old' None EIO None", "b'new' None EIO None", "b'new' EIO EIO EIO"},
                         set(re.findall("after EIO (.*)", trace)))
        self.assertRegex(trace, "db lost bytes 0 to 4 of f, written by pwrite at .*: their fsync failed")


class MoreRules(StoryTest):
    def test_only_a_file_that_was_open_reports_a_failed_sync_again(self):
        after_exec = "os.execv(sys.executable, [sys.executable, '-Suc', {!r}])".format
        report = ATTEMPT + "import os\n{}; print('later', attempt(os.fsync, 4))"
        reopen = "assert os.open('f', os.O_RDONLY) == 4"
        for name, sync, then, expected in (
                ("kept", "os.fsync(3)", report.format("pass"), "EIO"),
                ("reopened", "os.fsync(3)", report.format(f"os.close(4); {reopen}"), "None"),
                ("closed in a range", "os.fsync(3)", report.format(f"os.closerange(4, 9); {reopen}"), "None"),
                ("replaced", "os.fsync(3)", report.format("os.dup2(os.open('f', os.O_RDONLY), 4)"), "None"),
                ("closed by exec", "os.fsync(3)", after_exec(report.format(reopen)), "None"),
                ("inherited", "os.fsync(3)", "os.set_inheritable(4, 1); " + after_exec(report.format("pass")), "EIO"),
                ("reported by AIO", "submit(AIO_FSYNC, 4)", report.format("pass"), "None")):
            program = ATTEMPT + f"""
import os, sys, time
sys.dont_write_bytecode = True; sys.path.append({str(HERE)!r})
from disk_stories import AIO_FSYNC, submit
os.closerange(3, 9); os.set_inheritable(os.open('f', os.O_RDWR | os.O_CREAT), True); os.open('f', os.O_RDWR)
while True:
    os.pwrite(3, b'new', 0)
    if attempt(lambda: {sync}): break
    time.sleep(0.01)
if attempt(os.fsync, os.open('.', os.O_RDONLY)): time.sleep(99)
os.closerange(5, 9)
{then}"""
            with self.subTest(name):
                trace = self.replay(server(f"while {python(program)}; do :; done & exec {LISTEN}"),
                                    driver("import time; time.sleep(3)"), fault("FAILED_DISK", 40),
                                    faults_ms=2000, warmup_ms=100)
                self.assertEqual({expected}, set(re.findall("log: later (.*)", trace)))

    def test_what_follows_a_failed_sync(self):
        run = f"{shlex.join(PYTHON)} -B /data/failed_syncs.py"
        command = f"mkdir -p w; sync; cd w; {run} look; {run} repeat & exec {LISTEN}"
        poll = python("import socket, time\nwhile True: time.sleep(1); socket.socket().connect_ex(('db', 80))")
        self.scenario(server(command, f'files: ["{STORIES}", "{HERE}/failed_syncs.py", "{HERE}/behaviours.py"]'),
                      block("driver", poll, "endless: true"), fault("FAILED_DISK", 30), faults_ms=40_000, warmup_ms=100)
        self.sim("run s.textproto --no-evidence --rerun-every 0 --keep kept")
        self.assertEqual({story: set(fates) for story, fates in AFTER_A_FAILED_SYNC.items()},
                         fates_in((self.directory / "kept/seed-1/db.log").read_text()))


# Each story is a test of its own, so that a planted bug can name it.
for name, left in (STATES | WITH_A_FAST_DISK).items():
    setattr(Rules if name in FIRST_TIER else MoreRules, f"test_power_cut_after_{name}",
            functools.partialmethod(StoryTest.check_story, name, left))


class LoopDeviceTest(ServerTest):
    def mount(self, image, options=("-o", "loop")):
        place = self.directory / image.stem
        place.mkdir()
        mounted = subprocess.run(["mount", *options, image, place], capture_output=True, text=True)
        if mounted.returncode != 0:
            self.skipTest(f"nothing can be mounted here: {mounted.stderr}")
        self.addCleanup(subprocess.run, ["umount", place], check=True)
        return place

    def new_disk(self, size, place=None):
        image = self.image = (place or self.directory) / "disk.img"
        try:
            # Otherwise the kernel clears the inode tables seconds later, which frees space below the image.
            subprocess.run(["/sbin/mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", image, size],
                           check=True, capture_output=True)
        except FileNotFoundError:
            self.skipTest("nothing can be mounted here: mkfs.ext4 is not installed")
        return self.mount(image)

    def sync(self, disk):
        subprocess.run(["sync", "-f", disk], check=True)

    def cut_power(self, name):
        """Mounts what the disk holds now."""
        copy = self.directory / f"{name}.img"
        subprocess.run(["cp", "--sparse=always", self.image, copy], check=True)
        return self.mount(copy)


class RealExt4(LoopDeviceTest):
    def test_ext4_leaves_a_state_that_the_simulator_knows(self):
        def run(place, *arguments):
            return subprocess.check_output([*PYTHON, "-B", STORIES, *arguments], cwd=place, text=True)
        disk = self.new_disk("64M")
        run(disk, "prepare")
        for story, states in STATES.items():
            with self.subTest(story):
                self.sync(disk)
                run(disk, "act", story)
                [state] = states_in(run(self.cut_power(story), "look", story), story)
                print(story, "leaves", state)
                self.assertIn(state, states)

    def test_ext4_keeps_the_pages_of_a_failed_sync(self):
        """The image lies in a small tmpfs. While that is full, a write to a free block of the disk fails."""
        def run(place, *arguments):
            return subprocess.check_output([*PYTHON, "-B", HERE / "failed_syncs.py", *arguments], cwd=place, text=True)

        def fails(story):
            (disk / story).unlink(missing_ok=True)
            # It reports the failure of the story before.
            subprocess.run(["sync", "-f", disk], capture_output=True)
            subprocess.run(["/sbin/fstrim", disk], check=True)
            subprocess.run(["cp", "/dev/zero", store / "filler"], capture_output=True)
            failed = run(disk, "fail", story).strip() == "True"
            (store / "filler").unlink()
            return failed
        store = self.mount(self.directory / "store", ("-t", "tmpfs", "-o", "size=40m"))
        disk = self.new_disk("32M", store)
        subprocess.run(["fallocate", "-l", "32M", self.image], check=True)
        for story, (kept, _) in AFTER_A_FAILED_SYNC.items():
            with self.subTest(story):
                # The kernel's own work on the disk can free a page of the tmpfs at any time.
                self.assertTrue(any(fails(story) for _ in range(5)), "no sync failed")
                # Some kernels fail the read of an evicted page, where others give zeros.
                shown = run(disk, "act", story).replace("EIO", "0")
                self.assertEqual({story: {kept}}, fates_in(shown + run(self.cut_power(story), "look")))

    def test_ext4_refuses_the_same_direct_writes(self):
        def run(**more):
            return subprocess.run([*PYTHON, "-B", HERE / "file_behaviours.py", "direct_writes"], cwd=disk, check=True,
                                  capture_output=True, env={**self.environment, **more}).stderr
        disk = self.new_disk("16M")
        self.assertEqual(run(ON_LINUX="1"), run())


if __name__ == "__main__":
    main()
