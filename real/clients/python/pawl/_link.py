"""A network path to a test server that a test can cut."""

import contextlib
import socket
import threading
from typing import Self

_READ_BYTES = 65536


def _address(endpoint: str) -> tuple[str, int]:
    host, _, port = endpoint.rpartition(":")
    return host.strip("[]"), int(port)


def _shut_down(connection: socket.socket) -> None:
    """Unlike close(), this wakes the threads that wait on it."""
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


class Link:
    """A TCP proxy on loopback. Give a client its `endpoint` instead of the server's."""

    def __init__(self, target: str) -> None:
        self._target = _address(target)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self._mutex = threading.Lock()
        self._is_cut = False
        self._connections: set[socket.socket] = set()
        threading.Thread(target=self._accept, name="pawl-link", daemon=True).start()

    def cut(self) -> None:
        """Closes all connections, and each new one at once, until `heal`."""
        with self._mutex:
            self._is_cut = True
            for connection in self._connections:
                _shut_down(connection)

    def heal(self) -> None:
        with self._mutex:
            self._is_cut = False

    def close(self) -> None:
        self.cut()
        _shut_down(self._listener)
        self._listener.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=[client], name="pawl-link", daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self._target) as server:
            with self._mutex:
                if self._is_cut:
                    return
                self._connections |= {client, server}
            requests = threading.Thread(target=self._relay, args=[client, server], name="pawl-link", daemon=True)
            requests.start()
            self._relay(server, client)
            requests.join()
            with self._mutex:
                self._connections -= {client, server}

    @staticmethod
    def _relay(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(_READ_BYTES):
                sink.sendall(data)
        _shut_down(source)
        _shut_down(sink)
