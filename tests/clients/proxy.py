"""A TCP proxy between one client and the nodes, which loses responses after the node has done the work."""

import asyncio
import contextlib
import enum
import ipaddress
import itertools
import re
import threading
import time

from drivers import nodes

HTTP2_PREFACE = b"PRI"
FRAME_HEADER_BYTES = 9
DATA_FRAME = 0
READ_BYTES = 65536


class Fault(enum.Enum):
    CUT = "close the connection"
    SILENCE = "keep the node's connections open, and relay nothing more"
    SHUT_DOWN = "close all connections, and refuse new ones"


class Network:
    """The event loop of all proxies. Each listener has its own loopback address, which is never reused."""

    def __init__(self):
        self.port = nodes.free_ports(1)[0]
        self.hosts = map(ipaddress.IPv4Address, itertools.count(int(ipaddress.IPv4Address("127.0.1.1"))))
        self.mutex = threading.Lock()
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def new_hosts(self, count):
        with self.mutex:
            return [str(next(self.hosts)) for _ in range(count)]

    def run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result()


async def read_http1(reader):
    """Returns some bytes, and whether they belong to a response."""
    return await reader.read(READ_BYTES), True


async def read_http2(reader):
    header = await reader.readexactly(FRAME_HEADER_BYTES)
    payload = await reader.readexactly(int.from_bytes(header[:3], "big"))
    return header + payload, header[3] == DATA_FRAME and bool(payload)


class Proxy:
    """`faults` yields a Fault or None for each response. `dropped` counts the responses that were lost that way.

    `accepted` has the time and target of each connection, `requests` all bytes that the client sent, and
    `response_bytes` the size of all that it received.
    """

    def __init__(self, network, targets, hosts=None):
        self.network, self.targets = network, targets
        self.faults = iter(())
        self.dropped = self.response_bytes = 0
        self.silent = set()
        self.rejects = False
        self.accepted, self.requests = [], bytearray()
        self.endpoints, self.servers, self.connections = [], [], set()
        for target, host in zip(targets, hosts or network.new_hosts(len(targets))):
            network.run(self.listen(target, host))

    def drop(self, fault, after=0):
        """Loses one response, after passing `after` of them."""
        self.faults = iter([None] * after + [fault])

    def silence_all(self):
        self.silent = set(self.targets)

    def reject(self):
        """Closes all connections, and each new one at once, like a load balancer without a node."""
        self.network.run(self.reset(rejects=True))

    def heal(self):
        """Ends all faults. The open connections are closed, because they may have lost bytes."""
        self.network.run(self.reset())

    def close(self):
        self.network.run(self.shut_down())

    async def shut_down(self):
        for server in self.servers:
            server.close()
        await self.reset()

    async def reset(self, rejects=False):
        self.faults, self.silent, self.rejects = iter(()), set(), rejects
        for connection in self.connections:
            connection.cancel()

    async def listen(self, target, host):
        def accept(reader, writer):
            self.accepted.append((time.monotonic(), target))
            if self.rejects:
                return writer.close()
            connection = asyncio.create_task(self.serve(target, reader, writer))
            self.connections.add(connection)
            connection.add_done_callback(self.connections.discard)
            connection.add_done_callback(lambda _: writer.close())

        self.servers.append(await asyncio.start_server(accept, host, self.network.port))
        self.endpoints.append(f"{host}:{self.network.port}")

    async def serve(self, target, from_client, to_client):
        with contextlib.suppress(OSError, EOFError), contextlib.ExitStack() as cleanup:
            from_node, to_node = await asyncio.open_connection(*target.split(":"))
            cleanup.callback(to_node.close)
            first = await from_client.readexactly(len(HTTP2_PREFACE))
            cleanup.callback(asyncio.create_task(self.relay_requests(target, first, from_client, to_node)).cancel)
            read = read_http2 if first == HTTP2_PREFACE else read_http1
            await self.relay_responses(target, read, from_node, to_client)

    async def relay_requests(self, target, data, from_client, to_node):
        with contextlib.suppress(OSError), contextlib.closing(to_node):
            while data:
                self.requests += data
                if target not in self.silent:
                    # A REST port on loopback refuses other names.
                    to_node.write(re.sub(rb"(?<=\r\nHost: )\w+\.pawl\.test", b"localhost", data))
                    await to_node.drain()
                data = await from_client.read(READ_BYTES)

    async def relay_responses(self, target, read, from_node, to_client):
        while True:
            data, is_response = await read(from_node)
            if not data:
                return
            if target in self.silent:
                continue
            fault = next(self.faults, None) if is_response else None
            self.dropped += fault is not None
            match fault:
                case None:
                    self.response_bytes += len(data)
                    to_client.write(data)
                    await to_client.drain()
                case Fault.SILENCE:
                    self.silent.add(target)
                case Fault.CUT:
                    return
                case Fault.SHUT_DOWN:
                    return await self.shut_down()


class HttpProxy(Proxy):
    """A forward proxy for CONNECT and absolute URLs, which reaches only `allowed`. `requested` lists the targets."""

    def __init__(self, network, allowed):
        self.allowed, self.requested = allowed, []
        super().__init__(network, [None])
        self.url = f"http://{self.endpoints[0]}"

    async def serve(self, _, from_client, to_client):
        with contextlib.suppress(OSError, EOFError), contextlib.ExitStack() as cleanup:
            head = await from_client.readuntil(b"\r\n\r\n")
            target = re.match(rb"\S+ (?:http://)?([^/ ]*)", head)[1].decode()
            self.requested.append(target)
            if target not in self.allowed:
                return
            from_node, to_node = await asyncio.open_connection(*target.split(":"))
            cleanup.callback(to_node.close)
            if head.startswith(b"CONNECT"):
                to_client.write(b"HTTP/1.1 200 OK\r\n\r\n")
                first = await from_client.read(READ_BYTES)
            else:
                first = head.replace(f"http://{target}".encode(), b"", 1)[:-2] + b"Connection: close\r\n\r\n"
            cleanup.callback(asyncio.create_task(self.relay_requests(target, first, from_client, to_node)).cancel)
            await self.relay_responses(target, read_http1, from_node, to_client)
