"""The user's files and text stay as they are. Usage: user_files_test.py PAWL_SIM [TEST...]

Every real file at which a test aims lies in the test's own temporary directory.
"""

import json
import os
import re
import shlex
import shutil
import sys

sys.dont_write_bytecode = True

from harness import HERE, NODE, PYTHON, main  # noqa: E402
from servers_test import ATTEMPT, GREET, ServerTest, block, driver, program, python, server  # noqa: E402

ONE = "-w echo --node-count 1 --nemesis none --time-limit 0.2"
# Each would change something in the real directory REAL. `link`, `dangling` and `inside` lead there from the disk.
CHANGES = """
open(REAL + '/file', 'w'); open(REAL + '/file', 'r+'); os.open(REAL + '/file', os.O_TRUNC); open(REAL + '/new', 'w')
open('link', 'a'); open('dangling', 'w'); open('chain', 'w'); open('inside/new', 'w'); open('inside/../real/new', 'w')
open(f'/proc/self/fd/{held}', 'w'); os.open(REAL + '/pipe', os.O_RDWR); os.open('new', os.O_CREAT, dir_fd=folder)
os.truncate('link', 0); os.unlink(REAL + '/file'); os.unlink('inside/file'); os.rmdir(REAL + '/empty')
os.mkdir('inside/new'); os.symlink('x', 'inside/new'); os.mknod('inside/new'); os.link('link', 'hard', src_dir_fd=here)
os.link('own', 'inside/new'); os.link(REAL + '/file', REAL + '/new'); os.rename('inside/file', 'taken')
os.rename('own', 'inside/file'); os.rename('inside/file', 'inside/new'); os.chmod('link', 0); os.fchmod(held, 0)
os.chmod(REAL + '/pipe', 0); os.utime('link'); os.utime(held); os.setxattr('link', 'user.a', b'b')
mmap.mmap(held, 1); os.posix_fallocate(held, 0, 9); fcntl.ioctl(held, 0x40086602, bytes(8))
"""


def snapshot(directory):
    return {path: (path.lstat().st_ctime_ns, path.is_file() and path.read_bytes())
            for path in [directory, *directory.rglob("*")]}


class UserFiles(ServerTest):
    def write(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode())
        return path

    def check(self, command, more, code=0, says=""):
        self.write("s.textproto",
                   f'title: "t" action {{ command: "true" }} check {{ command: {json.dumps(command)} {more} }}')
        return self.sim("run s.textproto --no-evidence --rerun-every 0", code=code, says=says)


class RealFiles(UserFiles):
    def test_no_kind_of_program_changes_them(self):
        real = self.write("real/file", "kept").parent
        (real / "empty").mkdir()
        os.mkfifo(real / "pipe")
        changes = re.split("; |\n", CHANGES.strip())
        script = self.write("changes.py", f"""import fcntl, mmap, os, sys
{ATTEMPT}
REAL = {str(real)!r}
for name, target in ('link', '/file'), ('dangling', '/new'), ('inside', ''): os.symlink(REAL + target, name)
os.symlink('dangling', 'chain'); open('own', 'w')
held, folder, here = os.open('link', 0), os.open(REAL, 0), os.open('.', 0)
attempt(os.chown, 'link', 1, 1)
print('changed', [it for it in {changes!r} if attempt(eval, it + ' and 0', globals()) not in errno.errorcode.values()],
      file=sys.stderr)""")
        before, run = snapshot(real), shlex.join([*PYTHON, str(script)])
        self.scenario(server(f"{run}; exec {program('serve')}", f"prepare: {json.dumps(f'mkdir p; cd p; {run}')}"),
                      block("driver", f"{run}; {python(GREET)}"), block("check", run))
        traces = self.sim("replay s.textproto --no-evidence") + self.sim(
            f"replay {ONE}", ["sh", "-c", f"{run}; exec {shlex.join([*NODE, 'echo', ''])}"])
        self.assertEqual(["[]"] * 4, re.findall("(?:log|stderr): changed (.*)", traces))
        self.assertEqual(before, snapshot(real))

    def test_a_node_gets_its_own_directories(self):
        real = self.write("project/data/orders", "kept").parent
        self.write("project/settings/name", "kept")
        shutil.copy(HERE / "node.py", self.write("project/app/__main__.py", ""))
        self.directory = real.parent
        before = snapshot(self.directory)
        keeps = ("import os; place = sys.argv[-1].rpartition('=')[2]; os.path.isdir(place) or os.mkdir(place); "
                 "assert os.listdir(place) in ([], ['own']); open(place + '/own', 'w'); open('/tmp/own', 'w')")
        for arguments in (["data"], ["./data/"], ["../project/data"], [str(real)], [f"--data-path={real}"],
                          ["-d", f"{real}/new"]):
            with self.subTest(arguments):
                self.assertIn("note: each node has its own", self.passes(ONE, [*NODE, "echo", keeps, *arguments]))
        self.passes(ONE, [*PYTHON, "app", "echo", keeps, "data"])
        reads = "assert open(sys.argv[-1].rpartition('=')[2] + '/name').read() == 'kept'"
        for arguments in ["-cp", "settings"], [f"INPUT_PATH={self.directory}/settings"]:
            self.assertNotIn("note:", self.passes(ONE, [*NODE, "echo", reads, *arguments]))
        for change, says in (("open(sys.argv[-1], 'w')", "its argument .*orders exists on this machine"),
                             ("import os; open('n', 'w'); os.rename('n', sys.argv[-1])", "its argument"),
                             (f"open({str(real)!r} + '/log', 'w')", "a node cannot change real files")):
            self.sim(f"run {ONE} --no-evidence", [*NODE, "echo", change, "data/orders"], 65, says)
        self.assertEqual(before, snapshot(self.directory))


class Copies(UserFiles):
    def test_files_are_exact_and_templates_are_filled_in(self):
        text = "$HOST $INDEX $HOSTNAME ${HOST}\r\n"
        for name in "file", "template", "elsewhere/file", "forms/form":
            self.write(name, text)
        self.write("forms/binary", "$HOST\0")
        (self.directory / "tree").mkdir()
        (self.directory / "tree/linked").symlink_to("../elsewhere")
        filled = text.replace("$HOST $INDEX", "tool 1")
        expected = {"file": text, "tree/linked/file": text, "template": filled, "forms/form": filled,
                    "forms/binary": "$HOST\0"}
        self.check(python(f"assert all(open(it, newline='').read() == text for it, text in {expected!r}.items())"),
                   'files: ["file", "tree"] templates: ["template", "forms"]')
        self.check("true", 'files: "file" templates: "file"', 65, "two are called file")
        (self.directory / "tree/loop").symlink_to(".")
        self.check("true", 'files: "tree"', 65, "tree/loop is a link to a directory that holds it")

    def test_env_wins(self):
        settings = ["HOST=0.0.0.0", "INDEX=x", "PAWL_START=y", "OWN=$HOST", "ANTITHESIS_SDK_LOCAL_OUTPUT=/tmp/own"]
        failure = json.dumps({"antithesis_assert": {"hit": True, "must_hit": True, "message": "M", "condition": False,
                                                    "assert_type": "always"}})
        self.check(f"[ $HOST$INDEX$PAWL_START$OWN = 0.0.0.0xytool ] && echo '{failure}' >> /tmp/own",
                   f"env: {json.dumps(settings)}", 1, 'failed the assertion "M"')

    def test_a_server_that_lacks_its_template_gets_advice(self):
        self.write("name", "$HOST")
        for otherwise in "exit 1", "sleep 99":
            start = f"grep -q db name || {otherwise}; exec {program('serve')}"
            self.replay(server(start, 'files: "name"'), driver(), code=1, says="its file name contains .*`templates`")
        self.replay(server(start, 'templates: "name"'), driver())
        self.replay(server("exit 1", 'templates: "name"'), driver(), code=1)
        self.replay(server(f"{program('serve')} & sleep 1; exit 1", 'files: "name"'),
                    driver("import time; time.sleep(2)"), code=1, faults_ms=3000)


class Outputs(UserFiles):
    def test_no_option_overwrites_an_input(self):
        self.write("kept/seed-1/tool/data/old", "kept")
        self.write("s.textproto", 'title: "t" action { command: "true" } '
                                  'check { command: "false" files: ["input", "kept/seed-1/tool/data/old"] }')
        self.write("input", "kept")
        self.write("list", "sparse\n")
        shutil.copy(HERE / "node.py", self.directory)
        (self.directory / "link").symlink_to("s.textproto")
        self.sim("run s.textproto --no-evidence --json results", code=1)
        before = snapshot(self.directory) | {self.scratch: None}
        for arguments in (
            "run s.textproto --json s.textproto", "run . --junit link", "run s.textproto --marks-out input",
            "run s.textproto --keep kept", "replay s.textproto --history ./s.textproto",
            "replay s.textproto --choices list --save-sparse list", "replay s.textproto --save-choices input",
            "minimize s.textproto --save s.textproto", "minimize s.textproto --choices list --test list",
            "merge results --json results", "merge results --junit results",
            f"run {ONE} --json node.py -- {shlex.join(PYTHON)} node.py echo",
        ):
            with self.subTest(arguments):
                self.sim(arguments, code=65, says="would overwrite the input")
        self.sim("run s.textproto --json new --junit ./new", code=64, says="would both write")
        self.assertEqual(before, snapshot(self.directory) | {self.scratch: None})

    def test_evidence_spares_an_edited_list(self):
        self.write("s.textproto", 'title: "t" action { command: "true" } check { command: "false" }')
        self.sim("run s.textproto", code=1)
        [edited] = self.directory.glob("pawl-failures/*/*choices*")
        edited.write_text("sparse\n# mine\n")
        self.sim(f"replay s.textproto --choices {edited}", code=1)
        self.assertEqual("sparse\n# mine\n", edited.read_text())


if __name__ == "__main__":
    main()
