"""A throwaway server for tests."""

import contextlib
import json
import os
import select
import shutil
import subprocess
import sysconfig
import tempfile
from typing import Self

from ._client import Client
from ._link import Link
from ._operation import raw
from .errors import FencedError, NotFoundError

__all__ = ["DevServer", "Link"]


class DevServer:
    """Runs `pawld --dev` with further `flags` until it is closed, or until this process ends.

    The program is `pawld`, or else $PAWLD, or else the one in PATH or beside this Python's scripts. `endpoints` maps
    grpc, resp, rest, etcd and http to HOST:PORT. A `restartable` server keeps its data in a temporary directory.
    """

    def __init__(self, *flags: str, pawld: str | os.PathLike[str] | None = None, timeout: float = 60,
                 restartable: bool = False) -> None:
        path = os.pathsep.join([os.environ.get("PATH", os.defpath), sysconfig.get_path("scripts")])
        program = pawld or os.environ.get("PAWLD") or shutil.which("pawld", path=path)
        if not program:
            raise FileNotFoundError("pawld is not in PATH; install the package pawl-bin, or set PAWLD")
        self._command = [os.fspath(program), "--dev", "--stop-on-eof", *flags]
        self._timeout, self._is_restartable = timeout, restartable
        self._cleanup = contextlib.ExitStack()
        if restartable:
            self._command += ["--dev-data", self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix="pawl-"))]
        self.endpoints: dict[str, str] = {}
        self._start()

    def _start(self) -> None:
        given = {flag.partition("=")[0] for flag in self._command}
        ports = [f"--{name}={endpoint}" for name, endpoint in self.endpoints.items() if f"--{name}" not in given]
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self._cleanup.close)
            self._process = subprocess.Popen([*self._command, *ports], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            on_failure.callback(self._kill)
            self.endpoints = self._read_endpoints(self._timeout)
            on_failure.pop_all()

    def _kill(self) -> None:
        with self._process:
            self._process.kill()

    def _read_endpoints(self, timeout: float) -> dict[str, str]:
        assert self._process.stdout
        poll = select.poll()
        poll.register(self._process.stdout)
        if not poll.poll(timeout * 1000):
            raise TimeoutError(f"pawld was not ready after {timeout} s")
        line = self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"pawld exited with {self._process.wait()}; its standard error says why")
        return dict(json.loads(line))

    def client(self) -> Client:
        """A new client, which the caller closes."""
        return Client(self.endpoints["grpc"])

    def restart(self) -> None:
        """Kills the server, and starts it again with its data and endpoints."""
        if not self._is_restartable:
            raise RuntimeError("this server has its data in memory; create it with restartable=True")
        self._kill()
        self._start()

    def link(self, protocol: str = "grpc") -> Link:
        """A new way to one of the `endpoints`, which can be cut. It closes with the server."""
        return self._cleanup.enter_context(Link(self.endpoints[protocol]))

    def expire_lease(self, name: str) -> None:
        """Ends the lease of each holder of a lock, who learns of it at its next renewal or guarded write."""
        with self.client() as client:
            # A name comes before all others that begin with it, and its holders before its waiters.
            claims = client.execute(raw("Locks/List", prefix=name, limit=1000)).claims
            tokens = [it.lock.token for it in claims if it.lock.name == name and not it.in_line]
            if not tokens:
                raise NotFoundError("NOT_FOUND", f"the lock {name} is not held")
            for token in tokens:
                with contextlib.suppress(FencedError):
                    client.execute(raw("Locks/Release", name=name, token=token))

    def close(self) -> None:
        self._kill()
        self._cleanup.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
