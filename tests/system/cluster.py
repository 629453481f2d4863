"""The operator's view of the simulated machines, and the single commands that procedures are made of."""

import asyncio
import base64
import dataclasses
import itertools
import json
import pathlib
import re
import signal

import machine
from report import check, log, now

GRPC, PEER, RESP, REST, ETCD = 7420, 7421, 7422, 7424, 2379
# How long anything may take once the faults have ended.
PATIENCE = 40
CA, PASSWORD_FILE = "ca.crt", "password"


@dataclasses.dataclass
class Node:
    id: int
    host: str
    storage: str
    program: str
    flags: list[str] = dataclasses.field(default_factory=list)
    data: str = ""


@dataclasses.dataclass
class Done:
    status: int
    output: bytes
    errors: str

    def __str__(self):
        return f"exit code {self.status}: {(self.errors + self.output.decode(errors='replace'))[-400:]}"


async def run(*command, input=""):
    process = await asyncio.create_subprocess_exec(*map(str, command), stdin=-1, stdout=-1, stderr=-1)
    try:
        output, errors = await process.communicate(input.encode())
    finally:
        if process.returncode is None:
            process.kill()
    return Done(process.returncode, output, errors.decode(errors="replace"))


class Cluster:
    def __init__(self, hosts, is_secure, faults_end):
        self.hosts, self.is_secure, self.faults_end = hosts, is_secure, faults_end
        self.nodes = []
        # For every node.
        self.flags = []
        # The directory of the certificates that are in use.
        self.certificates = None
        self.numbers = itertools.count(1)
        # Client processes that read the CA file only once. They are restarted when it changes.
        self.ca_readers = []

    def deadline(self):
        return max(now(), self.faults_end) + PATIENCE

    def new_directory(self):
        return f"var/{next(self.numbers)}"

    def members(self):
        return ",".join(f"{node.id}={node.host}:{PEER}" for node in self.nodes)

    def join_flags(self, node):
        return ["--join", ",".join(f"{other.host}:{PEER}" for other in self.nodes if other.host != node.host)]

    async def ask(self, host, files=None, **request):
        """Repeats the request until the machine has answered."""
        request["files"] = {path: base64.b64encode(content).decode() for path, content in (files or {}).items()}
        deadline = self.deadline()
        for attempt in itertools.count():
            check("operation completes", now() < deadline, f"{host} does not answer {str(request)[:100]}")
            writer = None
            try:
                async with asyncio.timeout(0.5):
                    reader, writer = await asyncio.open_connection(host, machine.PORT, limit=1 << 30)
                writer.write(json.dumps(request | {"number": next(self.numbers)}).encode() + b"\n")
                async with asyncio.timeout(2 + attempt):
                    return json.loads(await reader.readline())
            except (OSError, ValueError):
                await asyncio.sleep(0.2)
            finally:
                if writer:
                    writer.transport.abort()

    async def shell(self, host, command, files=None, may_fail=False):
        log(f"{host}$ {command}")
        reply = await self.ask(host, files, run=command)
        done = Done(reply["status"], base64.b64decode(reply["output"]), reply["errors"])
        check("command succeeds", may_fail or done.status == 0, f"{command}: {done}")
        return done

    async def start(self, node, may_exit=()):
        listen = {"peer": PEER, "grpc": GRPC, "resp": RESP, "rest": REST, "etcd": ETCD}
        command = [node.program, f"--id={node.id}", f"--data={node.data}", f"--storage={node.storage}", *node.flags,
                   *self.flags, *(f"--{flag}={node.host}:{port}" for flag, port in listen.items())]
        if self.is_secure:
            command += ["--tls-ca", CA, "--tls-cert", "node.pem", "--tls-key", "node.pem"]
        else:
            # The previous release refuses the flag.
            command[:0] = ["env", "PAWLD_INSECURE=1"]
        log(f"{node.host}$", *command)
        await self.ask(node.host, service={"command": command, "may_exit": may_exit})

    async def stop(self, node, how=signal.SIGTERM):
        log(f"{node.host}$ kill -{how.name} pawld")
        await self.ask(node.host, service={}, signal=how)

    async def is_running(self, node):
        return (await self.ask(node.host))["is_running"]

    async def metric(self, node, name):
        """One try; None if the node does not answer."""
        context = writer = None
        if self.is_secure:
            # Importing it takes long.
            import ssl
            context = ssl.create_default_context(cafile=CA)
        try:
            async with asyncio.timeout(1):
                reader, writer = await asyncio.open_connection(node.host, ETCD, ssl=context)
                writer.write(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                found = re.search(rf"(?m)^{name} (\d+)\n".encode(), await reader.read())
                return found and int(found[1])
        except OSError:
            return None
        finally:
            if writer:
                writer.transport.abort()

    def tls_flags(self):
        return ["--tls-ca", CA] if self.is_secure else []

    async def pawl(self, *words, input=""):
        """One try as the administrator."""
        flags = ["--endpoints", ",".join(f"{node.host}:{GRPC}" for node in self.nodes), "--timeout", "3s"]
        if self.is_secure:
            flags += [*self.tls_flags(), "--tls-cert", self.certificates / "client-admin.crt",
                      "--tls-key", self.certificates / "client-admin.key"]
        return await run("pawl", *flags, *words, input=input)

    async def until(self, *words, input="", accepts=lambda done: done.status == 0):
        """Repeats the command until it succeeds, as the manual says to."""
        log("$ pawl", *words, input.replace("\n", "; "))
        deadline = self.deadline()
        while not accepts(done := await self.pawl(*words, input=input)):
            check("operation completes", now() < deadline, f"pawl {' '.join(map(str, words))}: {done}")
            await asyncio.sleep(0.7)
        return done

    async def healthy(self):
        await self.until("health")

    async def new_certificates(self):
        directory = pathlib.Path(f"certs-{next(self.numbers)}")
        done = await run("pawl", "certs", directory, *(f"--node={host}" for host in self.hosts), "--client=admin")
        check("command succeeds", done.status == 0, done)
        return directory

    async def trust(self, *directories):
        content = b"".join((directory / "ca.crt").read_bytes() for directory in directories)
        replace_file(CA, content)
        for process in self.ca_readers:
            if process.returncode is None:
                process.kill()
        await asyncio.gather(*(self.ask(host, {CA: content}) for host in self.hosts))

    async def use_certificates(self, directory):
        """The certificate and its key change together, as through a link."""
        async def install(number, host):
            pair = b"".join((directory / f"node-{number}.{kind}").read_bytes() for kind in ("crt", "key"))
            await self.ask(host, {"node.pem": pair})

        await asyncio.gather(*itertools.starmap(install, enumerate(self.hosts, 1)))
        self.certificates = directory


def replace_file(name, content):
    pathlib.Path(name + ".new").write_bytes(content)
    pathlib.Path(name + ".new").rename(name)
