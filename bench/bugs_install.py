"""Installs the packages of one side of a bug, and makes the directory in which it runs."""

import contextlib
import dataclasses
import hashlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
from typing import Iterator

from bugs_manifest import BenchmarkError, Bug, Side

CACHE = pathlib.Path(__file__).resolve().parents[1] / "build/bugs"
SYSTEM_PATH = "/usr/bin:/bin:/usr/sbin"


@dataclasses.dataclass(frozen=True)
class Installation:
    directory: pathlib.Path
    environment: dict[str, str]


def short_hash(*texts: str) -> str:
    return hashlib.sha256("\0".join(texts).encode()).hexdigest()[:12]


def run(command: list[str], directory: pathlib.Path | None = None, environment: dict[str, str] | None = None) -> None:
    try:
        subprocess.run(command, cwd=directory, env={**os.environ, **(environment or {})}, check=True, text=True,
                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    except subprocess.CalledProcessError as error:
        raise BenchmarkError(f"`{shlex.join(command)}` failed:\n{error.stdout[-3000:]}") from error
    except OSError as error:
        raise BenchmarkError(f"cannot run {command[0]}: {error.strerror}") from error


@contextlib.contextmanager
def cached(directory: pathlib.Path, version: str = "") -> Iterator[bool]:
    """Yields whether the caller must make the directory. One that was left half made, or is outdated, is removed."""
    stamp = directory.with_name(f"{directory.name}.complete")
    if directory.is_dir() and stamp.exists() and stamp.read_text() == version:
        yield False
        return
    stamp.unlink(missing_ok=True)
    shutil.rmtree(directory, ignore_errors=True)
    directory.parent.mkdir(parents=True, exist_ok=True)
    yield True
    stamp.write_text(version)


def announce(source: str, packages: list[str]) -> None:
    print(f"installing from {source}: {' '.join(packages)}", file=sys.stderr, flush=True)


def install_debian(packages: list[str]) -> None:
    def is_installed(package: str) -> bool:
        query = ["dpkg-query", "--show", "--showformat", "${db:Status-Status}", package.partition("=")[0]]
        return subprocess.run(query, capture_output=True, text=True).stdout == "installed"

    if missing := [package for package in packages if not is_installed(package)]:
        announce("Debian", missing)
        apt = ["sudo"] * (os.geteuid() != 0) + ["env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-qq"]
        run([*apt, "update"])
        run([*apt, "-o", "DPkg::Lock::Timeout=300", "install", "--yes", "--no-install-recommends", *missing])


def install_conda(packages: list[str], cache: pathlib.Path) -> pathlib.Path:
    prefix = cache / "conda" / short_hash(*sorted(packages))
    with cached(prefix) as is_missing:
        if is_missing:
            announce("conda-forge", packages)
            run(["micromamba", "create", "-y", "-p", str(prefix), "--override-channels", "-c", "conda-forge",
                 *packages])
    return prefix


def install_npm(packages: list[str], cache: pathlib.Path) -> pathlib.Path:
    prefix = cache / "npm" / short_hash(*sorted(packages))
    with cached(prefix) as is_missing:
        if is_missing:
            announce("npm", packages)
            prefix.mkdir()
            run(["npm", "install", "--prefix", str(prefix), "--ignore-scripts", "--no-audit", "--no-fund",
                 "--no-bin-links", "--omit", "optional", *packages])
    return prefix / "node_modules"


def copy_into(source: pathlib.Path, directory: pathlib.Path) -> None:
    if source.is_dir():
        shutil.copytree(source, directory / source.name, dirs_exist_ok=True)
    else:
        shutil.copy(source, directory)


def write_with_init(simulator: pathlib.Path, arguments: str, scenario: str, installation: Installation) -> None:
    directory = installation.directory
    before = set(directory.glob("*.textproto"))
    run([str(simulator), "init", *shlex.split(arguments)], directory, installation.environment)
    written = set(directory.glob("*.textproto")) - before
    if len(written) != 1:
        raise BenchmarkError(f"`init {arguments}` wrote {len(written)} scenarios")
    written.pop().rename(directory / scenario)


def edit(path: pathlib.Path, pattern: str, replacement: str) -> None:
    if not path.is_file():
        raise BenchmarkError(f"cannot edit {path}, which does not exist")
    text, count = re.subn(pattern, replacement, path.read_text())
    if count == 0:
        raise BenchmarkError(f"nothing in {path} matches {pattern!r}")
    path.write_text(text)


def prepend_scenario(scenario: pathlib.Path, aimed: pathlib.Path) -> None:
    aimed.write_text(scenario.read_text().replace("all_faults: true\n", "") + aimed.read_text())


def install(bug: Bug, side: Side, simulator: pathlib.Path, cache: pathlib.Path = CACHE) -> Installation:
    install_debian(side.debian)
    environment = {"PATH": SYSTEM_PATH}
    if side.conda:
        prefix = install_conda(side.conda, cache)
        environment = {"PATH": f"{prefix}/bin:{SYSTEM_PATH}", "CONDA_PREFIX": str(prefix)}
    name, version = f"{bug.name}-{side.name}", bug.fingerprint()
    # Each build of the simulator writes its own scenario.
    if side.init:
        name += f"-{short_hash(str(simulator))}"
        version += f" {simulator.stat().st_mtime_ns}"
    installation = Installation(cache / "sides" / name, environment)
    with cached(installation.directory, version) as is_missing:
        if is_missing:
            shutil.copytree(bug.directory, installation.directory)
            for source in ([install_npm(side.npm, cache)] if side.npm else []) + side.copy:
                copy_into(source, installation.directory)
            if side.init:
                write_with_init(simulator, side.init, bug.scenario, installation)
            for file, pattern, replacement in side.edits:
                edit(installation.directory / file, pattern, replacement)
            if bug.aimed and bug.aimed_extends_scenario:
                prepend_scenario(installation.directory / bug.scenario, installation.directory / bug.aimed)
            for command in side.builds:
                run(["sh", "-ec", command], installation.directory, {**environment, "SIDE": side.name})
    return installation
