"""Puts a relay with a bandwidth in front of each node's peer port."""

import contextlib
import socket
import threading
import time

from . import nodes, probe

CHUNK_BYTES = 16384


class SlowLinks:
    """For a cluster that has not been started. Each connection carries `bytes_per_second` in each direction."""

    def __init__(self, cluster, bytes_per_second):
        self.bytes_per_second = bytes_per_second
        self.listeners = [socket.create_server((nodes.LOOPBACK, port)) for port in nodes.free_ports(len(cluster.nodes))]
        members = ",".join(f"{node.id}={nodes.LOOPBACK}:{listener.getsockname()[1]}"
                           for node, listener in zip(cluster.nodes, self.listeners))
        for node, listener in zip(cluster.nodes, self.listeners):
            node.command[node.command.index("--members") + 1] = members
            threading.Thread(target=self.accept, args=(listener, node.peer_port), daemon=True).start()

    def close(self):
        for listener in self.listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def accept(self, listener, port):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=(listener.accept()[0], port), daemon=True).start()

    def relay(self, caller, port):
        with caller, contextlib.suppress(OSError), socket.create_connection((nodes.LOOPBACK, port)) as node:
            back = threading.Thread(target=self.copy, args=(node, caller), daemon=True)
            back.start()
            self.copy(caller, node)
            back.join()

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            free_at = 0
            while chunk := source.recv(CHUNK_BYTES):
                # A late wake-up may be made up for, but an idle link saves nothing.
                free_at = max(free_at, time.monotonic() - 0.005) + len(chunk) / self.bytes_per_second
                time.sleep(max(free_at - time.monotonic(), 0))
                sink.sendall(chunk)
        for end in source, sink:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


def store_at_once(node, count, size, value="x"):
    """Each of `count` clients stores a value. Returns their replies; of an error, only its code."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(probe.Connection(node.resp, 60)) for _ in range(count)]
        for number, connection in enumerate(connections):
            words = [b"SET", b"large-%d" % number, value.rjust(size).encode()]
            connection.socket.sendall(b"*3\r\n" + b"".join(b"$%d\r\n%s\r\n" % (len(it), it) for it in words))
        replies = []
        for connection in connections:
            try:
                replies.append(connection.read())
            except probe.RespError as error:
                replies.append(str(error).split()[0])
        return replies
