"""Repeats the bugs of Raft libraries and of Galera on the manual's page of findings without the simulator.

Usage: cluster_confirmations_test.py PAWL_SIM [TEST...]. `ci/test findings` installs the servers, and runs this. Each
test has a network namespace of its own, with nothing but loopback addresses.
"""

import concurrent.futures
import contextlib
import ctypes
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from confirmations_test import FailingDiskTest, NativeTest, curl  # noqa: E402
from findings_test import FINDINGS, UNSTABLE_MODULES  # noqa: E402
from harness import main  # noqa: E402

CLONE_NEWNET = 0x40000000
MEMBERS = (1, 2, 3)
PORT = 23000
WRITTEN = {200, 204}
READ_ROWS = "select v from test.t"


class ClusterTest(NativeTest):
    def setUp(self):
        super().setUp()
        libc = ctypes.CDLL(None)
        outside = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.addCleanup(os.close, outside)
        if libc.unshare(CLONE_NEWNET) != 0:
            self.skipTest("no network namespace can be made here")
        self.addCleanup(libc.setns, outside, CLONE_NEWNET)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)

    def start(self, name, command):
        return self.stack.enter_context(self.running(name, command))

    def call(self, member, path, *arguments, seconds=5):
        return curl(f"http://127.0.0.{member}:{PORT}/{path}", "-m", str(seconds), *arguments)


class FailedAppend(ClusterTest):
    """One write to the log of a follower of HashiCorp's Raft is slow, and then fails."""

    def is_left_behind(self, servers, leader, write, last_index, profiles="debug/pprof"):
        """If so, also checks what follows from that."""
        follower, other = (member for member in MEMBERS if member != leader)
        [log] = self.directory.glob(f"{follower}/**/raft.db")

        def catches_up():
            self.assertIn(write(leader), WRITTEN)
            wanted, deadline = last_index(leader), time.monotonic() + 30
            while last_index(follower) < wanted and time.monotonic() < deadline:
                time.sleep(0.2)
            return last_index(follower) >= wanted
        self.assertTrue(catches_up())
        # The leader chooses at random between the next request and the end of its pipeline.
        for _ in range(20):
            with self.traced(servers[follower], "-P", log, "-e", "inject=pwrite64:error=ENOSPC:delay_enter=1s:when=1"):
                with concurrent.futures.ThreadPoolExecutor(2) as pool:
                    self.assertLessEqual(set(pool.map(write, [leader] * 10)), WRITTEN)
                time.sleep(1.5)
            if not catches_up():
                break
        else:
            return False
        stacks = self.call(leader, f"{profiles}/goroutine?debug=1")[1]
        self.assertRegex(stacks, r"netPipeline\)\.AppendEntries")
        self.assertEqual(1, stacks.count("pipelineDecode"))
        servers[other].kill()
        self.assertNotIn(write(leader, seconds=30), WRITTEN)
        return True

    def test_nomad(self):
        servers = {}
        for member in MEMBERS:
            address, config = f"127.0.0.{member}", self.directory / f"{member}.hcl"
            config.write_text(f"ports {{ http = {PORT} rpc = {PORT + 1} serf = {PORT + 2} }}\n"
                              f'advertise {{ http = "{address}" rpc = "{address}" serf = "{address}" }}\n'
                              "disable_update_check = true\nenable_debug = true\n"
                              "consul { auto_advertise = false server_auto_join = false }\n")
            servers[member] = self.start("nomad", f"nomad agent -server -bootstrap-expect 3 -node n{member}"
                                         f" -bind {address} -config {config} -data-dir {self.directory}/{member}"
                                         f" -retry-join 127.0.0.1:{PORT + 2} -retry-interval 1s")

        def write(member, **limit):
            body = json.dumps({"Items": {"v": str(time.time())}})
            return self.call(member, "v1/var/key", "-X", "PUT", "-d", body, **limit)[0]

        def raft(member):
            return json.loads(self.call(member, "v1/agent/self")[1])["stats"]["raft"]
        self.until(lambda: all(write(member) == 200 for member in MEMBERS))
        [leader] = (member for member in MEMBERS if raft(member)["state"] == "Leader")
        self.assertTrue(self.is_left_behind(servers, leader, write, lambda it: int(raft(it)["last_log_index"])))

    def test_vault(self):
        servers = {}
        for member in MEMBERS:
            address, place = f"127.0.0.{member}", self.directory / str(member)
            place.mkdir()
            (place / "vault.hcl").write_text(f"""
                api_addr = "http://{address}:{PORT}"
                cluster_addr = "http://{address}:{PORT + 1}"
                disable_mlock = true
                listener "tcp" {{
                  address = "{address}:{PORT}"
                  tls_disable = true
                  profiling {{ unauthenticated_pprof_access = true }}
                }}
                storage "raft" {{
                  path = "{place}"
                  retry_join {{ leader_api_addr = "http://127.0.0.1:{PORT}" }}
                }}""")
            servers[member] = self.start("vault", f"vault server -config {place}/vault.hcl")
        self.until(lambda: self.call(1, "v1/sys/init")[0] == 200)
        one_key = '{"secret_shares": 1, "secret_threshold": 1}'
        keys = json.loads(self.call(1, "v1/sys/init", "-d", one_key, seconds=60)[1])
        token, unseal = ("-H", f"X-Vault-Token: {keys['root_token']}"), json.dumps({"key": keys["keys"][0]})
        for member in MEMBERS:
            self.until(lambda: '"sealed":false' in self.call(member, "v1/sys/unseal", "-d", unseal)[1])
        self.until(lambda: self.call(1, "v1/sys/storage/raft/configuration", *token)[1].count('"voter":true') == 3)
        self.call(1, "v1/sys/mounts/kv", *token, "-d", '{"type": "kv"}')

        def write(member, **limit):
            return self.call(member, f"v1/kv/{time.time()}", *token, "-d", '{"v": "value"}', **limit)[0]

        def last_index(member):
            return json.loads(self.call(member, "v1/sys/leader")[1])["raft_committed_index"]
        self.assertTrue(self.is_left_behind(servers, 1, write, last_index, "v1/sys/pprof"))

    def test_consul_1_7_recovers(self):
        servers = {}
        for member in MEMBERS:
            config = self.directory / f"{member}.hcl"
            config.write_text(f"ports {{ http = {PORT} server = {PORT + 1} serf_lan = {PORT + 2} serf_wan = -1"
                              " dns = -1 }\ndisable_update_check = true\nenable_debug = true\n")
            servers[member] = self.start("consul", f"consul agent -server -bootstrap-expect 3 -node n{member}"
                                         f" -bind 127.0.0.{member} -client 127.0.0.{member} -config-file {config}"
                                         f" -data-dir {self.directory}/{member}"
                                         f" -retry-join 127.0.0.1:{PORT + 2} -retry-interval 1s")

        def write(member, **limit):
            return self.call(member, "v1/kv/key", "-X", "PUT", "-d", "value", **limit)[0]

        def raft(member):
            return json.loads(self.call(member, "v1/agent/self")[1])["Stats"]["raft"]
        self.until(lambda: all(write(member) == 200 for member in MEMBERS))
        [leader] = (member for member in MEMBERS if raft(member)["state"] == "Leader")
        self.assertFalse(self.is_left_behind(servers, leader, write, lambda it: int(raft(it)["last_log_index"])))


class Truncation(ClusterTest):
    def check_a_kill(self, name):
        def demo(member):
            join = f" --join 127.0.0.1:{PORT + 1}" if member > 1 else ""
            address = f"127.0.0.{member}"
            return f"{name}-demo --dir {self.directory} --api {address}:{PORT} --db {address}:{PORT + 1}{join}"

        def writes(member, value):
            return self.call(member, "key", "-X", "PUT", "-d", value, seconds=1)[1].strip() == "done"
        servers = []
        for member in MEMBERS:
            servers.append(self.start(name, demo(member)))
            self.until(lambda: writes(member, f"from {member}"))
        # The first member leads, and stores an entry that the others never get.
        for server in servers[1:]:
            server.kill()
            server.wait()
        self.assertFalse(writes(1, "never committed"))
        servers[0].kill()
        others = [self.start(name, demo(member)) for member in MEMBERS[1:]]
        self.until(lambda: writes(2, "committed"))
        for server in others:
            server.send_signal(signal.SIGSTOP)
        first = self.start(name, demo(1))
        self.until(lambda: subprocess.getoutput(f"ss -Hltn src 127.0.0.1:{PORT + 1}"))
        time.sleep(1)
        with self.traced(first, "-e", "inject=unlink,unlinkat:signal=KILL"):
            for server in others:
                server.send_signal(signal.SIGCONT)
            first.wait(60)
        again = subprocess.run(demo(1).split(), env=self.environment_of(name), capture_output=True, text=True,
                               timeout=20)
        self.assertIn("unexpected closed segment", again.stderr)

    def test_cowsql(self):
        self.check_a_kill("cowsql")

    def test_dqlite(self):
        self.check_a_kill("dqlite")


class PySyncObj(ClusterTest):
    def start_member(self, member):
        place = self.directory / str(member)
        place.mkdir(exist_ok=True)
        # The members share one machine, so each needs addresses of its own.
        source = (FINDINGS / "published/common/pysyncobj_server.py").read_text()
        source = source.replace('("", 8000)', f'("127.0.0.{member}", {PORT})').replace(":7000", "")
        peers = {it: f"127.0.0.1:{PORT + it}" for it in MEMBERS}
        server = subprocess.Popen([sys.executable, "-c", source], cwd=place, env={
            "PYTHONPATH": UNSTABLE_MODULES, "HOST": peers[member], "PEERS": ",".join(peers.values())})
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return server

    def adds(self, member, element):
        return self.call(member, "add", "-d", element)[0] == 200

    def catches_up(self, missed_count):
        """Returns whether a former leader does, after it has missed that many elements of 8 KB."""
        servers = {}

        def kill(*members):
            for member in members:
                servers[member].kill()
                servers[member].wait()
        # Only the leader stores an entry while it is alone. So this is repeated until the first member has led.
        for attempt in range(30):
            servers = {member: self.start_member(member) for member in MEMBERS}
            self.until(lambda: self.adds(1, "first"))
            kill(2, 3)
            self.assertFalse(self.adds(1, f"never committed {attempt}"))
            kill(1)
            if f"never committed {attempt}".encode() in (self.directory / "1/journal").read_bytes():
                break
        else:
            self.fail("the first member never led")
        servers |= {member: self.start_member(member) for member in (2, 3)}
        for number in range(missed_count):
            self.until(lambda: self.adds(2, f"{number:04}" * 2000))
        # After another election, the leader must search for the end of the common log.
        kill(2, 3)
        servers |= {member: self.start_member(member) for member in (2, 3)}
        self.until(lambda: self.adds(2, "second"))
        servers[1] = self.start_member(1)
        deadline = time.monotonic() + 30
        while time.monotonic() < deadline:
            if self.adds(1, "last"):
                return True
            time.sleep(0.2)
        self.assertIsNone(servers[1].poll())
        self.assertTrue(self.adds(2, "the others serve"))
        return False

    def test_a_member_that_has_missed_little_catches_up(self):
        self.assertTrue(self.catches_up(2))

    def test_a_member_that_has_missed_several_batches_does_not(self):
        self.assertFalse(self.catches_up(20))


class Galera(ClusterTest):
    def start_member(self, member):
        """Starts it as Debian's service does. Only the very first start founds a cluster."""
        place, port = self.directory / str(member), PORT + 10 * member
        peers = ",".join(f"127.0.0.1:{PORT + 10 * it + 1}" for it in MEMBERS)
        config = self.directory / f"{member}.cnf"
        config.write_text(f"""[mysqld]
            user = nobody
            datadir = {place}
            socket = {place}.sock
            port = {port}
            log_error = {place}.log
            binlog_format = ROW
            innodb_log_file_size = 8M
            wsrep_on = ON
            wsrep_provider = /usr/lib/galera/libgalera_smm.so
            wsrep_cluster_address = gcomm://{peers}
            wsrep_node_address = 127.0.0.1:{port + 1}
            wsrep_sst_receive_address = 127.0.0.1:{port + 3}""")
        command = f"mariadbd --defaults-file={config}"
        if place.exists():
            subprocess.run([*command.split(), "--wsrep-recover"], env=self.environment_of("galera"), check=True,
                           capture_output=True)
            command += " --wsrep-start-position=" + re.findall(r"Recovered position: (\S+)", self.log(member))[-1]
        else:
            subprocess.run(f"mariadb-install-db --no-defaults --datadir={place} --user=nobody --innodb-log-file-size=8M"
                           .split(), env=self.environment_of("galera"), check=True, capture_output=True)
            command += " --wsrep-new-cluster" if member == 1 else ""
        return self.start("galera", command)

    def log(self, member):
        return (self.directory / f"{member}.log").read_text()

    def sql(self, member, statement):
        """Returns None if the statement fails."""
        client = subprocess.run(["mariadb", "--no-defaults", "-N", "-S", self.directory / f"{member}.sock", "-e",
                                 f"set wsrep_sync_wait = 1; {statement}"], capture_output=True, text=True)
        return client.stdout.split() if client.returncode == 0 else None

    def status(self, member, name):
        return (self.sql(member, f"show status like 'wsrep_{name}'") or [None, None])[1]

    def leave_the_first_member_behind(self):
        for directory in self.directory, self.scratch:
            shutil.chown(directory, "nobody")
        servers = {}
        for member in MEMBERS:
            servers[member] = self.start_member(member)
            self.until(lambda: self.status(member, "local_state_comment") == "Synced")
        self.assertEqual([], self.sql(1, "create table test.t (v int primary key); insert into test.t values (1)"))
        servers[1].send_signal(signal.SIGSTOP)
        self.until(lambda: self.status(2, "cluster_size") == "2")
        self.assertEqual([], self.sql(2, "insert into test.t values (2)"))
        self.assertEqual(["1", "2"], self.sql(3, READ_ROWS))
        return servers

    def check_all_lose_the_second_row(self, servers):
        """Each of the others aborts when it meets the older state, and its next start copies that state."""
        self.until(lambda: self.sql(1, READ_ROWS) == ["1"])
        for member in 3, 2:
            servers[member].wait(120)
            self.assertIn("Reversing history", self.log(member))
            # The events of the lost history in its cache would make the transfer fail.
            (self.directory / f"{member}/galera.cache").unlink()
            self.start_member(member)
            self.until(lambda: self.sql(member, READ_ROWS) == ["1"])

    def test_both_others_restart(self):
        servers = self.leave_the_first_member_behind()
        for member in 2, 3:
            servers[member].kill()
            servers[member].wait()
        servers[1].send_signal(signal.SIGCONT)
        self.until(lambda: self.status(1, "cluster_size") == "1")
        servers[2] = self.start_member(2)
        self.until(lambda: self.status(1, "cluster_size") == "2")
        servers[3] = self.start_member(3)
        self.check_all_lose_the_second_row(servers)


class FailedWrite(ClusterTest, FailingDiskTest):
    def demo(self, name):
        return f"{name}-demo --dir {self.disk} --api 127.0.0.1:{PORT} --db 127.0.0.1:{PORT + 1}"

    def writes(self, value):
        return self.call(1, "key", "-X", "PUT", "-d", value, seconds=2)[1].strip() == "done"

    def check_dqlite_does_not_start_again(self, server):
        self.until(lambda: self.writes("acknowledged"))
        server.terminate()
        self.assertEqual(0, server.wait())
        again = subprocess.run(self.demo("dqlite").split(), env=self.environment_of("dqlite"), capture_output=True,
                               text=True, timeout=20)
        self.assertIn("unexpected closed segment", again.stderr)

    def test_dqlite_segment_after_a_failed_write(self):
        server = self.start("dqlite", self.demo("dqlite"))
        self.until(lambda: self.writes("first"))
        [segment] = self.disk.glob("*/open-1")
        with self.traced(server, "-P", segment, "-e", "inject=fsync:error=EIO:when=1"), self.failing([segment]):
            self.assertFalse(self.writes("a" * 20000))
        self.check_dqlite_does_not_start_again(server)

    def test_dqlite_segment_that_is_full(self):
        server = self.start("dqlite", self.demo("dqlite"))
        self.until(lambda: self.writes("first"))
        [segment] = self.disk.glob("*/open-1")
        with self.traced(server, "-P", segment, "-e", "inject=fsync:error=EIO:when=1"):
            # A segment holds 8 MiB.
            for number in range(100):
                self.until(lambda: self.writes(f"{number:05}" * 20000))
        self.check_dqlite_does_not_start_again(server)

    def test_cowsql_retry(self):
        server = self.start("cowsql", self.demo("cowsql"))
        self.until(lambda: self.writes("first"))
        with self.failing(self.disk.glob("*/open-*")):
            self.assertFalse(self.writes("a" * 20000))
        # The disk works again by the time of the retry.
        self.assertIsNone(server.poll())
        self.assertEqual(-signal.SIGSEGV, server.wait(10))


if __name__ == "__main__":
    main()
