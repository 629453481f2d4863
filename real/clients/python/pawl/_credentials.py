"""Certificates and logins, and the files that they are read from."""

import base64
import contextlib
import ipaddress
import os
import pathlib
from dataclasses import dataclass
from typing import TypeAlias

Path: TypeAlias = str | os.PathLike[str]
# The contents of the CA, key and certificate files.
Pem: TypeAlias = tuple[bytes | None, ...]


@dataclass(frozen=True)
class Tls:
    """Paths of PEM files: the trusted authorities (by default gRPC's), and a client certificate with its key."""

    ca: str | os.PathLike[str] | None = None
    cert: str | os.PathLike[str] | None = None
    key: str | os.PathLike[str] | None = None

    def __post_init__(self) -> None:
        if (self.cert is None) != (self.key is None):
            raise ValueError("cert and key must be given together")


def _read(path: Path) -> bytes:
    content = pathlib.Path(path).read_bytes()
    if not content.strip():
        raise ValueError(f"{os.fspath(path)} is empty")
    return content


def _is_loopback(host: str) -> bool:
    """Other names are not looked up, because their addresses can change."""
    try:
        return host == "localhost" or ipaddress.ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return False


class Credentials:
    """`metadata` and `pem` hold what was read last. `version` changes with them."""

    def __init__(self, tls: Tls | None, user: str | None, password: str | None, password_file: Path | None,
                 token: str | None, token_file: Path | None, insecure: bool) -> None:
        if (sum(it is not None for it in (password, password_file, token, token_file)) > 1
                or (user is None) != (password is None and password_file is None)):
            raise ValueError("give either user with password or password_file, or token, or token_file")
        self._tls, self._user = tls, user
        self._insecure = insecure or os.environ.get("PAWL_INSECURE") == "1"
        self._secret = token if password is None else password
        self._secret_file = token_file if password_file is None else password_file
        self.metadata, self.pem = self._read_login(), self._read_pem()
        self.version = 0

    def check_destination(self, host: str) -> None:
        """Refuses a node or proxy to which the login would travel in the clear."""
        if self.metadata and not (self._tls or self._insecure or _is_loopback(host)):
            raise ValueError(f"the password or token would go to {host} in the clear: pass tls, or on a trusted "
                             "network insecure=True (or set PAWL_INSECURE=1)")

    def reload(self) -> None:
        """A file that is being replaced may be missing or empty, so a failure keeps the previous content."""
        before = self.metadata, self.pem
        with contextlib.suppress(OSError, ValueError):
            self.metadata = self._read_login()
        with contextlib.suppress(OSError, ValueError):
            self.pem = self._read_pem()
        self.version += (self.metadata, self.pem) != before

    def _read_pem(self) -> Pem | None:
        if not self._tls:
            return None
        return tuple(None if path is None else _read(path) for path in (self._tls.ca, self._tls.key, self._tls.cert))

    def _read_login(self) -> list[tuple[str, str]]:
        secret = self._secret
        if self._secret_file is not None:
            secret = _read(self._secret_file).decode("utf-8-sig").rstrip("\r\n")
        if secret is None:
            return []
        if self._user is not None:
            return [("authorization", "Basic " + base64.b64encode(f"{self._user}:{secret}".encode()).decode())]
        if not (secret.isascii() and secret.isprintable()):
            raise ValueError("the token must be printable ASCII, without a line break")
        return [("authorization", f"Bearer {secret}")]
