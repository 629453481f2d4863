import { setMaxListeners } from "node:events";
import { fromBinary, type DescMessage, type DescMethod, type MessageShape } from "@bufbuild/protobuf";
import { Backoff } from "./backoff.js";
import type { Endpoint } from "./endpoint.js";
import { amend, checkArgument, hasCode, mayHaveHappened, PawlError, type ErrorCode } from "./errors.js";
import { idempotencyKeyAt, type WriteKey } from "./idempotency-key.js";
import { encode } from "./input.js";
import { LossWitness } from "./loss-witness.js";
import { Nodes } from "./nodes.js";
import type { CallOptions, ClientOptions, Options, WriteOptions } from "./options.js";
import { replayedSequences } from "./replay.js";
import { Scope } from "./scope.js";
import type { Logger } from "./state.js";
import * as wire from "./wire.js";

/** A unary method of a generated service. */
export type Method<I extends DescMessage, O extends DescMessage> =
  Omit<DescMethod, "input" | "output" | "methodKind"> & { methodKind: "unary"; input: I; output: O };

interface Policy {
  attemptTimeoutMs?: number;
  /** The write can be applied twice without harm, so it gets no idempotency key. */
  repeatable?: boolean;
  /** A key that several calls share. */
  key?: WriteKey;
  /** Closing the client does not end the call. */
  outlastsClient?: boolean;
}

const RETRYABLE: ErrorCode[] =
  ["NOT_LEADER", "SHUTTING_DOWN", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT", "UNREACHABLE"];

/** Results of the state machine. They hold for all attempts with the same key; other refusals for one attempt. */
const CONCLUSIVE: ErrorCode[] = [
  "NOT_FOUND", "ALREADY_EXISTS", "EXHAUSTED", "CONFLICT", "LOCK_HELD", "FENCED", "ALREADY_DONE", "COMPACTED",
  "FUTURE_REVISION", "WRONG_TYPE",
];

/** A UUIDv7 gets these only for its date. */
const MISDATED: ErrorCode[] = ["KEY_FROM_FUTURE", "KEY_EXPIRED", "KEYS_FULL"];

const CLOCK_SCRIPT = "local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)";

/** Separates the attempts of a leader loop or a mirror after a failure. */
export const RESTART_PAUSE_MS = 500;

export function pathOf(method: Pick<DescMethod, "parent" | "name">): string {
  return `/${method.parent.typeName}/${method.name}`;
}

/** Retries calls over a list of endpoints. */
export class Transport {
  readonly attemptTimeoutMs: number;
  readonly nodes: Nodes;
  readonly logger: Logger;
  readonly #timeoutMs: number;
  readonly #closed = new AbortController();
  /** The cluster's wall clock minus ours. */
  #clockOffsetMs = 0;

  constructor(options: ClientOptions) {
    this.nodes = new Nodes(options);
    this.logger = this.nodes.reporter.logger;
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.attemptTimeoutMs = options.attemptTimeoutMs ?? 2_000;
    checkArgument(this.#timeoutMs > 0 && this.attemptTimeoutMs > 0, "timeouts must be positive");
    setMaxListeners(0, this.#closed.signal);
  }

  /** Returns the application's key, or a new one. */
  key(given?: string): WriteKey {
    const value = given ?? idempotencyKeyAt(Date.now() + this.#clockOffsetMs);
    return { value, isGenerated: given === undefined, mayHaveHappened: false };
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
    const needsKey = givenKey !== undefined || (writes && !policy.repeatable);
    const key = policy.key ?? (needsKey ? this.key(givenKey) : undefined);
    const encoded = () =>
      encode(method.input, { ...fields, idempotencyKey: key?.value, ...(guard && { options: { guard } }) });
    let bytes = encoded();
    const closed = policy.outlastsClient ? undefined : this.#closed.signal;
    using call = new Scope(timeoutMs ?? this.#timeoutMs, signal, closed);
    const attempt = (endpoint: Endpoint, scope: Scope) => endpoint.unary(pathOf(method), bytes, scope);
    try {
      const response = await this.retry(attempt, call, writes, policy).catch(async (error: unknown) => {
        if (key && mayHaveHappened(error)) key.mayHaveHappened = true;
        if (!key?.isGenerated || !hasCode(error, ...MISDATED) || !(await this.#replace(key, call))) throw error;
        bytes = encoded();
        return this.retry(attempt, call, writes, policy);
      });
      const reply = fromBinary(method.output, response);
      for (const name of replayedSequences(reply, () => fromBinary(method.input, bytes))) {
        this.logger.warn(`replayed numbers of a deleted or altered sequence name=${JSON.stringify(name)}`);
      }
      return reply;
    } catch (cause) {
      const certainty = writes ? "MAY_HAVE_HAPPENED" : "DID_NOT_HAPPEN";
      const error = cause instanceof PawlError ? cause : new PawlError("UNKNOWN", String(cause), { certainty, cause });
      if (key && mayHaveHappened(error)) key.mayHaveHappened = true;
      if (guard) LossWitness.noteFailure(guard, error);
      // The caller may have used its key in an earlier call, whose record is gone.
      const forgotten = error.code === "KEY_EXPIRED" && (!key?.isGenerated || key.mayHaveHappened);
      throw amend(error, { idempotencyKey: key?.value, ...(forgotten && { certainty }) });
    } finally {
      if (policy.outlastsClient && this.#closed.signal.aborted) this.nodes.disconnect();
    }
  }

  /** Repeats `attempt` until it succeeds, is refused for good, or `call` ends. */
  async retry<T>(
    attempt: (endpoint: Endpoint, scope: Scope) => Promise<T>,
    call: Scope,
    writes = false,
    { attemptTimeoutMs = this.attemptTimeoutMs }: Policy = {},
  ): Promise<T> {
    const { nodes } = this;
    const backoff = new Backoff();
    let unknown = false;
    let last: PawlError | undefined;
    const failure = (error: PawlError, detail?: string) =>
      amend(error, { certainty: unknown && writes ? "MAY_HAVE_HAPPENED" : "DID_NOT_HAPPEN" }, detail);
    for (let endpoint; (endpoint = await nodes.pick(call));) {
      const isLastAttempt = call.remainingMs <= attemptTimeoutMs;
      const { version } = nodes.credentials;
      try {
        using scope = new Scope(Math.ceil(Math.min(attemptTimeoutMs, call.remainingMs)), call.signal);
        const result = await attempt(endpoint, scope);
        nodes.record(endpoint);
        return result;
      } catch (error) {
        if (!(error instanceof PawlError)) throw error;
        // The end of a short deadline is no reason to drop a connection, or to hide an earlier error.
        if (error.code !== "TIMED_OUT" || !(isLastAttempt || call.error)) nodes.record(endpoint, (last = error));
        if (CONCLUSIVE.includes(error.code)) throw error;
        unknown ||= error.certainty !== "DID_NOT_HAPPEN";
        if (nodes.hasNewCredentials(error, version)) continue;
        if (!RETRYABLE.includes(error.code)) throw failure(error);
        if (error.code === "TIMED_OUT") attemptTimeoutMs *= 1.5;
        nodes.leave(endpoint);
        // `nodes` paces the attempts that get no connection.
        if (error.code !== "UNREACHABLE" || mayHaveHappened(error)) await call.sleep(backoff.nextMs());
      }
    }
    const ended = call.error as PawlError;
    last ??= nodes.failure;
    throw failure(ended, last && `${ended.detail}; the last error was ${last.message}`);
  }

  /** Tests whether waiting can cure an error. Credentials that have worked may be in the middle of a change. */
  mayRecover(error: unknown): boolean {
    return isRetryable(error) || (hasCode(error, "UNAUTHENTICATED") && this.nodes.hasSucceeded);
  }

  close(): void {
    this.#closed.abort(new Error("the client is closed"));
    this.nodes.disconnect();
  }

  /** Adopts the cluster's clock. A new key is safe only if the old one cannot have taken effect. */
  async #replace(key: WriteKey, { signal }: Scope): Promise<boolean> {
    const request = { source: CLOCK_SCRIPT, signal, timeoutMs: Infinity };
    const response = await this.call(wire.Scripts.method.run, request, { repeatable: true }).catch(() => undefined);
    if (response?.value?.kind.case !== "integer") return false;
    this.#clockOffsetMs = Number(response.value.kind.value) - Date.now();
    this.logger.warn(`using the cluster's clock for idempotency keys offset_ms=${this.#clockOffsetMs}`);
    if (!key.mayHaveHappened) key.value = this.key().value;
    return !key.mayHaveHappened;
  }
}

/** Tests whether another attempt can succeed after `error`. */
export function isRetryable(error: unknown): boolean {
  return hasCode(error, ...RETRYABLE);
}
