import { setMaxListeners } from "node:events";
import { Acquisition, LONG_POLL_MS, positionMs } from "./acquisition.js";
import { hasCode, ignoring } from "./errors.js";
import { required } from "./input.js";
import { Lock, lockOfGuard } from "./lock.js";
import type { CallOptions, Guard, Options } from "./options.js";
import { Scope } from "./scope.js";
import { RESTART_PAUSE_MS, type Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Locks;

/** How long a failed acquire waits until it has left the queue. After that, it leaves in the background. */
const ABANDON_WAIT_MS = 250;

/** How to hold a lock. `signal` and `timeoutMs` apply only until the grant. */
export interface LockOptions extends CallOptions {
  /** How long the lock outlives a holder that has failed: 100 ms to 24 h. Default: 10 s. */
  leaseMs?: number;
  /** A name or address that other clients can read. */
  owner?: string;
  /** The most holders at once, this one included: above 1 for a semaphore, 1000 for a reader. Default: 1. */
  holdersMax?: number;
  /** Selects the separate ephemeral locks, which are lost when the leader changes. Leases last at most 10 s. */
  inMemory?: boolean;
  /** The `guard` of a session: a lock with the same partition key, with which this one ends. */
  guard?: Guard | undefined;
}

/** How to campaign. `signal` ends the loop. */
export type LeadOptions = Omit<LockOptions, "timeoutMs">;

/** Locks with leases and fencing tokens. */
export class Locks {
  readonly #closed = new AbortController();
  readonly #held = new Set<Lock>();
  readonly #pending = new Set<Promise<unknown>>();

  constructor(private readonly transport: Transport) {
    setMaxListeners(0, this.#closed.signal);
  }

  /** Waits in the lock's queue. Fails with `LOCK_HELD` if it is still queued after `timeoutMs`. */
  acquire(name: string, options: LockOptions = {}): Promise<Lock> {
    return this.#track(this.#acquire(name, options, true));
  }

  /** Acquires a lock without waiting; `undefined` if it is held. */
  tryAcquire(name: string, options: LockOptions = {}): Promise<Lock | undefined> {
    return ignoring(this.#track(this.#acquire(name, options, false)), "LOCK_HELD");
  }

  /**
   * Waits for a lock and runs `work`, whose signal aborts when the lock is lost, `options.signal` aborts or the client
   * closes. The lock is released when `work` has ended. If it was lost by then, this discards the outcome and campaigns
   * again, through any outage. Otherwise it returns the result of `work`.
   */
  async lead<T>(
    name: string, work: (signal: AbortSignal, lock: Lock) => Promise<T>, options: LeadOptions = {},
  ): Promise<T> {
    for (;;) {
      const lock = await this.#campaign(name, options);
      const dispose = Lock.beginWork(lock);
      if (!lock.held) {
        await dispose();
        continue;
      }
      using scope = new Scope(Infinity, options.signal, lock.signal);
      const outcome = Promise.resolve().then(() => work(scope.signal, lock));
      await Promise.allSettled([outcome]);
      await dispose();
      if (!lock.lost) return await outcome;
    }
  }

  /** Reads the holder; `undefined` if the lock is free. */
  async get(name: string, options?: Options<wire.GetLockRequest, "name" | "seen">): Promise<wire.Lock | undefined> {
    return (await ignoring(this.transport.call(method.get, { ...options, name }), "NOT_FOUND"))?.lock;
  }

  /** Yields the holder, or `undefined`, and then each change. `timeoutMs` applies only to the first. */
  async *observe(name: string, options: CallOptions = {}): AsyncGenerator<wire.Lock | undefined> {
    const policy = { attemptTimeoutMs: LONG_POLL_MS + this.transport.attemptTimeoutMs };
    for (let holder = await this.get(name, options); ;) {
      const seen = { token: holder?.token ?? 0n, owner: holder?.owner ?? "" };
      yield holder;
      const request = { name, seen, signal: options.signal, timeoutMs: Infinity };
      do {
        holder = (await ignoring(this.transport.call(method.get, request, policy), "NOT_FOUND"))?.lock;
      } while ((holder?.token ?? 0n) === seen.token && (holder?.owner ?? "") === seen.owner);
    }
  }

  /** Lists holders and waiters, by name and then in queue order. */
  async *list({ ...request }: Options<wire.ListLocksRequest, "limit"> = {}): AsyncGenerator<wire.Claim> {
    for (;;) {
      const page = await this.transport.call(method.list, request);
      yield* page.claims;
      if (!page.more) return;
      ({ name: request.after, token: request.afterToken } = required(page.claims.at(-1)?.lock));
    }
  }

  /** Leaves all queues, and ends all locks as `PawlClient.close` describes. */
  async close(): Promise<void> {
    this.#closed.abort(new Error("the client is closed"));
    while (this.#pending.size + this.#held.size > 0) {
      // Sessions come last, so that the locks under them do not count as lost.
      await Promise.allSettled([...this.#pending, ...[...this.#held].reverse().map((lock) => Lock.close(lock))]);
    }
  }

  async #campaign(name: string, options: LeadOptions): Promise<Lock> {
    for (;;) {
      try {
        return await this.acquire(name, { ...options, timeoutMs: Infinity });
      } catch (error) {
        if (!this.transport.mayRecover(error)) throw error;
        const cause = JSON.stringify(String(error));
        this.transport.logger.warn(`campaign failed name=${JSON.stringify(name)} error=${cause}`);
        using pause = new Scope(Infinity, options.signal, this.#closed.signal);
        await pause.sleep(RESTART_PAUSE_MS);
      }
    }
  }

  async #acquire(name: string, options: LockOptions, wait: boolean): Promise<Lock> {
    const { signal, timeoutMs, leaseMs = 10_000, ...fields } = options;
    using caller = new Scope(Infinity, signal, this.#closed.signal);
    using scope = this.transport.scope({ signal: caller.signal, timeoutMs });
    const session = options.guard && this.#lockOf(options.guard);
    for (;;) {
      const waitMs = wait ? positionMs(leaseMs) : 0;
      const acquisition = new Acquisition(this.transport, { ...fields, name, leaseMs, waitMs }, session);
      try {
        const lock = await acquisition.run(scope.signal);
        const ended = Lock.ended(lock);
        ended.addEventListener("abort", () => this.#held.delete(lock));
        if (!ended.aborted) this.#held.add(lock);
        return lock;
      } catch (error) {
        if (hasCode(error, "FENCED") && acquisition.mayQueueAgain) continue;
        using limit = new Scope(ABANDON_WAIT_MS);
        await ignoring(limit.race(this.#track(acquisition.abandon())), "TIMED_OUT");
        throw error;
      }
    }
  }

  /** An equal guard of another client may belong to another cluster. */
  #lockOf(guard: Guard): Lock | undefined {
    const isEqual = ({ name, token }: Lock) => name === guard.lock && String(token) === String(guard.token);
    return lockOfGuard.get(guard) ?? [...this.#held].find(isEqual);
  }

  #track<T>(work: Promise<T>): Promise<T> {
    this.#pending.add(work);
    return work.finally(() => this.#pending.delete(work));
  }
}
