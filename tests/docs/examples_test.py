"""Runs the `console` blocks of the README and the service's pages, on one node and on a default cluster of three.

Each page gets a new cluster, and its blocks run in order. In a block:

  $ COMMAND    runs in a shell; it must exit with 0, unless `$ echo $?` follows with another code
  pawl> LINE   is standard input of that command
  other lines  are its output, in which `...` stands for any text within a line

tests/real/cli/recipes_test.py runs the scripts of docs/recipes.md.
"""

import dataclasses
import os
import pathlib
import platform
import re
import subprocess
import sys
import tempfile
import unittest

from manual import BIN, ROOT, blocks, prose, read, running_cluster

README = ROOT / "README.md"
PAGES = [README, *sorted(ROOT.glob("docs/*.md")), *sorted(ROOT.glob("docs/reference/*.md"))]
PROMPT = "pawl> "


@dataclasses.dataclass
class Example:
    command: str
    typed: str = ""
    output_pattern: str = "(?s:.*)"
    exit_code: int = 0


def examples_in(text):
    examples = []
    for part in re.split(r"^\$ ", "".join(blocks(text, "console")), flags=re.MULTILINE)[1:]:
        command, *lines = part.splitlines(keepends=True)
        if command == "echo $?\n":
            examples[-1].exit_code = int(lines[0])
            continue
        typed = "".join(line.removeprefix(PROMPT) for line in lines if line.startswith(PROMPT))
        output = "".join(line for line in lines if not line.startswith(PROMPT))
        examples.append(Example(command, typed, ".+".join(map(re.escape, output.split("...")))))
    return examples


class Examples(unittest.TestCase):
    def check(self, example, directory, **variables):
        # --no-raw makes redis-cli print as it does on a terminal.
        command = re.sub(r"redis-cli( -p 7422)?", "redis-cli --no-raw -p $REDIS_PORT", example.command)
        command = re.sub(r"(localhost|127\.0\.0\.1):7424", variables.get("REST", ""), command)
        result = subprocess.run(["sh", "-c", command], input=example.typed, cwd=directory, text=True, timeout=120,
                                env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", **variables},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        # `pawl get` ends a value with a line feed only on a terminal.
        output = re.sub(r"(?<=.)\Z", "\n", result.stdout) if "pawl get " in command else result.stdout
        self.assertRegex(output, rf"\A{example.output_pattern}\Z", example.command)
        self.assertEqual(example.exit_code, result.returncode, f"{example.command}\n{result.stdout}")

    def check_pages(self, node_count):
        by_page = {page: examples for page in PAGES if (examples := examples_in(read(page)))}
        by_page[README] += [Example(command) for command in re.findall(r"`(pawl [^`]+)`", prose(read(README)))]
        for page, examples in by_page.items():
            with self.subTest(page=page.name), running_cluster(node_count) as cluster:
                variables = {"PAWL_ENDPOINTS": cluster.endpoints, "REDIS_PORT": str(cluster.nodes[0].resp[1]),
                             "REST": cluster.nodes[0].rest}
                # redis-cli does not retry, so its node must know a leader for every group first.
                self.check(Example('until [ "$(redis-cli PING)" = PONG ]; do sleep 0.05; done'), ROOT, **variables)
                for example in examples:
                    self.check(example, cluster.folder, **variables)

    def test_one_node(self):
        self.check_pages(1)

    def test_three_nodes(self):
        self.check_pages(3)

    def test_simulator_and_checker_in_the_readme(self):
        commands = re.findall(r"^pawl-(?:sim|check) .*", "".join(blocks(read(README), "sh")), re.MULTILINE)
        self.assertTrue(commands)
        for command in commands:
            self.check(Example(command), ROOT)

    @unittest.skipUnless(platform.machine() == "x86_64", "external nodes need x86-64")
    def test_the_bugs_in_the_readme_are_found(self):
        init, run, minimize, look = re.findall(r"(?m)^build/release/bin/([^#\n]+)",
                                               "\n".join(blocks(read(README), "sh")[:2]))
        with tempfile.TemporaryDirectory() as directory:
            self.check(Example(init), pathlib.Path(directory))
            # How the loss shows depends on the programs' versions.
            self.check(Example(run, output_pattern="(?s:.*VIOLATION .*)", exit_code=1), pathlib.Path(directory))
            [failure] = pathlib.Path(directory).glob("pawl-failures/*/")
            minimize, look = (it.replace("redis-server-1", failure.name) for it in (minimize, look))
            self.check(Example(f"{minimize} --runs 8", output_pattern="(?s:.*The run has .*)", exit_code=1),
                       pathlib.Path(directory))
            self.check(Example(look, output_pattern=r"(?s:.*\(integer\) \d+\s*)"), pathlib.Path(directory),
                       REDIS_PORT="6379")
        [command] = re.findall(r"`(pawl-sim run [^`]+)`", prose(read(README)))
        # Shrinking is slow, and python3 may be a version manager's script.
        command = command.replace("--minimize", "--no-evidence").replace("python3", f"{sys.executable} -S")
        self.check(Example(command, output_pattern="(?s:.*VIOLATION .*stale read.*)", exit_code=1), ROOT)


if __name__ == "__main__":
    unittest.main()
