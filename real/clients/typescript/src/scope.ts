import { setTimeout as sleep } from "node:timers/promises";
import { amend, checkArgument, PawlError } from "./errors.js";

/** Node.js fires a longer timer at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The reason with which a scope aborts its signal. It keeps its code in nested scopes. */
class Interruption extends PawlError {}

/** A signal that aborts after a timeout, or with any of its parents. */
export class Scope implements Disposable {
  readonly #controller = new AbortController();
  readonly #parents: (AbortSignal | undefined)[];
  readonly #timer: NodeJS.Timeout | undefined;
  readonly #deadline: number;
  readonly signal: AbortSignal = this.#controller.signal;

  constructor(timeoutMs: number, ...parents: (AbortSignal | undefined)[]) {
    checkArgument(timeoutMs >= 0, "a timeout must be at least 0");
    this.#deadline = performance.now() + timeoutMs;
    this.#parents = parents;
    for (const parent of parents) parent?.addEventListener("abort", this.cancel);
    const expire = () => this.#controller.abort(new Interruption("TIMED_OUT", `no result in ${timeoutMs} ms`));
    if (parents.some((parent) => parent?.aborted)) this.cancel();
    else if (timeoutMs === 0) expire();
    else if (timeoutMs <= TIMER_MS_MAX) this.#timer = setTimeout(expire, timeoutMs);
  }

  get remainingMs(): number {
    return Math.max(0, this.#deadline - performance.now());
  }

  /** Why the scope has ended, if it has. */
  get error(): PawlError | undefined {
    return this.signal.reason as PawlError | undefined;
  }

  readonly cancel = (): void => {
    const cause: unknown = this.#parents.find((parent) => parent?.aborted)?.reason;
    const detail = cause instanceof Error ? cause.message : "the call was cancelled";
    this.#controller.abort(cause instanceof Interruption ? cause : new Interruption("CANCELLED", detail, { cause }));
    this[Symbol.dispose]();
  };

  /** Waits for `work`, or calls `stop` and throws when the scope ends first. */
  race<T>(work: Promise<T>, stop?: () => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const abort = () => {
        reject(amend(this.signal.reason as PawlError, {}));
        stop?.();
      };
      if (this.error) abort();
      this.signal.addEventListener("abort", abort);
      void work.then(resolve, reject).finally(() => this.signal.removeEventListener("abort", abort));
    });
  }

  /** Returns early if the scope ends. */
  async sleep(durationMs: number): Promise<void> {
    await sleep(durationMs, undefined, { signal: this.signal }).catch(() => undefined);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    for (const parent of this.#parents) parent?.removeEventListener("abort", this.cancel);
  }
}
