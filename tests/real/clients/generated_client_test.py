"""The gRPC API as seen by clients that are generated from the protos."""

import importlib
import os
import re
import signal
import subprocess
import sys
import unittest

import grpc

from fixture import BIN, ROOT, ClusterTest, wait_for

# Existing build scripts list these files.
RELEASED = [f"core/wire/{name}.proto"
            for name in ("pawl", "call_options", "cluster", "error", "locks/api", "sequences/api")]


def protoc(*arguments):
    subprocess.run(["protoc", "-I.", *arguments], cwd=ROOT, check=True)


class GeneratedClient(ClusterTest):
    def setUp(self):
        generated = self.directory()
        protoc(f"--python_out={generated}", *RELEASED)
        sys.path.insert(0, str(generated))
        self.api = importlib.import_module("core.wire.pawl_pb2")

    def method(self, node, service, name):
        channel = self.enterContext(grpc.insecure_channel(node.grpc, [("grpc.enable_http_proxy", 0)]))
        grpc.channel_ready_future(channel).result(30)
        request, reply = (getattr(self.api, name + suffix) for suffix in ("Request", "Reply"))
        return channel.unary_unary(f"/pawl.v1.{service}/{name}", request.SerializeToString, reply.FromString)

    def test_java_csharp_and_go_can_be_generated(self):
        out = self.directory()
        protoc(f"--dependency_out={out}/imports", f"-o{out}/descriptors", "core/wire/pawl.proto")
        files = set(re.findall(r"core/\S+\.proto", (out / "imports").read_text()))
        for language, suffix in (("java", "java"), ("csharp", "cs"), ("go", "go")):
            with self.subTest(language):
                protoc(f"--{language}_out={out}", *files)
                sources = list(out.rglob(f"*.{suffix}"))
                self.assertEqual(len(sources), len(files))
                self.assertEqual(len({source.parent for source in sources}), 1)

    def test_java_compiles_from_its_copy_of_the_protos(self):
        out, copy = self.directory(), BIN.parent / "java"
        files = [it.relative_to(copy) for it in copy.rglob("*.proto")]
        services = {it.relative_to(ROOT) for it in ROOT.glob("core/wire/**/*.proto") if "\nservice " in it.read_text()}
        self.assertLess(services, set(files))
        subprocess.run(["protoc", "-I.", f"--java_out={out}", *files], cwd=copy, check=True)
        subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/protobuf.jar",
                        "-sourcepath", out, out / "pawl/v1/Pawl.java"], check=True)

    def test_released_modules_keep_their_messages(self):
        self.assertIs(importlib.import_module("core.wire.sequences.api_pb2").NextRequest, self.api.NextRequest)
        self.assertIs(importlib.import_module("core.wire.locks.api_pb2").LockReply, self.api.LockReply)

    def test_status_details_repeat_the_code_and_message(self):
        node = self.start(1).nodes[0]
        long_address = self.api.ChangeMembersRequest(change="SET_ADDRESS", id=1, address="ü" * 9000)
        for service, name, request, code in (("Sequencer", "Get", self.api.GetRequest(name="none"), "NOT_FOUND"),
                                             ("Cluster", "ChangeMembers", long_address, "INVALID_ARGUMENT")):
            error = self.method(node, service, name).future(request, timeout=30).exception()
            self.assertEqual(error.code().name, code)
            details = self.api.StatusDetails.FromString(dict(error.trailing_metadata())["grpc-status-details-bin"])
            self.assertEqual((details.code, details.message), (error.code().value[0], error.details()))
            self.assertEqual(details.details[0].type_url, "type.googleapis.com/pawl.v1.Error")

    def test_a_call_whose_deadline_passes_during_a_failover_takes_no_number(self):
        cluster = self.start(3, lambda _: ["--election-ms", "1000", "--forward-ms", "30000"])
        leader = cluster.sole_leader(60)
        take = self.method(next(node for node in cluster.nodes if node is not leader), "Sequencer", "Next")
        request = self.api.NextRequest(name="orders", create=True)
        self.assertEqual(take(request, timeout=30).value, 1)
        leader.process.send_signal(signal.SIGSTOP)
        os.waitpid(leader.process.pid, os.WUNTRACED)
        self.assertEqual(take.future(request, timeout=0.1).code(), grpc.StatusCode.DEADLINE_EXCEEDED)
        self.assertEqual(take(request, timeout=60).value, 2)

    def test_a_node_relays_cluster_calls_to_the_named_member(self):
        cluster = self.start(3)
        leader = cluster.sole_leader(60)
        follower = next(node for node in cluster.nodes if node is not leader)

        def call(name, member, **fields):
            return self.method(follower, "Cluster", name).future(
                getattr(self.api, name + "Request")(**fields), timeout=30, metadata=[("pawl-member", str(member))])

        self.assertEqual([call("Status", member).result().node_id for member in (1, 2, 3)], [1, 2, 3])
        for unknown in (4, "", "one"):
            self.assertIn("no gRPC address", call("Status", unknown).details())
        self.assertEqual(call("SetPriority", follower.id, id=follower.id, priority=1).code().name, "UNAVAILABLE")
        call("SetPriority", leader.id, id=follower.id, priority=2).result()
        wait_for(lambda: call("Status", leader.id).result().members[follower.id - 1].priority == 2, "no new priority")
        self.assertEqual(cluster.stop(), [])


if __name__ == "__main__":
    unittest.main()
