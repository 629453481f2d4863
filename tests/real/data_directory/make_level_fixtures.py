"""Writes the fixtures whose logs have entries of earlier feature levels. Usage: make_level_fixtures.py BIN_DIR LEVEL

BIN_DIR has the programs of the release whose highest level is LEVEL: 0.4.0 with 5 writes entries of levels 1 to 4, and
0.5.0 with 6 writes those of level 5. Each archive holds the data directories, their state hashes, a backup, and the
replies that the release gave on the directories and on the restored backup.
"""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import archive
import make_store_fixtures as store
import support
from make_store_fixtures import b64, inspect, ok, pawl
from store_fixture import add_ports, call, start
from support import nodes

HIGHEST = int(sys.argv[2])


@contextlib.contextmanager
def cluster_at(level, size=1):
    with tempfile.TemporaryDirectory() as directory:
        cluster = nodes.Cluster(support.BIN / "pawld", support.BIN / "pawl", pathlib.Path(directory), size,
                                store.GROUPS)
        add_ports(cluster)
        for node in cluster.nodes:
            support.set_flag(node, "--bootstrap-level", level)
        try:
            cluster.start()
            cluster.leader_of("", 60)
            support.wait_for(lambda: level_of(cluster) == level, "the level")
            yield cluster
        finally:
            cluster.kill()


def level_of(cluster):
    found = re.search(r'"(?:feature_)?level": ?(\d+)', cluster.ask("upgrade", "status").stdout)
    return found and int(found[1])


def use_sequences_and_locks(cluster, name):
    """All that level 1 has. Returns reads, and retries with free-form keys."""
    node = cluster.nodes[0]
    for line in ("create-sequence @/numbers 100 5", "create-sequence @-gone", "delete-sequence @-gone",
                 "create-sequence @-again", "next-sequence @-again", "alter-sequence @-again --restart 50"):
        pawl(cluster, line.replace("@", name))
    retries = [[f"POST /v1/sequences/{name}/numbers:next", None, {"Idempotency-Key": f"order-{n}"}]
               for n in (1001, 1002)]
    for request in retries:
        ok(node, *request)
    ok(node, f"POST /v1/locks/{name}/job:acquire?lease_ms=86400000")
    return [[f"GET /v1/sequences?prefix={name}"]], retries


def use_changed_rules(cluster, name):
    """Requests whose effect depends on the level."""
    node = cluster.nodes[0]
    for line in ("set @/log " + "x" * 2000, "append @/log a", "append @/log b", "extend @/log --ttl 500h",
                 *(f"{verb} @-timed-{fate}{options}" for fate in ("deleted", "altered")
                   for verb, options in (("create-sequence", ""), ("extend", " --ttl 500h --include-sequence"))),
                 "delete-sequence @-timed-deleted", "alter-sequence @-timed-altered --restart 50",
                 "set @/old/a 1", "set @/old/b 2"):
        pawl(cluster, line.replace("@", name))
    assert support.ask(node, f"SETRANGE {name}/log 100 changed") == 2002
    steps = [{"get": {"key": b64(f"{name}/numbers")}}, store.set_step(f"{name}/after-sequence", "v")]
    call(node, "POST /v1/transactions", {"steps": steps}, {"Idempotency-Key": f"{name}-kind"})
    pawl(cluster, f"delete-range {name}/old/ --idempotency-key {name}-range")


def use_level(cluster, level, name):
    """Returns the requests that read the data, and those of clients that continue."""
    reads, continued = use_sequences_and_locks(cluster, name)
    if level >= 2:
        use_changed_rules(cluster, name)
        reads += store.write_data(cluster, name)
        continued += store.begin_client_work(cluster.nodes[0], name)
    if level >= 3:
        continued += store.use_stream_ids(cluster, name)
    if level >= 4:
        continued += store.use_level_4(cluster, f"{name}-4")
    if level >= 5 and HIGHEST > 5:
        continued += store.use_level_5(cluster, f"{name}-5")
    return reads, continued


def pack(name, cluster, reads, continued):
    backup = cluster.folder / "pawl.backup"
    pawl(cluster, f"backup {backup}")
    cluster.kill()
    files = archive.read_files(cluster.folder)
    report = b"".join(map(inspect, cluster.nodes))
    assert not re.search(rb"checkpoint: at entry [1-9]", report), "the old entries must still be replayed"
    files |= {"inspect.txt": report, "written-at": b"%d" % time.time(), backup.name: backup.read_bytes()}
    with store.one_node() as (_, restored):
        subprocess.run([support.BIN / "pawld", "restore", "--into", restored.data, backup], check=True)
        start(restored)
        support.wait_for(lambda: '"session"' not in json.dumps(ok(restored, "GET /v1/keys?limit=1000")), "a key stays")
        support.stop(restored)
        files["restored.json"] = json.dumps(store.record(restored, reads)).encode()
    for node in cluster.nodes[1:]:
        node.start()
    archive.pack(name, files, store.record(cluster.nodes[0], reads + continued))


def make_finalized(level):
    with cluster_at(level) as cluster:
        reads, continued = use_level(cluster, level, "before")
        pawl(cluster, "--timeout 50 upgrade finalize")
        later_reads, later = use_level(cluster, HIGHEST, "after")
        pack(f"levels-{level}-finalized", cluster, reads + later_reads, continued + later)


def make_unfinalized(level):
    with cluster_at(level) as cluster:
        pack(f"levels-{level}-unfinalized", cluster, *use_level(cluster, level, "before"))


def make_finalizing(level):
    """Node 3 dies before it raises its format, so nodes 1 and 2 have the new format and no log has the new level."""
    with cluster_at(level, size=3) as cluster:
        requests = use_level(cluster, level, "before")
        last = cluster.nodes[2]
        pawl(cluster, "leader priority 1 9")
        support.wait_for(lambda: set(cluster.group_leaders()) == {1}, "the leader")
        with subprocess.Popen(["strace", "-f", "-o", "/dev/null", "-p", str(last.process.pid), "-P",
                               last.data / "identity.next", "-e", "inject=openat:signal=KILL"],
                              stderr=subprocess.PIPE) as tracer:
            tracer.stderr.readline()
            time.sleep(0.2)
            cluster.ask("--timeout", "2", "upgrade", "finalize")
        formats = [re.search(r"format (\d+)", (it.data / "identity").read_text())[1] for it in cluster.nodes]
        assert formats == [str(6 + it) for it in (HIGHEST, HIGHEST, level)] and level_of(cluster) == level, formats
        pack(f"levels-{level}-finalizing", cluster, *requests)


def main():
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        jobs = [pool.submit(make_finalized, level) for level in (range(1, 5) if HIGHEST == 5 else [HIGHEST - 1])]
        jobs += [pool.submit(make_unfinalized, HIGHEST - 1),
                 pool.submit(make_finalizing, 2 if HIGHEST == 5 else HIGHEST - 1)]
    for job in jobs:
        job.result()


if __name__ == "__main__":
    main()
