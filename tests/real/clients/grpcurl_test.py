"""The grpcurl command of docs/tls.md, on a secured node."""

import shutil
import unittest

from tls_fixture import TlsTest
from cluster import probe


@unittest.skipUnless(shutil.which("grpcurl"), "grpcurl is not installed")
class Grpcurl(TlsTest):
    def test_reflection_and_client_certificates(self):
        cluster = self.new_cluster(1)
        certificates = cluster.start_secured()
        (node,) = cluster.nodes
        probe.ask_once(node.resp, "INCR", "for-grpcurl")
        call = [node.grpc, "pawl.v1.Sequencer/List"]
        self.assertIn("for-grpcurl", self.tool("grpcurl", *certificates.tool_flags(), *call))
        self.assertIn("Unauthenticated", self.tool("grpcurl", "--cacert", certificates.ca, *call, code=80))


if __name__ == "__main__":
    unittest.main()
