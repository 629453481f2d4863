"""ci/mutants builds a copy of the sources, and runs the test that a patch names.

A toy project stands in for pawl, with a copy of the command. Its library has two functions, and only one is tested.
"""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIBRARY = ["#include <cstdlib>", "constexpr int kOffset =", "    0;", "int twice(int x) { return 2 * x + kOffset; }",
           "int unused() { return 1; }"]
FILES = {
    "CMakePresets.json": """{"version": 6, "configurePresets": [
        {"name": "ci", "generator": "Ninja", "binaryDir": "${sourceDir}/build/release"}]}""",
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
        project(toy CXX)
        set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
        enable_testing()
        add_executable(toy main.cc library.cc core/base/check.cc)
        add_executable(pawl-sim does_not_compile.cc)
        add_test(NAME program COMMAND toy)
        add_test(NAME script COMMAND python3 ${CMAKE_SOURCE_DIR}/script.py $<TARGET_FILE:toy> Toy.test_ends)""",
    "core/base/check.cc": "",
    "does_not_compile.cc": "#error",
    "library.cc": "\n".join(LIBRARY),
    "main.cc": "int twice(int);\nint main() { return twice(2) != 4; }",
    "script.py": """import os, subprocess, sys, unittest
class Toy(unittest.TestCase):
    def test_ends(self): subprocess.run(sys.argv[1])
    def test_passes(self): subprocess.run(sys.argv[1], check=True)
    def test_fails_by_itself(self): self.assertEqual(os.environ["PAWL_MUTANT"], "0")
    def test_is_broken(self): self.fail()
unittest.main(argv=sys.argv[:1] + sys.argv[2:])""",
}
WRONG_SUM = 3, "int twice(int x) { return 3 * x + kOffset; }"
# Each row has the changed line with its new text, the field `Test:`, and the verdict.
MUTANTS = {
    1: (WRONG_SUM, "program", "gate program"),
    2: (WRONG_SUM, "script Toy.test_passes", "gate script Toy.test_passes"),
    3: (WRONG_SUM, "script", "SURVIVED"),
    4: ((4, "int unused() { return 2; }"), "script Toy.test_fails_by_itself", "NEVER RAN"),
    5: ((1, "constexpr int kOffset = 1 +"), "program", "gate program"),
    6: (WRONG_SUM, "script Toy.test_is_broken", None),
    7: (WRONG_SUM, "unknown", None),
}


class NamedTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "ci/mutation", cls.root / "ci/mutation")
        shutil.copy(ROOT / "ci/mutants", cls.root / "ci")
        patches = {f"tests/mutants/{number}_toy.patch": f"Mutant {number}: a bug.\nTest: {test}\n\n--- a/library.cc\n"
                   f"+++ b/library.cc\n@@ -{line + 1} +{line + 1} @@\n-{LIBRARY[line]}\n+{new}\n"
                   for number, ((line, new), test, _) in MUTANTS.items()}
        for name, text in (FILES | patches | {"tests/mutants/KILLED.md": "# Results\n"}).items():
            (cls.root / name).parent.mkdir(parents=True, exist_ok=True)
            (cls.root / name).write_text(text)

    def mutants(self, *words, code):
        done = subprocess.run([self.root / "ci/mutants", *words], text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_verdicts(self):
        self.assertIn("3 of 5 killed", self.mutants("--only", "1,2,3,4,5", "--record", code=1))
        rows = re.findall(r"\| (\d) \| a bug \| (.*?) \|", (self.root / "tests/mutants/KILLED.md").read_text())
        self.assertEqual(rows, [(str(number), verdict) for number, (_, _, verdict) in MUTANTS.items() if verdict])
        self.assertTrue((self.root / "build/mutants/plain").is_dir())

    def test_only_the_chosen_patches_are_folded(self):
        self.mutants("--only", "2", code=0)
        folded = (self.root / "build/mutants/folded/library.cc").read_text()
        self.assertEqual(re.findall(r"pawl_mutant == (\d)", folded), ["2"])

    def test_what_cannot_be_judged_is_refused(self):
        for numbers, code, message in (("6", 1, "fails without a mutant"), ("7", 1, "no entry named unknown"),
                                       ("1,8", 64, "for this command: [8]"), ("x", 64, "--only")):
            with self.subTest(numbers):
                self.assertIn(message, self.mutants("--only", numbers, code=code))


if __name__ == "__main__":
    unittest.main()
