"""Every operation, through every protocol, with every role. An operation without a row fails the test."""

import contextlib
import itertools
import json
import re
import unittest

import grpc
from google.protobuf import json_format, symbol_database

from access_fixture import POLICY_SPACE, AccessTest, bearer
from api_fixture import all_methods, b64, protos, send

# What each user has on app/. "user" is any login, "some" any right anywhere, and "all" a right on all names.
DATA = "read write allocate lock"
ROLES = {
    "anonymous": "", "forged": "", "nobody": "user", "other-prefix": "user some", "other-space": "user some",
    **{right: f"user some {right}" for right in DATA.split()},
    "editor": "user some read write", "keeper": "user some write lock", "owner": f"user some {DATA}",
    "archivist": "user backup", "root": f"user some {DATA} all admin",
}
KEY, PREFIX, NAME = {"key": b"app/k"}, {"prefix": b"app/"}, {"name": "app/s"}
CLAIM = {"name": "app/l", "token": 1}
ACQUIRE, RENEW = ("lock", {"name": "app/l", "lease_ms": 1000}), ("lock", CLAIM | {"lease_ms": 1000})
HOLDER, HOLDERS = ("read|lock", {"name": "app/l"}), [("read|lock", {"prefix": "app/"}), ("all", {})]
GUARD = {"lock": "app/l", "token": 1}
STREAM = {"stream": "app/t"}
PREVIOUS = {"return_previous": True}


def ranges(right):
    return [(right, PREFIX), (right, {"start": b"app/", "end": b"app0"}), ("all", {"prefix": b"app"}),
            ("all", {"start": b"app/"}), ("all", {"start": b"app/", "end": b"app0\0"}), ("all", {"end": b"app/z"}),
            ("never", PREFIX | {"space": POLICY_SPACE})]


# The rights that a request needs, with | between alternatives, and its fields.
METHODS = {
    "Store.Get": [("read", KEY), ("all", KEY | {"space": "third"}), ("never", KEY | {"space": POLICY_SPACE})],
    "Store.Exists": [("read", KEY), ("read", KEY | {"ephemeral": True})],
    "Store.Set": [("write", KEY), ("write read", KEY | PREVIOUS), ("write read", KEY | {"if_value": b"1"}),
                  ("write lock", KEY | {"session": GUARD}), ("write lock", KEY | {"options": {"guard": GUARD}}),
                  ("never", KEY | {"space": POLICY_SPACE})],
    "Store.Delete": [("write", KEY), ("write read", KEY | PREVIOUS), ("write read", KEY | {"if_value": b"1"})],
    "Store.Extend": [("write", KEY | {"persist": True}), ("write read", KEY | PREVIOUS | {"persist": True})],
    "Store.Increment": [("write read", KEY | {"delta": "1"})],
    "Store.Append": [("write", KEY), ("write", KEY | {"ephemeral": True})],
    "Store.Scan": ranges("read"),
    "Store.ReadEvents": ranges("read"),
    "Store.Watch": [("read", KEY), *ranges("read")],
    "Store.DeleteRange": [("write read", PREFIX | PREVIOUS), *ranges("write")],
    "Store.GetSpace": [("some", {}), ("all", {"space": "third"}), ("never", {"space": POLICY_SPACE})],
    "Store.ListSpaces": [("user", {})],
    "Store.Compact": [("admin", {"space": "third"}), ("never", {"space": POLICY_SPACE})],
    "Store.DeleteSpace": [("admin", {"space": "third"}), ("never", {"space": POLICY_SPACE})],
    "Store.Import": [("admin", {"space": "third", "step": 9}), ("never", {"space": POLICY_SPACE})],
    "Store.DeleteCounter": [("admin", KEY | {"space": "third"}), ("never", KEY | {"space": POLICY_SPACE})],
    **{f"Store.{verb}Stream": [("write", STREAM)] for verb in ("Create", "Delete", "Trim")},
    **{f"Store.{verb}Stream": [("read", STREAM)] for verb in ("Describe", "Read")},
    "Store.AppendStream": [("write", STREAM | {"values": [b"v"]})],
    "Store.CommitOffset": [("write", STREAM | {"consumer": "c"})],
    "Store.ListStreams": [("read", {"prefix": "app/"}), ("all", {})],
    "Store.ListRanges": [("all", {"space": "ranged:r"})],
    **dict.fromkeys(["Store.SplitRange", "Store.MergeRanges"], [("admin", KEY | {"space": "ranged:r"})]),
    "Store.MoveRange": [("admin", {"space": "ranged:r", "cancel": True})],
    "Store.Txn": [
        ("write read", {"conditions": [{"key": KEY}], "steps": [{"set": KEY}]}),
        ("write read", {"conditions": [{"sequence": NAME}], "steps": [{"set": KEY}]}),
        ("all", {"conditions": [{"key": {"prefix": b"a"}}], "steps": [{"set": KEY}]}),
        ("write read", {"steps": [{"get": KEY}], "else_branch": {"steps": [{"set": KEY}]}}),
        ("allocate write", {"steps": [{"next": NAME}, {"set": KEY | {"append_number": True}}]}),
        ("some", {"steps": [{"receipt": KEY}]}),
        ("never", {"steps": [{"receipt": KEY | {"space": POLICY_SPACE}}]})],
    "Transactions.Begin": [("some", {}), ("write read", {"retry": "filled"})],
    "Transactions.Execute": [("read", {"transaction": "empty", "steps": [{"get": KEY}]}),
                             ("all", {"transaction": "empty", "steps": [{"set": {"key": b"z"}}]})],
    "Transactions.Commit": [("write read", {"transaction": "filled"})],
    "Transactions.Rollback": [("user", {"transaction": "empty"})],
    "Backups.Read": [("admin|backup", {"id": 1})],
    "Backups.ReadLog": [("admin|backup", {})],
    "Backups.Record": [("admin|backup", {})],
    "Activity.Get": [("user", {})],
    "Scripts.Run": [("user", {"source": "return 1"}), ("read", {"source": "return redis.call('GET', 'app/k')"}),
                    ("write read", {"source": "redis.pcall('GETSET', 'app/k', 1)"})],
    "Sequencer.Create": [("allocate", NAME)],
    "Sequencer.Next": [("allocate", NAME)],
    "Sequencer.Reserve": [("allocate", NAME | {"count": 2})],
    "Sequencer.Get": [("read", NAME)],
    "Sequencer.Delete": [("write", NAME)],
    "Sequencer.Alter": [("write read", NAME | {"restart": 1})],
    "Sequencer.Transact": [("allocate read", {"conditions": [NAME], "calls": [{"next": NAME}]})],
    "Sequencer.List": [("read", {"prefix": "app/"}), ("all", {})],
    "Sequencer.Exchange": [("allocate", {"calls": [{"next": NAME}]})],
    "Leases.KeepAlive": [("lock", {"calls": [{"renew": RENEW[1]}]})],
    **dict.fromkeys(["Locks.Acquire", "Locks.Wait", "Leases.Grant", "Elections.Campaign"], [ACQUIRE]),
    **dict.fromkeys(["Locks.Renew", "Elections.Proclaim"], [RENEW]),
    **dict.fromkeys(["Locks.Await", "Locks.Release", "Leases.Revoke", "Elections.Resign"], [("lock", CLAIM)]),
    **dict.fromkeys(["Locks.Get", "Leases.TimeToLive", "Elections.Observe"], [HOLDER]),
    **dict.fromkeys(["Locks.List", "Leases.List"], HOLDERS),
    "Cluster.Status": [("", {})],
    "Cluster.ChangeMembers": [("admin", {"change": "REMOVE", "id": 99})],
    **{f"Cluster.{name}": [("admin", {})]
       for name in "TransferLeadership SetPriority MoveGroup SetReplicas FinalizeUpgrade Init TakeOver".split()},
    "Auth.GetStatus": [("user", {})],
    **{f"Auth.{name}": [("admin", {})] for name in "Enable Disable ListUsers ListRoles".split()},
    **{f"Auth.{name}": [("admin", {"name": "x"})]
       for name in "AddUser DeleteUser SetPassword GrantRole RevokeRole AddToken DeleteToken AddRole DeleteRole "
                   "GrantRights RevokeRights".split()},
}

# K, S and L stand for a key, a sequence and a lock. Semicolons separate the commands of one case.
COMMANDS = {
    "": "quit, reset, auth x y z, hello 9",
    "read": "get K, seq.get S, seq.list PREFIX app/, getrange K 0 1, substr K 0 1, strlen K, lcs K K, expiretime K,"
            "pexpiretime K, exists K, touch K, mget K S, type K, ttl K, pttl K, scan 0 MATCH app/*, keys app/*,"
            "watch K, eval SCRIPT 1 K, eval_ro SCRIPT 0",
    "write": "set K 1, setnx K 1, setex K 9 1, psetex K 9 1, setrange K 0 1, append K 1, mset K 1, expire K 9,"
             "pexpire K 9, expireat K 9, pexpireat K 9, persist K, del K, unlink K, seq.delete S,"
             "delex K, msetex 1 K 1",
    "write read": "set K 1 GET, getset K 1, getdel K, getex K PERSIST, decr K, decrby K 2, incrby K -1,"
                  "incrbyfloat K 1, msetnx K 1 app/j 1, seq.alter S RESTART 1, multi; get K; set K 1; exec,"
                  "set K 1 IFEQ 1, set K 1 IFNE 1, delex K IFEQ 1, delex K IFNE 1, msetex 2 K 1 app/j 1 XX",
    "allocate": "incr S, incrby S 2, seq.next S, seq.reserve S 2, seq.batch 1 S 1, seq.create S, ts.next app/t",
    "lock": "lock.acquire L 1000, lock.await L 1, lock.renew L 1 1000, lock.release L 1, lease.grant L 1000,"
            "lease.keepalive 1000 L 1, lease.revoke L 1",
    "write lock": "set K 1 GUARD L 1",
    "read|lock": "lock.get L, lock.info L, lease.ttl L, lock.list PREFIX app/, lease.list PREFIX app/",
    "all": "dbsize, flushdb, keys *, scan 0, mget K z, mset K 1 z 1, del K z, cluster countkeysinslot 1,"
           "cluster getkeysinslot 1 1",
    "admin": "client list, client kill ID 999999, script flush, script kill, config resetstat, slowlog reset",
    "user": "seq.redirect OFF, discard, unwatch, evalsha 0 0, evalsha_ro 0 0, script load return, script exists 0,"
            "ping, echo x, hello, select 0, subscribe x, psubscribe x, unsubscribe, punsubscribe, info, config get x,"
            "config set notify-keyspace-events KEA,"
            "time, role, readonly, readwrite, asking, client setname x, client getname, client id, client info,"
            "client setinfo lib-name x, client no-evict ON, client no-touch ON, client tracking OFF,"
            "client caching NO, client trackinginfo, client getredir, client help, command count, command list,"
            "command info get, command docs get, command getkeys get x, cluster slots, cluster shards, cluster nodes,"
            "cluster info, cluster myid, cluster keyslot x, sentinel get-master-addr-by-name x, sentinel masters,"
            "sentinel master x, sentinel replicas x, sentinel slaves x, sentinel sentinels x, sentinel ckquorum x,"
            "sentinel myid, slowlog get, slowlog len",
}
DENIALS = ("UNAUTHENTICATED", "PERMISSION_DENIED")


def expected(role, needs):
    has = set(ROLES[role].split())
    return "allowed" if any(set(option.split()) <= has for option in needs.split("|")) else DENIALS["user" in has]


def wrap(wrapper, message):
    """The message as an alternative of `wrapper`, if it is one."""
    names = [field.name for field in wrapper.DESCRIPTOR.fields if field.message_type is message.DESCRIPTOR]
    return wrapper(**{names[0]: message}) if names else None


def query_of(fields, parent=""):
    for name, value in fields.items():
        if isinstance(value, dict):
            yield from query_of(value, "" if name == "options" else f"{name}.")
        else:
            yield parent + name, "true" if value is True else value


class Matrix(AccessTest):
    node_count = 1
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        grants = {"nobody": [""], "other-prefix": ["admin", "apple"], "other-space": ["admin", "", "other"],
                  "editor": ["read,write"], "keeper": ["write,lock"], "owner": ["admin"],
                  "archivist": ["backup", "", "*"],
                  **{right: [right] for right in DATA.split()}}
        cls.tokens = {"anonymous": None, "forged": "pawl_0",
                      "root": cls.manage("POST /v1/users/root:add-token", label="main")["token"],
                      **{role: cls.add_user(role, *grant) for role, grant in grants.items()}}

    def transaction(self, kind):
        token = self.manage("POST /v1/transactions:begin")["transaction"]
        # A retry pins its partition key, so each has its own.
        key = b64(b"app/{%s}" % token.encode())
        steps = [{step: {"key": key}} for step in ("get", "set") if kind == "filled"]
        return self.manage("POST /v1/transactions:execute", transaction=token, steps=steps)["transaction"]

    def check(self, call):
        """`call` returns the name of an error code, or None if the protocol does not carry the method."""
        wrong, count = [], 0
        for name, method in all_methods().items():
            for (needs, row), role in itertools.product(METHODS[name], ROLES):
                fields = row | {key: self.transaction(row[key]) for key in row.keys() & {"retry", "transaction"}}
                message = symbol_database.Default().GetSymbol(method.input_type.full_name)(**fields)
                code = call(name, message, fields, bearer(self.tokens[role]))
                count += code is not None
                if code and (code if code in DENIALS else "allowed") != expected(role, needs):
                    wrong.append(f"{name} {row} as {role}: {code}")
            if name == "Auth.Disable":
                self.manage("POST /v1/auth:enable")
        self.assertEqual(wrong, [])
        self.assertGreater(count, 500)

    def over_grpc(self, channel, name, message, headers):
        call = channel.unary_stream("/pawl.v1." + name.replace(".", "/"))(
            message.SerializeToString(), metadata=list(headers.items()), timeout=60)
        try:
            reply = next(call)
        except grpc.RpcError as error:
            return error.code().name
        call.cancel()
        api = protos()[0]
        if not isinstance(message, api.ExchangeRequest):
            return "OK"
        return api.ErrorCode.Name(api.ExchangeReply.FromString(reply).answers[0].error.code)

    def test_every_method_has_a_row(self):
        self.assertEqual(set(METHODS), set(all_methods()))

    def test_grpc(self):
        channel = self.channel()
        self.check(lambda name, message, _, headers: self.over_grpc(channel, name, message, headers))

    def test_exchange(self):
        channel = self.channel()
        api, store = protos()

        def exchange(_name, message, _fields, headers):
            step = wrap(store.Step, message)
            call = wrap(api.Call, message) or (step and api.Call(store=step.SerializeToString()))
            return call and self.over_grpc(channel, "Sequencer.Exchange", api.ExchangeRequest(calls=[call]), headers)

        self.check(exchange)

    def test_rest(self):
        routes = {re.sub(r"[\W_]", "", operation["operationId"]): f"{verb.upper()} {path}"
                  for path, verbs in self.rest("GET /openapi.json")["paths"].items()
                  for verb, operation in verbs.items()}

        def over_rest(name, message, fields, headers):
            if message.DESCRIPTOR.name == "ExchangeRequest":
                return None
            route, query, body = routes[name.replace(".", "")], dict(query_of(fields)), None
            route = route.replace("{stream}", query.pop("stream", ""))
            route = route.format(key=query.pop("key").decode() if "{key}" in route else "", name=query.pop("name", ""))
            if any(isinstance(value, list) for value in query.values()):
                query, body = {}, json_format.MessageToDict(message)
            with contextlib.closing(send(self.node, route, body, headers, **query)) as connection:
                with connection.getresponse() as response:
                    return "OK" if response.status == 200 else json.load(response)["code"]

        self.check(over_rest)

    def test_redis(self):
        names = {"K": "app/k", "S": "app/s", "L": "app/l", "SCRIPT": "return redis.call('GET', 'app/k')"}
        wrong, covered = [], set()
        for (needs, cases), role in itertools.product(COMMANDS.items(), ROLES):
            for case in cases.split(","):
                commands = [[names.get(word, word) for word in part.split()] for part in case.split(";")]
                covered |= {"|".join(words[:length]) for words in commands for length in (1, 2)}
                login = [["AUTH", self.tokens[role]]] if self.tokens[role] else []
                with self.redis() as client:
                    reply = str(client.pipeline(*login, *commands)[-1])
                result = DENIALS[0] if "NOAUTH" in reply else DENIALS[1] if "NOPERM" in reply else "allowed"
                if result != expected(role, needs):
                    wrong.append(f"{case} as {role}: {reply[:100]}")
        self.assertEqual(wrong, [])
        self.assertEqual({name.decode() for name in self.redis(self.tokens["root"]).ask("COMMAND", "LIST")} - covered,
                         set())


if __name__ == "__main__":
    unittest.main()
