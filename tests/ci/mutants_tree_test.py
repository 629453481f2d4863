"""ci/mutants builds a partial copy of the sources. CMake must find every file that it needs there."""

import pathlib
import runpy
import tempfile
import unittest

MUTANTS = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[2] / "ci/mutants"))


class Copy(unittest.TestCase):
    def test_can_be_configured(self):
        with tempfile.TemporaryDirectory() as folder:
            tree = MUTANTS["Tree"](pathlib.Path(folder) / "tree")
            self.assertTrue((tree.build / "build.ninja").is_file())


if __name__ == "__main__":
    unittest.main()
