import { setMaxListeners } from "node:events";
import { hasCode, ignoring, PawlError } from "./errors.js";
import { LossWitness } from "./loss-witness.js";
import type { CallOptions, Guard } from "./options.js";
import { Scope } from "./scope.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

/** A lock is renewed after this part of its lease. */
export const RENEW_AFTER = 1 / 3;
/** A lock counts as lost after this part of its lease. The rest is the holder's time to stop. */
const LOST_AFTER = 0.85;
/** A refused renewal is repeated after this part of the lease. */
const RETRY_AFTER = 1 / 16;
/** How long closing a client, or releasing a session, waits for the work that it has told to stop. */
const STOP_WAIT_MS = 2_000;

/** The lock behind each `Lock.guard`, of any client. */
export const lockOfGuard = new WeakMap<Guard, Lock>();

async function endsSoon(work: Promise<unknown>): Promise<boolean> {
  using limit = new Scope(STOP_WAIT_MS);
  return (await ignoring(limit.race(work.then(() => true)), "TIMED_OUT")) ?? false;
}

/** A holder or waiter of a lock. */
export interface Claim {
  name: string;
  token: bigint;
  leaseMs: number;
  inMemory?: boolean;
}

/** Renews a claim until `signal` aborts, with attempts short enough to try several nodes within one lease. */
export function renew(transport: Transport, claim: Claim, signal: AbortSignal): Promise<wire.LockReply> {
  const policy = { repeatable: true, attemptTimeoutMs: Math.min(transport.attemptTimeoutMs, claim.leaseMs / 6) };
  return transport.call(wire.Locks.method.renew, { ...claim, signal, timeoutMs: Infinity }, policy);
}

/** A held lock that renews itself until it is released or lost. */
export class Lock implements AsyncDisposable {
  readonly name: string;
  /** The fencing token, which is larger than that of every earlier holder. */
  readonly token: bigint;
  /** Pass as `guard` to fence a write, or as `session` to have a key deleted when the lock ends. */
  readonly guard: Guard;
  readonly #ended = new AbortController();
  readonly #witness: LossWitness;
  #lostAt = 0;
  #isLost = false;
  #refusal: unknown;
  #timers: NodeJS.Timeout[] = [];
  #released: Promise<void> | undefined;
  readonly #session: Lock | undefined;
  /** The locks under this one, until their release. */
  readonly #dependents = new Set<Lock>();
  /** The end of its `await using` or leader function, if it has one. Nothing else may release it before that. */
  #work: Promise<void> | undefined;
  #endWork = (): void => undefined;

  constructor(private readonly transport: Transport, private readonly claim: Claim, sentAt: number, session?: Lock) {
    this.name = claim.name;
    this.token = claim.token;
    this.guard = { lock: claim.name, token: claim.token };
    setMaxListeners(0, this.#ended.signal);
    this.#witness = new LossWitness(this.#ended.signal, this.guard);
    lockOfGuard.set(this.guard, this);
    this.#session = session;
    if (session) session.#dependents.add(this);
    this.#schedule(sentAt);
  }

  /** For `Locks.close`: tells the work to stop, and releases the lock unless that goes on. */
  static async close(lock: Lock): Promise<void> {
    if (lock.#isHeld) lock.#end(new PawlError("CANCELLED", "the client is closed"));
    if (!lock.#work || (await endsSoon(lock.#work))) await lock.#dispose();
  }

  /** For `Locks`: like `signal`, but reading it does not count as the application's. */
  static ended(lock: Lock): AbortSignal {
    lock.#checkLease();
    return lock.#ended.signal;
  }

  /** For `Locks.lead`: begins a block whose end never throws, and returns that end. */
  static beginWork(lock: Lock): () => Promise<void> {
    if (!lock.#released) lock.#work ??= new Promise((resolve) => (lock.#endWork = resolve));
    return () => lock.#dispose();
  }

  /** Aborts when the lock is lost (reason `FENCED`), before its lease ends, or released (reason `CANCELLED`). */
  get signal(): AbortSignal {
    this.#checkLease();
    return this.#witness.signal;
  }

  /** Whether the lock is still held. Reads the clock, so it is right even after the event loop was blocked. */
  get held(): boolean {
    return !this.signal.aborted;
  }

  /** Whether the lock was lost. After the release, this includes a loss that only the release has found. */
  get lost(): boolean {
    return !this.held && this.#isLost;
  }

  /** Changes the owner that observers see, without a new election. Fails with `FENCED` if the lock has ended. */
  async proclaim(owner: string, options?: CallOptions): Promise<void> {
    if (!this.held) throw new PawlError("FENCED", `lock ${this.name} is no longer held`);
    await ignoring(this.transport.call(wire.Locks.method.renew, { ...options, ...this.claim, owner }), "ALREADY_DONE");
  }

  /**
   * Stops renewing and releases the lock. If this fails, the lock ends with its lease. A loss only sets `lost`.
   *
   * A session first aborts the locks under it, and waits up to two seconds for their `await using` blocks and leader
   * functions. If one goes on, the session is released after it, in the background.
   */
  release(options?: CallOptions): Promise<void> {
    this.#endWork();
    return (this.#released ??= this.#release(options));
  }

  /**
   * Like `release`, but throws only `FENCED`: if the lock was lost, and the application has not seen that.
   * `await using` reads this property when its block begins, which is how the lock knows of the block.
   */
  get [Symbol.asyncDispose](): () => Promise<void> {
    const endWork = Lock.beginWork(this);
    return async () => {
      // The release itself aborts the signal, and what that interrupts has seen no loss.
      const hasSeen = this.#witness.hasSeen;
      await endWork();
      if (!this.#isLost || hasSeen) return;
      throw new PawlError("FENCED", `the lock ${this.name} was lost before the end of its block`);
    };
  }

  get #isHeld(): boolean {
    return !Lock.ended(this).aborted;
  }

  #checkLease(): void {
    if ((this.#session && !this.#session.#isHeld) || performance.now() >= this.#lostAt) this.#lose();
  }

  get #briefly(): CallOptions {
    return { timeoutMs: Math.min(this.claim.leaseMs, 2 * this.transport.attemptTimeoutMs) };
  }

  async #dispose(): Promise<void> {
    await this.release(this.#briefly).catch(() => undefined);
  }

  async #release(options?: CallOptions): Promise<void> {
    if (this.#isHeld) this.#end(new PawlError("CANCELLED", `lock ${this.name} was released`));
    if (this.#session) this.#session.#dependents.delete(this);
    const running = [...this.#dependents].flatMap((lock) => (lock.#work ? [lock.#work] : []));
    if (running.length === 0 || (await endsSoon(Promise.all(running)))) await this.#sendRelease(options);
    else Promise.all(running).then(() => this.#sendRelease(this.#briefly)).catch(() => undefined);
  }

  async #sendRelease(options?: CallOptions): Promise<void> {
    const request = { ...options, name: this.name, token: this.token, inMemory: this.claim.inMemory };
    try {
      // Without an idempotency key, the retry of a release that has succeeded would look like a loss.
      await ignoring(this.transport.call(wire.Locks.method.release, request, { outlastsClient: true }), "ALREADY_DONE");
    } catch (error) {
      if (!hasCode(error, "FENCED")) throw error;
      this.#end(error);
    }
  }

  #schedule(sentAt: number): void {
    const { leaseMs } = this.claim;
    const at = (time: number, action: () => void) => setTimeout(action, Math.max(0, time - performance.now()));
    this.#lostAt = sentAt + leaseMs * LOST_AFTER;
    this.#refusal = undefined;
    this.#timers.forEach(clearTimeout);
    this.#timers = [at(this.#lostAt, () => this.#lose()), at(sentAt + leaseMs * RENEW_AFTER, () => void this.#renew())];
  }

  async #renew(): Promise<void> {
    const sentAt = performance.now();
    try {
      await renew(this.transport, this.claim, Lock.ended(this));
      if (this.#isHeld) this.#schedule(sentAt);
    } catch (error) {
      if (!this.#isHeld) return;
      if (hasCode(error, "FENCED")) {
        this.#end(error);
      } else {
        // Other refusals can pass, as when credentials are being replaced.
        this.#refusal = error;
        this.#timers.push(setTimeout(() => void this.#renew(), this.claim.leaseMs * RETRY_AFTER));
      }
    }
  }

  #lose(): void {
    if (this.#ended.signal.aborted) return;
    this.#end(new PawlError("FENCED", `lock ${this.name} could not be renewed`, { cause: this.#refusal }));
  }

  #end(reason: PawlError): void {
    this.#timers.forEach(clearTimeout);
    const isLoss = reason.code === "FENCED" && !this.#isLost;
    this.#isLost ||= isLoss;
    for (const lock of this.#dependents) {
      if (!lock.#ended.signal.aborted) lock.#end(new PawlError("FENCED", `the session ${this.name} has ended`));
    }
    this.#ended.abort(reason);
    if (isLoss) this.transport.logger.warn(`lock lost name=${JSON.stringify(this.name)} token=${this.token}`);
  }
}
