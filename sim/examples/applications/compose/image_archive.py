"""Writes images as `docker save` does, from the files of installed Debian packages. It needs no engine and no root."""

import hashlib
import io
import json
import os
import pathlib
import re
import subprocess
import tarfile
from typing import Any, Iterator

# Packages and files that no server here reads.
UNUSED_PACKAGES = re.compile(r"libllvm|libz3|perl|debconf|dpkg|locales|tzdata|adduser|passwd|ssl-|postgresql-common")
UNUSED_FILES = re.compile(r"/usr/share/(doc|man|locale|info|lintian)/|.*/bitcode/")


def installed_files(packages: list[str]) -> Iterator[str]:
    """Those of the packages and of all that they depend on."""
    table = subprocess.check_output(["dpkg-query", "-W", "-f", "${Package}|${Pre-Depends},${Depends}\n"], text=True)
    needs = dict(line.split("|", 1) for line in table.splitlines())
    if missing := set(packages) - set(needs):
        raise SystemExit(f"install these packages first: {' '.join(sorted(missing))}")
    for package in (wanted := list(packages)):
        wanted += {name for name in re.findall(r"(?:^|[,|]) *([\w.+-]+)", needs[package])
                   if name in needs and name not in wanted and not UNUSED_PACKAGES.match(name)}
    for name in subprocess.check_output(["dpkg-query", "-L", *wanted], text=True).splitlines():
        path = pathlib.Path(name)
        if name.startswith("/") and not UNUSED_FILES.match(name) and os.path.lexists(path):
            yield str(path.parent.resolve() / path.name)
            yield from map(str, path.parent.glob(f"__pycache__/{path.stem}.*.pyc") if path.suffix == ".py" else ())


class Layer:
    def __init__(self) -> None:
        self.bytes = io.BytesIO()
        self.tar = tarfile.open(fileobj=self.bytes, mode="w")

    def add_packages(self, *packages: str) -> "Layer":
        for path in sorted({"/bin", "/lib", "/lib64", "/sbin", *installed_files(list(packages))}):
            if os.access(path, os.R_OK):
                self.tar.add(path, recursive=False)
        return self

    def add(self, path: str, content: str | bytes | None = None, mode: int = 0o755, owner: int = 0) -> "Layer":
        """Without content, it is a directory."""
        data = content.encode() if isinstance(content, str) else content or b""
        entry = tarfile.TarInfo(path.lstrip("/"))
        entry.type = tarfile.DIRTYPE if content is None else tarfile.REGTYPE
        entry.size, entry.mode, entry.uid, entry.gid = len(data), mode, owner, owner
        self.tar.addfile(entry, io.BytesIO(data))
        return self

    def link(self, path: str, target: str) -> "Layer":
        entry = tarfile.TarInfo(path.lstrip("/"))
        entry.type, entry.linkname = tarfile.SYMTYPE, target
        self.tar.addfile(entry)
        return self

    def add_user(self, name: str, number: int, home: str) -> "Layer":
        self.add("/etc/passwd", f"root:x:0:0::/root:/bin/sh\n{name}:x:{number}:{number}::{home}:/bin/sh\n", 0o644)
        return self.add("/etc/group", f"root:x:0:\n{name}:x:{number}:\n", 0o644)


def save(path: str | os.PathLike[str], images: dict[str, tuple[list[Layer], dict[str, Any]]]) -> None:
    """Each image has its layers, and a configuration such as {"Cmd": ["sh"]}."""
    with tarfile.open(path, "w") as archive:
        def store(data: bytes, name: str = "") -> str:
            entry = tarfile.TarInfo(name or hashlib.sha256(data).hexdigest())
            entry.size = len(data)
            if entry.name not in archive.getnames():
                archive.addfile(entry, io.BytesIO(data))
            return entry.name

        manifest = []
        for name, (layers, configuration) in images.items():
            for layer in layers:
                layer.tar.close()
            digests = [store(layer.bytes.getvalue()) for layer in layers]
            description = {"os": "linux", "architecture": "amd64", "config": configuration,
                           "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in digests]}}
            manifest.append({"Config": store(json.dumps(description).encode()), "Layers": digests,
                             "RepoTags": [name if ":" in name else f"{name}:latest"]})
        store(json.dumps(manifest).encode(), "manifest.json")
