"""Rows of the cost table in which two factors grow with the size. A cost of their product would have the ratio 16."""

import contextlib

import grpc

from api_fixture import b64
from cost_driver import chunks
from cost_loads import load, rewrite
from resp_client import Client


@load("one group")
def watchers_by_the_size_of_a_revision(d):
    """Each watcher selects one key of it. If all selected all, their responses alone would grow as the product."""
    prefix = d.filled()
    calls = [d.open("Store.Watch", key=name) for name in d.names(prefix, d.size // 100)]
    for call, _ in calls:
        next(call)
    yield
    d.call("Store.DeleteRange", prefix=prefix)
    for call, reply_type in calls:
        while not reply_type.FromString(next(call)).events:
            pass
        call.cancel()


def etcd_create_request(key, start_revision):
    """A WatchRequest, with the revision as a varint of three bytes."""
    revision = bytes([start_revision & 127 | 128, start_revision >> 7 & 127 | 128, start_revision >> 14])
    fields = b"\x0a%c%s\x18%s" % (len(key), key.encode(), revision)
    return b"\x0a%c%s" % (len(fields), fields)


@load("one group")
def watchers_by_history(d):
    """They resume together, as those of an etcd client do after it has reconnected."""
    names, revisions = d.names(d.fresh()), []
    for chunk in chunks(names, 128):
        reply = d.etcd("kv/txn", success=[{"request_put": {"key": b64(it.encode())}} for it in chunk])
        revisions.append(int(reply["header"]["revision"]))
    requests = [etcd_create_request(name, revisions[0]) for name in names[::20]]
    yield
    with grpc.insecure_channel(d.node.etcd, [("grpc.enable_http_proxy", 0)]) as channel:
        call = channel.stream_stream("/etcdserverpb.Watch/Watch")(iter(requests), timeout=600)
        missing = len(requests)
        while missing > 0:
            missing -= d.prefix.encode() in next(call)
        call.cancel()


@load("one group")
def subscribers_by_writes_of_other_keys(d):
    prefix = d.fresh()
    with contextlib.ExitStack() as subscribers:
        for name in d.names(prefix + "followed", d.size // 250):
            subscribers.enter_context(Client(d.node.resp)).ask("SUBSCRIBE", f"__keyspace@0__:{name}")
        yield
        d.put(d.names(prefix))


@load("versions", "one group", "across groups")
def scripts_by_the_length_of_a_pipeline(d):
    """Each script waits behind more others as their number grows."""
    names = d.names(d.fresh(), d.size // 25)
    yield
    d.pipe(("EVAL", "redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or 0) + 1)", 1, name) for name in names)


@load("one group")
def leases_by_their_length(d):
    yield
    leases = [d.etcd("lease/grant", TTL=d.size * 60)["ID"] for _ in range(d.size // 150)]
    for lease in leases:
        d.etcd("lease/revoke", ID=lease)


@load("one group")
def size_of_a_value_by_writes_beside_it(d):
    prefix = d.fresh()
    d.redis.ask("SET", prefix + "large", "x" * (15 * d.size))
    yield
    d.pipe(command for name in d.names(prefix, d.size // 10) for command in (
        ("SET", name, 1), ("STRLEN", prefix + "large"), ("EXISTS", prefix + "large"), ("PTTL", prefix + "large")))


@load("versions")
def size_of_a_value_by_its_writes(d):
    """Each write copies and hashes the value. The row checks that no third factor, such as its history, joins in."""
    return rewrite(d, 15 * d.size, d.size // 50)


MAY_COST_THE_PRODUCT = {size_of_a_value_by_its_writes}
