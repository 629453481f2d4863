"""A TCP relay on loopback between one client and a port. Each direction can be slow, or stop."""

import contextlib
import math
import socket
import threading
import time

CHUNK_BYTES = 8192


class Direction:
    """What all connections of a link share in one direction."""

    def __init__(self):
        self.bytes_per_second = math.inf
        self.delay_s = 0
        self.corrupts = None
        self.changed = threading.Condition()
        self.allowance = math.inf
        self.marker = None
        self.busy_until = 0

    def allow(self, count):
        """Holds everything after this many further bytes."""
        with self.changed:
            self.allowance = count
            self.changed.notify_all()

    def hold_after(self, marker):
        """Holds everything after the chunk that has these bytes."""
        self.marker = marker

    def admit(self, data):
        """Waits until some of the bytes may pass, and returns their number."""
        with self.changed:
            self.changed.wait_for(lambda: self.allowance > 0)
            count = min(len(data), self.allowance)
            self.allowance = 0 if self.marker and self.marker in data else self.allowance - count
            self.busy_until = max(self.busy_until, time.monotonic()) + count / self.bytes_per_second
            delay = self.busy_until - time.monotonic()
        time.sleep(max(0, delay) + self.delay_s)
        return count


class Link:
    def __init__(self, target, host="127.0.0.1"):
        self.target = target
        self.up, self.down = Direction(), Direction()
        self.listener = socket.create_server((host, 0))
        self.address = "%s:%d" % self.listener.getsockname()
        self.connection_count = 0
        self.sockets = [self.listener]
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        for direction in self.up, self.down:
            direction.marker, direction.bytes_per_second = None, math.inf
            direction.allow(math.inf)
        for each in self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, far = self.listener.accept()[0], socket.socket()
                self.sockets += [near, far]
                self.connection_count += 1
                # A fixed buffer, so that the server notices when nothing is read.
                far.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
                host, port = self.target.split(":")
                if far.connect_ex((host, int(port))) != 0:
                    near.close()
                    continue
                for source, sink, direction in (near, far, self.up), (far, near, self.down):
                    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=relay, args=(source, sink, direction), daemon=True).start()


def relay(source, sink, direction):
    with contextlib.suppress(OSError):
        while data := source.recv(CHUNK_BYTES):
            if direction.corrupts:
                data = data.replace(direction.corrupts, direction.corrupts.swapcase())
            while data:
                count = direction.admit(data)
                # The source can still read a response after the sink has gone.
                with contextlib.suppress(OSError):
                    sink.sendall(data[:count])
                data = data[count:]
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)
