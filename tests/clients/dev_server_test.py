"""pawld --dev, and the fixture that each library has for it. Usage: dev_server_test.py BIN"""

import errno
import json
import os
import pathlib
import select
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request

BIN = pathlib.Path(sys.argv.pop(1)).resolve()
HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# Each starts a server, prints its first number, and then closes it, or waits to be killed if $WAITS is set.
PYTHON = """
import os, time, pawl.testing
with pawl.testing.DevServer(*os.environ["FLAGS"].split()) as server, server.client() as client:
    print(client.next("orders", create=True), flush=True)
    time.sleep(600 * ("WAITS" in os.environ))
"""
TYPESCRIPT = """
const { PawlClient, startDevServer } = require(process.argv[1]);
startDevServer({ flags: process.env.FLAGS.split(" ").filter(Boolean) }).then(async (server) => {
  const pawl = new PawlClient({ endpoints: [server.endpoints.grpc] });
  console.log(String(await pawl.sequences.next("orders", { create: true })));
  await pawl.close();
  if (process.env.WAITS) setTimeout(() => {}, 600_000);
  else if (!process.env.FORGETS) await server.close();
});
"""
# Each causes the three faults.
PYTHON_FAULTS = """
import unittest, pawl, pawl.testing
check = unittest.TestCase()
with pawl.testing.DevServer(restartable=True) as server, server.client() as client:
    check.assertEqual(client.next("orders", create=True), 1)
    server.restart()
    check.assertEqual(client.next("orders"), 2)
    link = server.link()
    with pawl.Client(link.endpoint) as far:
        check.assertEqual(far.next("orders"), 3)
        link.cut()
        check.assertRaises(pawl.PawlError, far.with_options(timeout=0.3).get, "k")
        check.assertEqual(client.next("orders"), 4)
        link.heal()
        check.assertEqual(far.next("orders"), 5)
    lock = client.lock("job", lease=600).acquire()
    server.expire_lease("job")
    check.assertRaises(pawl.FencedError, client.with_options(guard=lock.guard).set, "k", "v")
    check.assertRaises(pawl.NotFoundError, server.expire_lease, "job")
"""
TYPESCRIPT_FAULTS = """
const assert = require("node:assert/strict");
const { PawlClient, startDevServer } = require(process.argv[1]);
startDevServer({ restartable: true }).then(async (server) => {
  const link = await server.link();
  const [near, far] = [server.endpoints.grpc, link.endpoint].map((it) => new PawlClient({ endpoints: [it] }));
  const next = (pawl) => pawl.sequences.next("orders", { create: true });
  assert.equal(await next(near), 1n);
  await server.restart();
  assert.equal(await next(far), 2n);
  link.cut();
  await assert.rejects(far.keys.get("k", { timeoutMs: 300 }));
  assert.equal(await next(near), 3n);
  link.heal();
  assert.equal(await next(far), 4n);
  const lock = await near.locks.acquire("job", { leaseMs: 600_000 });
  await server.expireLease("job");
  await assert.rejects(near.keys.set("k", "v", { guard: lock.guard }), { code: "FENCED" });
  await assert.rejects(server.expireLease("job"), { code: "NOT_FOUND" });
  await Promise.all([near.close(), far.close()]);
  await server.close();
});
"""


class Test(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.variables = os.environ | {"TMPDIR": str(self.directory), "HOME": str(self.directory), "FLAGS": "",
                                       "PAWLD": str(BIN / "pawld"), "PYTHONPATH": str(ROOT / "real/clients/python")}

    def start(self, *command, **variables):
        process = self.enterContext(subprocess.Popen(
            command, cwd=self.directory, env=self.variables | variables, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process


class Server(Test):
    def test_several_serve_all_protocols_at_once_and_leave_nothing(self):
        servers = [self.start(BIN / "pawld", "--dev") for _ in range(3)]
        for server in servers:
            at = json.loads(server.stdout.readline())
            self.assertEqual(set(at), {"grpc", "resp", "rest", "etcd", "http"})
            # Neither of these clients retries.
            self.assertEqual(subprocess.check_output(["redis-cli", "-u", f"redis://{at['resp']}", "INCR", "n"]), b"1\n")
            self.assertIn("header", json.load(HTTP.open(f"http://{at['etcd']}/v3/kv/put", b'{"key": "YQ=="}')))
            self.assertIn(b'"n"', HTTP.open(f"http://{at['rest']}/v1/sequences").read())
            self.assertEqual(HTTP.open(f"http://{at['http']}/livez").status, 200)
            self.assertIn(b"next n 2", subprocess.check_output([BIN / "pawl", "--endpoints", at["grpc"],
                                                                "next-sequence", "n"]))
        for server in servers:
            server.terminate()
            self.assertEqual((*server.communicate(), server.returncode), ("", "", 0))
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_flags_override_the_defaults(self):
        server = self.start(BIN / "pawld", "--dev", "--etcd", "off", "--id", "7", "--stop-on-eof")
        self.assertEqual(set(json.loads(server.stdout.readline())), {"grpc", "resp", "rest", "http"})
        server.communicate()
        self.assertEqual(server.returncode, 0)

    def test_a_restartable_server_keeps_its_ports_while_it_is_down(self):
        endpoints = {}
        for how in signal.SIGKILL, signal.SIGTERM, signal.SIGKILL:
            ports = [f"--{name}={endpoint}" for name, endpoint in endpoints.items()]
            server = self.start(BIN / "pawld", "--dev", "--dev-data=data", "--log=info", *ports)
            started = json.loads(server.stdout.readline())
            self.assertEqual(started, endpoints or started)
            endpoints = started
            server.send_signal(signal.SIGHUP)
            self.assertTrue(any("configuration reloaded" in line for line in server.stderr))
            server.send_signal(how)
            self.assertNotIn("require a restart", server.stderr.read())
            server.wait()
            # Linux chooses only ports that a socket without SO_REUSEADDR could bind.
            for name, endpoint in endpoints.items():
                with self.subTest(name, how=how), socket.socket() as other:
                    with self.assertRaises(OSError) as refusal:
                        other.bind(("127.0.0.1", int(endpoint.split(":")[1])))
                    self.assertEqual(refusal.exception.errno, errno.EADDRINUSE)

    def test_refuses_to_keep_data_or_join_others(self):
        for flag in "--data=x", "--storage=sqlite", "--members=1=127.0.0.1:1", "--join=127.0.0.1:1":
            with self.subTest(flag):
                server = self.start(BIN / "pawld", "--dev", flag)
                self.assertIn("--dev", server.communicate()[1])
                self.assertEqual(server.returncode, 64)


class Fixtures(Test):
    @classmethod
    def setUpClass(cls):
        built = subprocess.check_output([HERE / "typescript/prepare"], text=True).strip()
        go_test = ROOT / "build/clients/go/fixture.test"
        subprocess.run([HERE / "go/sdk", "test", "-c", "-vet=off", "-o", go_test, "./fixture"], cwd=HERE / "go",
                       check=True)
        cls.programs = {"python": [sys.executable, "-B", "-c", PYTHON], "typescript": ["node", "-e", TYPESCRIPT, built],
                        "go": [go_test, "-test.run=FirstNumber"]}
        cls.with_faults = {"python": [sys.executable, "-B", "-c", PYTHON_FAULTS],
                           "typescript": ["node", "-e", TYPESCRIPT_FAULTS, built], "go": [go_test, "-test.run=Faults"]}

    def test_faults(self):
        for language, command in self.with_faults.items():
            with self.subTest(language):
                program = self.start(*command)
                output = program.communicate(timeout=120)
                self.assertEqual(program.returncode, 0, output)
                self.assertEqual(list(self.directory.iterdir()), [])

    def test_an_unclosed_server_does_not_keep_node_alive(self):
        program = self.start(*self.programs["typescript"], FORGETS="1")
        self.assertEqual((program.communicate(timeout=60)[0], program.returncode), ("1\n", 0))

    def test_the_server_ends_with_its_test(self):
        for language, command in self.programs.items():
            for is_killed in False, True:
                with self.subTest(language, is_killed=is_killed):
                    program = self.start(*command, **({"WAITS": "1"} if is_killed else {}))
                    self.assertEqual(program.stdout.readline(), "1\n")
                    if is_killed:
                        program.kill()
                    self.assertEqual(program.wait(60), -9 if is_killed else 0)
                    # The server has the other end of this pipe too.
                    poll = select.poll()
                    poll.register(program.stderr, select.POLLHUP)
                    self.assertTrue(poll.poll(60_000))

    def test_failures_name_their_cause(self):
        for language, command in self.programs.items():
            for variables, cause in ({"PAWLD": "./missing"}, "./missing"), ({"FLAGS": "--data x"}, "--data"):
                with self.subTest(language, cause=cause):
                    program = self.start(*command, **variables)
                    self.assertIn(cause, "".join(program.communicate(timeout=60)))
                    self.assertEqual(program.returncode, 1)


if __name__ == "__main__":
    unittest.main()
