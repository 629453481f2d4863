// What the conformance suite does not reach: the behavior that is specific to this library. Takes a node's address.
import assert from "node:assert/strict";
import { getEventListeners, once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { PawlClient, text, wire, type Lock } from "pawl-client";

const endpoints = process.argv.slice(2);
const invalid = { code: "INVALID_ARGUMENT", certainty: "DID_NOT_HAPPEN" };
const connect = () => new PawlClient({ endpoints, timeoutMs: 60_000 });

function withClient(name: string, body: (pawl: PawlClient, name: string) => Promise<void>): void {
  void test(name, async () => {
    await using pawl = connect();
    await body(pawl, name);
  });
}

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

void test("bad settings are refused", () => {
  const bad = [
    { endpoints: [] }, { endpoints: ["localhost"] }, { timeoutMs: NaN }, { tls: { ca: "ca.crt" } },
    { tls: { caFile: "missing.crt" } }, { credentials: { tokenFile: "/dev/null" } }, { proxy: "localhost" },
  ];
  for (const settings of bad) assert.throws(() => new PawlClient({ endpoints, ...settings }), invalid);
});

void test("closing ends a TLS handshake with a frozen node", { timeout: 60_000 }, async () => {
  const frozen = createServer().listen(0, "127.0.0.1").unref();
  await once(frozen, "listening");
  const pawl = new PawlClient({ endpoints: [`127.0.0.1:${(frozen.address() as AddressInfo).port}`], tls: {} });
  const call = assert.rejects(pawl.keys.get("k", { timeoutMs: Infinity }), { code: "CANCELLED" });
  const [socket] = (await once(frozen, "connection")) as [Socket];
  await once(socket, "data");
  await Promise.all([once(socket, "close"), pawl.close(), call]);
});

void test("a grpc-js without the internal method is named", async (context) => {
  const prototype = Object.getPrototypeOf(grpc.credentials.createInsecure()) as { _createSecureConnector: unknown };
  const method = prototype._createSecureConnector;
  prototype._createSecureConnector = undefined;
  context.after(() => void (prototype._createSecureConnector = method));
  await using pawl = connect();
  await assert.rejects(pawl.keys.get("k"), /grpc-js lacks _createSecureConnector/);
});

withClient("a mirror keeps binary keys apart, and fails once closed", async (pawl) => {
  const [space, keys] = ["mirrored", [Buffer.of(0xfe), Buffer.of(0xff)]];
  const mirror = await pawl.keys.mirror({ space });
  for (const key of keys) await pawl.keys.set(key, key, { space });
  for await (const entries of mirror.snapshots()) if (entries.length === keys.length) break;
  for (const key of keys) assert.deepEqual(Buffer.from(mirror.get(key)?.value ?? ""), key);
  mirror.close();
  assert.throws(() => mirror.get("k"), { code: "CANCELLED" });
});

withClient("a leader loop releases its lock after an error", async (pawl, name) => {
  await assert.rejects(pawl.locks.lead(name, () => Promise.reject(new RangeError()), { leaseMs: 60_000 }), RangeError);
  assert.equal(await pawl.locks.get(name), undefined);
});

withClient("bad arguments are refused", async (pawl, name) => {
  for (const initial of [2 ** 53, 0.5, 2n ** 63n]) {
    await assert.rejects(pawl.sequences.create(name, { initial }), invalid);
  }
  await assert.rejects(pawl.keys.increment(name, 2 ** 53), invalid);
  await assert.rejects(pawl.keys.set(name, "", { ttlMs: -1 }), invalid);
  for (const mib of [2, 3.9, 5]) await assert.rejects(pawl.keys.set(name, Buffer.alloc(mib * 1_000_000)), invalid);
  // @ts-expect-error A misspelled condition must not make the write unconditional.
  await assert.rejects(pawl.keys.set(name, "", { ifAbsend: true }), invalid);
  // @ts-expect-error A value is text or bytes.
  await assert.rejects(pawl.keys.set(name, 1), invalid);
  await assert.rejects(pawl.txn({ then: [{ set: { key: name }, get: { key: name } }] }), invalid);
  await assert.rejects(pawl.locks.acquire(name, { leaseMs: 0 }), invalid);
  assert.equal(await pawl.keys.exists(name), false);
});

withClient("signals cancel and keep no listeners", async (pawl, name) => {
  const cancelled = { code: "CANCELLED", certainty: "DID_NOT_HAPPEN", cause: "why" };
  await assert.rejects(pawl.keys.increment(name, 1, { signal: AbortSignal.abort("why") }), cancelled);
  const { signal } = new AbortController();
  assert.equal(await pawl.transaction((tx) => tx.increment(name), { signal }), 1n);
  (await pawl.keys.watch({ key: name, signal })).close();
  await (await pawl.locks.acquire(name, { signal })).release({ signal });
  assert.deepEqual(getEventListeners(signal, "abort"), []);
});

withClient("close ends locks, waiters and watches", async (pawl, name) => {
  const other = connect();
  const lock = await other.locks.acquire(name, { leaseMs: 60_000 });
  const calls = [collect(await other.keys.watch({ key: name })), other.locks.acquire(name, { leaseMs: 60_000 })];
  await Promise.all([...calls.map((call) => assert.rejects(call, { code: "CANCELLED" })), other.close()]);
  assert.equal(lock.held, false);
  assert.deepEqual(await collect(pawl.locks.list({ prefix: name })), []);
  await assert.rejects(other.keys.get(name), { code: "CANCELLED" });
});

withClient("a blocked event loop loses the lock", async (pawl, name) => {
  await using lock = await pawl.locks.acquire(name, { leaseMs: 500 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  assert.equal(lock.held, false);
  await assert.rejects(pawl.keys.set(name, "", { signal: lock.signal }), { code: "CANCELLED" });
});

withClient("waiters take turns", async (pawl, name) => {
  await Promise.all(Array.from({ length: 12 }, async () => {
    await using lock = await pawl.locks.acquire(name, { leaseMs: 60_000 });
    await pawl.keys.set(name, `${text((await pawl.keys.get(name))?.value) ?? ""}x`, { guard: lock.guard });
  }));
  assert.equal((await pawl.keys.get(name))?.size, 12n);
  assert.equal(await pawl.locks.get(name), undefined);
});

withClient("a transaction that throws writes nothing", async (pawl, name) => {
  await assert.rejects(pawl.transaction(async (tx) => {
    await tx.set(name, "");
    // This conflict belongs to another transaction, and must not cause a second run.
    await pawl.txn({ if: [{ key: { key: name, value: "other" } }], then: [{ set: { key: name } }] });
  }), { code: "CONFLICT" });
  const ended = await pawl.transaction((tx) => Promise.resolve(tx));
  await assert.rejects(ended.set(name, ""), invalid);
  assert.equal(await pawl.keys.get(name), undefined);
});

withClient("a delayed set has the result of the node", async (pawl, name) => {
  const keys = ["read", "blind", "deleted", "new", "new"].map((suffix) => name + suffix);
  await pawl.txn({ then: keys.slice(0, 3).map((key) => ({ set: { key } })) });
  const results: unknown[] = [];
  for (const isBatch of [false, true]) {
    await assert.rejects(pawl.transaction(async (tx) => {
      await tx.execute({ get: { key: `${name}read` } }, { delete: { key: `${name}deleted` } });
      for (const key of keys) {
        const reply = isBatch ? (await tx.execute({ set: { key } }))[0]?.result.value : await tx.set(key, "");
        const { applied, existed, revision } = reply as wire.WriteReply;
        results.push({ applied, existed, revision });
      }
      throw new RangeError();
    }), RangeError);
  }
  assert.deepEqual(results.slice(0, keys.length), results.slice(keys.length));
  const value = Buffer.from("old");
  await pawl.transaction(async (tx) => {
    await tx.set(name, value);
    value.fill(0);
  });
  assert.equal(text((await pawl.keys.get(name))?.value), "old");
});

withClient("listings page on one snapshot", async (pawl, prefix) => {
  const keys = Array.from({ length: 120 }, (_, i) => `${prefix}/${100 + i}`);
  await pawl.txn({ then: keys.flatMap((key) => [{ set: { key } }, { createSequence: { name: `s${key}` } }]) });
  assert.equal((await collect(pawl.sequences.list({ prefix: `s${prefix}` }))).length, keys.length);
  assert.equal((await pawl.transaction((tx) => collect(tx.scan({ prefix })))).length, keys.length);
  const scan = pawl.keys.scan({ prefix, pageSize: 50 });
  await scan.next();
  await pawl.keys.deleteRange({ prefix });
  assert.deepEqual((await collect(scan)).map(({ key }) => text(key)), keys.slice(1));
});

withClient("a cursor skips no undelivered event", async (pawl, prefix) => {
  const first = await pawl.keys.watch({ prefix });
  await pawl.txn({ then: [{ set: { key: `${prefix}/a` } }, { set: { key: `${prefix}/b` } }] });
  for await (const { entry } of first) {
    assert.equal(text(entry?.key), `${prefix}/a`);
    first.close();
  }
  for await (const { events } of (await pawl.keys.watch({ prefix, cursor: first.cursor })).batches()) {
    assert.equal(text(events.at(-1)?.entry?.key), `${prefix}/b`);
    return;
  }
  assert.fail("the watch ended");
});

withClient("the end of a block does not wrap the error that its lost lock caused", async (pawl, name) => {
  const run = async (work: (lock: Lock) => Promise<unknown>) => {
    await using lock = await pawl.locks.acquire(name, { leaseMs: 3_000 });
    await pawl.call(wire.Locks.method.release, { name, token: lock.token });
    await work(lock);
  };
  await assert.rejects(run(({ guard }) => pawl.keys.set(name, "", { guard })), { code: "FENCED" });
  await assert.rejects(run(({ signal }) => sleep(60_000, undefined, { signal })), { name: "AbortError" });
  await assert.rejects(run(async ({ signal }) => {
    await collect(await pawl.keys.watch({ key: name, signal }));
  }), { code: "CANCELLED" });
});

withClient("an allocator recovers from an error", async (pawl, name) => {
  const ids = pawl.sequences.allocator(name, { blockSize: 4 });
  await assert.rejects(ids.next(), { code: "NOT_FOUND" });
  await pawl.sequences.create(name, { increment: -2, min: -14 });
  const values = await Promise.all(Array.from({ length: 7 }, () => ids.next()));
  assert.deepEqual(new Set(values), new Set([-2n, -4n, -6n, -8n, -10n, -12n, -14n]));
  await assert.rejects(ids.next(), { code: "EXHAUSTED" });
});
