import { hasCode, ignoring, mayHaveHappened, PawlError } from "./errors.js";
import type { WriteKey } from "./idempotency-key.js";
import { required } from "./input.js";
import { Lock, renew, RENEW_AFTER, type Claim } from "./lock.js";
import type { Fields } from "./options.js";
import { Scope } from "./scope.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Locks;

/** How long a node delays its response to a poll. */
export const LONG_POLL_MS = 1_000;

/** How long a place in the queue outlives its process. */
export const positionMs = (leaseMs: number) => Math.min(leaseMs, 6_000);

/** One request for a lock, from joining the queue to the grant. */
export class Acquisition {
  readonly #key: WriteKey;
  #token: bigint | undefined;
  #unknown = false;

  constructor(
    private readonly transport: Transport,
    private readonly request: Fields<wire.AcquireRequest> & Omit<Claim, "token">,
    private readonly session: Lock | undefined,
  ) {
    this.#key = transport.key();
  }

  /** Whether a `FENCED` of `run` was about the queue position or the lease, so that a new request can succeed. */
  get mayQueueAgain(): boolean {
    return this.#token !== undefined && !this.#hasSessionEnded;
  }

  get #hasSessionEnded(): boolean {
    return this.session !== undefined && Lock.ended(this.session).aborted;
  }

  /** Waits for the grant. Fails with `FENCED` if the queue position, the lease or the session has ended. */
  async run(signal: AbortSignal): Promise<Lock> {
    const { name, leaseMs, inMemory } = this.request;
    this.#checkSession();
    let sentAt = performance.now();
    const { token, granted } = await this.#join(signal);
    const claim = { name, token, leaseMs, inMemory };
    const position = { ...claim, leaseMs: positionMs(leaseMs) };
    let queued = !granted;
    try {
      while (queued) {
        queued = await this.#poll(claim, sentAt + position.leaseMs * RENEW_AFTER - performance.now(), signal);
        sentAt = performance.now();
        queued &&= (await renew(this.transport, position, signal)).inLine;
      }
      if (!granted) sentAt = -Infinity;
      // Only a prompt response proves how much of the lease is left.
      while (performance.now() >= sentAt + leaseMs * RENEW_AFTER) {
        sentAt = performance.now();
        await renew(this.transport, claim, signal);
      }
      this.#checkSession();
      return new Lock(this.transport, claim, sentAt, this.session);
    } catch (error) {
      if (!hasCode(error, "TIMED_OUT") || !queued) throw error;
      throw new PawlError("LOCK_HELD", `timed out while waiting for lock ${name}`, { cause: error });
    }
  }

  /** Gives up whatever a failed `run` obtained. If the cluster is unreachable, that ends with its lease instead. */
  async abandon(): Promise<void> {
    using scope = new Scope(2 * this.transport.attemptTimeoutMs);
    try {
      if (this.#unknown) await this.#join(scope.signal);
      if (this.#token === undefined) return;
      const { name, inMemory } = this.request;
      const request = { name, inMemory, token: this.#token, signal: scope.signal };
      await this.transport.call(method.release, request, { repeatable: true });
    } catch (error) {
      if (!(error instanceof PawlError)) throw error;
    }
  }

  /** The cluster may still have a session that has ended here, while the work under it stops. */
  #checkSession(): void {
    if (this.#hasSessionEnded) throw new PawlError("FENCED", `the session ${this.session?.name ?? ""} has ended`);
  }

  async #join(signal: AbortSignal): Promise<{ token: bigint; granted: boolean }> {
    const request = { ...this.request, signal, timeoutMs: Infinity };
    try {
      const { lock, inLine } = await this.transport.call(method.acquire, request, { key: this.#key });
      this.#token = required(lock).token;
      return { token: this.#token, granted: !inLine };
    } catch (error) {
      this.#unknown = mayHaveHappened(error);
      if (!hasCode(error, "ALREADY_DONE")) throw error;
      this.#token = error.revision;
      return { token: this.#token, granted: false };
    }
  }

  /** Returns false when the lock is granted, or true after `durationMs`. */
  async #poll({ name, token, inMemory }: Claim, durationMs: number, signal: AbortSignal): Promise<boolean> {
    if (durationMs <= 0) return true;
    // A cancellation, unlike a timeout, does not count as a failure of the node.
    using scope = new Scope(Infinity, signal, AbortSignal.timeout(Math.ceil(durationMs)));
    const request = { name, token, inMemory, signal: scope.signal, timeoutMs: Infinity };
    const policy = { attemptTimeoutMs: LONG_POLL_MS + this.transport.attemptTimeoutMs };
    for (;;) {
      const response = await ignoring(this.transport.call(method.await, request, policy), "CANCELLED");
      if (!response?.inLine) return !response;
    }
  }
}
