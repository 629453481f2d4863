"""A small node for each runtime. Each draws random IDs, which must differ between nodes and repeat between runs.

Python, Go and Node.js have the examples, and C and C++ are in supervisor_test.py.
Usage: runtimes_test.py PAWL_SIM [Quick | Slow]
"""

import os
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, SimTest, main  # noqa: E402

SOURCES = HERE / "runtimes"
CAN_FIX_ADDRESSES = subprocess.run(["setarch", "-R", "true"], capture_output=True).returncode == 0


class RuntimeTest(SimTest):
    def check(self, *command):
        off = "" if CAN_FIX_ADDRESSES else "--oracles-off deterministic"
        self.sim(f"run -w unique-ids --node-count 2 --time-limit 1 --step-timeout 60 --no-evidence {off}",
                 [str(word) for word in command], 0, " 0 violations, 0 unknown")

    def build(self, *command):
        subprocess.run(command, cwd=self.directory, check=True, env={**os.environ, "DOTNET_CLI_TELEMETRY_OPTOUT": "1"})


class Quick(RuntimeTest):
    def test_interpreters(self):
        for program, source in (("perl", "ids.pl"), ("ruby", "ids.rb"), ("php", "ids.php"), ("lua5.4", "ids.lua")):
            with self.subTest(program):
                self.check(program, SOURCES / source)


class Slow(RuntimeTest):
    def test_java(self):
        self.build("javac", "-J-XX:TieredStopAtLevel=1", "-d", ".", SOURCES / "Ids.java")
        self.check("java", "Ids")

    def test_erlang(self):
        self.check("escript", SOURCES / "ids.escript")

    def test_dotnet(self):
        shutil.copytree(SOURCES / "dotnet", self.directory / "source")
        self.build("dotnet", "build", "source", "-o", "out", "--source", ".", "--disable-build-servers", "-v", "quiet")
        self.check("dotnet", "out/Ids.dll")

    def test_tokio(self):
        shutil.copytree(SOURCES / "tokio", self.directory, dirs_exist_ok=True)
        (self.directory / ".cargo").mkdir()
        (self.directory / ".cargo/config.toml").write_text(
            '[source.crates-io]\nreplace-with = "debian"\n[source.debian]\ndirectory = "/usr/share/cargo/registry"\n')
        self.build("cargo", "build", "--offline", "--quiet")
        self.check("target/debug/ids")


if __name__ == "__main__":
    main()
