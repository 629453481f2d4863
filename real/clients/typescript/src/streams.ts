import type { Bytes, Int64 } from "./input.js";
import type { Options } from "./options.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Store;

/** Selects a partition and the first offset. `limit` and `timeoutMs` apply to each request. */
export type ReadOptions = Options<wire.ReadStreamRequest, "stream" | "waitMs">;

/** Partitioned streams. */
export class Streams {
  constructor(private readonly transport: Transport) {}

  /** Creates a stream. Returns false if an equal one exists. */
  async create(stream: string, options?: Options<wire.CreateStreamRequest, "stream">): Promise<boolean> {
    return (await this.transport.call(method.createStream, { ...options, stream })).created;
  }

  /** Deletes a stream. Returns false if there is none. */
  async delete(stream: string, options?: Options<wire.DeleteStreamRequest, "stream">): Promise<boolean> {
    return (await this.transport.call(method.deleteStream, { ...options, stream })).deleted;
  }

  /** Lists one page of streams. */
  list(options: Options<wire.ListStreamsRequest> = {}): Promise<wire.ListStreamsReply> {
    return this.transport.call(method.listStreams, options);
  }

  /** Reads the settings and offsets of a stream. */
  describe(stream: string, options?: Options<wire.DescribeStreamRequest, "stream">): Promise<wire.DescribeStreamReply> {
    return this.transport.call(method.describeStream, { ...options, stream });
  }

  /** Appends a batch to one partition, exactly once. */
  append(
    stream: string, values: readonly Bytes[],
    options?: Options<wire.AppendStreamRequest, "stream" | "values" | "batch" | "partitionCount">,
  ): Promise<wire.AppendStreamReply> {
    return this.transport.call(method.appendStream, { ...options, stream, values });
  }

  /** Reads one page of a partition, without waiting. */
  read(stream: string, options?: ReadOptions): Promise<wire.ReadStreamReply> {
    return this.transport.call(method.readStream, { ...options, stream });
  }

  /** Yields the records of a partition, and waits for new ones. */
  async *follow(stream: string, options?: ReadOptions): AsyncGenerator<wire.StreamRecord> {
    for (let offset = options?.offset; ;) {
      // The shortest wait is one long poll, which fits into an attempt.
      const page = await this.transport.call(method.readStream, { ...options, stream, offset, waitMs: 1 });
      yield* page.records;
      offset = page.nextOffset;
    }
  }

  /** Stores the next offset that a consumer will read. */
  commit(
    stream: string, consumer: string, offset: Int64,
    options?: Options<wire.CommitOffsetRequest, "stream" | "consumer" | "offset">,
  ): Promise<wire.PartitionState> {
    return this.transport.call(method.commitOffset, { ...options, stream, consumer, offset });
  }

  /** Deletes the batches that lie entirely before an offset. */
  trim(
    stream: string, offset: Int64, options?: Options<wire.TrimStreamRequest, "stream" | "offset">,
  ): Promise<wire.PartitionState> {
    return this.transport.call(method.trimStream, { ...options, stream, offset });
  }
}
