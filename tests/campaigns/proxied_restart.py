#!/usr/bin/python3
"""Restarts each of three nodes under load behind nginx and behind HAProxy, with the settings of docs/proxies.md.

The clients have no idempotency keys and never retry. Every request must succeed, and the sequence must have no gap.
Behind the same settings, nodes that drop each request must get no write twice.
"""

import concurrent.futures
import contextlib
import functools
import http.client
import http.server
import json
import re
import shutil
import socket
import sys
import threading
import time

import grpc

from operated import Operated, campaign, nodes, require, terminate, wait_for
from store_client import api, sequences

MANUAL = (campaign.ROOT / "docs/proxies.md").read_text()
CLIENTS_PER_PORT = 3
NGINX_MAIN = """daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{ access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp;
scgi_temp_path tmp; {} }}"""


def start_proxy(program, folder, servers, cleanup):
    """`servers` gives each node's addresses by the manual's port numbers. Returns the proxy's, in the same way."""
    own = {port: f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}" for port in ("7420", "7424")}
    lines = []
    for line in re.search(rf"```{program}\n(.*?)```", MANUAL, re.DOTALL)[1].splitlines():
        if found := re.search(r"\b([abc]):(\d+)", line):
            addresses = servers["abc".index(found[1])]
            line = line.replace("port 7423", "port " + addresses["7423"].split(":")[1])
            line = line.replace(found[0], addresses[found[2]])
        lines.append(re.sub(r"\*:(\d+)", lambda it: own[it[1]], line))
    folder.mkdir()
    config, text = folder / "proxy.conf", "\n".join(lines) + "\n"
    config.write_text(NGINX_MAIN.format(text) if program == "nginx" else text)
    flags = ["-e", "stderr", "-p", folder, "-c", config] if program == "nginx" else ["-db", "-f", config]
    log = cleanup.enter_context(open(folder / "proxy.log", "wb"))
    process = cleanup.enter_context(nodes.start([find(program), *flags], stdout=log, stderr=log))
    cleanup.callback(process.kill)

    def listens():
        require(process.poll() is None, f"{program} has exited: {(folder / 'proxy.log').read_text()}")
        with socket.socket() as probe:
            return probe.connect_ex((nodes.LOOPBACK, int(own["7424"].split(":")[1]))) == 0

    wait_for(listens, f"{program} did not listen")
    return own


def find(program):
    return shutil.which(program) or shutil.which(program, path="/usr/sbin")


@contextlib.contextmanager
def grpc_call(address, path, request, read=lambda reply: None):
    with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0), ("grpc.enable_retries", 0)]) as channel:
        yield lambda: read(channel.unary_unary(path)(request, timeout=60))


def grpc_next(address):
    return grpc_call(address, "/pawl.v1.Sequencer/Next", sequences.NextRequest(name="orders").SerializeToString(),
                     lambda reply: sequences.NextReply.FromString(reply).value)


def grpc_set(address):
    return grpc_call(address, "/pawl.v1.Store/Set", api.SetKeyRequest(key=b"key", value=b"v").SerializeToString())


def etcd_put(address):
    return grpc_call(address, "/etcdserverpb.KV/Put", b"\x0a\x01k\x12\x01v")


@contextlib.contextmanager
def rest_next(address):
    def call():
        connection.request("POST", "/v1/sequences/orders:next")
        response = connection.getresponse()
        body = response.read()
        require(response.status == 200, f"{response.status} {body}")
        return int(json.loads(body)["value"])

    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        yield call


def run_client(client, address, stopping):
    """The result of each request."""
    with client(address) as call:
        try:
            return [call() for _ in iter(lambda: stopping.wait(0.01), True)]
        except (grpc.RpcError, OSError) as error:
            raise nodes.ClusterError(f"{client.__name__} failed: {error}") from error


def fail_scripts(address):
    """A proxy that cannot take the trailers of an error answers 502, and takes the node for broken."""
    source = f"error('{'失敗' * 500}')".encode()
    request = b"\x0a" + bytes([len(source) & 127 | 128, len(source) >> 7]) + source
    with grpc_call(address, "/pawl.v1.Scripts/Run", request) as call:
        for _ in range(3):
            try:
                call()
                require(False, "the script did not fail")
            except grpc.RpcError as error:
                require(error.code() == grpc.StatusCode.FAILED_PRECONDITION, f"the script's error is lost: {error}")


def restart_behind(program, programs, folder):
    flags = re.search(r"`(--drain-seconds \d+)`", MANUAL)[1].split() if program == "haproxy" else []
    pause_s = int(re.search(r"fail_timeout=(\d+)s", MANUAL)[1]) + 1 if program == "nginx" else 2
    with contextlib.ExitStack() as cleanup:
        cluster = cleanup.enter_context(Operated(programs, folder, 3, *flags))
        own_api, etcd_api = [], []
        for node, http_port in zip(cluster.nodes, cluster.http_ports):
            etcd = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
            node.serve_rest()
            node.command += ["--etcd", etcd]
            own_api.append({"7420": node.grpc, "7423": f"{nodes.LOOPBACK}:{http_port}", "7424": node.rest})
            etcd_api.append(own_api[-1] | {"7420": etcd})
        cluster.start()
        cluster.wait_until("health")
        cluster.expect("create-sequence orders", 0)
        wait_for(lambda: all(cluster.get(it, "/readyz")[0] == 200 for it in cluster.nodes), "a node was not ready")
        proxy = start_proxy(program, folder / "own", own_api, cleanup)
        etcd_proxy = start_proxy(program, folder / "etcd", etcd_api, cleanup)
        fail_scripts(proxy["7420"])

        kinds = [(grpc_next, proxy["7420"]), (grpc_set, proxy["7420"]), (rest_next, proxy["7424"]),
                 (etcd_put, etcd_proxy["7420"])]
        pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(len(kinds) * CLIENTS_PER_PORT))
        stopping = threading.Event()
        cleanup.callback(stopping.set)
        clients = [pool.submit(run_client, *kind, stopping) for kind in kinds * CLIENTS_PER_PORT]
        time.sleep(1)
        for node in cluster.nodes:
            cluster.wait_until(f"health {node.id}")
            terminate(node)
            node.start()
            cluster.wait_until("health")
            time.sleep(pause_s)
        stopping.set()
        results = [client.result() for client in clients]
    require(all(results), "a client made no request")
    numbers = sorted(number for of_client in results for number in of_client if number is not None)
    require(numbers == list(range(1, len(numbers) + 1)), "the sequence has a gap or a repeated number")
    return f"{sum(map(len, results))} requests, none failed"


class DroppingNode(http.server.BaseHTTPRequestHandler):
    """Passes health checks. Reads any other request, and then closes its connection as a crash would."""
    protocol_version = "HTTP/1.1"

    def drop(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/readyz":
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()
        else:
            self.server.received.append(self.command)
            self.close_connection = True

    do_OPTIONS = do_GET = do_PUT = do_DELETE = do_POST = do_PATCH = drop

    def log_message(self, *_):
        pass


def drop_behind(program, folder):
    """The first node is down, so each write must also get past a refused connection."""
    received = []
    with contextlib.ExitStack() as cleanup:
        addresses = [f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(3)]
        for address in addresses[1:]:
            server = http.server.ThreadingHTTPServer((nodes.LOOPBACK, int(address.split(":")[1])), DroppingNode)
            server.received = received
            threading.Thread(target=server.serve_forever, daemon=True).start()
            cleanup.callback(server.server_close)
            cleanup.callback(server.shutdown)
        servers = [dict.fromkeys(("7420", "7423", "7424"), it) for it in addresses]
        for number, (method, body) in enumerate([("PUT", "v"), ("DELETE", None), ("POST", "{}"), ("PATCH", "{}")]):
            # A new proxy each time, because nginx avoids a node that has dropped a request.
            proxy = start_proxy(program, folder / str(number), servers, cleanup)
            with contextlib.closing(http.client.HTTPConnection(proxy["7424"], timeout=60)) as connection:
                connection.request(method, "/v1/keys/a", body)
                status = connection.getresponse().status
            require((status, received) == (502, [method]), f"{method} got {status}, and the nodes got {received}")
            received.clear()
    return "each write arrived once"


def main():
    if not (find("nginx") and find("haproxy")):
        print("proxied-restart: skipped: it needs nginx and haproxy; run ci/install campaign")
        return 77
    return campaign.main("proxied-restart", __doc__, lambda programs, _: {
        **{f"{it}-drops": functools.partial(drop_behind, it) for it in ("nginx", "haproxy")},
        **{it: functools.partial(restart_behind, it, programs) for it in ("nginx", "haproxy")}}, jobs=1)


if __name__ == "__main__":
    sys.exit(main())
