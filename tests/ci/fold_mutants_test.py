"""ci/mutants folds many patches into one program, in which the environment activates one.

A small program gets changes of every kind, is built once, and runs with each number. Each mutant must do what its patch
says, and must report whether its code ran.
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "ci"))

from mutation import folding  # noqa: E402
from mutation.patches import Failure, Patch  # noqa: E402

PROGRAM = """#include <algorithm>
#include <cstdio>

int twice(int x) { return 2 * x; }
int idle() { return 1; }

int main() {
  int sum = 2 -
            1 - 1;
  const int last = std::min(twice(2), 9);
  for (int i = 0; i < last; ++i) {
    if (i == 2) continue;
    sum += i;
  }
  if (sum > 3 && last > 0) std::printf("%d\\n", sum);
}
"""
# By number: the lines that change, and what the program then says.
CHANGES = {
    1: ("int twice(int x) { return 2 * x; }", "int twice(int x) { return 3 * x; }", "13"),
    2: ("  const int last = std::min(twice(2), 9);", "  const int last = std::min(twice(2), 5);", "4"),
    3: ("  const int last = std::min(twice(2), 9);", "  const int last = std::max(twice(2), 9);", "34"),
    4: ("    if (i == 2) continue;", None, "6"),
    5: ("  for (int i = 0; i < last; ++i) {", "  for (int i = 0; i + 1 < last; ++i) {", ""),
    6: ("    sum += i;", "    sum += i;\n    sum += i;", "8"),
    7: ("int idle() { return 1; }", "int idle() { return 2; }", "4"),
}
IDLE = 7
ALONE = {
    "no statement and no expression": ("  if (sum > 3 && last > 0) std::printf(\"%d\\n\", sum);", "  if (sum > 3 &&"),
    "brackets would change what is there": ("            1 - 1;", "            1 - 2;"),
}


def patch_text(old, new):
    lines = PROGRAM.split("\n")
    at = lines.index(old)
    added = [] if new is None else new.split("\n")
    body = ([" " + line for line in lines[at - 1:at]] + ["-" + old] + ["+" + line for line in added] +
            [" " + line for line in lines[at + 1:at + 2]])
    return f"Mutant\n\n--- a/main.cc\n+++ b/main.cc\n@@ -{at},3 +{at},{2 + len(added)} @@\n" + "\n".join(body) + "\n"


class FoldTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.tree = pathlib.Path(folder.name)
        (self.tree / "main.cc").write_text(PROGRAM)
        home = self.tree / folding.CORE_HOME
        home.parent.mkdir(parents=True)
        home.write_text("#include <cstddef>\n")

    def write(self, number, old, new):
        path = self.tree / f"{number}_x.patch"
        path.write_text(patch_text(old, new))
        return Patch(path)

    def test_each_mutant_is_active_alone(self):
        patches = [self.write(number, old, new) for number, (old, new, _) in CHANGES.items()]
        texts, unfolded = folding.fold(self.tree, patches)
        self.assertEqual(unfolded, [])
        for file, text in texts.items():
            (self.tree / file).write_text(text)
        program = self.tree / "program"
        subprocess.run(["g++", "-std=c++20", "-Wall", "-Werror", *texts, "-o", program], cwd=self.tree, check=True)
        says = {number: subprocess.check_output([program], text=True, env={
            "PAWL_MUTANT": str(number), "PAWL_MUTANT_RAN": f"{program}.{number}"}).strip() for number in (0, *CHANGES)}
        self.assertEqual(says, {0: "4", **{number: said for number, (_, _, said) in CHANGES.items()}})
        ran = {number for number in says if pathlib.Path(f"{program}.{number}").is_file()}
        self.assertEqual(ran, CHANGES.keys() - {IDLE})

    def test_what_does_not_fold_is_left(self):
        for why, (old, new) in ALONE.items():
            with self.subTest(why):
                patch = self.write(8, old, new)
                texts, unfolded = folding.fold(self.tree, [patch])
                self.assertEqual(unfolded, [patch])
                self.assertNotIn("main.cc", texts)

    def test_two_of_one_number_are_refused(self):
        patches = [self.write(number, *CHANGES[1][:2]) for number in ("8", "08")]
        with self.assertRaisesRegex(Failure, "same number"):
            folding.fold(self.tree, patches)

    def test_a_patch_of_another_tree_is_refused(self):
        patch = self.write(9, "    sum += i;", "    sum -= i;")
        (self.tree / "main.cc").write_text(PROGRAM.replace("sum += i", "total += i"))
        with self.assertRaisesRegex(Failure, "9_x.patch: main.cc lacks"):
            folding.fold(self.tree, [patch])


if __name__ == "__main__":
    unittest.main()
