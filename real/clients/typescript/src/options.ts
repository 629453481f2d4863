import type { ChannelOptions } from "@grpc/grpc-js";
import type { Bytes, Input, Int64 } from "./input.js";
import type { ConnectionState, Logger } from "./state.js";

/** Settings of a `PawlClient`. */
export interface ClientOptions {
  /** The gRPC addresses of any nodes, as `host:port`. */
  endpoints: readonly string[];
  /** Tries the endpoints in the given order. By default, each client shuffles them. */
  orderedEndpoints?: boolean;
  /**
   * Enables TLS. Give PEM text, or the paths of files, which are read again after a failure. Without a CA, the roots of
   * Node.js are trusted.
   */
  tls?: { ca?: Bytes; cert?: Bytes; key?: Bytes; caFile?: string; certFile?: string; keyFile?: string };
  /** Sent with every request. A file is read again after a failure. */
  credentials?:
    | { token: string }
    | { tokenFile: string }
    | { user: string; password: string }
    | { user: string; passwordFile: string };
  /** Lets `credentials` travel without TLS to other hosts than loopback. So does `PAWL_INSECURE=1`. */
  insecure?: boolean;
  /** An HTTP proxy, as `http://host:port`. Variables such as `http_proxy` are ignored. */
  proxy?: string;
  /** Default: `util.debuglog`, which `NODE_DEBUG=pawl` turns on. */
  logger?: Logger;
  /** Called when the client connects, or loses its node. */
  onStateChange?: (state: ConnectionState) => unknown;
  /** Time limit of a call with all its retries. Default: 10 s. */
  timeoutMs?: number;
  /** How long to wait for one node before trying the next. Grows by half after each timeout of a call. Default: 2 s. */
  attemptTimeoutMs?: number;
  /** Passed to `@grpc/grpc-js`. */
  channelOptions?: ChannelOptions;
}

/** Options of every call. */
export interface CallOptions {
  /** Ends the call with `CANCELLED`. */
  signal?: AbortSignal | undefined;
  /** Overrides the client's time limit; may be `Infinity`. */
  timeoutMs?: number | undefined;
}

/** A lock and the fencing token under which it must be held. */
export interface Guard {
  lock: string;
  token: Int64;
}

/** Options of every write. */
export interface WriteOptions extends CallOptions {
  /** Default: a new UUIDv7. */
  idempotencyKey?: string | undefined;
  /** The write fails with `FENCED` unless this lock is still held. */
  guard?: Guard | undefined;
}

/** The fields of request `M`, except those that the method takes as arguments. */
export type Fields<M, Arguments extends string = never> = Omit<Input<M>, Arguments | "options" | "idempotencyKey">;

/** `Fields`, and the options of a read or a write. */
export type Options<M, Arguments extends string = never> = Fields<M, Arguments> &
  ("idempotencyKey" extends keyof M ? WriteOptions : CallOptions);
