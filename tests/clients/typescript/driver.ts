// The conformance driver. tests/clients/README.md describes its protocol.
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, PawlClient, PawlError, text, type BlockAllocator, type CallOptions, type Lock } from "pawl-client";

type Request =
  & Record<"id" | "target" | "count" | "block" | "page" | "lease_ms" | "wait_ms", number>
  & Record<"op" | "client" | "name" | "key" | "value" | "text" | "prefix" | "expected", string>
  & Record<"from" | "to" | "source" | "handle" | "after" | "password", string>
  & Record<"endpoints" | "keys" | "args", string[]>
  & Partial<Record<"timeout_ms" | "attempt_timeout_ms" | "pause_ms" | "ttl_ms" | "repeat", number>>
  & Partial<Record<"ca" | "cert" | "cert_key" | "user" | "token" | "idempotency_key" | "guard" | "session", string>>
  & Partial<Record<"initial" | "increment" | "max" | "password_file" | "token_file" | "proxy" | "owner", string>>
  & Partial<Record<"changes", boolean>>
  & Partial<Record<"in_memory" | "ephemeral" | "insecure", boolean> & Record<"space" | "delta" | "until", string>>
  & Partial<Record<"ordered" | "batch", boolean> & Record<"kind" | "action" | "under" | "until_file", string>>
  & { steps: { key: string; value?: string }[] };

const clients = new Map<string, PawlClient>();
const allocators = new Map<string, BlockAllocator>();
const locks = new Map<string, Lock>();
const running = new Map<number, AbortController>();

function write(message: object): void {
  console.log(JSON.stringify(message, function (this: Record<string, unknown>, name, json: unknown) {
    const value = this[name];
    if (value instanceof Uint8Array) return text(value);
    return typeof value === "bigint" ? String(value) : json;
  }));
}

function named<T>(objects: Map<string, T>, name: string): T {
  const found = objects.get(name);
  if (!found) throw new Error(`unknown name ${name}`);
  return found;
}

const integer = (digits?: string) => (digits === undefined ? undefined : BigInt(digits));
const guardOf = (handle?: string) => (handle === undefined ? undefined : named(locks, handle).guard);
const log = (level: string) => (message: string) => write({ log: { level, message } });

function connect(request: Request): PawlClient {
  const { id, ca, cert, cert_key, user, password, password_file: passwordFile, token, token_file: tokenFile } = request;
  return new PawlClient({
    endpoints: request.endpoints,
    orderedEndpoints: request.ordered,
    timeoutMs: 120_000,
    attemptTimeoutMs: request.attempt_timeout_ms,
    proxy: request.proxy,
    insecure: request.insecure,
    logger: { info: log("info"), warn: log("warning") },
    onStateChange: ({ connected, endpoint }) => write({ id, event: { connected, endpoint } }),
    ...(ca && { tls: { caFile: ca, certFile: cert, keyFile: cert_key } }),
    ...(user && { credentials: passwordFile ? { user, passwordFile } : { user, password } }),
    ...(token && { credentials: { token } }),
    ...(tokenFile && { credentials: { tokenFile } }),
  });
}

function allocatorOf(pawl: PawlClient, { client, name, block }: Request): BlockAllocator {
  const id = JSON.stringify([client, name]);
  if (!allocators.has(id)) allocators.set(id, pawl.sequences.allocator(name, { blockSize: block }));
  return named(allocators, id);
}

const operations: Record<string, (pawl: PawlClient, request: Request, options: CallOptions) => unknown> = {
  connect: () => undefined,
  close: (pawl) => pawl.close(),
  cancel: (_, { target }) => running.get(target)?.abort(),
  async create(pawl, { name, initial, increment, max }, options) {
    const parameters = { initial: integer(initial), increment: integer(increment), max: integer(max) };
    await pawl.sequences.create(name, { ...options, ...parameters });
  },
  async next(pawl, { name, idempotency_key }, options) {
    return { value: await pawl.sequences.next(name, { ...options, idempotencyKey: idempotency_key }) };
  },
  async reserve(pawl, { name, count }, options) {
    const { first, last } = await pawl.sequences.reserve(name, count, options);
    return { first, last };
  },
  async current(pawl, { name }, options) {
    return { value: (await pawl.sequences.get(name, options)).current };
  },
  async allocate(pawl, request, options) {
    const allocator = allocatorOf(pawl, request);
    const values = [];
    while (values.length < request.count) values.push(await allocator.next(options));
    return { values };
  },
  async drain(pawl, request, options) {
    const allocator = allocatorOf(pawl, request);
    let value;
    for (let i = 0; i < request.count; i++) value = await allocator.next(options);
    return { value };
  },
  async get(pawl, { key }, options) {
    const entry = await pawl.keys.get(key, options);
    return { value: entry?.value ?? null, revision: entry?.revision ?? 0n };
  },
  async set(pawl, { key, value, guard, session, ttl_ms: ttlMs }, options) {
    const fields = { guard: guardOf(guard), session: guardOf(session), ttlMs };
    const reply = await pawl.keys.set(key, value, { ...options, ...fields });
    return { revision: reply.revision };
  },
  async delete(pawl, { key }, options) {
    await pawl.keys.delete(key, options);
  },
  async increment(pawl, { key, delta }, options) {
    return { value: await pawl.keys.increment(key, integer(delta), options) };
  },
  async append(pawl, { name, value }, options) {
    return { value: (await pawl.streams.append(name, [value], options)).offset };
  },
  async scan(pawl, { prefix, page }, options) {
    const items = [];
    for await (const { key, value } of pawl.keys.scan({ ...options, prefix, pageSize: page })) items.push([key, value]);
    return { items };
  },
  async swap(pawl, { key, expected, value }, options) {
    const txn = { if: [{ key: { key, value: expected } }], then: [{ set: { key, value } }], else: [{ get: { key } }] };
    return { swapped: !(await pawl.txn(txn, options)).tookElse };
  },
  transfer(pawl, { from, to, pause_ms }, options) {
    let runs = 0;
    return pawl.transaction(async (tx) => {
      runs++;
      const read = async (key: string) => BigInt(text((await tx.get(key))?.value) ?? 0);
      const [source, target] = await Promise.all([read(from), read(to)]);
      if (pause_ms) await sleep(pause_ms);
      await Promise.all([tx.set(from, String(source - 1n)), tx.set(to, String(target + 1n))]);
      return { value: target + 1n, runs: String(runs) };
    }, options);
  },
  steps: (pawl, { steps, batch }, options) => pawl.transaction(async (tx) => {
    const values = [];
    if (batch) {
      const all = steps.map(({ key, value }) => (value === undefined ? { get: { key } } : { set: { key, value } }));
      for (const { result } of await tx.execute(...all)) {
        if (result.case === "get") values.push(result.value.entry?.value ?? null);
      }
    }
    for (const { key, value } of batch ? [] : steps) {
      if (value === undefined) values.push((await tx.get(key))?.value ?? null);
      else await tx.set(key, value);
    }
    return { values };
  }, options),
  async script(pawl, { source, keys, args, space, ephemeral }, options) {
    return { value: await pawl.runScript(source, { ...options, keys, args, space, ephemeral }) };
  },
  async lock(pawl, { id, handle, name, lease_ms: leaseMs, wait_ms, owner, in_memory: inMemory }, options) {
    const lock = wait_ms
      ? await pawl.locks.acquire(name, { ...options, leaseMs, owner, inMemory, timeoutMs: wait_ms })
      : await pawl.locks.tryAcquire(name, { ...options, leaseMs, owner, inMemory });
    if (!lock) throw new PawlError("LOCK_HELD", "tryAcquire returned nothing");
    locks.set(handle, lock);
    lock.signal.addEventListener("abort", () => {
      if (hasCode(lock.signal.reason, "FENCED")) write({ id, event: { lost: true } });
    });
    return { token: lock.token };
  },
  async unlock(_, { handle }) {
    await named(locks, handle)[Symbol.asyncDispose]().catch((error: unknown) => {
      if (!hasCode(error, "FENCED")) throw error;
    });
    return { lost: named(locks, handle).lost };
  },
  lead: (pawl, { id, name, lease_ms: leaseMs, until }, options) => pawl.locks.lead(name, async (signal, { token }) => {
    write({ id, event: { leading: token } });
    try {
      while (!(until && (await pawl.keys.exists(until, { signal })))) await sleep(100, undefined, { signal });
    } finally {
      write({ id, event: { stopped: token } });
    }
  }, { signal: options.signal, leaseMs }),
  async scope(pawl, { id, name, kind, action, under, until_file: untilFile = "", lease_ms: leaseMs }, options) {
    const work = async (signal: AbortSignal, { token, guard }: Lock) => {
      write({ id, event: { entered: token } });
      const report = () => write({ id, event: { stopping: signal.aborted } });
      if (action !== "blind" && action !== "write") signal.addEventListener("abort", report);
      if (action === "close") await pawl.close();
      while (!existsSync(untilFile)) await sleep(20);
      if (action === "write") await pawl.keys.set(name, "", { guard }).catch(() => undefined);
    };
    const fields = { signal: options.signal, leaseMs, guard: guardOf(under) };
    if (kind === "lead") return pawl.locks.lead(name, work, fields);
    await using lock = await pawl.locks.acquire(name, fields);
    await work(lock.signal, lock);
  },
  async mirror(pawl, { id, prefix, space, changes }, options) {
    using mirror = await pawl.keys.mirror({ ...options, prefix, space });
    const copy = new Map<string, { key: Uint8Array; value: Uint8Array }>();
    for await (const update of changes ? mirror.changes() : mirror.snapshots()) {
      if (!changes) copy.clear();
      for (const it of update) {
        const [name, entry] = [Buffer.from(it.key).toString(), "value" in it ? it : it.entry];
        if (entry) copy.set(name, entry);
        else copy.delete(name);
      }
      const entries = [...copy.values()];
      entries.sort((a, b) => Buffer.compare(a.key, b.key));
      write({ id, event: { items: entries.map(({ key, value }) => [key, value]) } });
    }
  },
  ignore_error: (pawl, request, options) => pawl.transaction(async (tx) => {
    await tx.set(request.key, "1");
    const key = request.text;
    const batch = () => tx.execute({ increment: { key, delta: "1" } });
    const step = request.action === "read" ? tx.get(key) : request.batch ? batch() : tx.increment(key);
    await step.catch(() => undefined);
  }, options),
  proclaim: (_, { handle, owner }, options) => named(locks, handle).proclaim(owner ?? "", options),
  async observe(pawl, { id, name }, options) {
    for await (const leader of pawl.locks.observe(name, options)) {
      write({ id, event: { owner: leader?.owner ?? null, token: leader?.token ?? null } });
    }
  },
  async watch(pawl, { id, key, prefix, after, ephemeral, count }, options) {
    const watch = await pawl.keys.watch({ ...options, key, prefix, ephemeral, fromRevision: BigInt(after) + 1n });
    let seen = 0;
    for await (const { entry, deleted, lost } of watch) {
      if (++seen === count) return { value: entry?.key };
      if (seen < count) continue;
      const change = { key: entry?.key, value: deleted ? null : entry?.value, revision: entry?.revision };
      write({ id, event: lost ? { lost } : change });
    }
    return {};
  },
};

async function serve(request: Request): Promise<void> {
  const { id, op, client } = request;
  const controller = new AbortController();
  running.set(id, controller);
  try {
    const operation = operations[op];
    if (!operation) throw new Error(`unknown operation ${op}`);
    if (op === "connect") clients.set(client, connect(request));
    const options = { signal: controller.signal, timeoutMs: request.timeout_ms };
    for (let left = request.repeat ?? 1; left > 1; left--) await operation(named(clients, client), request, options);
    write({ id, ok: (await operation(named(clients, client), request, options)) ?? {} });
  } catch (error) {
    const fields = error instanceof PawlError
      ? { code: error.code, certainty: error.certainty, idempotency_key: error.idempotencyKey }
      : { code: "DRIVER" };
    write({ id, error: { ...fields, message: String(error) } });
  } finally {
    running.delete(id);
  }
}

createInterface({ input: process.stdin })
  .on("line", (line) => void serve(JSON.parse(line) as Request))
  .on("close", () => process.exit());
