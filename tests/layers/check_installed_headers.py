"""Checks that the installed headers include only headers that are installed too.

  check_installed_headers.py CMAKE BUILD-DIRECTORY
"""

import pathlib
import re
import subprocess
import sys
import tempfile


def main(cmake, build):
    with tempfile.TemporaryDirectory() as prefix:
        subprocess.run([cmake, "--install", build, "--prefix", prefix], check=True, stdout=subprocess.DEVNULL)
        root = pathlib.Path(prefix) / "include/pawl"
        headers = sorted(root.rglob("*.h"))
        assert headers, "no header is installed"
        missing = [f"{header.relative_to(root)} includes {name}, which is not installed"
                   for header in headers for name in re.findall(r'(?m)^#include "(.*)"', header.read_text())
                   if not any((base / name).is_file() for base in (root, root.parent, header.parent))]
    print("\n".join(missing) or f"{len(headers)} installed headers are complete")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
