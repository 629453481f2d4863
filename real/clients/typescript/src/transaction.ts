import { checkArgument, hasCode, type PawlError } from "./errors.js";
import { newIdempotencyKey } from "./idempotency-key.js";
import { checkExact, required, type Bytes, type Input, type Int64 } from "./input.js";
import type { CallOptions, Fields, WriteOptions } from "./options.js";
import { backOff, type Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Transactions;

/** Pins expire after a second, so a later rollback has no use. */
const ROLLBACK_TIMEOUT_MS = 1_000;

/** One operation of a transaction, such as `{ set: { key, value } }`. */
export type Step = Input<wire.Step>;

type Results = { [R in wire.StepResult["result"] as R["case"] & string]: R["value"] };

/** One run of an interactive transaction. Reads see a snapshot and the run's own writes. */
export class Transaction {
  /** Each request needs the previous response's token, so concurrent operations take turns. */
  #queue: Promise<unknown> = Promise.resolve();
  #conflict: PawlError | undefined;
  #open = true;

  private constructor(
    private readonly transport: Transport, private readonly limits: CallOptions, private token: string,
  ) {}

  /** Use `PawlClient.transaction`. */
  static async run<T>(transport: Transport, body: (tx: Transaction) => Promise<T>, options: WriteOptions): Promise<T> {
    using scope = transport.scope(options);
    const limits = { signal: scope.signal, timeoutMs: Infinity };
    const commit = { ...options, ...limits, idempotencyKey: options.idempotencyKey ?? newIdempotencyKey() };
    let retry = "";
    for (let conflicts = 0; ; conflicts++) {
      const { transaction } = await transport.call(method.begin, { ...limits, retry });
      const tx = new Transaction(transport, limits, transaction);
      try {
        const result = await body(tx);
        await tx.#commit(commit);
        return result;
      } catch (error) {
        tx.#open = false;
        if (!tx.#conflict) {
          if (retry) await tx.#rollBack();
          throw error;
        }
      }
      retry = tx.token;
      if (conflicts > 0) await backOff(conflicts);
    }
  }

  /** Runs any steps in one request. If one fails, none is added to the transaction. */
  execute(...steps: Step[]): Promise<wire.StepResult[]> {
    return this.#enqueue(async () => {
      const response = await this.transport.call(method.execute, { ...this.limits, transaction: this.token, steps });
      this.token = response.transaction;
      return response.results;
    });
  }

  /** Reads a key; `undefined` if it does not exist. */
  async get(key: Bytes, fields?: Fields<wire.GetKeyRequest, "key">): Promise<wire.KeyValue | undefined> {
    return (await this.#step({ get: { ...fields, key } }, "get")).entry;
  }

  /** Stores a value. */
  set(key: Bytes, value: Bytes, fields?: Fields<wire.SetKeyRequest, "key" | "value">): Promise<wire.WriteReply> {
    return this.#step({ set: { ...fields, key, value } }, "write");
  }

  /** Deletes a key. */
  delete(key: Bytes, fields?: Fields<wire.DeleteKeyRequest, "key">): Promise<wire.WriteReply> {
    return this.#step({ delete: { ...fields, key } }, "write");
  }

  /** Adds to the integer that a key holds, and returns the sum. */
  async increment(key: Bytes, delta: Int64 = 1, fields?: { space?: string }): Promise<bigint> {
    checkExact("delta", delta);
    return BigInt((await this.#step({ increment: { ...fields, key, delta: String(delta) } }, "write")).number);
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
    const { result } = required((await this.execute(step))[0]);
    return required(result.case === kind ? result.value : undefined) as Results[Kind];
  }

  async #commit(options: WriteOptions): Promise<void> {
    const done = this.#enqueue(() => this.transport.call(method.commit, { ...options, transaction: this.token }));
    this.#open = false;
    await done;
  }

  async #rollBack(): Promise<void> {
    const request = { transaction: this.token, timeoutMs: ROLLBACK_TIMEOUT_MS };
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
