"""Uses the programs outside the checkout, from `cmake --install` and from the .deb. Usage: installed_test.py BUILD"""

import pathlib
import platform
import subprocess
import sys
import tempfile
import unittest

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.dont_write_bytecode = True

from cluster import nodes  # noqa: E402


class Installed(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.prefix = self.work / "usr"

    def output(self, *command):
        return subprocess.check_output(command, cwd=self.work, text=True)

    def program(self, name, *words):
        return self.output(self.prefix / "bin" / name, *words)

    def completions(self, name, *words):
        script = """. "$0"; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*"; COMP_POINT=${#COMP_LINE}
                    "$(complete -p "${1##*/}" | grep -oP -- '-F \\K\\w+')"; echo "${COMPREPLY[@]}\""""
        file = self.prefix / "share/bash-completion/completions" / name
        return self.output("bash", "-c", script, file, self.prefix / "bin" / name, *words).split()

    def find_the_tutorial_bug(self, node):
        with self.assertRaises(subprocess.CalledProcessError) as failure:
            self.program("pawl-sim", "run", "-w", "lin-kv", "--time-limit", "3", "--runs", "20", "--stop",
                         "--", sys.executable, node)
        self.assertIn("stale read", failure.exception.output)
        self.assertTrue(list(self.work.glob("pawl-failures/lin-kv-*/timeline.html")))

    def use(self):
        cluster = nodes.Cluster(self.prefix / "bin/pawld", self.prefix / "bin/pawl", self.work, 3)
        self.addCleanup(cluster.kill)
        cluster.start()
        cluster.leader(60)
        response = self.program("pawl", "--endpoints", cluster.endpoints, "next-sequence", "a", "--create")
        self.assertIn("next a 1", response)

        share = self.prefix / "share/pawl"
        self.program("pawl-sim", "replay", share / "scenarios/quiet.textproto", "--quiet", "--history", "history.edn")
        self.assertRegex(self.program("pawl-check", "--model", "sequencer", "history.edn"), "^linearizable")

        if platform.machine() == "x86_64":
            self.find_the_tutorial_bug(share / "examples/nodes/kv.py")

        self.output("protoc", f"-I{share}", "--include_imports", "-oapi.pb", "core/wire/pawl.proto")
        self.output("protoc", f"-I{share}/java", "--include_imports", "-ojava.pb", "core/wire/transactions.proto")
        self.assertTrue((self.prefix / "lib/libpawl_check.so").exists())
        self.assertTrue((share / "examples/bank/CMakeLists.txt").exists())
        self.assertEqual(self.completions("pawl", "next-"), ["next-sequence"])
        self.assertEqual(self.completions("pawld", "insp"), ["inspect"])
        self.assertEqual(self.completions("pawl-sim", "replay", "--hist"), ["--history"])
        self.assertIn("--model", self.completions("pawl-check", "--mod"))

    def test_cmake_install(self):
        self.output("cmake", "--install", BUILD, "--prefix", self.prefix)
        self.use()

    def test_deb(self):
        self.output("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", self.work)
        [package] = self.work.glob("pawl_*.deb")
        depends = self.output("dpkg-deb", "--field", package, "Depends")
        self.assertIn("librocksdb", depends)
        self.assertNotIn("readline", depends)
        self.output("dpkg-deb", "--extract", package, self.work)
        self.use()


if __name__ == "__main__":
    unittest.main()
