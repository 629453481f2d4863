import { checkArgument, hasCode, mayHaveHappened } from "./errors.js";
import type { CallOptions } from "./options.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

/** Settings of a `BlockAllocator`. */
export interface AllocatorOptions {
  /** Values per reservation. Default: 10,000. */
  blockSize?: number;
  /** Creates a missing sequence with default parameters. */
  create?: boolean;
}

/**
 * Hands out unique IDs from reserved blocks, and reserves the next block when half of the current one is used.
 * IDs that it still holds when it is discarded become a gap. Concurrent tasks can share it.
 */
export class BlockAllocator {
  readonly #blockSize: number;
  #value = 0n;
  #increment = 0n;
  #left = 0;
  #prefetchAt = 0;
  #spare: wire.ReserveReply | undefined;
  #fetching: Promise<void> | undefined;
  /** A reservation with an unknown outcome. Repeating it avoids a gap. */
  #unsettled: { count: number; idempotencyKey?: string } | undefined;

  constructor(
    private readonly transport: Transport, readonly name: string, private readonly options: AllocatorOptions,
  ) {
    this.#blockSize = options.blockSize ?? 10_000;
    checkArgument(Number.isSafeInteger(this.#blockSize) && this.#blockSize > 0, "blockSize must be a positive integer");
  }

  /** Returns the next ID. Fails with `EXHAUSTED` after the sequence's last value. */
  next(options?: CallOptions): Promise<bigint> {
    const id = options?.signal?.aborted ? undefined : this.tryNext();
    return id === undefined ? this.#wait(options ?? {}) : Promise.resolve(id);
  }

  /** Returns the next ID if one is reserved already. Otherwise call `next`. */
  tryNext(): bigint | undefined {
    if (this.#left === 0) {
      if (!this.#spare) return undefined;
      this.#value = this.#spare.first;
      this.#increment = this.#spare.increment;
      this.#left = Number(this.#spare.count);
      this.#prefetchAt = Math.floor(this.#left / 2);
      this.#spare = undefined;
    }
    // If a prefetch fails, the caller that needs the block tries again and gets the error.
    if (--this.#left === this.#prefetchAt) this.#fetch().catch(() => undefined);
    const id = this.#value;
    this.#value += this.#increment;
    return id;
  }

  async #wait(options: CallOptions): Promise<bigint> {
    using scope = this.transport.scope(options);
    for (;;) {
      scope.signal.throwIfAborted();
      const id = this.tryNext();
      if (id !== undefined) return id;
      try {
        await scope.race(this.#fetch());
      } catch (error) {
        // The shared reservation can time out before this caller does.
        if (!hasCode(error, "TIMED_OUT")) throw error;
      }
    }
  }

  #fetch(): Promise<void> {
    return (this.#fetching ??= this.#reserve());
  }

  async #reserve(): Promise<void> {
    let block = this.#unsettled ?? { count: this.#blockSize };
    try {
      for (;;) {
        try {
          const request = { name: this.name, create: this.options.create, ...block };
          this.#spare = await this.transport.call(wire.Sequencer.method.reserve, request);
          this.#unsettled = undefined;
          return;
        } catch (error) {
          if (!hasCode(error, "TIMED_OUT")) this.#unsettled = undefined;
          else if (mayHaveHappened(error)) this.#unsettled = { ...block, idempotencyKey: error.idempotencyKey };
          if (!hasCode(error, "EXHAUSTED") || block.count === 1) throw error;
          block = { count: Math.ceil(block.count / 2) };
        }
      }
    } finally {
      this.#fetching = undefined;
    }
  }
}
