import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import type { Input } from "./input.js";
import { Keys } from "./keys.js";
import { Locks } from "./locks.js";
import type { ClientOptions, Options, WriteOptions } from "./options.js";
import { scriptResult, type ScriptResult } from "./script.js";
import { Sequences } from "./sequences.js";
import { Streams } from "./streams.js";
import { Transaction, type Step } from "./transaction.js";
import { Transport, type Method } from "./transport.js";
import * as wire from "./wire.js";

/** A transaction of one request. */
export interface Txn {
  if?: readonly Input<wire.TxnCondition>[];
  /** Runs if all conditions hold. */
  then: readonly Step[];
  /** Runs otherwise. Without it, a false condition fails with `CONFLICT`. */
  else?: readonly Step[];
}

/** A client of one cluster. It connects on first use; share it within a process. */
export class PawlClient implements AsyncDisposable {
  readonly sequences: Sequences;
  readonly locks: Locks;
  readonly keys: Keys;
  readonly streams: Streams;
  readonly #transport: Transport;

  constructor(options: ClientOptions) {
    this.#transport = new Transport(options);
    this.sequences = new Sequences(this.#transport);
    this.locks = new Locks(this.#transport);
    this.keys = new Keys(this.#transport);
    this.streams = new Streams(this.#transport);
  }

  /** Evaluates conditions and runs one branch, atomically. */
  txn(txn: Txn, options?: WriteOptions): Promise<wire.TxnReply> {
    const elseBranch = txn.else && { steps: txn.else };
    return this.call(wire.Store.method.txn, { ...options, conditions: txn.if, steps: txn.then, elseBranch });
  }

  /**
   * Runs `body`, commits, and returns its result. After a conflict `body` runs again, so it should have no other
   * effects. If it throws, nothing is written. `timeoutMs` covers all runs.
   */
  transaction<T>(body: (tx: Transaction) => Promise<T>, options: WriteOptions = {}): Promise<T> {
    return Transaction.run(this.#transport, body, options);
  }

  /** Runs a Lua script as one transaction. */
  async runScript(source: string, options?: Options<wire.RunScriptRequest, "source">): Promise<ScriptResult> {
    return scriptResult((await this.call(wire.Scripts.method.run, { ...options, source })).value);
  }

  /** Calls a unary sequence, lock or store method of `wire`, with the usual retries, and returns its whole response. */
  call<I extends DescMessage, O extends DescMessage>(
    method: Method<I, O>, request: Options<MessageShape<I>>,
  ): Promise<MessageShape<O>> {
    return this.#transport.call(method, request);
  }

  /**
   * Aborts the signals of the client's locks, cancels its calls and watches, and disconnects. A lock in `await using`
   * or `lead` is released when that has ended, for which this waits up to two seconds. Others are released at once.
   */
  async close(): Promise<void> {
    await this.locks.close();
    this.#transport.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
