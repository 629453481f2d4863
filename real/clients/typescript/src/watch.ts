import { fromBinary } from "@bufbuild/protobuf";
import type { ClientReadableStream, ServiceError } from "@grpc/grpc-js";
import { Backoff } from "./backoff.js";
import type { Endpoint } from "./endpoint.js";
import { checkArgument, fromStatus, PawlError } from "./errors.js";
import { encode } from "./input.js";
import type { Fields, Options } from "./options.js";
import { Scope } from "./scope.js";
import { isRetryable, pathOf, type Transport } from "./transport.js";
import * as wire from "./wire.js";

const method = wire.Store.method.watch;

/** An idle watch receives a response this often. */
const PROGRESS_INTERVAL_MS = 5_000;

/** The responses from one node. */
class Stream {
  readonly #responses: AsyncIterator<Buffer, undefined>;

  constructor(readonly endpoint: Endpoint, readonly call: ClientReadableStream<Buffer>) {
    this.#responses = call[Symbol.asyncIterator]();
  }

  async read(scope: Scope): Promise<wire.WatchReply> {
    const next = this.#responses.next().catch((failure: unknown) => {
      throw fromStatus(failure as ServiceError);
    });
    const { value } = await scope.race(next, () => this.call.cancel());
    if (!value) throw new PawlError("UNREACHABLE", "the node ended the watch");
    return fromBinary(method.output, value);
  }
}

/**
 * The changes of some keys, for one `for await` loop. It resumes on another node for as long as it is open, and throws
 * `COMPACTED` if its position has left the history.
 */
export class Watch implements AsyncIterable<wire.Event>, Disposable {
  #stream: Stream | undefined;
  #cursor: string;
  #credentialsVersion = 0;
  #closed = false;
  #iterated = false;

  private constructor(
    private readonly transport: Transport,
    private readonly request: Fields<wire.WatchRequest>,
    private readonly lifetime: Scope,
  ) {
    this.#cursor = request.cursor ?? "";
    lifetime.signal.addEventListener("abort", () => this.#stream?.call.cancel());
  }

  /** Use `Keys.watch`. */
  static async start(transport: Transport, options: Options<wire.WatchRequest>): Promise<Watch> {
    const { signal, timeoutMs, ...request } = options;
    // A node takes an empty key for none, and would report the whole space.
    const selectsNothing = [request.key, request.prefix, request.start, request.end].every((it) => !it?.length);
    checkArgument(request.key === undefined || !selectsNothing, "the key is empty; omit it to watch all keys");
    const watch = new Watch(transport, request, transport.scope({ signal, timeoutMs: Infinity }));
    try {
      await watch.#connect(timeoutMs);
      return watch;
    } catch (error) {
      watch.close();
      throw error;
    }
  }

  /** The position after the last batch that was delivered completely. A new watch can resume from it. */
  get cursor(): string {
    return this.#cursor;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<wire.Event> {
    for await (const { events, cursor } of this.#responses()) {
      for (const event of events) {
        if (this.#closed) return;
        this.lifetime.signal.throwIfAborted();
        if (event === events.at(-1)) this.#cursor = cursor;
        yield event;
      }
    }
  }

  /** Yields the events in batches, each with the cursor that resumes exactly after it. */
  async *batches(): AsyncGenerator<wire.WatchReply> {
    for await (const response of this.#responses()) {
      this.#cursor = response.cursor;
      yield response;
    }
  }

  /** Ends the watch and its loop. Leaving the loop does the same. */
  close(): void {
    this.#closed = true;
    this.lifetime.cancel();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async *#responses(): AsyncGenerator<wire.WatchReply> {
    checkArgument(!this.#iterated, "a watch can be iterated only once");
    this.#iterated = true;
    try {
      for (;;) {
        const response = await this.#read();
        if (response.events.length > 0) yield response;
        else this.#cursor = response.cursor;
      }
    } catch (error) {
      if (!this.#closed) throw error;
    } finally {
      this.close();
    }
  }

  async #read(): Promise<wire.WatchReply> {
    const { nodes } = this.transport;
    for (const backoff = new Backoff(); ;) {
      this.lifetime.signal.throwIfAborted();
      const stream = this.#stream ?? (await this.#connect(Infinity));
      try {
        using scope = new Scope(PROGRESS_INTERVAL_MS + this.transport.attemptTimeoutMs, this.lifetime.signal);
        return await stream.read(scope);
      } catch (error) {
        if (!(error instanceof PawlError)) throw error;
        nodes.record(stream.endpoint, error);
        if (!isRetryable(error) && !nodes.hasNewCredentials(error, this.#credentialsVersion)) throw error;
        nodes.leave(stream.endpoint);
        this.#stream = undefined;
      }
      await this.lifetime.sleep(backoff.nextMs());
    }
  }

  async #connect(timeoutMs: number | undefined): Promise<Stream> {
    const request = encode(method.input, { ...this.request, cursor: this.#cursor });
    using call = this.transport.scope({ timeoutMs, signal: this.lifetime.signal });
    return await this.transport.retry(async (endpoint, scope) => {
      this.#credentialsVersion = this.transport.nodes.credentials.version;
      const stream = new Stream(endpoint, await endpoint.stream(pathOf(method), request, scope));
      this.#stream = stream;
      this.#cursor = (await stream.read(scope)).cursor;
      return stream;
    }, call);
  }
}
