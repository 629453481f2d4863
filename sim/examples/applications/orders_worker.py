"""Moves the outbox to the job queue, and runs its jobs: each charges an order and writes its receipt."""

import contextlib
import http.client
import threading
import time

import psycopg2  # type: ignore
import redis  # type: ignore
import rq  # type: ignore

from orders_app import MISTAKE, transaction

queue = rq.Queue(connection=redis.Redis("queue", socket_connect_timeout=5, socket_timeout=15))


def relay() -> None:
    """The queue may lose a job, so an order is queued again until it is paid."""
    while True:
        with contextlib.suppress(psycopg2.Error, redis.RedisError):
            with transaction() as cursor:
                cursor.execute("with due as (update outbox set queued_at = now() where queued_at is null"
                               " or abs(extract(epoch from now() - queued_at)) > 10 returning id)"
                               " update orders set attempts = attempts + 1 where id in (table due) returning id")
                orders = [order for order, in cursor.fetchall()]
            for order in orders:
                queue.enqueue("__main__.pay", order, result_ttl=0)
        time.sleep(1)


def charge(order: str) -> None:
    headers = {} if MISTAKE == "retry-without-key" else {"Idempotency-Key": order}
    for attempts_left in 2, 1, 0:
        with contextlib.closing(http.client.HTTPConnection("payments", 8000, timeout=2)) as provider:
            try:
                provider.request("POST", "/charges", order.encode(), headers)
                provider.getresponse().read()
                return
            except OSError:
                if attempts_left == 0:
                    raise


def pay(order: str) -> None:
    charge(order)
    with transaction() as cursor:
        cursor.execute("update orders set paid = true where id = %s and not paid", [order])
        if cursor.rowcount == 1 or MISTAKE == "job-runs-twice":
            cursor.execute("insert into receipts values (%s)", [order])
    with transaction() as cursor:
        cursor.execute("delete from outbox where id = %s", [order])


threading.Thread(target=relay, daemon=True).start()
print("working", flush=True)
rq.SimpleWorker([queue], connection=queue.connection, default_worker_ttl=25).work(logging_level="WARNING")
