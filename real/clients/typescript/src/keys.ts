import { checkExact, type Bytes, type Int64 } from "./input.js";
import { Mirror, type MirrorOptions } from "./mirror.js";
import type { Options } from "./options.js";
import type { Transport } from "./transport.js";
import { Watch } from "./watch.js";
import * as wire from "./wire.js";

const { method } = wire.Store;

/** The key/value store. A write whose `if` option does not hold returns `applied: false`. */
export class Keys {
  constructor(private readonly transport: Transport) {}

  /** Reads a key; `undefined` if it does not exist. */
  async get(key: Bytes, options?: Options<wire.GetKeyRequest, "key">): Promise<wire.KeyValue | undefined> {
    return (await this.transport.call(method.get, { ...options, key })).entry;
  }

  /** Tests whether a key exists. */
  async exists(key: Bytes, options?: Options<wire.KeyExistsRequest, "key">): Promise<boolean> {
    return (await this.transport.call(method.exists, { ...options, key })).exists;
  }

  /** Stores a value. */
  set(key: Bytes, value: Bytes, options?: Options<wire.SetKeyRequest, "key" | "value">): Promise<wire.WriteReply> {
    return this.transport.call(method.set, { ...options, key, value });
  }

  /** Deletes a key. */
  delete(key: Bytes, options?: Options<wire.DeleteKeyRequest, "key">): Promise<wire.WriteReply> {
    return this.transport.call(method.delete, { ...options, key });
  }

  /** Changes or removes a key's time to live. */
  extend(key: Bytes, options: Options<wire.ExtendKeyRequest, "key">): Promise<wire.WriteReply> {
    return this.transport.call(method.extend, { ...options, key });
  }

  /** Adds to the integer that a key holds, and returns the sum. A missing key counts as 0. */
  async increment(
    key: Bytes, delta: Int64 = 1, options?: Options<wire.IncrementKeyRequest, "key" | "delta" | "fractional">,
  ): Promise<bigint> {
    checkExact("delta", delta);
    return BigInt((await this.transport.call(method.increment, { ...options, key, delta: String(delta) })).number);
  }

  /** Appends to a value. A missing key counts as empty. */
  append(
    key: Bytes, value: Bytes, options?: Options<wire.AppendKeyRequest, "key" | "value">,
  ): Promise<wire.WriteReply> {
    return this.transport.call(method.append, { ...options, key, value });
  }

  /** Deletes a prefix or range atomically. */
  deleteRange(options: Options<wire.DeleteRangeRequest>): Promise<wire.DeleteRangeReply> {
    return this.transport.call(method.deleteRange, options);
  }

  /** Lists a prefix or range in byte order, from one snapshot. */
  async *scan(options?: ScanOptions): AsyncGenerator<wire.KeyValue> {
    for await (const page of this.scanPages(options)) yield* page.entries;
  }

  /** Like `scan`, but yields at least one whole page. A watch from its `revision` + 1 misses no change. */
  async *scanPages({ pageSize = 1000, ...request }: ScanOptions = {}): AsyncGenerator<wire.ScanKeysReply> {
    for (;;) {
      const page = await this.transport.call(method.scan, { ...request, limit: pageSize });
      yield page;
      if (page.next.length === 0) return;
      request.start = page.next;
      if (!request.asOf) request.revision ||= page.revision;
    }
  }

  /** Watches a key, prefix or range. Resolves once the watch is established; `timeoutMs` limits only that. */
  watch(options: Options<wire.WatchRequest>): Promise<Watch> {
    return Watch.start(this.transport, options);
  }

  /** Keeps a local copy of the keys under a prefix. Resolves once they are listed. */
  mirror(options: MirrorOptions = {}): Promise<Mirror> {
    return Mirror.start(this, this.transport, options);
  }

  /** Lists the ranges of a space whose name begins with "ranged:". */
  async listRanges(space: string, options?: Options<wire.ListRangesRequest, "space">): Promise<wire.RangeInfo[]> {
    return (await this.transport.call(method.listRanges, { ...options, space })).ranges;
  }

  /** Starts a new range at the key, and optionally moves it. */
  splitRange(
    space: string,
    key: Bytes,
    options?: Options<wire.SplitRangeRequest, "space" | "key">,
  ): Promise<wire.RangeChangeReply> {
    return this.transport.call(method.splitRange, { ...options, space, key });
  }

  /** Removes the boundary at the key. */
  mergeRanges(
    space: string,
    key: Bytes,
    options?: Options<wire.MergeRangesRequest, "space" | "key">,
  ): Promise<wire.RangeChangeReply> {
    return this.transport.call(method.mergeRanges, { ...options, space, key });
  }

  /** Starts or cancels a move of the range that contains the key. */
  moveRange(
    space: string,
    key: Bytes,
    options: Options<wire.MoveRangeRequest, "space" | "key">,
  ): Promise<wire.RangeChangeReply> {
    return this.transport.call(method.moveRange, { ...options, space, key });
  }

  /** Reads the revision, history and size of a space. */
  getSpace(options: Options<wire.GetSpaceRequest> = {}): Promise<wire.SpaceReply> {
    return this.transport.call(method.getSpace, options);
  }

  /** Discards the history of a named space, or changes how it is kept. */
  compact(space: string, options: Options<wire.CompactRequest, "space">): Promise<wire.SpaceReply> {
    return this.transport.call(method.compact, { ...options, space });
  }
}

/** Selects the keys of a scan. `pageSize` and `timeoutMs` apply to each request. */
export type ScanOptions = Options<wire.ScanKeysRequest, "limit"> & { pageSize?: number };
