"""Writes the store's fixtures of format N with a release's programs. Usage: make_store_fixtures.py BIN_DIR N

Each archive holds [request, reply] pairs that the release itself answered after a restart on the same files.
"""

import base64
import binascii
import concurrent.futures
import contextlib
import json
import pathlib
import re
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import archive
import support
from store_fixture import add_ports, call, start
from support import nodes

# Arguments of call().
Request = list[Any]
# These fields of a reply depend on when the request runs, not on the stored data.
TIME_FIELDS = ("revision", "timestamp", "header", "cursor", "TTL", "transaction")
GROUPS = 16
BLOCK_KEYS = 300
# One for each suspension.
SUSPENDED_REQUESTS = [["POST /v1/sequences/numbers:next"], ["PUT /v1/sequences/new"], ["PUT /v1/keys/k?space=new", "v"],
                      ["PUT /v1/keys/stored/queue/n?sequential", "v"],
                      ["POST /v1/streams/stored:append", {"values": ["dg=="]}],
                      ["POST /v1/locks/new:acquire?lease_ms=1000"]]


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def set_step(key: str, value: str) -> dict:
    return {"set": {"key": b64(key), "value": b64(value)}}


def ok(node: nodes.Node, *request: Any) -> Any:
    status, reply = call(node, *request)
    assert status == 200, (request, reply)
    return reply


def pawl(cluster: nodes.Cluster, line: str) -> str:
    done = cluster.ask(*line.split())
    assert done.returncode == 0, (line, done.stdout, done.stderr)
    return done.stdout


def write_data(cluster: nodes.Cluster, name: str) -> list[Request]:
    """Stores one of everything under `name`, and returns the requests that read it."""
    node = cluster.nodes[0]
    for line in (
        *(f"set @{n}/key value-{n}" for n in range(20)), "delete @3/key", "set @/large " + "v" * 5000,
        "set @/timed t --ttl 900h", "increment @/count 41", "append @/text tail", "extend @/text --ttl 500h",
        "lock @/owner 86400s", "set @/owned mine --session @/owner", "set @/queue/n one --sequential",
        "set @/ephemeral e --ephemeral", "set a 1 --space @", "set a 2 --space @", "set b 3 --space @",
        "delete b --space @", "set a low --space ranged:@", "set z high --space ranged:@",
        "range split ranged:@ m --group 5", "stream create @ --partitions 3", "stream append @ a b c --partition 1",
        "stream commit @ reader 2 --partition 1", "role add @", "role grant @ read @/",
    ):
        pawl(cluster, line.replace("@", name))
    support.wait_for(lambda: "moving_to" not in str(ok(node, f"GET /v1/ranges?space=ranged:{name}")), "the move")
    ok(node, f"PUT /v1/users/{name}", {"password": f"password-of-{name}"})
    pawl(cluster, f"user grant {name} {name}")
    lease = ok(node, "POST /v3/lease/grant", {"TTL": 86400})["ID"]
    ok(node, "POST /v3/kv/put", {"key": b64(f"/{name}/leased"), "value": b64("running"), "lease": lease})
    ok(node, "POST /v3/kv/put", {"key": b64(f"/{name}/plain"), "value": b64("kept")})
    paths = ("keys?prefix=@", "keys?space=@", "keys?space=ranged:@", "ranges?space=ranged:@&omit_sizes",
             "streams/@?consumer=reader", "streams/@:read?partition=1", "users", "roles")
    return [*([f"GET /v1/{path}".replace("@", name)] for path in paths),
            ["POST /v3/kv/range", {"key": b64(f"/{name}/"), "range_end": b64(f"/{name}0")}],
            ["POST /v3/lease/timetolive", {"ID": lease, "keys": True}]]


def begin_client_work(node: nodes.Node, name: str) -> list[Request]:
    """Returns the requests of clients that continue after the restart: retries, watches and an open transaction."""
    increments = [{"increment": {"key": b64(f"{name}-{side}"), "delta": "5"}} for side in ("left", "right")]
    script = {"source": "return redis.call('INCR', KEYS[1])", "keys": [b64(f"{name}/script")]}
    retries = [(f"POST /v1/keys/{name}/count:increment", {"delta": "1"}), ("POST /v1/scripts:run", script),
               ("POST /v1/transactions", {"steps": increments}),
               (f"POST /v1/streams/{name}:append", {"partition": 1, "values": [b64("d")]})]
    requests = [[*request, {"Idempotency-Key": f"{name}-{n}"}] for n, request in enumerate(retries)]
    for request in requests:
        ok(node, *request)

    # A cursor has one position in a named space, and one for each group in the default space.
    for space in name, "":
        key = f"/v1/keys/{name}-watched?space={space}"
        watch = f"GET /v1/watch?space={space}&prefix={name}-watched"
        revision = ok(node, f"PUT {key}", "seen")["revision"]
        cursor = ok(node, f"{watch}&from_revision={revision}")["cursor"]
        ok(node, f"PUT {key}", "missed")
        requests += [[f"{watch}&cursor={cursor}"], [f"GET {key}&revision={revision}"]]

    token = ok(node, "POST /v1/transactions:begin", {})["transaction"]
    steps = [{"get": {"key": b64(f"{name}1/key")}}, set_step(f"open-{name}", "buffered")]
    token = ok(node, "POST /v1/transactions:execute", {"transaction": token, "steps": steps})["transaction"]
    return requests + [["POST /v1/transactions:execute", {"transaction": token, "steps": steps[:1]}],
                       ["POST /v1/transactions:commit", {"transaction": token}, {"Idempotency-Key": f"open-{name}"}],
                       [f"GET /v1/keys/open-{name}:exists"]]


def write_blocks(node: nodes.Node) -> None:
    """From format 9 on, a checkpoint stores these versions in blocks."""
    steps = [{"set": {"space": "blocks", "key": b64(f"{n:03}"), "value": b64(f"first-{n}")}} for n in range(BLOCK_KEYS)]
    ok(node, "POST /v1/transactions", {"steps": steps})


def remove_from_blocks(cluster: nodes.Cluster) -> list[Request]:
    """Removes too few versions for a block to be rewritten, so the next checkpoint writes masks."""
    node = cluster.nodes[0]
    for n in range(0, BLOCK_KEYS, 20):
        ok(node, f"DELETE /v1/keys/{n:03}?space=blocks")
        revision = ok(node, f"PUT /v1/keys/{n + 7:03}?space=blocks", f"second-{n}")["revision"]
    ok(node, "POST /v1/space:compact", {"space": "blocks", "revision": revision})
    return [["GET /v1/keys?space=blocks&limit=1000"]]


def expect_masks(files: dict[str, bytes], directory: pathlib.Path) -> None:
    name, = (it for it in files if files[it].startswith(b"SQLite format 3"))
    with contextlib.closing(sqlite3.connect(directory / name)) as database:
        rows = database.execute("SELECT key, value FROM entries").fetchall()
    assert any(b"blocks" in key and key.endswith(b"a") and len(mask) == 16 and any(mask) for key, mask in rows)


def use_stream_ids(cluster: nodes.Cluster, name: str) -> list[Request]:
    """A consumer's commit must find the ID of a stream that was deleted and created again."""
    for line in "stream create @", "stream delete @", "stream create @", "stream append @ a b":
        pawl(cluster, line.replace("@", f"{name}-again"))
    stream_id = ok(cluster.nodes[0], f"GET /v1/streams/{name}-again:read")["stream_id"]
    assert int(stream_id) > 0
    return [[f"POST /v1/streams/{name}-again:commit", {"consumer": "c", "offset": 1, "if_stream_id": stream_id}]]


def use_level_4(cluster: nodes.Cluster, name: str) -> list[Request]:
    """Values that versions share, deleted spaces, prefixes and timed sequences, and imports."""
    node = cluster.nodes[0]
    for line in (
        "set log " + "x" * 2000 + " --space @-shared", "append log a --space @-shared", "append log b --space @-shared",
        "extend log --ttl 500h --space @-shared", "set k 1 --space @-gone", "delete k --space @-gone",
        "delete-space @-gone", "set @/jobs/n one --sequential", "delete-range @/jobs/", "delete-counter @/jobs/n",
        *(f"{verb} @-{fate}{options}" for fate in ("deleted", "altered")
          for verb, options in (("create-sequence", ""), ("extend", " --ttl 500h --include-sequence"))),
        "delete-sequence @-deleted", "alter-sequence @-altered --restart 50",
    ):
        pawl(cluster, line.replace("@", name))
    finishes = []
    for space in f"{name}-imported", f"{name}-importing":
        step = ok(node, "POST /v1/space:import", {"space": space})["step"]
        key = {"key": b64("k"), "value": b64("v"), "revision": 70, "create_revision": 60, "version": 3,
               "lease": f"{space}/lease"}
        step = ok(node, "POST /v1/space:import", {"space": space, "step": step, "progress": b64("half"), "keys": [key],
                                                  "leases": [{"name": f"{space}/lease", "lease_ms": 86400000}]})["step"]
        finishes.append(["POST /v1/space:import", {"space": space, "step": step, "finish_at": 99}])
    ok(node, *finishes[0])
    paths = (*(f"keys/log?space=@-shared&revision={revision}" for revision in range(2, 6)), "keys?space=@-imported",
             "keys/@-altered?include_sequence", "keys?space=@-importing")
    return [finishes[1], *([f"GET /v1/{path}".replace("@", name)] for path in paths)]


def use_level_5(cluster: nodes.Cluster, name: str) -> list[Request]:
    """Versions with a patch, and the record of a range deletion that was compared with the history."""
    node = cluster.nodes[0]
    first = int(ok(node, f"PUT /v1/keys/{name}-patched", "x" * 2000)["revision"])
    for offset in 100, 1990, 3000:
        support.ask(node, f"SETRANGE {name}-patched {offset} changed-at-{offset}")
    pawl(cluster, f"set {name}-range/a 1")
    steps = [{"delete_range": {"prefix": b64(f"{name}-range/")}}]
    deletion = ["POST /v1/transactions", {"steps": steps}, {"Idempotency-Key": f"{name}-range"}]
    ok(node, *deletion)
    return [deletion, [f"GET /v1/keys/{name}-patched"], [f"GET /v1/keys/{name}-patched?revision={first}"]]


def make_export(prefix: str) -> None:
    """What `pawl export` writes, with the replies of a cluster that has imported it."""
    with one_node() as (cluster, node):
        start(node)
        for line in ("set app/text caf\u00e9", "set app/timed t --ttl 900h", "set app/k 1 --space named",
                     "lock app/owner 86400s", "set app/owned mine --session app/owner",
                     "create-sequence app/down 9000 -2 --min 0", "next-sequence app/down",
                     f"create-sequence app/large {2**62}", "next-sequence app/large"):
            pawl(cluster, line)
        ok(node, "POST /v1/transactions", {"steps": [{"set": {"key": "YXBwL/8A", "value": "AP4NCg=="}}]})
        exported = pawl(cluster, "export app/") + pawl(cluster, "export app/ --space named")
    with one_node() as (cluster, node):
        start(node)
        (cluster.folder / "export.jsonl").write_text(exported)
        pawl(cluster, f"import {cluster.folder / 'export.jsonl'} --skip 10")
        node.kill()
        reads = [["GET /v1/keys?prefix=app/"], ["GET /v1/keys?space=named"], ["GET /v1/sequences?prefix=app/"]]
        replies = record(node, reads)
        for entry in (it for _, reply in replies for it in reply.get("entries", [])):
            for field in "revision", "create_revision", "timestamp":
                del entry[field]
        archive.pack(f"{prefix}-export", {"export.jsonl": exported.encode()}, replies)


def add_logins(cluster: nodes.Cluster) -> list[Request]:
    """Returns requests that turn access control on, and then use a stored password and a stored token."""
    ok(cluster.nodes[0], "PUT /v1/users/root", {"password": "password-of-root"})
    pawl(cluster, "user grant root admin")
    token = ok(cluster.nodes[0], "POST /v1/users/logged:add-token", {"label": "fixture"})["token"]
    return [["POST /v1/auth:enable", {}, {"Authorization": "Basic " + b64("root:password-of-root")}],
            ["GET /v1/keys/logged/count", None, {"Authorization": f"Bearer {token}"}],
            ["GET /v1/keys/stored/count", None, {"Authorization": "Basic " + b64("stored:password-of-stored")}]]


def inspect(node: nodes.Node) -> bytes:
    return subprocess.check_output([support.BIN / "pawld", "inspect", node.data])


def stop_with_checkpoint(node: nodes.Node) -> None:
    """A group hands over its rows after 128 KiB of entries. These writes are logged, but change nothing."""
    keys = {binascii.crc_hqx(b"pad%d" % n, 0) % nodes.SLOTS * GROUPS // nodes.SLOTS: f"pad{n}" for n in range(1000)}
    for key in keys.values():
        support.ask(node, f"SET {key} {'x' * 140_000} XX")
    time.sleep(1)
    support.stop(node)
    assert not re.search(rb"checkpoint: at entry [01]\n", inspect(node)), inspect(node)


def files_with_hold(cluster: nodes.Cluster) -> dict[str, bytes]:
    files, report = archive.read_files(cluster.folder), inspect(cluster.nodes[0])
    assert b" 1 holds of open transactions" in report, report
    return files | {"inspect.txt": report, "written-at": b"%d" % time.time()}


def kill_before_decision(node: nodes.Node, attempts: int = 20) -> None:
    """Kills the node between its journal writes of Prepare and Decide."""
    time.sleep(3)  # Earlier transactions log their last entries.
    segment = min(node.data.rglob("*.segment"))
    with subprocess.Popen(["strace", "-f", "-o", "/dev/null", "-p", str(node.process.pid), "-P", segment,
                           "-e", "inject=pwrite64:signal=KILL:when=2"], stderr=subprocess.PIPE) as tracer:
        tracer.stderr.readline()
        time.sleep(0.2)
        reply = support.ask_once(node, "MSET logged1/key undecided-1 logged2/key undecided-2")
        node.kill()
    # strace counts the calls of each thread apart, so it misses two writes that different threads make.
    assert reply == "-UNREACHABLE", f"the transaction has ended with {reply}; run this script again"
    if b"undecided-" not in segment.read_bytes():
        # An entry of the node's own came first.
        assert attempts > 1, "no Prepare was logged"
        start(node)
        kill_before_decision(node, attempts - 1)


def record(node: nodes.Node, requests: list[Request]) -> list:
    start(node)
    replies = [[request, {name: value for name, value in ok(node, *request).items() if name not in TIME_FIELDS}]
               for request in requests]
    node.kill()
    assert b64("undecided-1") not in json.dumps(replies), "the transaction was decided"
    return replies


@contextlib.contextmanager
def one_node(storage: str | None = None) -> Iterator[tuple[nodes.Cluster, nodes.Node]]:
    with tempfile.TemporaryDirectory() as directory:
        cluster = nodes.Cluster(support.BIN / "pawld", support.BIN / "pawl", pathlib.Path(directory), 1, GROUPS)
        cluster.use_storage(storage)
        try:
            yield cluster, add_ports(cluster)
        finally:
            cluster.kill()


def make_suspended(prefix: str, backup: pathlib.Path) -> None:
    """A restored directory and its backup, with all their suspensions in force."""
    with one_node() as (cluster, node):
        subprocess.run([support.BIN / "pawld", "restore", "--into", node.data, backup], check=True)
        start(node)
        pawl(cluster, f"backup {cluster.folder / backup.name}")
        support.stop(node)
        files = archive.read_files(cluster.folder) | {
            "inspect.txt": inspect(node), "written-at": b"%d" % time.time(),
            backup.name: (cluster.folder / backup.name).read_bytes()}
        start(node)
        replies = [[request, call(node, *request)] for request in SUSPENDED_REQUESTS]
        assert all(status != 200 for _, (status, _) in replies), replies
        archive.pack(f"{prefix}-suspended", files, replies)


def make_directory(prefix: str, storage: str) -> None:
    """The data named "stored" is in the checkpoint, and that named "logged" only in the journal."""
    with one_node(storage) as (cluster, node):
        start(node)
        reads, continued = write_data(cluster, "stored"), begin_client_work(node, "stored")
        if prefix != "format8":
            pawl(cluster, "next-sequence numbers --create")
            continued += use_stream_ids(cluster, "stored")
            continued += use_level_4(cluster, "stored") if prefix != "format9" else []
            continued += use_level_5(cluster, "stored") if prefix not in ("format9", "format10") else []
            write_blocks(node)
            stop_with_checkpoint(node)
            start(node)
            reads += remove_from_blocks(cluster)
        stop_with_checkpoint(node)
        start(node)
        if prefix != "format8":
            continued += use_stream_ids(cluster, "logged")
            continued += use_level_4(cluster, "logged") if prefix != "format9" else []
            continued += use_level_5(cluster, "logged") if prefix not in ("format9", "format10") else []
        reads += write_data(cluster, "logged")
        continued += begin_client_work(node, "logged")
        continued += [[f"PUT /v1/keys/{name}/queue/n?sequential", "two"] for name in ("stored", "logged")]
        logins = add_logins(cluster)
        backup = cluster.folder / "pawl.backup"
        pawl(cluster, f"backup {backup}")
        kill_before_decision(node)
        files = files_with_hold(cluster)
        archive.pack(f"{prefix}-{storage}", files, record(node, reads + continued + logins))
        if prefix != "format8":
            expect_masks(files, cluster.folder) if storage == "sqlite" else make_suspended(prefix, backup)
        if storage == "rocksdb":
            with one_node() as (_, restored):
                subprocess.run([support.BIN / "pawld", "restore", "--into", restored.data, backup], check=True)
                archive.pack(f"{prefix}-backup", {backup.name: backup.read_bytes()}, record(restored, reads + logins))


def make_stuck_hold(prefix: str, ending: str) -> None:
    """A bug of format 8's release commits this transaction in the group of `a`, and holds that of `b` forever."""
    with one_node() as (cluster, node):
        start(node)
        support.ask(node, "MSET a old b old")
        cluster.ask(*f"--timeout 5 transact set a new and set b text and set b 5 --if-revision {2**63 - 1} "
                     "and increment b 1".split())
        time.sleep(5)
        stop_with_checkpoint(node) if ending == "stopped" else node.kill()
        files = files_with_hold(cluster)
        node.start()
        assert support.ask(node, "GET a") == "new" and support.ask_once(node, "GET b") in support.TRANSIENT
        archive.pack(f"{prefix}-stuck-hold-{ending}", files, [])


def main() -> None:
    prefix = f"format{int(sys.argv[2])}"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        jobs = [pool.submit(make_directory, prefix, storage) for storage in ("rocksdb", "sqlite")]
        if prefix == "format8":
            jobs += [pool.submit(make_stuck_hold, prefix, ending) for ending in ("killed", "stopped")]
        elif prefix != "format9":
            jobs.append(pool.submit(make_export, prefix))
    for job in jobs:
        job.result()


if __name__ == "__main__":
    main()
