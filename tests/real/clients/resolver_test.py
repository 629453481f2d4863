"""Names from /etc/hosts need no DNS server. The test runs in namespaces of its own, where that server never answers."""

import fcntl
import os
import pathlib
import socket
import struct
import subprocess
import sys
import unittest

from cluster import nodes
from fixture import BIN, ClusterTest, wait_for

UNSHARE = ["unshare", "--map-root-user", "--mount", "--net"]
FILES = {"hosts": "127.0.0.1 localhost n1 n2 n3\n", "resolv.conf": "nameserver 127.0.0.1\n",
         "nsswitch.conf": "hosts: files dns\n"}
VARIABLE = "GRPC_DNS_RESOLVER"


class Resolver(ClusterTest):
    def setUp(self):
        directory = self.directory()
        for name, content in FILES.items():
            (directory / name).write_text(content)
            subprocess.run(["mount", "--bind", directory / name, pathlib.Path("/etc", name)], check=True)
            self.addCleanup(subprocess.run, ["umount", pathlib.Path("/etc", name)], check=True)
        self.dns = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self.dns.bind(("127.0.0.1", 53))
        self.dns.setblocking(False)
        self.cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, 3, host_of=lambda id: f"n{id}")
        self.addCleanup(self.cluster.kill)
        for node in self.cluster.nodes:
            node.command += ["--insecure", "--force-bootstrap"]
        self.cluster.start()
        wait_for(lambda: self.cluster.ask("health").returncode == 0, "the cluster is not healthy")

    def test_no_command_asks_the_dns_server(self):
        commands = [["health"], ["status"], ["top"], ["member", "list"], ["upgrade", "status"], ["set", "a", "1"],
                    ["lock", "job", "--", "true"], ["backup", self.directory() / "pawl.backup"]]
        # A node relays the calls for members that the client cannot name.
        for endpoints in self.cluster.endpoints, self.cluster.nodes[0].grpc:
            for words in commands:
                with self.subTest(words=words, endpoints=endpoints):
                    self.pawl(endpoints, *words)
                    self.assertRaises(BlockingIOError, self.dns.recv, 512)

    def test_a_command_under_a_lock_sees_only_the_users_choice(self):
        show = ["lock", "job", "--", "sh", "-c", f"echo ${{{VARIABLE}-unset}}"]
        self.assertEqual(self.pawl(self.cluster.endpoints, *show), "unset\n")
        os.environ[VARIABLE] = "native"
        self.addCleanup(os.environ.pop, VARIABLE)
        self.assertEqual(self.pawl(self.cluster.endpoints, *show), "native\n")


def enable_loopback():
    set_flags, up = 0x8914, 1
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sh22x", b"lo", up))


if __name__ == "__main__":
    if os.environ.get("PAWL_IN_NAMESPACE"):
        enable_loopback()
        unittest.main()
    if subprocess.run([*UNSHARE, "mount", "--bind", "/etc/hosts", "/etc/hosts"], capture_output=True).returncode != 0:
        print("skipped: this user cannot create network and mount namespaces")
        sys.exit(0)
    sys.exit(subprocess.call([*UNSHARE, "env", "-u", VARIABLE, "PAWL_IN_NAMESPACE=1", sys.executable, "-B", __file__,
                              BIN, *sys.argv[1:]]))
