"""Turns the conformance suite's requests into calls of Client or, with --asyncio, AsyncClient."""

import asyncio
import collections
import concurrent.futures
import contextlib
import json
import logging
import os
import sys
import threading
import time
import traceback

import pawl
from pawl import conditions, ops

ASYNC = "--asyncio" in sys.argv
clients, endpoints, allocators, locks, cancels, tasks = {}, {}, {}, {}, {}, set()
output = threading.Lock()
# Without a CancelToken, the blocking client makes their first attempt on the calling thread.
PLAIN_CALLS = {"create", "next", "reserve", "current", "get", "set", "delete", "increment", "scan", "swap", "script",
               "transfer", "steps", "ignore_error"}


def write(message):
    with output:
        print(json.dumps(message), flush=True)


def send(request, **fields):
    write({"id": request["id"], **fields})


class LogHandler(logging.Handler):
    def emit(self, record):
        write({"log": {"level": record.levelname.lower(), "message": record.getMessage()}})


def spawn(work):
    task = asyncio.create_task(work)
    tasks.add(task)
    task.add_done_callback(tasks.discard)
    return task


async def call(function, *args, **kwargs):
    if not ASYNC and threading.current_thread() is not threading.main_thread():
        return function(*args, **kwargs)
    return await (function(*args, **kwargs) if ASYNC else asyncio.to_thread(function, *args, **kwargs))


async def each(iterator):
    while (item := await call(anext if ASYNC else next, iterator, None)) is not None:
        yield item


def text(value):
    if isinstance(value, list):
        return [text(item) for item in value]
    return value.decode() if isinstance(value, bytes) else None if value is None else str(value)


def connect(request):
    options = {it: request.get(it) for it in ("user", "password", "password_file", "token", "token_file", "proxy")}
    options["timeout"] = 120
    options["insecure"] = request.get("insecure", False)
    options["ordered_endpoints"] = request["ordered"]
    options["on_state_change"] = lambda it: send(request, event={"connected": it.connected, "endpoint": it.endpoint})
    if "attempt_timeout_ms" in request:
        options["attempt_timeout"] = request["attempt_timeout_ms"] / 1000
    if "ca" in request:
        options["tls"] = pawl.Tls(request["ca"], request.get("cert"), request.get("cert_key"))
    endpoints[request["client"]] = request["endpoints"]
    clients[request["client"]] = (pawl.AsyncClient if ASYNC else pawl.Client)(request["endpoints"], **options)


async def transfer(client, request):
    runs, keys, pause = [], (request["from"], request["to"]), request.get("pause_ms", 0) / 1000

    def moved(entries):
        return [str((int(entry.value) if entry else 0) + delta) for entry, delta in zip(entries, (-1, 1))]

    def blocking(transaction):
        runs.append(transaction)
        values = moved([transaction.get(key) for key in keys])
        time.sleep(pause)
        for key, value in zip(keys, values):
            transaction.set(key, value)
        return values[1]

    async def awaitable(transaction):
        runs.append(transaction)
        values = moved(await asyncio.gather(*map(transaction.get, keys)))
        await asyncio.sleep(pause)
        await asyncio.gather(*map(transaction.set, keys, values))
        return values[1]

    return {"value": await call(client.transaction, awaitable if ASYNC else blocking), "runs": str(len(runs))}


async def run_steps(client, request):
    steps = [ops.set(it["key"], it["value"]) if "value" in it else ops.get(it["key"]) for it in request["steps"]]

    def blocking(transaction):
        return transaction.execute_batch(steps) if request.get("batch") else [transaction.execute(it) for it in steps]

    async def awaitable(transaction):
        if request.get("batch"):
            return await transaction.execute_batch(steps)
        return [await transaction.execute(it) for it in steps]

    results = await call(client.transaction, awaitable if ASYNC else blocking)
    return {"values": [it and text(it.value) for it in results if not isinstance(it, pawl.WriteResult)]}


async def observe(client, request):
    leaders = client.observe(request["name"])
    while True:
        leader = await call(anext if ASYNC else next, leaders)
        send(request, event={"owner": leader and leader.owner, "token": leader and text(leader.token)})


async def allocate(client, request, keep=None):
    """Takes the IDs, and returns all of them or the last `keep`."""
    key = clients[request["client"]], request["name"]
    if key not in allocators:
        allocators[key] = client.allocator(request["name"], block=request["block"])
    allocator, values = allocators[key], collections.deque(maxlen=keep)
    if ASYNC:
        for _ in range(request["count"]):
            values.append(await allocator.next())
    else:
        await call(values.extend, (allocator.next() for _ in range(request["count"])))
    return list(values)


async def ignore_error(client, request):
    step = ops.get(request["text"]) if request.get("action") == "read" else ops.increment(request["text"])

    def blocking(transaction):
        transaction.set(request["key"], "1")
        with contextlib.suppress(pawl.PawlError):
            transaction.execute_batch([step]) if request.get("batch") else transaction.execute(step)

    async def awaitable(transaction):
        await transaction.set(request["key"], "1")
        with contextlib.suppress(pawl.PawlError):
            await (transaction.execute_batch([step]) if request.get("batch") else transaction.execute(step))

    await call(client.transaction, awaitable if ASYNC else blocking)


async def lead(client, request, cancel):
    until = request.get("until")

    @contextlib.contextmanager
    def term(lock):
        send(request, event={"leading": text(lock.token)})
        try:
            yield
        finally:
            send(request, event={"stopped": text(lock.token)})

    def blocking(lock):
        with term(lock):
            while not (lock.lost.wait(0.1) or cancel.cancelled or until and client.exists(until)):
                pass

    async def awaitable(lock):
        with term(lock):
            while not (until and await client.exists(until)):
                await asyncio.sleep(0.1)

    await call(client.lead, request["name"], awaitable if ASYNC else blocking, lease=request["lease_ms"] / 1000)


async def scope(client, request):
    action, name, lease = request.get("action"), request["name"], request["lease_ms"] / 1000
    entered, told = threading.Event(), threading.Event()
    looks = action not in ("blind", "write")

    def begin(lock):
        send(request, event={"entered": text(lock.token)})
        entered.set()
        if action == "fork" and os.fork() == 0:
            try:
                asyncio.run(lock.__aexit__()) if ASYNC else lock.__exit__()
            finally:
                os._exit(0)

    def goes_on(must_stop):
        if must_stop and not told.is_set():
            told.set()
            send(request, event={"stopping": True})
        return not os.path.exists(request["until_file"])

    def write_under(lock):
        return client.with_options(guard=lock.guard).set(name, "")

    def blocking(lock):
        begin(lock)
        if action == "close":
            client.close()
        while goes_on(looks and lock.lost.is_set()):
            time.sleep(0.02)
        if action == "write":
            with contextlib.suppress(pawl.FencedError):
                write_under(lock)

    async def awaitable(lock):
        begin(lock)
        is_cancelled = False
        if action == "close":
            with contextlib.suppress(asyncio.CancelledError):
                await client.close()
        while goes_on(is_cancelled or looks and lock.lost.is_set()):
            try:
                await asyncio.sleep(0.02)
            except asyncio.CancelledError:
                is_cancelled = True
        if action == "write":
            with contextlib.suppress(pawl.FencedError):
                await write_under(lock)

    def block():
        with client.lock(name, lease=lease) as lock:
            blocking(lock)

    async def run(owner):
        if request["kind"] == "lead":
            await call(owner.lead, name, awaitable if ASYNC else blocking, lease=lease)
        elif ASYNC:
            async with owner.lock(name, lease=lease) as lock:
                await awaitable(lock)
        else:
            await call(block)

    async def leave_it_running():
        spawn(run(pawl.AsyncClient(endpoints[request["client"]])))
        await asyncio.to_thread(entered.wait)

    await (asyncio.to_thread(asyncio.run, leave_it_running()) if action == "end_loop" else run(client))


async def mirror(client, request):
    copy = await call(client.mirror(request["prefix"], space=request.get("space", "")).start)
    try:
        entries = {}
        async for update in each(copy.changes() if request.get("changes") else copy.snapshots()):
            entries = {key: it for key, it in (entries | update).items() if it} if request.get("changes") else update
            send(request, event={"items": [text([key, entries[key].value]) for key in sorted(entries)]})
    finally:
        await call(copy.close)


async def report_loss(lock, request):
    await call(lock.lost.wait)
    send(request, event={"lost": True})


async def watch(client, request):
    changes = client.watch(request.get("key"), prefix=request["prefix"], from_revision=int(request["after"]) + 1,
                           ephemeral=request.get("ephemeral", False))
    left = request.get("count", 0)
    try:
        async for event in each(changes):
            if left:
                if not (left := left - 1):
                    return {"value": text(event.entry.key)}
                continue
            change = {"key": text(event.entry.key), "revision": text(event.entry.revision),
                      "value": None if event.deleted else text(event.entry.value)}
            send(request, event={"lost": True} if event.lost else change)
    finally:
        await call(changes.close)


def client_for(request, cancel):
    guard, under = (locks[request[it]].guard if it in request else None for it in ("guard", "under"))
    if request["op"] in PLAIN_CALLS and not request.get("cancellable"):
        cancel = None
    return clients[request["client"]].with_options(
        timeout=request["timeout_ms"] / 1000 if "timeout_ms" in request else None,
        idempotency_key=request.get("idempotency_key"), guard=guard or under, cancel=cancel)


async def perform(request, cancel, client=None):
    if request["op"] == "connect":
        return connect(request)
    client = client or client_for(request, cancel)
    name, key = request.get("name"), request.get("key")
    match request["op"]:
        case "close":
            await call(client.close)
        case "cancel":
            if request["target"] in cancels:
                cancels[request["target"]].cancel()
        case "create":
            await call(client.create_sequence, name,
                       **{field: int(request[field]) for field in ("initial", "increment", "max") if field in request})
        case "next":
            return {"value": text(await call(client.next, name))}
        case "reserve":
            values = await call(client.reserve, name, request["count"])
            return {"first": text(values[0]), "last": text(values[-1])}
        case "current":
            return {"value": text((await call(client.get_sequence, name)).current)}
        case "allocate":
            return {"values": text(await allocate(client, request))}
        case "drain":
            return {"value": text(*await allocate(client, request, keep=1))}
        case "get":
            entry = await call(client.get, key)
            return {"value": entry and text(entry.value), "revision": text(entry.revision if entry else 0)}
        case "set":
            ttl = request["ttl_ms"] / 1000 if "ttl_ms" in request else None
            session = locks[request["session"]].guard if "session" in request else None
            written = await call(client.set, key, request["value"], session=session, ttl=ttl)
            return {"revision": text(written.revision)}
        case "delete":
            await call(client.delete, key)
        case "increment":
            delta = [int(request["delta"])] if "delta" in request else []
            return {"value": text(await call(client.increment, key, *delta))}
        case "append":
            return {"value": text((await call(client.append_stream, name, [request["value"]])).offset)}
        case "scan":
            entries = client.scan(request["prefix"], page_size=request["page"])
            return {"items": [text([entry.key, entry.value]) async for entry in each(entries)]}
        case "swap":
            result = await call(client.txn, when=[conditions.value(key, "==", request["expected"])],
                                then=[ops.set(key, request["value"])], otherwise=[ops.get(key)])
            return {"swapped": not result.took_else}
        case "transfer":
            return await transfer(client, request)
        case "steps":
            return await run_steps(client, request)
        case "script":
            return {"value": text(await call(client.run_script, request["source"], request["keys"], request["args"],
                                             space=request.get("space", ""),
                                             ephemeral=request.get("ephemeral", False)))}
        case "lock":
            lock = client.lock(name, lease=request["lease_ms"] / 1000, wait=request["wait_ms"] / 1000,
                               owner=request.get("owner", ""), in_memory=request.get("in_memory", False))
            locks[request["handle"]] = await call(lock.acquire)
            if not request.get("unobserved"):
                spawn(report_loss(lock, request))
            return {"token": text(lock.token)}
        case "unlock":
            await call(locks[request["handle"]].release)
            return {"lost": locks[request["handle"]].lost.is_set()}
        case "lead":
            await lead(client, request, cancel)
        case "scope":
            await scope(client, request)
        case "mirror":
            await mirror(client, request)
        case "ignore_error":
            await ignore_error(client, request)
        case "proclaim":
            await call(locks[request["handle"]].proclaim, request["owner"])
        case "observe":
            await observe(client, request)
        case "watch":
            return await watch(client, request)
        case unknown:
            raise NotImplementedError(unknown)


async def repeat(request):
    """It cannot be cancelled, like most calls of an application."""
    client = client_for(request, None)
    for _ in range(request["repeat"]):
        result = await perform(request, None, client)
    return result


async def respond(request):
    token = pawl.CancelToken()
    cancels[request["id"]] = asyncio.current_task() if ASYNC else token
    try:
        if "repeat" in request:
            # On a thread of its own, so that the blocking client's calls need no hand-over each.
            work = repeat(request) if ASYNC else asyncio.to_thread(asyncio.run, repeat(request))
        else:
            work = perform(request, token)
        send(request, ok=await work or {})
    except pawl.PawlError as error:
        send(request, error={"code": error.code, "certainty": error.certainty.name, "message": str(error),
                             "idempotency_key": error.idempotency_key})
    except ValueError as error:
        send(request, error={"code": "INVALID_ARGUMENT", "certainty": "DID_NOT_HAPPEN", "message": str(error)})
    except asyncio.CancelledError:
        send(request, error={"code": "CANCELLED"})
    except Exception:
        send(request, error={"code": "DRIVER", "message": traceback.format_exc()})
    finally:
        del cancels[request["id"]]


async def main():
    logging.getLogger("pawl").setLevel(logging.INFO)
    logging.getLogger("pawl").addHandler(LogHandler())
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(10_000))
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        spawn(respond(json.loads(line)))
    os._exit(0)


asyncio.run(main())
