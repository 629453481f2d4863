import { Backoff } from "./backoff.js";
import { amend, checkArgument, hasCode, ignoring, PawlError } from "./errors.js";
import type { WriteKey } from "./idempotency-key.js";
import { checkExact, required, type Bytes, type Input, type Int64 } from "./input.js";
import type { Fields, WriteOptions } from "./options.js";
import { Token } from "./token.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";
import { WriteBuffer } from "./write-buffer.js";

const { method } = wire.Transactions;

/** Pins expire after a second, so a later rollback has no use. */
const ROLLBACK_TIMEOUT_MS = 1_000;
/** A conflict is no outage: a longer pause would favor newer transactions. */
const RERUN_PAUSE_MS_MAX = 25;

/** One operation of a transaction, such as `{ set: { key, value } }`. */
export type Step = Input<wire.Step>;

type Results = { [R in wire.StepResult["result"] as R["case"] & string]: R["value"] };

function onlyResult<Kind extends keyof Results>(results: wire.StepResult[], kind: Kind): Results[Kind] {
  const { result } = required(results[0]);
  return required(result.case === kind ? result.value : undefined) as Results[Kind];
}

/** The kinds of steps whose requests take no idempotency key. */
const READS = wire.StepSchema.fields
  .filter(({ message }) => message && !("idempotencyKey" in message.field))
  .map(({ localName }) => localName);

function writes(step: Step): boolean {
  return Object.entries<unknown>(step).some(([kind, request]) => request !== undefined && !READS.includes(kind));
}

/**
 * One run of an interactive transaction. Reads see a snapshot and the run's own writes. It cannot commit once a write
 * has failed.
 */
export class Transaction {
  /** Each request needs the previous response's token, so concurrent operations take turns. */
  #queue: Promise<unknown> = Promise.resolve();
  #conflict: PawlError | undefined;
  #failedWrite: PawlError | undefined;
  #open = true;
  readonly #buffer = new WriteBuffer();

  private constructor(private readonly transport: Transport, private readonly token: Token) {}

  /** Use `PawlClient.transaction`. */
  static async run<T>(transport: Transport, body: (tx: Transaction) => Promise<T>, options: WriteOptions): Promise<T> {
    using scope = transport.scope(options);
    const limits = { signal: scope.signal, timeoutMs: Infinity };
    const key = transport.key(options.idempotencyKey);
    const backoff = new Backoff();
    let retry = "";
    for (let conflicts = 0; ; conflicts++) {
      if (conflicts > 1) await scope.sleep(Math.min(backoff.nextMs(), RERUN_PAUSE_MS_MAX));
      const begun = retry && await ignoring(transport.call(method.begin, { ...limits, retry }), "CONFLICT");
      if (begun === undefined) continue;
      const tx = new Transaction(transport, new Token(transport, limits, begun && begun.transaction));
      try {
        const result = await body(tx);
        await tx.#commit({ ...options, ...limits }, key);
        return result;
      } catch (error) {
        tx.#open = false;
        if (!tx.#conflict) {
          if (retry) await tx.#rollBack();
          throw error;
        }
      }
      retry = tx.token.whole;
    }
  }

  /** Runs any steps in one request. If one fails, none is added to the transaction. */
  execute(...steps: Step[]): Promise<wire.StepResult[]> {
    const send = () => this.#send(steps);
    return steps.some(writes) ? this.#write(send) : this.#enqueue(send);
  }

  /** Reads a key; `undefined` if it does not exist. */
  async get(key: Bytes, fields?: Fields<wire.GetKeyRequest, "key">): Promise<wire.KeyValue | undefined> {
    return (await this.#step({ get: { ...fields, key } }, "get")).entry;
  }

  /** Stores a value. Without a condition, it is usually sent with the next request. */
  set(key: Bytes, value: Bytes, fields?: Fields<wire.SetKeyRequest, "key" | "value">): Promise<wire.WriteReply> {
    const set = { ...fields, key, value };
    return this.#write(async () => this.#buffer.hold(set) ?? onlyResult(await this.#send([{ set }]), "write"));
  }

  /** Deletes a key. */
  delete(key: Bytes, fields?: Fields<wire.DeleteKeyRequest, "key">): Promise<wire.WriteReply> {
    return this.#step({ delete: { ...fields, key } }, "write");
  }

  /** Adds to the integer that a key holds, and returns the sum. */
  async increment(key: Bytes, delta: Int64 = 1, fields?: { space?: string }): Promise<bigint> {
    return this.#write(async () => {
      checkExact("delta", delta);
      const results = await this.#send([{ increment: { ...fields, key, delta: String(delta) } }]);
      return BigInt(onlyResult(results, "write").number);
    });
  }

  /** Lists a prefix or range in byte order. */
  async *scan({ ...scan }: Fields<wire.ScanKeysRequest, "limit">): AsyncGenerator<wire.KeyValue> {
    do {
      const page = await this.#step({ scan }, "scan");
      yield* page.entries;
      scan.start = page.next;
    } while (scan.start.length > 0);
  }

  /** Returns the next value of a sequence. It is allocated only if this run commits. */
  async next(name: string, fields?: Fields<wire.NextRequest, "name">): Promise<bigint> {
    return (await this.#step({ next: { ...fields, name } }, "reserve")).first;
  }

  async #step<Kind extends keyof Results>(step: Step, kind: Kind): Promise<Results[Kind]> {
    return onlyResult(await this.execute(step), kind);
  }

  /** The user's function can catch the error, and the commit would then lack this write. */
  #write<T>(request: () => Promise<T>): Promise<T> {
    return this.#enqueue(() => request().catch((cause: unknown) => {
      this.#failedWrite ??= cause instanceof PawlError ? cause : new PawlError("UNKNOWN", String(cause), { cause });
      throw cause;
    }));
  }

  /** Also sends the buffer. A failure keeps it, so that no commit can omit a write. */
  async #send(steps: Step[]): Promise<wire.StepResult[]> {
    const results = (await this.token.execute([...this.#buffer.steps, ...steps])).slice(this.#buffer.steps.length);
    this.#buffer.sent(steps, results);
    return results;
  }

  async #commit(options: WriteOptions, key: WriteKey): Promise<void> {
    const done = this.#enqueue(async () => {
      const failed = this.#failedWrite;
      if (failed) throw amend(failed, {}, `nothing was committed, because a write failed: ${failed.detail}`);
      if (!this.token.isInParts && (this.#buffer.steps.length > 0 || !this.token.whole)) await this.#send([]);
      const request = { ...options, transaction: this.token.whole, steps: this.#buffer.steps };
      await this.transport.call(method.commit, request, { key });
    });
    this.#open = false;
    await done;
  }

  async #rollBack(): Promise<void> {
    const request = { transaction: this.token.whole, timeoutMs: ROLLBACK_TIMEOUT_MS };
    await this.transport.call(method.rollback, request).catch(() => undefined);
  }

  async #enqueue<T>(request: () => Promise<T>): Promise<T> {
    checkArgument(this.#open, "the transaction has ended");
    const response = this.#queue.then(() => (this.#conflict ? Promise.reject(this.#conflict) : request()));
    // The conflict is recorded here because the user's function can catch or wrap it.
    this.#queue = response.catch((error: unknown) => {
      if (hasCode(error, "CONFLICT")) this.#conflict = error;
    });
    return response;
  }
}
