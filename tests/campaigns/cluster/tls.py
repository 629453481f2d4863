"""A directory written by `pawl certs`, and the ways in which clients use it."""

import pathlib
import ssl
import subprocess

ADMIN = "client-root"
# The client context for each Redis address of a secured cluster.
contexts: dict[tuple[str, int], ssl.SSLContext] = {}


class Certificates:
    """A CA, node-N for the Nth of `hosts`, and client-root."""

    def __init__(self, pawl: pathlib.Path, directory: pathlib.Path, hosts: list[str]) -> None:
        self.directory = directory
        self.ca = str(directory / "ca.crt")
        subprocess.run([str(pawl), "certs", str(directory), "--client=root", *(f"--node={host}" for host in hosts)],
                       check=True, stdout=subprocess.DEVNULL, timeout=60)

    def files(self, name: str = ADMIN) -> dict[str, str]:
        return {"ca": self.ca, "cert": f"{self.directory}/{name}.crt", "key": f"{self.directory}/{name}.key"}

    def flags(self, name: str = ADMIN) -> list[str]:
        return [f"--tls-{kind}={path}" for kind, path in self.files(name).items()]

    def environment(self) -> dict[str, str]:
        return {f"PAWL_TLS_{kind.upper()}": path for kind, path in self.files().items()}

    def tool_flags(self) -> list[str]:
        """For curl and grpcurl, and with --tls for redis-cli and redis-benchmark."""
        return ["--cacert", self.ca, "--cert", self.files()["cert"], "--key", self.files()["key"]]

    def context(self, name: str | None = ADMIN) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.ca)
        if name:
            context.load_cert_chain(self.files(name)["cert"], self.files(name)["key"])
        return context
