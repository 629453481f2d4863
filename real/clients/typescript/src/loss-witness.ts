import { setMaxListeners } from "node:events";
import { hasCode } from "./errors.js";
import type { Guard } from "./options.js";

const witnessOfGuard = new WeakMap<Guard, LossWitness>();

/**
 * Notes whether the application has learned that a lock has ended. An error at the end of `await using` wraps the
 * block's own in a `SuppressedError`, so this also counts the calls that fail through the lock's signal or guard.
 */
export class LossWitness {
  hasSeen = false;
  /** Follows the lock's own signal. Whatever it interrupts reads its `reason` or `aborted`. */
  readonly signal: AbortSignal;

  constructor(ended: AbortSignal, guard: Guard) {
    const controller = new AbortController();
    this.signal = controller.signal;
    setMaxListeners(0, this.signal);
    ended.addEventListener("abort", () => controller.abort(ended.reason));
    for (const name of ["aborted", "reason", "throwIfAborted"]) {
      Object.defineProperty(this.signal, name, {
        get: (): unknown => {
          const aborted = Reflect.get(AbortSignal.prototype, "aborted", this.signal);
          this.hasSeen ||= aborted;
          return Reflect.get(AbortSignal.prototype, name, this.signal);
        },
      });
    }
    witnessOfGuard.set(guard, this);
  }

  /** A write has failed. Its session may be the cause of `FENCED` too, but the message then names another lock. */
  static noteFailure(guard: Guard, error: unknown): void {
    const witness = witnessOfGuard.get(guard);
    if (witness && hasCode(error, "FENCED")) witness.hasSeen ||= error.detail.includes(`lock ${guard.lock} is `);
  }
}
