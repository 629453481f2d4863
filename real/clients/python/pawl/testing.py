"""A throwaway server for tests."""

import json
import os
import select
import shutil
import subprocess
import sysconfig
from typing import Self

from ._client import Client


class DevServer:
    """Runs `pawld --dev` with further `flags` until it is closed, or until this process ends.

    The program is `pawld`, or else $PAWLD, or else the one in PATH or beside this Python's scripts. `endpoints` maps
    grpc, resp, rest, etcd and http to HOST:PORT.
    """

    def __init__(self, *flags: str, pawld: str | os.PathLike[str] | None = None, timeout: float = 60) -> None:
        path = os.pathsep.join([os.environ.get("PATH", os.defpath), sysconfig.get_path("scripts")])
        program = pawld or os.environ.get("PAWLD") or shutil.which("pawld", path=path)
        if not program:
            raise FileNotFoundError("pawld is not in PATH; install the package pawl-bin, or set PAWLD")
        self._process = subprocess.Popen([program, "--dev", "--stop-on-eof", *flags], stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE)
        try:
            self.endpoints = self._read_endpoints(timeout)
        except BaseException:
            self.close()
            raise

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

    def close(self) -> None:
        with self._process:
            self._process.kill()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
