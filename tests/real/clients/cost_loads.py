"""The rows of the cost table: every operation and background job, on data of a given size and shape."""

import time

from api_fixture import b64
from cost_driver import HOUR_MS, SHAPES, chunks, numbers
from fixture import wait_for


def lock_calls(d):
    for acquire, renew, release in (("Locks.Acquire", "Locks.Renew", "Locks.Release"),
                                    ("Leases.Grant", "Locks.Renew", "Leases.Revoke"),
                                    ("Elections.Campaign", "Elections.Proclaim", "Elections.Resign"),
                                    ("Locks.Wait", "Locks.Renew", "Locks.Release")):
        claim = d.lock(acquire)
        d.call(renew, lease_ms=HOUR_MS, **claim)
        d.call(release, **claim)


def lock_reads(d):
    claim = d.lock()
    d.call("Locks.Await", **claim)
    d.call("Leases.KeepAlive", calls=[{"renew": {**claim, "lease_ms": HOUR_MS}}])
    for method in "Locks.Get", "Leases.TimeToLive", "Elections.Observe":
        d.call(method, name=claim["name"])


def sequence_life(d):
    name = d.fresh()
    d.call("Sequencer.Create", name=name)
    d.call("Sequencer.Alter", name=name, restart=5)
    d.call("Sequencer.Delete", name=name)


def space_life(d):
    space = f"space-{next(numbers)}"
    begun = d.call("Store.Import", space=space)
    d.call("Store.Import", space=space, step=begun.step, finish_at=begun.revision + 1)
    key = d.call("Store.Set", space=space, key="job-", sequential=True).key
    d.call("Store.Delete", space=space, key=key)
    d.call("Store.DeleteCounter", space=space, key="job-")
    d.call("Store.DeleteSpace", space=space)


def stream_life(d):
    stream = f"stream-{next(numbers)}"
    d.call("Store.CreateStream", stream=stream)
    d.call("Store.DeleteStream", stream=stream)


def user_life(d):
    name = f"user-{next(numbers)}"
    rights = {"rights": "read", "prefix": "a"}
    for method, fields in (("AddUser", {}), ("AddRole", {}), ("GrantRights", rights), ("GrantRole", {"role": name}),
                           ("AddToken", {"label": "a"}), ("DeleteToken", {"label": "a"}), ("SetPassword", {}),
                           ("RevokeRole", {"role": name}), ("RevokeRights", rights), ("DeleteRole", {}),
                           ("DeleteUser", {})):
        d.call(f"Auth.{method}", name=name, **fields)
    for method in "GetStatus", "ListUsers", "ListRoles", "Disable":
        d.call(f"Auth.{method}")
    d.refused("Auth.Enable")


def cluster_orders(d):
    """A single node has nowhere to move anything."""
    for method, fields in (("ChangeMembers", {"change": "REMOVE", "id": 9}), ("TransferLeadership", {"to": 9}),
                           ("SetPriority", {"id": 9}), ("MoveGroup", {"group": 1, "from_node": 1, "to_node": 9}),
                           ("SetReplicas", {}), ("Init", {}), ("TakeOver", {})):
        d.refused(f"Cluster.{method}", **fields)
    d.call("Cluster.FinalizeUpgrade")
    d.call("Backups.Record", cluster_name=d.call("Cluster.Status", with_groups=True).cluster_name)


def one(method, **fields):
    """A field that is a function gets the driver."""
    return lambda d: d.call(method, **{name: it(d) if callable(it) else it for name, it in fields.items()})


def key(d):
    return d.key


def keys(d):
    return d.prefix + "k"


def sequence(d):
    return d.sequence


def stream(d):
    return d.stream


def read_and_write(d):
    return d.transaction({"get": {"key": d.key.encode()}}, {"set": {"key": d.fresh().encode()}})


# These cost the same beside any amount of data.
CALLS = {
    "get": one("Store.Get", key=key),
    "get as of the oldest time": one("Store.Get", key=key, as_of=lambda d: d.first_timestamp),
    "exists": one("Store.Exists", key=key),
    "set": one("Store.Set", key=key, value="1"),
    "set an ephemeral key": one("Store.Set", key=key, value="1", ephemeral=True),
    "set a sequential key": one("Store.Set", key=lambda d: "{q}/", sequential=True),
    "delete": lambda d: (d.call("Store.Delete", key=d.key), d.call("Store.Set", key=d.key, value="1")),
    "extend": one("Store.Extend", key=key, ttl_ms=HOUR_MS),
    "increment": one("Store.Increment", key=key, delta="1"),
    "append": lambda d: d.call("Store.Append", key=d.fresh(), value="1"),
    "scan a page": one("Store.Scan", prefix=keys, limit=10),
    "get-space": one("Store.GetSpace"),
    "list-spaces": one("Store.ListSpaces", limit=1),
    "read new events": one("Store.ReadEvents", prefix=keys),
    "start a watch": one("Store.Watch", prefix=keys),
    "create and delete a space": space_life,
    "create and delete a stream": stream_life,
    "append to a stream": one("Store.AppendStream", stream=stream, values=[b"v"], partition=0),
    "read a stream": one("Store.ReadStream", stream=stream, partition=0, offset=lambda d: d.size // 2, limit=10),
    "describe a stream": one("Store.DescribeStream", stream=stream),
    "list streams": one("Store.ListStreams"),
    "commit an offset": one("Store.CommitOffset", stream=stream, consumer="c", offset=1),
    "conditional transaction": lambda d: d.call("Store.Txn", steps=[{"set": {"key": d.fresh().encode()}}], conditions=[
        {"key": {"key": d.key.encode(), "target": "VERSION", "relation": "GREATER"}}]),
    "commit": lambda d: d.call("Transactions.Commit", transaction=read_and_write(d)),
    "roll back": lambda d: d.call("Transactions.Rollback", transaction=read_and_write(d)),
    "script": one("Scripts.Run", source="return redis.call('GETSET', KEYS[1], 1)", keys=lambda d: [d.key.encode()]),
    "next": one("Sequencer.Next", name=sequence),
    "reserve": one("Sequencer.Reserve", name=sequence, count=9),
    "get a sequence": one("Sequencer.Get", name=sequence),
    "create, alter and delete a sequence": sequence_life,
    "sequences in a transaction": one("Sequencer.Transact", calls=lambda d: [{"next": {"name": d.sequence}}]),
    "sequences on a stream": one("Sequencer.Exchange", calls=lambda d: [{"next": {"name": d.sequence}}]),
    "list sequences": one("Sequencer.List", prefix=lambda d: d.prefix + "s", limit=10),
    "acquire, renew and release": lock_calls,
    "read a lock": lock_reads,
    "list locks": lambda d: [d.call(it, prefix=d.prefix + "l", limit=10) for it in ("Locks.List", "Leases.List")],
    "manage users": user_life,
    "manage the cluster": cluster_orders,
}

# K and S stand for the key and the sequence, and N and L for a new name and a new lock. They cost as CALLS do.
REDIS_COMMANDS = {
    "reads": "get K, getrange K 0 1, substr K 0 1, strlen K, lcs K K, exists K, touch K, type K, mget K S, ttl K,"
             "pttl K, expiretime K, pexpiretime K, dbsize, scan 0 COUNT 10",
    "writes": "set K 1, setnx K 1, setex K 9999 1, psetex K 9999999 1, getset K 1, getex K PERSIST, setrange K 0 1,"
              "append N 1, mset K 1 N 1, msetnx K 1, msetex 1 K 1, incr K, incrby K 2, decr K, decrby K 2,"
              "incrbyfloat N 1",
    "expiries": "expire K 9999, pexpire K 9999999, expireat K 4000000000, pexpireat K 4000000000000, persist K",
    "deletions": "del K, set K 1, unlink K, set K 1, getdel K, set K 1, delex K, set K 1",
    "sequences": "seq.next S, seq.reserve S 2, seq.batch 1 S 1, seq.get S, seq.list LIMIT 10, seq.create N,"
                 "seq.alter N RESTART 5, seq.delete N, ts.next L",
    "locks": "lock.acquire L 9999, lock.get L, lock.info L, lock.list LIMIT 10, lease.grant N 9999, lease.ttl N,"
             "lease.list LIMIT 10",
    "transaction": "watch K, multi, get K, set N 1, exec",
}
# Those that need a token, and KEYS and FLUSHDB, are below.
REDIS_CLAIM_COMMANDS = ("lock.await L T, lock.renew L T 9999, lease.keepalive 9999 L T, lock.release L T,"
                        "lease.revoke L T")


def redis_commands(text, with_token=False):
    def run(d):
        words = {"K": d.key, "S": d.sequence, "N": d.fresh(), "L": d.fresh()}
        if with_token:
            words["T"] = d.redis.ask("LOCK.ACQUIRE", words["L"], HOUR_MS)
        for command in text.split(","):
            d.called.add(command.split()[0])
            reply = d.redis.ask(*[words.get(word, word) for word in command.split()])
            assert not str(reply).startswith("-") or isinstance(reply, int) or "revoke" in command, (command, reply)
    return run


CALLS |= {f"Redis {name}": redis_commands(text) for name, text in REDIS_COMMANDS.items()}
CALLS["Redis claims"] = redis_commands(REDIS_CLAIM_COMMANDS, with_token=True)

# The rest may cost in proportion to the size. Each prepares its data, yields, and then does the work that counts.
LOADS = {}


def load(*shapes):
    def add(function):
        LOADS.update({(function.__name__.replace("_", " "), shape): function for shape in shapes or SHAPES})
        return function
    return add


MANY_KEYS = "one group", "across groups"


@load()
def write_keys(d):
    yield
    d.filled()


@load(*MANY_KEYS)
def delete_a_range(d):
    prefix = d.filled()
    yield
    assert d.call("Store.DeleteRange", prefix=prefix).deleted == d.size


@load("one group")
def delete_a_range_through_all_groups(d):
    """The prefix names no partition key, although all its keys have the same."""
    prefix = f"jobs{next(numbers)}"
    d.put(d.names(prefix + "/"))
    yield
    assert d.call("Store.DeleteRange", prefix=prefix).deleted == d.size


@load(*MANY_KEYS)
def list_keys(d):
    prefix = d.filled()
    yield
    assert d.call("Store.Scan", prefix=prefix, count=True, limit=1).count == d.size
    d.called.add("keys")
    assert len(d.redis.ask("KEYS", prefix.replace("{", "\\{") + "*")) == d.size


@load(*MANY_KEYS)
def scan_deleted_keys_as_of_before(d):
    prefix = d.filled()
    as_of = d.call("Store.GetSpace").timestamp
    d.call("Store.DeleteRange", prefix=prefix)
    yield
    start, found = prefix.encode(), 0
    while start:
        page = d.call("Store.Scan", prefix=prefix, start=start, as_of=as_of, limit=100)
        start, found = page.next, found + len(page.entries)
    assert found == d.size


@load("versions")
def read_old_versions(d):
    name = d.fresh() + "0"
    as_of = d.call("Store.Set", key=name).timestamp
    d.put([name] * d.size)
    yield
    for _ in range(d.size // 100):
        d.call("Store.Get", key=name, as_of=as_of)


@load()
def watch_from_the_start(d):
    revision = d.call("Store.GetSpace").timestamp + 1
    prefix = d.filled()
    yield
    call, reply_type = d.open("Store.Watch", prefix=prefix, from_revision=revision)
    missing = d.size
    while missing > 0:
        missing -= len(reply_type.FromString(next(call)).events)
    call.cancel()


def rewrite(d, value_bytes, count):
    """Each of these writes copies or hashes the whole value, so the two rows vary one factor each."""
    name = d.fresh()
    d.redis.ask("SET", name, "x" * value_bytes)
    yield
    d.pipe([("APPEND", name, "x"), ("PEXPIRE", name, HOUR_MS)] * count)


@load("versions")
def append_and_extend_many_times(d):
    return rewrite(d, 50_000, d.size // 10)


@load("versions")
def append_to_and_extend_a_large_value(d):
    return rewrite(d, 15 * d.size, 50)


@load(*MANY_KEYS)
def wide_commands(d):
    names = d.names(d.fresh(), d.size // 7)
    yield
    d.pipe([("MSET", *(word for name in names for word in (name, 1))), ("MGET", *names), ("EXISTS", *names),
            ("MULTI",), *(("GET", name) for name in names[:900]), ("EXEC",), ("DEL", *names)])


@load(*MANY_KEYS)
def wide_interactive_transaction(d):
    names = d.names(d.fresh(), d.size // 25)
    yield
    steps = [{step: {"key": name.encode()}} for name in names for step in ("get", "set")]
    d.call("Transactions.Commit", transaction=d.transaction(*steps))


@load(*MANY_KEYS)
def long_script(d):
    yield
    d.called.update({"eval", "evalsha", "eval_ro", "evalsha_ro"})
    d.pipe([("EVAL", "for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. i, i) end", 0, d.fresh(), d.size // 50)])


@load("one group")
def flush_a_database(d):
    """The history is kept, or only the larger node would also trim it. Trimming has its own row."""
    d.pipe([("SELECT", 1), *(("SET", name, 1) for name in d.names("k"))])
    space = next(it for it in d.call("Store.ListSpaces").spaces if it.endswith("1") and not it.startswith("space-"))
    d.call("Store.Compact", space=space, manual=True)
    yield
    d.called.add("flushdb")
    d.pipe([("FLUSHDB",), ("SELECT", 0)])


@load(*MANY_KEYS)
def write_and_expire_keys(d):
    yield
    prefix = d.filled(ttl_ms=1)
    wait_for(lambda: time.sleep(0.2) or not d.count(prefix), "the keys do not expire", 600)


@load(*MANY_KEYS)
def grant_and_expire_leases(d):
    prefix = d.fresh()
    yield
    d.pipe(("LOCK.ACQUIRE", name, 100) for name in d.names(prefix, d.size // 4))
    wait_for(lambda: time.sleep(0.2) or not d.call("Locks.List", prefix=prefix, limit=1).claims, "leases remain", 600)


@load("one group")
def end_a_session(d):
    claim = d.lock()
    prefix = d.filled(session={"lock": claim["name"], "token": claim["token"]})
    yield
    d.call("Locks.Release", **claim)
    assert not d.count(prefix)


@load("one group")
def revoke_an_etcd_lease(d):
    lease = d.etcd("lease/grant", TTL=3600)["ID"]
    for chunk in chunks(d.names(d.fresh()), 128):
        d.etcd("kv/txn", success=[{"request_put": {"key": b64(it.encode()), "lease": lease}} for it in chunk])
    yield
    d.etcd("lease/revoke", ID=lease)
    assert "kvs" not in d.etcd("kv/range", key=b64(chunk[-1].encode()))


@load("versions", "one group")
def trim_the_history(d):
    """A compaction drops changes as the limits of the history do."""
    d.pipe([("SELECT", 2), *(("SET", name, 1) for name in d.names(d.fresh())), ("SELECT", 0)])
    space = next(it for it in d.call("Store.ListSpaces").spaces if it.endswith("2") and not it.startswith("space-"))
    yield
    d.call("Store.Compact", space=space, revision=d.call("Store.GetSpace", space=space).revision)
    wait_for(lambda: time.sleep(0.2) or d.call("Store.GetSpace", space=space).history_bytes < 1000,
             "the history remains", 600)


@load("one group")
def trim_and_delete_a_stream(d):
    name = f"stream-{next(numbers)}"
    d.call("Store.CreateStream", stream=name)
    for chunk in chunks(range(d.size), 500):
        d.call("Store.Txn", steps=[{"append_stream": {"stream": name, "values": [b"v"], "partition": 0}}] * len(chunk))
    yield
    d.call("Store.TrimStream", stream=name, offset=d.size // 2)
    d.call("Store.DeleteStream", stream=name)


@load("one group")
def move_split_and_merge_a_range(d):
    space = f"ranged:{next(numbers)}"
    d.put(d.names("k"), space=space)
    yield

    def settled():
        time.sleep(0.2)
        return "mov" not in str(d.call("Store.ListRanges", space=space, omit_sizes=True))

    group = d.call("Store.ListRanges", space=space).ranges[0].group
    for method, fields in (("MoveRange", {"group": (group + 1) % 16}), ("SplitRange", {"key": "k5"}),
                           ("MergeRanges", {"key": "k5"})):
        d.call(f"Store.{method}", space=space, **fields)
        wait_for(settled, "the range does not settle", 600)
    assert d.call("Store.Scan", space=space, count=True, limit=1).count == d.size


@load("across groups")
def back_up(d):
    yield
    call, _ = d.open("Backups.Read", id=next(numbers) << 32 | int(time.time()))
    assert sum(map(len, call)) > d.size


@load("across groups")
def read_the_log(d):
    request = {"cluster_name": d.call("Cluster.Status").cluster_name, "after": [{"group": it} for it in range(16)]}
    request["after"] = [it.log.last for it in d.call("Backups.ReadLog", from_end=True, **request).groups]
    d.put(d.names(d.fresh(), d.size // 10))
    yield
    assert any(it.has_writes for it in d.call("Backups.ReadLog", **request).groups)


@load("across groups")
def show_the_activity(d):
    d.pipe(("GET", name) for name in d.names(d.prefix + "k"))
    yield
    d.redis.ask("GET", "latest")
    assert d.call("Activity.Get").names
