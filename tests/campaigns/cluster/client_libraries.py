"""The Redis client libraries that tests/campaigns/redis_clients.py tries: where each comes from, and how its application is started."""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys

from cluster import nodes

ROOT = pathlib.Path(__file__).resolve().parents[3]
APPLICATIONS = ROOT / "tests/campaigns/client-tests"
NAMES = ("ioredis", "node-redis", "valkey-glide", "redis-py", "redigo", "go-redis", "phpredis", "hiredis", "redis-cli")
NPM_PACKAGES = {"ioredis": "6.2.0", "redis": "6.4.0", "@valkey/valkey-glide": "2.5.3"}


@dataclasses.dataclass(eq=False)
class Library:
    name: str
    version: str
    command: list
    modes: tuple = ("plain", "cluster", "sentinel")


def debian_version(package):
    """As its makers count: without Debian's epoch and revision."""
    asked = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", package], capture_output=True, text=True, check=True)
    return re.sub(r"^\d+:|-[^-]*$", "", asked.stdout)


def other_redis_py(folder):
    python = ["env", f"PYTHONPATH={folder.resolve()}", "/usr/bin/python3"]
    if not (folder / "redis").is_dir():
        raise nodes.ClusterError(f"no redis-py in {folder}: pip install -t {folder} redis")
    version = subprocess.run([*python, "-c", "import redis; print(redis.__version__)"], capture_output=True, text=True, check=True)
    return Library("redis-py", version.stdout.strip(), [*python, APPLICATIONS / "application.py"])


def install(folder):
    """Brings all libraries and builds the applications in `folder`."""
    subprocess.run([ROOT / "ci/install", "clients"], check=True)
    packages = [f"{name}@{version}" for name, version in NPM_PACKAGES.items()]
    subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", folder, *packages], check=True)
    subprocess.run(["gcc", "-O1", "-o", folder / "hiredis", APPLICATIONS / "application.c", "-lhiredis"], check=True)
    for library in ("redigo", "go_redis"):
        sources = [APPLICATIONS / "application.go", APPLICATIONS / f"{library}.go"]
        subprocess.run(["go", "build", "-o", folder / library, *sources], check=True,
                       env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
    return [
        Library("ioredis", NPM_PACKAGES["ioredis"], ["node", APPLICATIONS / "application.js"]),
        Library("node-redis", NPM_PACKAGES["redis"], ["node", APPLICATIONS / "application.js"]),
        # It has no sentinel mode, and its plain one takes no node that does not lead.
        Library("valkey-glide", NPM_PACKAGES["@valkey/valkey-glide"], ["node", APPLICATIONS / "application.js"],
                ("cluster",)),
        # Debian's Python has Debian's libraries; the first one on the path may be another.
        Library("redis-py", debian_version("python3-redis"), ["/usr/bin/python3", APPLICATIONS / "application.py"]),
        Library("redigo", debian_version("golang-github-gomodule-redigo-dev"), [folder / "redigo"]),
        Library("go-redis", debian_version("golang-gopkg-redis.v5-dev"), [folder / "go_redis"]),
        Library("phpredis", debian_version("php-redis").split("+")[0], ["php", APPLICATIONS / "application.php"]),
        Library("hiredis", debian_version("libhiredis-dev"), [folder / "hiredis"], ("plain",)),
        Library("redis-cli", debian_version("redis-tools"), [sys.executable, APPLICATIONS / "redis_cli.py"], ("cluster",)),
    ]
