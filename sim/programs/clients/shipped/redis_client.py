"""A client of Redis, and of servers that speak its protocol: one server, Sentinel or Cluster. It needs no library."""
# Names: redis
# Workloads: register cas-register delete-register set counter unique-ids queue lock bank list-append kafka
# Port: 6379
# Login: --password $REDIS_PASSWORD

from __future__ import annotations

import argparse
import binascii
import itertools
import socket

from client_loop import REPLICAS, TYPE_CHECKING, Client, Refused, new_parser, serve

if TYPE_CHECKING:
    from typing import Any

# A cluster keeps the keys that begin with it on one node, so that one operation can use several.
TAG = "{pawl}"
# In a cluster the set has so many keys.
SET_PARTS = 8
SLOTS = 16384
REFUSALS = ("MISCONF", "MOVED", "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS", "OOM", "READONLY", "LOADING", "EXECABORT")
CAS = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('set', KEYS[1], ARGV[2]) return 1 end"
ACQUIRE = "if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return redis.call('incr', KEYS[2]) end"
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
TRANSFER = """if tonumber(redis.call('get', KEYS[1])) < tonumber(ARGV[1]) then return 0 end
    redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1]) return 1"""


class NotConnected(Exception):
    pass


class ResponseError(Exception):
    pass


class Node:
    """A connection. It never retries, because that could apply a write twice."""

    def __init__(self, host: str, port: int, password: str | None) -> None:
        # A name that is no bytes would load the tables of Unicode.
        self.socket = socket.create_connection((host.encode(), port))  # type: ignore[arg-type]
        self.replies: Any = self.socket.makefile("rb", 1 << 16)
        try:
            if password:
                self.log_in(password)
            self("PING")
        except BaseException:
            self.close()
            raise

    def log_in(self, password: str) -> None:
        try:
            self("AUTH", password)
        except ResponseError as error:
            # A Sentinel often has no password, although its servers do.
            if "without any password" not in str(error):
                raise

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def __call__(self, *command: object) -> Any:
        self.send(command)
        return self.reply()

    def send(self, *commands: tuple[object, ...]) -> None:
        request = []
        for command in commands:
            request.append(b"*%d\r\n" % len(command))
            for word in (str(word).encode() for word in command):
                request.append(b"$%d\r\n%s\r\n" % (len(word), word))
        self.socket.sendall(b"".join(request))

    def transaction(self, commands: list[tuple[object, ...]]) -> Any:
        self.send(("MULTI",), *commands, ("EXEC",))
        try:
            self.reply()
        except ResponseError as error:
            raise RuntimeError(f"the commands ran without a transaction: {error}") from error
        # A command that is refused now aborts all.
        for _ in commands:
            self.reply()
        try:
            return self.reply()
        except ResponseError as error:
            if str(error).startswith("EXECABORT"):
                raise
            raise RuntimeError(f"a part of the transaction may have happened: {error}") from error

    def words(self, *command: object) -> list[str]:
        """For a reply that lists strings without line breaks. Those of a set can be thousands."""
        self.send(command)
        if not self.replies.peek(1).startswith(b"*"):
            raise ValueError(self.reply())
        count = 2 * int(self.line()[1:])
        text = b"".join(itertools.islice(self.replies, count)).decode(errors="replace")
        if text.count("\n") < count:
            raise ConnectionError("the server has closed the connection")
        return text.split("\r\n")[1::2]

    def line(self) -> bytes:
        line: bytes = self.replies.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server has closed the connection")
        return line

    def reply(self) -> Any:
        line = self.line()
        kind = line[:1]
        if kind == b"$":
            if (size := int(line[1:])) < 0:
                return None
            if len(text := self.replies.read(size + 2)) < size + 2:
                raise ConnectionError("the server has closed the connection")
            return text[:-2].decode(errors="replace")
        if kind == b"*":
            return None if (size := int(line[1:])) < 0 else [self.reply() for _ in range(size)]
        if kind == b":":
            return int(line[1:])
        if kind == b"+":
            return line[1:-2].decode()
        raise ResponseError(line[1:-2].decode(errors="replace")) if kind == b"-" else ValueError(line[:100])


class Redis(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.set_keys = [f"set{part}" for part in range(SET_PARTS)] if options.cluster else [f"{TAG}set"]
        # The first and last slot of each range, and the address of its node.
        self.ranges: list[tuple[int, int, tuple[str, int]]] = []
        self.connections: dict[tuple[str, int], Node] = {}

    def node_at(self, address: tuple[str, int]) -> Node:
        if address not in self.connections:
            self.connections[address] = Node(*address, self.options.password)
        return self.connections[address]

    def connect(self, server: str) -> None:
        address = server, self.options.port
        if self.options.cluster:
            self.ranges = [(first, last, (nodes[0][0] or server, nodes[0][1]))
                           for first, last, *nodes in self.node_at(address)("CLUSTER", "SLOTS")]
            return self.close()
        if self.options.sentinel and server not in REPLICAS:
            sentinel = self.node_at((server, self.options.sentinel_port))
            host, port = sentinel("SENTINEL", "GET-MASTER-ADDR-BY-NAME", self.options.sentinel)
            address = host, int(port)
            self.close()
        self.ranges = [(0, SLOTS, address)]

    def ask_member(self, server: str) -> None:
        if not self.options.cluster and not self.options.sentinel:
            return
        try:
            member = self.node_at((server, self.options.port))
        except ConnectionRefusedError:
            # A host may run only a Sentinel.
            member = self.node_at((server, self.options.sentinel_port))
        if self.options.cluster and "cluster_state:ok" not in member("CLUSTER", "INFO"):
            raise Refused("it says that the cluster is down")
        if "master_link_status:down" in member("INFO", "replication"):
            raise Refused("it has no link to its primary")

    def node_of(self, key: str) -> Node:
        slot = binascii.crc_hqx((TAG[1:-1] if key.startswith(TAG) else key).encode(), 0) % SLOTS
        try:
            return self.node_at(next(address for first, last, address in self.ranges if first <= slot <= last))
        except (StopIteration, OSError, ResponseError) as error:
            raise NotConnected(error) from error

    def on_key(self, command: str, key: str, *arguments: object) -> Any:
        return self.node_of(key)(command, key, *arguments)

    def script(self, text: str, keys: list[str], *arguments: object) -> Any:
        return self.node_of(keys[0])("EVAL", text, len(keys), *keys, *arguments)

    def close(self) -> None:
        while self.connections:
            self.connections.popitem()[1].close()

    def had_no_effect(self, error: BaseException) -> bool:
        return isinstance(error, NotConnected) or (isinstance(error, ResponseError) and str(error).startswith(REFUSALS))

    def register(self, key: int) -> str:
        return str(key) if self.options.cluster else f"{TAG}{key}"

    def register_read(self, key: int) -> Any:
        return self.on_key("GET", self.register(key))

    def register_write(self, key: int, value: str) -> None:
        self.on_key("SET", self.register(key), value)

    def register_cas(self, key: int, source: str, to: str) -> bool:
        return bool(self.script(CAS, [self.register(key)], source, to))

    def register_delete(self, key: int) -> None:
        self.on_key("DEL", self.register(key))

    def set_add(self, value: str) -> None:
        self.on_key("SADD", self.set_keys[binascii.crc32(value.encode()) % len(self.set_keys)], value)

    def set_read(self) -> list[str]:
        return [value for key in self.set_keys for value in self.node_of(key).words("SMEMBERS", key)]

    def kafka_send(self, key: int, value: str) -> int:
        # Since Redis 7, this numbers the entries 0-1, 0-2 and so on.
        return int(self.on_key("XADD", f"log{key}", "0-*", "v", value).removeprefix("0-"))

    def kafka_poll(self, offsets: dict[str, int]) -> dict[str, Any]:
        return {key: [(int(name.removeprefix("0-")), value)
                      for name, (_, value) in self.on_key("XRANGE", f"log{key}", f"0-{offset}", "+")]
                for key, offset in offsets.items()}

    def counter_add(self, value: int) -> None:
        self.on_key("INCRBY", f"{TAG}counter", value)

    def counter_read(self) -> int:
        return int(self.on_key("GET", f"{TAG}counter") or 0)

    def unique_ids_generate(self) -> Any:
        return self.on_key("INCRBY", f"{TAG}counter", 1)

    def queue_enqueue(self, value: str) -> None:
        self.on_key("RPUSH", f"{TAG}queue", value)

    def queue_dequeue(self) -> Any:
        return self.on_key("LPOP", f"{TAG}queue")

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        return self.script(ACQUIRE, [f"{TAG}lock", f"{TAG}token"], owner, ttl_ms)

    def lock_release(self, owner: str, token: int) -> None:
        self.script(RELEASE, [f"{TAG}lock"], owner)

    def bank_open(self, accounts: int, value: int) -> None:
        self.node_of(TAG)("MSETNX", *(word for account in range(accounts) for word in (f"{TAG}{account}", value)))

    def bank_read(self, accounts: int) -> list[Any]:
        return [balance and int(balance) for balance in self.on_key("MGET", *(f"{TAG}{n}" for n in range(accounts)))]

    def bank_transfer(self, source: int, to: int, value: int) -> bool:
        return bool(self.script(TRANSFER, [f"{TAG}{source}", f"{TAG}{to}"], value))

    def list_append_txn(self, value: list[list[Any]]) -> list[list[Any]]:
        commands: list[tuple[object, ...]] = [
            ("GET", f"{TAG}{key}") if function == "r" else ("APPEND", f"{TAG}{key}", f" {element}")
            for function, key, element in value]
        for step, result in zip(value, self.node_of(TAG).transaction(commands)):
            if step[0] == "r":
                step[2] = (result or "").split()
        return value


parser = new_parser(__doc__, 6379)
parser.add_argument("--password")
parser.add_argument("--sentinel", metavar="NAME", help="ask the server's Sentinel for the primary of this name")
parser.add_argument("--sentinel-port", type=int, default=26379)
parser.add_argument("--cluster", action="store_true", help="spread the keys over the cluster of the server")
serve(Redis(parser.parse_args()))
