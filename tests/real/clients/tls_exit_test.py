"""gRPC's threads may still use OpenSSL while a program exits, so no program may let OpenSSL free its state."""

import os
import subprocess
import unittest

from fixture import BIN
from tls_fixture import TlsTest

LATE_USE = os.environ | {"LD_PRELOAD": str(BIN / "late_openssl.so")}


@unittest.skipUnless((BIN / "late_openssl.so").exists(), "this build cannot preload libraries")
class Exit(TlsTest):
    def test_openssl_outlives_the_exit_handlers(self):
        cluster = self.new_cluster(1)
        flags = cluster.use_tls().flags()
        [node] = cluster.nodes
        node.start(env=LATE_USE)
        cluster.leader_of("orders", 60)
        clients = {
            "pawl": ["--endpoints", node.grpc, *flags, "next-sequence", "orders", "--create"],
            "pawl-load": ["--endpoints", node.grpc, *flags, "--ops", "1"],
            "cpp_tls_client": [node.grpc, *(it.partition("=")[2] for it in flags)],
        }
        # Builds with a sanitizer have no benchmarks.
        if not (BIN / "pawl-load").exists():
            del clients["pawl-load"]
        for program, arguments in clients.items():
            with self.subTest(program):
                done = subprocess.run([BIN / program, *arguments], env=LATE_USE, capture_output=True, text=True,
                                      timeout=90)
                self.assertEqual((done.returncode, done.stderr), (0, "OpenSSL works\n"))
        node.process.terminate()
        self.assertEqual(node.process.wait(60), 0)
        self.assertEqual(node.log_path.read_text().splitlines()[-1], "OpenSSL works")


if __name__ == "__main__":
    unittest.main()
