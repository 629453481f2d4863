"""The nodes that the host name of an endpoint stands for."""

import concurrent.futures
import ipaddress
import math
import random
import socket
import threading
from dataclasses import dataclass

from ._deadline import now

_LOOKUP_INTERVAL_SECONDS = 1


@dataclass(frozen=True, eq=False)
class Node:
    """Connections go to `target`. Requests and certificates use the name in `endpoint`."""

    endpoint: str
    target: str


def _is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return False
    return True


class Endpoint:
    """A configured host:port. Its name is resolved in the background, so that a slow resolver delays no failover."""

    def __init__(self, name: str, *, ordered: bool, is_proxied: bool) -> None:
        self.nodes = [Node(name, name)]
        # Its result is a target for each node, or empty after a failure.
        self.lookup: concurrent.futures.Future[list[str]] | None = None
        self._name, self._ordered = name, ordered
        self._host, _, self._port = name.rpartition(":")
        self._next_lookup = math.inf if is_proxied or _is_ip_address(self._host) else -math.inf

    def start_lookup(self) -> None:
        """Does nothing while one runs, or soon after."""
        if self.lookup or now() < self._next_lookup:
            return
        self._next_lookup = now() + _LOOKUP_INTERVAL_SECONDS
        lookup: concurrent.futures.Future[list[str]] = concurrent.futures.Future()
        # The threads of an executor would delay the exit of the process.
        threading.Thread(target=lambda: lookup.set_result(self._find_targets()), name="pawl-dns", daemon=True).start()
        self.lookup = lookup

    def apply_lookup(self) -> bool:
        """Returns whether a lookup has ended. The nodes that remain keep their order, and a failure keeps all."""
        if not (self.lookup and self.lookup.done()):
            return False
        targets, self.lookup = self.lookup.result(), None
        if targets:
            kept = {it.target: it for it in self.nodes if it.target in targets}
            self.nodes = [*kept.values(), *(Node(self._name, it) for it in targets if it not in kept)]
        return True

    def _find_targets(self) -> list[str]:
        """IPv4 comes first. A name with at most one address of each family is a single node, reached by name."""
        try:
            results = socket.getaddrinfo(self._host, None, type=socket.SOCK_STREAM)
        except (OSError, ValueError):
            return []
        addresses = list(dict.fromkeys(str(it[4][0]) for it in results))
        if not self._ordered:
            random.SystemRandom().shuffle(addresses)
        ipv4 = [f"ipv4:{it}:{self._port}" for it in addresses if ":" not in it]
        ipv6 = [f"ipv6:[{it}]:{self._port}" for it in addresses if ":" in it]
        return ipv4 + ipv6 if max(len(ipv4), len(ipv6)) > 1 else [self._name]
