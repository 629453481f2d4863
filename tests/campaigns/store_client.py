"""A generated gRPC client of the store, which reports whether a failed request may have taken effect."""

import importlib
import pathlib
import random
import subprocess
import sys
import tempfile
import time
import uuid

import grpc

from operated import campaign

with tempfile.TemporaryDirectory() as generated:
    subprocess.run(["protoc", f"-I{campaign.ROOT}", f"--python_out={generated}",
                    *campaign.ROOT.glob("core/wire/**/*.proto")], check=True)
    sys.path.insert(0, generated)
    api, errors, sequences = (importlib.import_module(f"core.wire.{name}_pb2") for name in ("store", "error", "pawl"))
    sys.path.remove(generated)

RpcError = grpc.RpcError
CHANNEL_OPTIONS = [("grpc.enable_http_proxy", 0), ("grpc.initial_reconnect_backoff_ms", 100),
                   ("grpc.max_reconnect_backoff_ms", 200)]
TRANSIENT = {errors.NOT_LEADER, errors.OVERLOADED, errors.SHUTTING_DOWN, errors.LEADERSHIP_LOST, errors.TIMED_OUT}


class NoEffect(Exception):
    """The request did not take effect and never will."""


class UnknownOutcome(Exception):
    """The request may take effect, at most once."""


def details_of(failure, *expected):
    """The node's error, or None for a transport failure. An error that no fault explains fails the campaign."""
    campaign.require(failure.code() != grpc.StatusCode.UNIMPLEMENTED, "the node has no Store service")
    packed = dict(failure.trailing_metadata() or ()).get("grpc-status-details-bin")
    if packed is None:
        return None
    error = errors.Error.FromString(errors.StatusDetails.FromString(packed).details[0].value)
    campaign.require(error.code in TRANSIENT or error.code in expected, f"unexpected error: {error}")
    return error


def uuid7():
    return str(uuid.UUID(int=time.time_ns() // 10**6 << 80 | 7 << 76 | 2 << 62 | random.getrandbits(62)))


class Client:
    def __init__(self, cluster, certificates=None):
        self.nodes, self.certificates = cluster.nodes, certificates
        self.channels = [self.connect(node) for node in cluster.nodes]

    def connect(self, node):
        if not self.certificates:
            return grpc.insecure_channel(node.grpc, CHANNEL_OPTIONS)
        ca, key, cert = (pathlib.Path(self.certificates.files()[it]).read_bytes() for it in ("ca", "key", "cert"))
        return grpc.secure_channel(node.grpc, grpc.ssl_channel_credentials(ca, key, cert), CHANNEL_OPTIONS)

    def close(self):
        for channel in self.channels:
            channel.close()

    def call(self, method, request, attempts=1, or_none=()):
        """Each attempt goes to a random running node. A write with several attempts gets an idempotency key.
        Returns None for the error codes in `or_none`."""
        reply = getattr(api, api.DESCRIPTOR.services_by_name["Store"].methods_by_name[method].output_type.name)
        if attempts > 1 and hasattr(request, "idempotency_key"):
            request.idempotency_key = uuid7()
        outcome = NoEffect
        for _ in range(attempts):
            running = [channel for channel, node in zip(self.channels, self.nodes) if node.is_running()]
            try:
                if running:
                    return reply.FromString(random.choice(running).unary_unary(f"/pawl.v1.Store/{method}")(
                        request.SerializeToString(), timeout=2, wait_for_ready=True))
            except RpcError as failure:
                error = details_of(failure, errors.CONFLICT, errors.ALREADY_DONE, *or_none)
                if error is not None and error.code in or_none:
                    return None
                if error is None or error.certainty != errors.DID_NOT_HAPPEN:
                    outcome = UnknownOutcome
                if error is not None and error.code not in TRANSIENT:
                    break
            time.sleep(0.1)
        raise outcome(f"{method} failed")

    def watch(self, turn, request, seconds):
        channel = self.channels[turn % len(self.channels)]
        return channel.unary_stream("/pawl.v1.Store/Watch", api.WatchRequest.SerializeToString,
                                    api.WatchReply.FromString)(request, timeout=seconds)
