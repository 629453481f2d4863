"""The field `Test:` of a patch: the name of a ctest entry, and optionally the names of some of its cases."""

import json
import re
from pathlib import Path

from .patches import Failure
from .tree import HANG_SECONDS, Subject, Tree, execute

# An entry that is given the whole directory of programs may start any of these.
PROGRAMS = {"pawld", "pawl", "pawl-sim", "pawl-check", "pawl-load"}


def targets_of(tree: Tree, test: str) -> set[str]:
    """Returns the programs in the entry's command and in its property REQUIRED_FILES."""
    # ctest does not list the command of a program that is not built yet, so this reads the files that CMake wrote.
    entry = test.split()[0]
    lines = "".join(line for path in tree.build.rglob("CTestTestfile.cmake") for line in path.read_text().splitlines()
                    if f"([=[{entry}]=] " in line)
    if not lines:
        raise Failure(f"ctest has no entry named {entry}")
    programs = set(re.findall(re.escape(f"{tree.build}/bin/") + r"([\w-]+)", lines))
    return programs | PROGRAMS if f'"{tree.build}/bin"' in lines else programs


def failure_of(subject: Subject, test: str) -> str | None:
    """Runs the test, and returns the end of its output if it fails or hangs."""
    name, *cases = test.split()
    listing = subject.tree.require("ctest", "--test-dir", subject.tree.build, "--show-only=json-v1", "-R", f"^{name}$")
    entry, = json.loads(listing[listing.index("{"):])["tests"]
    properties = {it["name"]: it["value"] for it in entry["properties"]}
    command = entry["command"]
    is_script = not Path(command[0]).is_relative_to(subject.tree.build)
    if cases and is_script:
        # The entry's own cases follow its last path.
        last_path = max(at for at, word in enumerate(command) if word.startswith("/"))
        command = [*command[:last_path + 1], "--failfast", *cases]
    elif cases:
        command = [command[0], f"--gtest_filter={':'.join(cases)}"]
    variables = dict(it.split("=", 1) for it in properties.get("ENVIRONMENT", []))
    for change in properties.get("ENVIRONMENT_MODIFICATION", []):
        command = ["cmake", "-E", "env", "--modify", change, "--", *command]
    # A program also runs the cases that its entry leaves to the second tier.
    variables |= {"GTEST_FILTER": "*", "GTEST_FAIL_FAST": "1", **subject.variables}
    done = execute(command, properties["WORKING_DIRECTORY"], variables,
                   properties.get("TIMEOUT") if is_script else HANG_SECONDS)
    patterns = properties.get("PASS_REGULAR_EXPRESSION")
    passes = any(re.search(it, done.output) for it in patterns) if patterns else done.code == 0
    return None if passes else f"exit code {done.code}\n{done.output[-2000:]}"
