import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fromBinary, type DescMessage, type DescMethod, type MessageShape } from "@bufbuild/protobuf";
import { Endpoint } from "./endpoint.js";
import { amend, checkArgument, hasCode, PawlError, type ErrorCode } from "./errors.js";
import { newIdempotencyKey } from "./idempotency-key.js";
import { encode } from "./input.js";
import type { CallOptions, ClientOptions, Options, WriteOptions } from "./options.js";
import { Scope } from "./scope.js";

/** A unary method of a generated service. */
export type Method<I extends DescMessage, O extends DescMessage> =
  Omit<DescMethod, "input" | "output" | "methodKind"> & { methodKind: "unary"; input: I; output: O };

interface Policy {
  attemptTimeoutMs?: number;
  /** The write can be applied twice without harm, so it gets no idempotency key. */
  repeatable?: boolean;
}

const RETRYABLE: ErrorCode[] =
  ["NOT_LEADER", "SHUTTING_DOWN", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT", "UNREACHABLE"];

/** Results of the state machine. They hold for all attempts with the same key; other refusals for one attempt. */
const CONCLUSIVE: ErrorCode[] = [
  "NOT_FOUND", "ALREADY_EXISTS", "EXHAUSTED", "CONFLICT", "LOCK_HELD", "FENCED", "ALREADY_DONE", "COMPACTED",
  "FUTURE_REVISION", "WRONG_TYPE",
];

/** Waits for at most 25 ms, so that a call finds a new leader soon after its election. */
export function backOff(failures: number): Promise<void> {
  return sleep(Math.min(2 ** failures, 25) * (0.5 + Math.random() / 2));
}

export function pathOf(method: Pick<DescMethod, "parent" | "name">): string {
  return `/${method.parent.typeName}/${method.name}`;
}

/** Retries calls over a list of endpoints. */
export class Transport {
  readonly attemptTimeoutMs: number;
  readonly #timeoutMs: number;
  readonly #endpoints: Endpoint[];
  readonly #closed = new AbortController();
  #preferred = 0;

  constructor(options: ClientOptions) {
    checkArgument(options.endpoints instanceof Array && options.endpoints.length > 0, "endpoints must list a node");
    this.#endpoints = options.endpoints.map((address) => new Endpoint(address, options));
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.attemptTimeoutMs = options.attemptTimeoutMs ?? 2_000;
    checkArgument(this.#timeoutMs > 0 && this.attemptTimeoutMs > 0, "timeouts must be positive");
    setMaxListeners(0, this.#closed.signal);
  }

  /** Returns the scope of a call, which also ends when the client closes. */
  scope({ timeoutMs, signal }: CallOptions): Scope {
    return new Scope(timeoutMs ?? this.#timeoutMs, signal, this.#closed.signal);
  }

  /** Calls a method. It is a write if its request has a field for an idempotency key. */
  async call<I extends DescMessage, O extends DescMessage>(
    method: Method<I, O>,
    request: Options<MessageShape<I>>,
    policy: Policy = {},
  ): Promise<MessageShape<O>> {
    const { signal, timeoutMs, guard, idempotencyKey: givenKey, ...fields } = request as WriteOptions;
    const writes = "idempotencyKey" in method.input.field;
    const idempotencyKey = givenKey ?? (writes && !policy.repeatable ? newIdempotencyKey() : undefined);
    const bytes = encode(method.input, { ...fields, idempotencyKey, ...(guard && { options: { guard } }) });
    try {
      const attempt = (endpoint: Endpoint, scope: Scope) => endpoint.unary(pathOf(method), bytes, scope);
      return fromBinary(method.output, await this.retry(attempt, { signal, timeoutMs }, writes, policy));
    } catch (cause) {
      const certainty = writes ? "MAY_HAVE_HAPPENED" : "DID_NOT_HAPPEN";
      const error = cause instanceof PawlError ? cause : new PawlError("UNKNOWN", String(cause), { certainty, cause });
      // The caller may have used its key in an earlier call, whose record is gone.
      const forgotten = error.code === "KEY_EXPIRED" && givenKey !== undefined;
      throw amend(error, { idempotencyKey, ...(forgotten && { certainty }) });
    }
  }

  /** Repeats `attempt` until it succeeds, is refused for good, or the call's scope ends. */
  async retry<T>(
    attempt: (endpoint: Endpoint, scope: Scope) => Promise<T>,
    options: CallOptions,
    writes = false,
    { attemptTimeoutMs = this.attemptTimeoutMs }: Policy = {},
  ): Promise<T> {
    using call = this.scope(options);
    let unknown = false;
    let last: PawlError | undefined;
    const failure = (error: PawlError, detail?: string) =>
      amend(error, { certainty: unknown && writes ? "MAY_HAVE_HAPPENED" : "DID_NOT_HAPPEN" }, detail);
    const first = this.#preferred;
    for (let failures = 0; !call.error; failures++) {
      const endpoint = this.#endpoints[(first + failures) % this.#endpoints.length] as Endpoint;
      const isLastAttempt = call.remainingMs <= attemptTimeoutMs;
      try {
        using scope = new Scope(Math.ceil(Math.min(attemptTimeoutMs, call.remainingMs)), call.signal);
        return await attempt(endpoint, scope);
      } catch (error) {
        if (!(error instanceof PawlError) || CONCLUSIVE.includes(error.code)) throw error;
        unknown ||= error.certainty !== "DID_NOT_HAPPEN";
        if (!RETRYABLE.includes(error.code)) throw failure(error);
        if (error.code === "TIMED_OUT") attemptTimeoutMs *= 1.5;
        // The end of a short deadline is no reason to drop a connection, or to hide an earlier error.
        const fault = error.code === "TIMED_OUT" && isLastAttempt ? undefined : error;
        last = fault ?? last;
        this.failOver(endpoint, fault);
      }
      await backOff(failures);
    }
    throw failure(call.error, last && `${call.error.detail}; the last error was ${last.message}`);
  }

  /** Makes later calls begin with another node. */
  failOver(endpoint: Endpoint, error: unknown): void {
    if (hasCode(error, "UNREACHABLE", "TIMED_OUT")) endpoint.disconnect();
    if (this.#endpoints[this.#preferred] === endpoint) this.#preferred = (this.#preferred + 1) % this.#endpoints.length;
  }

  close(): void {
    this.#closed.abort(new Error("the client is closed"));
    for (const endpoint of this.#endpoints) endpoint.disconnect();
  }
}

/** Tests whether another attempt can succeed after `error`. */
export function isRetryable(error: unknown): boolean {
  return hasCode(error, ...RETRYABLE);
}
