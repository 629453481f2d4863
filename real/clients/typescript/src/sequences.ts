import { BlockAllocator, type AllocatorOptions } from "./allocator.js";
import { required, type Int64 } from "./input.js";
import type { Options } from "./options.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Sequencer;

/** Gap-free sequences. */
export class Sequences {
  constructor(private readonly transport: Transport) {}

  /** Creates a sequence. Succeeds without a change if it exists with the same parameters. */
  create(name: string, options?: Options<wire.CreateRequest, "name">): Promise<wire.CreateReply> {
    return this.transport.call(method.create, { ...options, name });
  }

  /** Allocates the next value. */
  async next(name: string, options?: Options<wire.NextRequest, "name">): Promise<bigint> {
    return (await this.transport.call(method.next, { ...options, name })).value;
  }

  /** Allocates `count` consecutive values. */
  reserve(
    name: string, count: Int64, options?: Options<wire.ReserveRequest, "name" | "count">,
  ): Promise<wire.ReserveReply> {
    return this.transport.call(method.reserve, { ...options, name, count });
  }

  /** Reads a sequence, or fails with `NOT_FOUND`. */
  async get(name: string, options?: Options<wire.GetRequest, "name">): Promise<wire.Sequence> {
    return required((await this.transport.call(method.get, { ...options, name })).sequence);
  }

  /** Changes a sequence's parameters, or restarts it. */
  async alter(name: string, options: Options<wire.AlterRequest, "name">): Promise<wire.Sequence> {
    return required((await this.transport.call(method.alter, { ...options, name })).sequence);
  }

  /** Deletes a sequence, or fails with `NOT_FOUND`. */
  delete(name: string, options?: Options<wire.DeleteRequest, "name">): Promise<wire.DeleteReply> {
    return this.transport.call(method.delete, { ...options, name });
  }

  /** Lists sequences by name. `pageSize` and `timeoutMs` apply to each request. */
  async *list(options: Options<wire.ListRequest, "limit"> & { pageSize?: number } = {}): AsyncGenerator<wire.Sequence> {
    const { pageSize, ...request } = options;
    for (;;) {
      const page = await this.transport.call(method.list, { ...request, limit: pageSize });
      yield* page.sequences;
      if (!page.more) return;
      request.after = required(page.sequences.at(-1)).name;
    }
  }

  /** Returns an allocator that reserves blocks of this sequence and hands out their values locally. */
  allocator(name: string, options: AllocatorOptions = {}): BlockAllocator {
    return new BlockAllocator(this.transport, name, options);
  }
}
