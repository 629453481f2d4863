import { hasCode, PawlError } from "./errors.js";
import { text, type Bytes } from "./input.js";
import type { Keys } from "./keys.js";
import type { CallOptions } from "./options.js";
import type { Scope } from "./scope.js";
import { RESTART_PAUSE_MS, type Transport } from "./transport.js";
import type * as wire from "./wire.js";

/** Selects the keys of a mirror. `signal` ends it, and `timeoutMs` applies to each request. */
export interface MirrorOptions extends CallOptions {
  prefix?: Bytes;
  space?: string;
}

/** A key that has changed. A deleted one has no entry. */
export interface MirrorChange {
  key: Uint8Array;
  entry?: wire.KeyValue;
}

/** One state of a mirror. Only readers refer to those before the latest. */
interface Version {
  next?: { changes: MirrorChange[]; version: Version };
}

/** Unlike UTF-8, this gives different binary keys different strings. */
const idOf = (key: Bytes) => Buffer.from(key).toString("latin1");

/**
 * A local copy of the keys under a prefix. It follows a watch, and lists the keys again if the watch has left the
 * history. In an outage it keeps its last content. Once it has ended, reading it throws the cause.
 */
export class Mirror implements Disposable {
  #entries = new Map<string, wire.KeyValue>();
  #error: Error | undefined;
  #announceChange = (): void => undefined;
  #changed = Promise.resolve();
  #version: Version = {};

  private constructor(
    private readonly keys: Keys,
    private readonly transport: Transport,
    private readonly request: MirrorOptions,
    private readonly lifetime: Scope,
  ) {}

  /** Use `Keys.mirror`. */
  static async start(keys: Keys, transport: Transport, options: MirrorOptions): Promise<Mirror> {
    const lifetime = transport.scope({ signal: options.signal, timeoutMs: Infinity });
    const mirror = new Mirror(keys, transport, { ...options, signal: lifetime.signal }, lifetime);
    try {
      mirror.#keepCurrent(await mirror.#list()).catch((error: unknown) => mirror.#end(error as Error));
      return mirror;
    } catch (error) {
      mirror.close();
      throw error;
    }
  }

  /** Reads a key from memory; `undefined` if it does not exist. */
  get(key: Bytes): wire.KeyValue | undefined {
    if (this.#error) throw this.#error;
    return this.#entries.get(idOf(key));
  }

  /** Returns all entries, in no particular order. */
  snapshot(): wire.KeyValue[] {
    if (this.#error) throw this.#error;
    return [...this.#entries.values()];
  }

  /** Yields a snapshot at once, and another after each change. A slow reader skips to the latest. */
  async *snapshots(): AsyncGenerator<wire.KeyValue[]> {
    for (;;) {
      const changed = this.#changed;
      yield this.snapshot();
      await changed;
    }
  }

  /** Yields all entries at once, and then the keys that have changed. A slow reader gets several changes together. */
  async *changes(): AsyncGenerator<MirrorChange[]> {
    let seen = this.#version;
    yield this.snapshot().map((entry) => ({ key: entry.key, entry }));
    for (;;) {
      if (!seen.next && !this.#error) await this.#changed;
      if (this.#error) throw this.#error;
      const latest = new Map<string, MirrorChange>();
      for (; seen.next; seen = seen.next.version) {
        for (const change of seen.next.changes) latest.set(idOf(change.key), change);
      }
      if (latest.size > 0) yield [...latest.values()];
    }
  }

  /** Ends the mirror with `CANCELLED`. */
  close(): void {
    this.#end(new PawlError("CANCELLED", "the mirror is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #keepCurrent(firstRevision: bigint): Promise<never> {
    for (let revision: bigint | undefined = firstRevision; ; revision = undefined) {
      try {
        await this.#follow(revision ?? (await this.#list()));
      } catch (error) {
        if (!hasCode(error, "COMPACTED", "FUTURE_REVISION") && !this.transport.mayRecover(error)) throw error;
        const prefix = JSON.stringify(text(Buffer.from(this.request.prefix ?? "")));
        this.transport.logger.warn(`mirror interrupted prefix=${prefix} error=${JSON.stringify(String(error))}`);
      }
      await this.lifetime.sleep(RESTART_PAUSE_MS);
      this.lifetime.signal.throwIfAborted();
    }
  }

  /** Replaces the whole content, because deletions may have been missed. */
  async #list(): Promise<bigint> {
    const entries = new Map<string, wire.KeyValue>();
    let revision = 0n;
    for await (const page of this.keys.scanPages(this.request)) {
      revision ||= page.revision;
      for (const entry of page.entries) entries.set(idOf(entry.key), entry);
    }
    const changes: MirrorChange[] = [];
    for (const [id, { key }] of this.#entries) if (!entries.has(id)) changes.push({ key });
    for (const [id, entry] of entries) {
      const before = this.#entries.get(id);
      // In another cluster, the same revision can have another value.
      const isSame = before?.revision === entry.revision && Buffer.compare(before.value, entry.value) === 0;
      if (!isSame) changes.push({ key: entry.key, entry });
    }
    this.#entries = entries;
    this.#noteChange(changes);
    return revision;
  }

  async #follow(revision: bigint): Promise<void> {
    using watch = await this.keys.watch({ ...this.request, fromRevision: revision + 1n });
    for await (const { events } of watch.batches()) {
      const changes: MirrorChange[] = [];
      for (const { entry, deleted } of events) {
        if (!entry) continue;
        if (deleted) this.#entries.delete(idOf(entry.key));
        else this.#entries.set(idOf(entry.key), entry);
        changes.push(deleted ? { key: entry.key } : { key: entry.key, entry });
      }
      this.#noteChange(changes);
    }
  }

  #end(error: Error): void {
    this.#error ??= error;
    this.lifetime.cancel();
    this.#noteChange([]);
  }

  #noteChange(changes: MirrorChange[]): void {
    if (changes.length > 0) {
      this.#version.next = { changes, version: {} };
      this.#version = this.#version.next.version;
    }
    this.#announceChange();
    this.#changed = new Promise((resolve) => (this.#announceChange = resolve));
  }
}
