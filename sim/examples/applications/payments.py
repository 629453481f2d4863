"""Usage: payments.py ledger | till | customer | audit

Every message is a StringValue, so that the example needs no generated code.
"""

from __future__ import annotations

import collections
import concurrent.futures
import json
import os
import secrets
import sqlite3
import sys
import time
from typing import Any, Callable

import grpc  # type: ignore
from google.protobuf.wrappers_pb2 import StringValue  # type: ignore

PORT = 50051
OPTIONS = [("grpc.max_reconnect_backoff_ms", 1000), ("grpc.dns_min_time_between_resolutions_ms", 1000)]


def serve(service: str, methods: dict[str, Callable[[str, Any], str]]) -> None:
    def handler(method: Callable[[str, Any], str]) -> Any:
        return grpc.unary_unary_rpc_method_handler(
            lambda request, context: StringValue(value=method(request.value, context)),
            StringValue.FromString, StringValue.SerializeToString)

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(1))
    server.add_generic_rpc_handlers(
        [grpc.method_handlers_generic_handler(service, {name: handler(it) for name, it in methods.items()})])
    server.add_insecure_port(f"0.0.0.0:{PORT}")
    server.start()
    server.wait_for_termination()


class Client:
    def __init__(self, host: str) -> None:
        self.address = f"{host}:{PORT}"
        self.channel = grpc.insecure_channel(self.address, OPTIONS)

    def call(self, path: str, value: str, timeout_s: float) -> str:
        method = self.channel.unary_unary(path, StringValue.SerializeToString, StringValue.FromString)
        try:
            return str(method(StringValue(value=value), timeout=timeout_s).value)
        except grpc.RpcError:
            # After a power cut at the other end, the connection may stay silent for minutes.
            self.channel.close()
            self.channel = grpc.insecure_channel(self.address, OPTIONS)
            raise


def ledger() -> None:
    database = sqlite3.connect("ledger.db", isolation_level=None, check_same_thread=False)
    database.execute("pragma synchronous = extra")
    database.execute("create table if not exists bookings (key text primary key, payment text)")

    def book(request: str, _: Any) -> str:
        database.execute("insert or ignore into bookings values (?, ?)", request.split())
        return "booked"

    def list_payments(*_: Any) -> str:
        return " ".join(row[0] for row in database.execute("select payment from bookings"))

    serve("shop.Ledger", {"Book": book, "List": list_payments})


def till() -> None:
    client = Client("ledger")

    def pay(payment: str, context: Any) -> str:
        for _ in range(3):
            key = secrets.token_hex(4) if os.environ["MISTAKE"] == "retry-without-key" else payment
            try:
                return client.call("/shop.Ledger/Book", f"{key} {payment}", 0.5)
            except grpc.RpcError:
                time.sleep(0.1)
        return str(context.abort(grpc.StatusCode.UNAVAILABLE, "the ledger does not answer"))

    serve("shop.Till", {"Pay": pay})


def customer() -> None:
    client = Client("till")
    while True:
        try:
            client.call("/shop.Till/Pay", f"payment-{secrets.token_hex(4)}", 2)
        except grpc.RpcError:
            pass
        time.sleep(0.1)


def audit() -> None:
    with open(os.environ["PAWL_CALLS"]) as rows:
        # The body of a call shows its fields by their numbers, as in 1: "payment-5f3a9c01".
        confirmed = {row["body"].split('"')[1] for row in map(json.loads, rows) if row["outcome"] == "ok"}
    booked = collections.Counter(Client("ledger").call("/shop.Ledger/List", "", 2).split())
    wrong = sorted(payment for payment in confirmed if booked[payment] != 1)
    for payment in wrong:
        print(f"{payment} is booked {booked[payment]} times")
    sys.exit(1 if wrong else 0)


{"ledger": ledger, "till": till, "customer": customer, "audit": audit}[sys.argv[1]]()
