"""Shared by the deployment tests. PAWL_DEB_DIRECTORY names the directory that ci/release has filled."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import textwrap
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEPLOY = ROOT / "real/deploy"
DEB = max(pathlib.Path(os.environ.get("PAWL_DEB_DIRECTORY", ROOT / "build/artifacts")).resolve().glob("pawl_*.deb"),
          key=os.path.getmtime)
TARBALL = max(DEB.parent.glob("pawl-*.tar.gz"), key=os.path.getmtime)


def skip(reason):
    print("skipped:", reason)
    sys.exit(77)


def require(*programs):
    for program in programs:
        if not shutil.which(program):
            skip(f"{program} is not installed")


def attempt(*command, timeout=120):
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)


def output(*command, **options):
    result = attempt(*command, **options)
    assert result.returncode == 0, f"{command} exited with {result.returncode}:\n{result.stdout}{result.stderr}"
    return result.stdout


def eventually(check):
    """Repeats `check` until it raises no AssertionError."""
    deadline = time.monotonic() + 40
    while True:
        try:
            return check()
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def shell_blocks(page, heading):
    section = (ROOT / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    blocks = re.findall(r"^ *```sh\n(.*?)^ *```$", section, re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for block in blocks]
