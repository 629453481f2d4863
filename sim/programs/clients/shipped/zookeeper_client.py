"""A client of ZooKeeper."""
# Names: zookeeper
# Workloads: register delete-register set unique-ids lock
# Port: 2181
# Needs: kazoo, Debian's python3-kazoo or conda-forge's kazoo

import contextlib
from typing import Any

from kazoo.client import KazooClient  # type: ignore
from kazoo.exceptions import NodeExistsError, NoNodeError  # type: ignore

from client_loop import Client, Refused, new_parser, serve


class ZooKeeper(Client):
    def __init__(self, port: int) -> None:
        self.port = port
        self.session: Any = None

    def connect(self, server: str) -> None:
        self.session = KazooClient(f"{server}:{self.port}")
        self.session.start()
        self.session.ensure_path("/set")

    def catch_up(self) -> None:
        """A read may be stale even after a sync, which needs no quorum. After a write of this session it cannot be."""
        self.session.set("/set", b"")

    def close(self) -> None:
        self.session.stop()
        self.session.close()

    def register_read(self, key: int) -> Any:
        self.catch_up()
        with contextlib.suppress(NoNodeError):
            return self.session.get(f"/{key}")[0].decode()

    def register_write(self, key: int, value: str) -> None:
        with contextlib.suppress(NoNodeError):
            self.session.set(f"/{key}", value.encode())
            return
        try:
            self.session.create(f"/{key}", value.encode())
        except NodeExistsError as error:
            raise Refused("another client has just created the node") from error

    def register_delete(self, key: int) -> None:
        with contextlib.suppress(NoNodeError):
            self.session.delete(f"/{key}")

    def set_add(self, value: str) -> None:
        self.session.create(f"/set/{value}")

    def set_read(self) -> Any:
        self.catch_up()
        return self.session.get_children("/set")

    def unique_ids_generate(self) -> Any:
        return self.session.create("/set/", sequence=True)

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        # The session is the lease.
        with contextlib.suppress(NodeExistsError):
            return self.session.create("/lock", owner.encode(), ephemeral=True, include_data=True)[1].czxid

    def lock_release(self, owner: str, token: int) -> None:
        with contextlib.suppress(NoNodeError):
            # Another session's node goes when that session ends, and may be replaced at any time.
            if self.session.get("/lock")[1].ephemeralOwner == self.session.client_id[0]:
                self.session.delete("/lock")


serve(ZooKeeper(new_parser(__doc__, 2181).parse_args().port))
