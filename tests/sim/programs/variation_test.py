"""The seed varies what Linux varies, and the real machine varies nothing.

Usage: variation_test.py PAWL_SIM [TEST...]
"""

import os
import re
import sys
import tempfile

sys.dont_write_bytecode = True

from harness import NODE, main  # noqa: E402
from servers_test import ATTEMPT, CRASHES, ServerTest, block, driver, python, server  # noqa: E402

READER = """
import socket
listener = socket.create_server(('', 80))
link = listener.accept()[0]
while True:
    sizes, request = [], b''
    while not request.endswith(b'.'):
        request += (piece := link.recv(1 << 20))
        sizes.append(len(piece))
        if not piece: __import__('time').sleep(999)
    print('pieces', *sizes)
    link.send(b'k')
"""
WRITER = """
import socket
link = socket.create_connection(('db', 80))
for writes in PATTERNS:
    for _ in range(60):
        for size in writes[:-1]: link.send(b'x' * size)
        link.send(b'x' * (writes[-1] - 1) + b'.')
        link.recv(1)
"""
# Everything that it prints could differ between file systems.
LOOK = """#!/bin/sh
mkdir -p d/e; for name in a b c f g h; do echo $name > d/$name; done; ln -s "$PWD/d/a" d/link; truncate -s 1M d/b
echo "sees $0 $PWD" $(ls -fi d) $(stat -c '%d %i %s %b %h %X %Y %Z %W' d d/a d/b d/link) $(readlink d/link) >&2
echo "sees" $(stat -f -c '%T %b %f' .) $(stat -c '%d %i %h %s %Y' /dev/shm/ | cut -d' ' -f1-4) >&2
"""


class Quick(ServerTest):
    def pieces(self, patterns, more=""):
        """The ways in which requests have arrived. A pattern gives the sizes of the writes of one request."""
        trace = self.replay(server(python(READER)), block("driver", python(WRITER.replace("PATTERNS", repr(patterns)))),
                            more, faults_ms=9000)
        return {tuple(map(int, it.split())) for it in re.findall("log: pieces (.*)", trace)}

    def test_writes_are_split_and_joined(self):
        self.assertEqual({(1460,), (1461,), (1460, 1), (1800,), (900, 900)}, self.pieces([[1460], [1461], [900, 900]]))

    def test_a_knob_allows_smaller_pieces(self):
        self.assertEqual({(5,), (4, 1)}, self.pieces([[5]], 'knob { name: "tcp_segment_bytes" min: 4 max: 4 }'))
        self.scenario(server(), driver(), 'knob { name: "tcp_segment_bytes" min: 0 max: 4 }')
        self.sim("run s.textproto", code=65, says="tcp_segment_bytes must be between 1 and 65535")

    def test_only_the_seed_decides_what_files_look_like(self):
        script = self.directory / "look"
        script.write_text(LOOK)
        script.chmod(0o755)
        self.scenario(server(), driver(), block("check", "/data/look", 'files: "look"'), faults_ms=100)
        node = ["sh", "-c", 'cp "$0" "$PWD/" && "$PWD/look" && exec "$@"', str(script), *NODE, "echo", ""]
        for arguments, command in (("s.textproto", ()), ("-w echo --time-limit 0.1 --node-count 1", node)):
            def look(seed):
                trace = self.sim(f"replay --seed {seed} {arguments}", command)
                return re.findall("sees .*", trace), re.findall("[0-9a-f]{32}", trace)
            with self.subTest(arguments), tempfile.TemporaryDirectory(prefix="a-longer-name-", dir="/dev/shm") as other:
                self.environment["TMPDIR"] = str(self.scratch)
                first, second = look(1), look(2)
                self.assertRegex(first[0][0], "^sees (/data|/pawl-node)/look (/data|/pawl-node) ")
                self.assertNotEqual(*(re.findall(r" ([a-h]) ", it[0][0]) for it in (first, second)))
                self.environment["TMPDIR"] = other
                self.assertEqual(first, look(1))

    def test_real_files_cannot_be_changed(self):
        real = self.directory / "real"
        real.write_text("kept")
        before = os.stat(real)
        attempts = f"""
import os
{ATTEMPT}
os.symlink({str(real)!r}, 'link'); file = os.open('link', os.O_RDONLY); open('own', 'w')
print('errors', attempt(open, 'link', 'w'), attempt(os.truncate, 'link', 0), attempt(os.fchmod, file, 0),
      attempt(os.utime, file), attempt(os.unlink, {str(real)!r}), attempt(os.rmdir, '/tmp'), os.access('link', os.W_OK),
      attempt(os.rename, {str(real)!r}, 'moved'), attempt(os.link, 'own', {str(real)!r} + '2'))"""
        self.replay(server(), driver(attempts), says="errors EROFS EROFS EROFS EROFS EROFS EROFS False EXDEV EXDEV")
        self.assertEqual(("kept", before.st_ctime_ns), (real.read_text(), os.stat(real).st_ctime_ns))

    def test_links_and_times_survive_a_power_cut(self):
        start = ("[ -e link ] || { echo abc > /tmp/target; ln -s /tmp/target new; ln /tmp/target hard; "
                 "touch -d @1000 hard; sync; mv new link; sync; }; "
                 "echo sees $(cat link; readlink link; stat -L -c '%Y %h %i' link); exec ")
        trace = self.replay(server(start + python("import socket; s = socket.create_server(('', 80))\n"
                                                  "while True: s.accept()[0].send(b'x')")),
                            driver("import time; time.sleep(9)"), CRASHES, warmup_ms=200, faults_ms=800)
        seen = re.findall("log: sees (.*)", trace)
        self.assertGreater(len(seen), 1)
        self.assertEqual({seen[0]}, set(seen))
        self.assertRegex(seen[0], "^abc /tmp/target 1000 2 ")


class Slow(ServerTest):
    def test_an_application_with_many_files(self):
        for number in range(3000):
            (self.directory / f"modules/{number % 100}").mkdir(parents=True, exist_ok=True)
            (self.directory / f"modules/{number % 100}/{number}.js").write_text("x")
        del self.environment["PAWL_SIM_CHECK_NAMES"]
        work = "find modules -type f | wc -l; mv modules old; rm -r old; ls | grep -c -e old -e modules; true"
        self.replay(server(), driver(), block("check", work, 'files: "modules"'), says="(?s)log: 3000\n.*log: 0\n")


if __name__ == "__main__":
    main()
