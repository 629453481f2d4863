"""A client of pawld."""
# Names: pawl
# Workloads: list-append register cas-register delete-register set counter unique-ids lock bank kafka watch
# Port: 7420
# Needs: pawl, pawl's Python library

import queue
import threading
from typing import Any, Optional

import pawl  # type: ignore

from client_loop import SERVERS, TIMEOUT, Client, Watches, new_parser, serve


def text_of(entry: Any) -> Optional[str]:
    return str(entry.value.decode()) if entry else None


class Watch:
    """The changes of one key from a revision on. The library waits for each, so a thread collects them."""

    def __init__(self, client: Any, key: str, revision: int) -> None:
        self.next_revision = revision
        self.events: queue.SimpleQueue[Any] = queue.SimpleQueue()
        self.watch = client.watch(key, from_revision=max(revision, 1))
        threading.Thread(target=self.collect, daemon=True).start()

    def collect(self) -> None:
        try:
            for event in self.watch:
                self.events.put(event)
        except pawl.PawlError as error:
            self.events.put(error)

    def take_changes(self) -> list[tuple[int, Optional[str]]]:
        changes = []
        while not self.events.empty():
            if isinstance(event := self.events.get(), Exception):
                raise event
            changes.append((event.entry.revision, text_of(event.entry)))
            self.next_revision = max(self.next_revision, event.entry.revision + 1)
        return changes

    def close(self) -> None:
        self.watch.close()


class Pawl(Client):
    def __init__(self, port: int) -> None:
        self.port = port
        self.client: Any = None
        self.locks: dict[str, Any] = {}
        self.streams: set[str] = set()
        self.watches = Watches(lambda key, revision: Watch(self.client, f"watched/{key}", revision))

    def connect(self, server: str) -> None:
        # The library goes on to other nodes and reconnects by itself.
        if self.client is None:
            endpoints = [f"{host}:{self.port}" for host in sorted(SERVERS, key=lambda host: host != server)]
            self.client = pawl.Client(endpoints, ordered_endpoints=True, timeout=TIMEOUT * 0.9,
                                      attempt_timeout=TIMEOUT * 0.4)

    def close(self) -> None:
        self.watches.close()

    def ask_member(self, server: str) -> None:
        with pawl.Client([f"{server}:{self.port}"], timeout=TIMEOUT * 0.9) as member:
            member.get("0")

    def had_no_effect(self, error: BaseException) -> bool:
        return isinstance(error, pawl.NotAppliedError)

    def register_read(self, key: int) -> Optional[str]:
        return text_of(self.client.get(str(key)))

    def register_write(self, key: int, value: str) -> None:
        self.client.set(str(key), value)

    def register_cas(self, key: int, source: str, to: str) -> bool:
        return bool(self.client.set(str(key), to, if_value=source))

    def register_delete(self, key: int) -> None:
        self.client.delete(str(key))

    def stream(self, key: object) -> str:
        if (name := f"log/{key}") not in self.streams:
            self.client.create_stream(name)
            self.streams.add(name)
        return name

    def kafka_send(self, key: int, value: str) -> Any:
        return self.client.append_stream(self.stream(key), [value], partition=0).offset

    def kafka_poll(self, offsets: dict[str, int]) -> dict[str, Any]:
        return {key: [(record.offset, text_of(record))
                      for record in self.client.read_stream(self.stream(key), offset=offset).records]
                for key, offset in offsets.items()}

    def watch_send(self, key: int, value: str) -> Any:
        return self.client.set(f"watched/{key}", value).revision

    def watch_poll(self, offsets: dict[str, int]) -> Any:
        return self.watches.poll(offsets)

    def set_add(self, value: str) -> None:
        self.client.set(f"set/{value[:20]}", value)

    def set_read(self) -> list[Optional[str]]:
        return [text_of(entry) for entry in self.client.scan("set/")]

    def counter_add(self, value: int) -> None:
        self.client.increment("counter", value)

    def counter_read(self) -> int:
        return int(text_of(self.client.get("counter")) or 0)

    def unique_ids_generate(self) -> Any:
        return self.client.next("ids", create=True)

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        lock = self.client.lock("lock", lease=ttl_ms / 1000, wait=0, owner=owner)
        try:
            lock.acquire()
        except pawl.LockHeldError:
            return None
        self.locks[owner] = lock
        return lock.token

    def lock_release(self, owner: str, token: int) -> None:
        if owner in self.locks:
            self.locks.pop(owner).release()

    def bank_open(self, accounts: int, value: int) -> None:
        self.client.txn(then=[pawl.ops.set(str(account), str(value), if_absent=True) for account in range(accounts)])

    def bank_read(self, accounts: int) -> list[Optional[int]]:
        entries = self.client.txn(then=[pawl.ops.get(str(account)) for account in range(accounts)]).results
        return [int(entry.value) if entry else None for entry in entries]

    def bank_transfer(self, source: int, to: int, value: int) -> bool:
        def transfer(transaction: Any) -> bool:
            if int(transaction.get(str(source)).value) < value:
                return False
            transaction.execute_batch([pawl.ops.increment(str(source), -value), pawl.ops.increment(str(to), value)])
            return True

        return bool(self.client.transaction(transfer))

    def list_append_txn(self, value: list[list[Any]]) -> list[list[Any]]:
        steps = [pawl.ops.get(str(key)) if function == "r" else pawl.ops.append(str(key), f" {element}")
                 for function, key, element in value]
        for step, result in zip(value, self.client.txn(then=steps).results):
            if step[0] == "r":
                step[2] = (text_of(result) or "").split()
        return value


serve(Pawl(new_parser(__doc__, 7420).parse_args().port))
