"""Known bugs of clusters and of isolation, each with the server's default timeouts and a scenario from `init`."""

import pathlib
import re
import subprocess
import typing


class ClusterBug(typing.NamedTuple):
    init: str
    verdict: str
    # A pattern and its replacement in the files that `init` writes: one causes the bug, and one repairs it.
    cause: tuple = ()
    repair: tuple = ()
    # The directory of a server from conda-forge. If there is no `repair`, Debian's version is the repaired one.
    release: str = ""
    # Further edits of the twin, which avoid other bugs of the server.
    workarounds: tuple = ()

    @property
    def has_twin(self):
        return bool(self.repair or self.release)


LOST = "is lost"
# PostgreSQL recovers from cached log pages whose sync has failed (docs/simulator/findings.md). So Patroni, and not the
# postmaster, restarts it after a crash, through a script that evicts those pages.
EVICT_LOG = (
    ("(?m)^  data_dir:", "  parameters: {restart_after_crash: 'off'}\n  data_dir:"),
    (r"pid; PATH=", "pid; PATH=/data/wrappers:"),
    ("(?m)^  templates:", f'  files: "{pathlib.Path(__file__).resolve().parent}/wrappers"\n  templates:'),
)
CLUSTER_BUGS = {
    "postgresql-g2-item": ClusterBug("--client postgres -- postgres -D db", "G2-item", release="postgresql-12.2"),
    "postgresql-long-fork": ClusterBug("postgresql-replica", "G-nonadjacent", repair=(' replicas: "standby"', "")),
    "patroni-failover": ClusterBug("patroni", LOST, repair=("synchronous_mode: false", "synchronous_mode: true"),
                                   workarounds=EVICT_LOG),
    # No setting makes a failover of Redis safe, so this twin has none.
    "sentinel-failover": ClusterBug("redis-sentinel", LOST, repair=("n1 6379 2", "n1 6379 4")),
    "redis-cluster-failover": ClusterBug("redis-cluster", LOST),
    "galera-power-cut": ClusterBug("galera", LOST),
    "mongodb-rollback": ClusterBug("mongodb", LOST, cause=("concern majority", "concern 1 --journal"),
                                   repair=("concern 1 --journal", "concern majority"), release="mongodb"),
    "nats-power-cut": ClusterBug("nats", "valid-history"),
}


def write_cluster_bug(pawl_sim, bug, directory, servers, is_repaired=False):
    """Returns the scenario and the environment."""
    release = "" if is_repaired and not bug.repair else bug.release
    environment = {"PATH": f"{servers / release}/bin:" * bool(release) + "/usr/bin:/bin"}
    subprocess.run([pawl_sim, "init", *bug.init.split()], cwd=directory, env=environment, check=True,
                   stdout=subprocess.DEVNULL)
    files = [path for path in pathlib.Path(directory).iterdir() if path.is_file()]
    for edit in filter(None, (bug.cause, *((bug.repair, *bug.workarounds) if is_repaired else ()))):
        assert any(re.search(edit[0], path.read_text()) for path in files), edit
        for path in files:
            path.write_text(re.sub(*edit, path.read_text()))
    return next(path for path in files if path.suffix == ".textproto"), environment
