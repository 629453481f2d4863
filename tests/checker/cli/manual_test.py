"""Runs the examples in docs/checker and checks that every flag is documented. Usage: manual_test.py PAWL_CHECK

An example is an `sh` block followed by a `text` block with its output. The examples of a page share a directory.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

PAWL_CHECK = pathlib.Path(sys.argv[1]).resolve()
DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs" / "checker"
ENVIRONMENT = {**os.environ, "PATH": f"{PAWL_CHECK.parent}:{os.environ['PATH']}"}

for name in ("usage.md", "models.md", "custom-models.md"):
    page = (DOCS / name).read_text()
    examples = re.findall(r"```sh\n([^`]*)```\n\n```text\n([^`]*)```", page)
    assert 0 < len(examples) == page.count("```sh"), f"{name}: an example has no output"
    with tempfile.TemporaryDirectory() as directory:
        for script, expected in examples:
            ran = subprocess.run(["sh", "-c", script], cwd=directory, env=ENVIRONMENT, capture_output=True, text=True)
            output = re.sub(r" +\n", "\n", ran.stdout + ran.stderr)
            assert output == expected, f"{name}:\n{script}printed:\n{output}"

usage = (DOCS / "usage.md").read_text()
for flag in re.findall(r"--[a-z-]+", subprocess.check_output([PAWL_CHECK, "--help"], text=True)):
    assert f"`{flag}" in usage, f"usage.md does not mention {flag}"
