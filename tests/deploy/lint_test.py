"""Static checks of the .deb: lintian, systemd-analyze and the man pages."""

import pathlib
import re
import tempfile
import unittest

from support import DEB, attempt, output, require


class Lint(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        output("dpkg-deb", "--extract", DEB, cls.root)

    def test_lintian(self):
        output("lintian", "--fail-on", "error,warning", DEB, timeout=500)

    def test_unit_is_valid_and_hardened(self):
        for name in "pawld.service", "pawl-backup.service":
            unit = self.root / "usr/lib/systemd/system" / name
            output("systemd-analyze", "security", "--offline=yes", "--threshold=20", unit)
            unit.write_text(unit.read_text().replace("=/usr/bin/pawl", f"={self.root}/usr/bin/pawl"))
            result = attempt("systemd-analyze", "verify", "--man=no", "--recursive-errors=no", unit)
            self.assertEqual((0, ""), (result.returncode, result.stderr))

    def test_man_pages_list_every_flag(self):
        for name, *command in (["pawld"], ["pawld", "recover"], ["pawl"], ["pawl", "scan"], ["pawl-sim", "run"],
                               ["pawl-check"]):
            page = output("man", "--local-file", self.root / f"usr/share/man/man1/{name}.1.gz")
            flags = re.findall(r"--[\w-]+", output(self.root / "usr/bin" / name, *command, "--help"))
            self.assertTrue(flags)
            self.assertEqual([], [flag for flag in flags if flag not in page], name)


if __name__ == "__main__":
    require("lintian", "systemd-analyze", "man")
    unittest.main()
