"""The client programs behind one interface: call(op, **fields), as in tests/clients/README.md.

Every client but Etcd has the operations `next`, `current`, `increment`, `get`, `script` and `transfer`.
"""

import asyncio
import base64
import itertools
import json
import pathlib
import random
import uuid

from cluster import CA, ETCD, GRPC, PASSWORD_FILE, RESP, REST, run
from report import check, log, now

# Long enough for most faults, because a call with an unknown outcome could hide a gap.
TIMEOUT = 12


class Failure(Exception):
    def __init__(self, code, may_have_happened, message=""):
        super().__init__(f"{code} {message}"[:200])
        self.code, self.may_have_happened = code, may_have_happened


def password():
    return pathlib.Path(PASSWORD_FILE).read_text()


class Library:
    """A library's conformance driver, with one client for all nodes and one for a single node."""

    PORTS = {"python": GRPC, "typescript": GRPC, "go": REST}
    # The part of a lease after which the library signals its loss.
    SIGNALS_AT = {"python": 0.8, "go": 0.8, "typescript": 0.85}

    def __init__(self, name, cluster):
        self.name, self.cluster = name, cluster
        self.ids, self.responses, self.listeners = itertools.count(), {}, {}

    async def start(self):
        self.process = await asyncio.create_subprocess_exec(f"driver-{self.name}", stdin=-1, stdout=-1, limit=1 << 24)
        self.reader = asyncio.create_task(self.read())
        hosts = self.cluster.hosts
        login = {"ca": CA, "user": "app", "password_file": PASSWORD_FILE} if self.cluster.is_secure else {}
        for client, known in ("all", hosts), ("one", [random.choice(hosts[:-1])]):
            await self.call("connect", client=client, ordered=False, **login,
                            endpoints=[f"{host}:{self.PORTS[self.name]}" for host in known])

    async def read(self):
        while line := await self.process.stdout.readline():
            message = json.loads(line)
            if "log" in message:
                log(f"{self.name}: {message['log']['message']}")
            elif "event" in message:
                self.listeners.get(message["id"], lambda _: None)(message["event"])
            elif not (response := self.responses.pop(message["id"])).done():
                response.set_result(message)
        check("command succeeds", False, f"the {self.name} driver ended with {await self.process.wait()}")

    async def call(self, op, on_event=None, **fields):
        id = next(self.ids)
        self.responses[id] = asyncio.get_running_loop().create_future()
        if on_event:
            self.listeners[id] = on_event
        limit = {} if op == "watch" else {"timeout_ms": TIMEOUT * 1000}
        self.process.stdin.write(json.dumps({"id": id, "op": op, "client": "all"} | limit | fields).encode() + b"\n")
        response = await self.responses[id]
        if error := response.get("error"):
            check("command succeeds", error["code"] != "DRIVER", error)
            raise Failure(error["code"], error.get("certainty") != "DID_NOT_HAPPEN", error.get("message"))
        return response["ok"]


class Cli:
    name = "CLI"

    def __init__(self, cluster):
        self.cluster = cluster

    async def start(self):
        pass

    async def pawl(self, *words, input=""):
        hosts = random.sample(self.cluster.hosts, len(self.cluster.hosts))
        login = ["--user", "app", "--password-file", PASSWORD_FILE] if self.cluster.is_secure else []
        done = await run("pawl", "--endpoints", ",".join(f"{host}:{GRPC}" for host in hosts), "--format", "json",
                         "--timeout", f"{TIMEOUT}s", *self.cluster.tls_flags(), *login, *words, input=input)
        check("command succeeds", done.status in (0, 1, 2, 69) and done.output, done)
        reply = json.loads(done.output)
        if error := reply.get("error"):
            raise Failure(error["code"].upper().replace("-", "_"), error["certainty"] != "did-not-happen",
                          error["detail"])
        return reply

    async def call(self, op, name=None, key=None, **fields):
        match op:
            case "create":
                return await self.pawl("create-sequence", name)
            case "next":
                return await self.pawl("next-sequence", name)
            case "current":
                return {"value": (await self.pawl("get-sequence", name))["current"]}
            case "increment":
                return {"value": (await self.pawl("increment", key, 1))["number"]}
            case "get":
                return (await self.pawl("get", key))["entry"] or {"value": None}
            case "script":
                return await self.pawl("run", "-", "--script-key", *fields["keys"], input=fields["source"])
            case "transfer":
                return await self.pawl("transact", "increment", fields["from"], -1, "and", "increment", fields["to"], 1)
            case "append":
                return {"value": (await self.pawl("stream", "append", name, fields["value"]))["offset"]}


class Redis:
    """redis-py, with the retries that docs/guarantees.md asks for."""

    name = "Redis"
    RETRIED = {"NOTLEADER", "OVERLOADED", "SHUTTINGDOWN", "LOADING", "WRONGPASS", "NOAUTH"}
    UNKNOWN = {"LEADERSHIPLOST", "TIMEDOUT", "KEYEXPIRED", "ALREADYDONE"}

    def __init__(self, cluster):
        import redis.asyncio
        self.cluster, self.library, self.idle = cluster, redis.asyncio, []

    async def start(self):
        pass

    def connect(self):
        address = {"host": random.choice(self.cluster.hosts), "port": RESP}
        if not self.cluster.is_secure:
            return self.library.Connection(**address)
        # Unlike the library's own context, this one does not load the system's CAs, which takes long.
        import ssl
        connection = self.library.SSLConnection(**address, username="app", password=password())
        connection.ssl_context.context = ssl.create_default_context(cafile=CA)
        return connection

    async def command(self, *words, is_write=True, has_key=True):
        words += ("KEY", uuid.uuid4().hex) if is_write and has_key else ()
        deadline, is_unknown = now() + TIMEOUT, False
        while True:
            connection, is_sent = self.idle.pop() if self.idle else self.connect(), False
            try:
                async with asyncio.timeout(2):
                    await connection.connect()
                    is_sent = True
                    await connection.send_command(*words)
                    reply = await connection.read_response()
                self.idle.append(connection)
                return reply
            except (self.library.RedisError, OSError) as error:
                is_refusal = isinstance(error, self.library.ResponseError)
                code = str(error).split()[0] if is_refusal else "UNREACHABLE"
                is_unknown |= is_sent and is_write and (not is_refusal or code in self.UNKNOWN)
                is_final = is_refusal and code not in self.RETRIED | {"LEADERSHIPLOST", "TIMEDOUT"}
                self.idle.append(connection) if is_final and is_sent else self.close(connection)
                if is_final or now() > deadline or (is_unknown and not has_key):
                    raise Failure(code, is_unknown, error) from None
                await asyncio.sleep(0.2)

    @staticmethod
    def close(connection):
        """The library's disconnect() would wait for a TLS peer that is gone."""
        if writer := connection._writer:
            writer.transport.abort()
        connection._reader = connection._writer = None

    async def call(self, op, name=None, key=None, **fields):
        match op:
            case "create":
                value = await self.command("SEQ.CREATE", name)
            case "next":
                value = await self.command("SEQ.NEXT", name)
            case "current" | "get":
                value = await self.command("GET", name or key, is_write=False)
            case "increment":
                value = await self.command("DECRBY", key, -1)
            case "script":
                value = await self.command("EVAL", fields["source"], 1, *fields["keys"], has_key=False)
            case "transfer":
                source = "redis.call('decr', KEYS[1]); return redis.call('decrby', KEYS[2], -1)"
                value = await self.command("EVAL", source, 2, fields["from"], fields["to"], has_key=False)
        return {"value": value}


class Etcd:
    """etcdctl. A key's version serves as its counter."""

    name = "etcd"

    def __init__(self, cluster):
        self.cluster = cluster

    async def start(self):
        pass

    def command(self, hosts):
        login = ["--cacert", CA, "--user", f"app:{password()}"] if self.cluster.is_secure else []
        return ["etcdctl", "--endpoints", ",".join(f"{host}:{ETCD}" for host in hosts), "-w", "json", *login]

    async def call(self, op, key, **_):
        words = ["put", key, "x", "--prev-kv"] if op == "increment" else ["get", key]
        done = await run(*self.command([random.choice(self.cluster.nodes).host]), *words)
        if done.status != 0:
            raise Failure("UNKNOWN", True, done.errors[-150:])
        reply = json.loads(done.output)
        if op == "increment":
            return {"value": reply.get("prev_kv", {}).get("version", 0) + 1}
        return {"value": reply["kvs"][0]["version"] if "kvs" in reply else None}

    async def watch(self, prefix, after, on_event):
        process = await asyncio.create_subprocess_exec(
            *self.command(self.cluster.hosts), "watch", "--prefix", prefix, "--rev", str(after + 1), stdout=-1,
            stderr=asyncio.subprocess.DEVNULL)
        self.cluster.ca_readers.append(process)
        try:
            while (line := await process.stdout.readline()).endswith(b"\n"):
                response = json.loads(line) if line.startswith(b"{") else {}
                if response.get("CompactRevision"):
                    raise Failure("COMPACTED", False)
                for event in response.get("Events") or []:
                    entry = event["kv"]
                    on_event({"key": base64.b64decode(entry["key"]).decode(), "value": entry["version"],
                              "revision": entry["mod_revision"]})
        finally:
            if process.returncode is None:
                process.kill()
