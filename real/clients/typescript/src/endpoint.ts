import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { amend, checkArgument, fromStatus, PawlError } from "./errors.js";
import type { Bytes } from "./input.js";
import type { ClientOptions } from "./options.js";
import type { Scope } from "./scope.js";

const { IDLE, CONNECTING, READY, SHUTDOWN } = grpc.connectivityState;
const unchanged = (bytes: Buffer) => bytes;

/** gRPC always sends a TLS server name, and Node.js objects to an IP address there. The address is still verified. */
const NO_SERVER_NAME = "pawl.invalid";

function channelCredentials(host: string, { tls }: ClientOptions): grpc.ChannelCredentials {
  if (!tls) return grpc.credentials.createInsecure();
  const pem = (content?: Bytes) => {
    if (content === undefined) return null;
    const buffer = Buffer.from(content);
    checkArgument(buffer.includes("-----BEGIN "), "tls takes the content of PEM files, not their paths");
    return buffer;
  };
  checkArgument(!tls.cert === !tls.key, "tls.cert and tls.key must be set together");
  return grpc.credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert), {
    checkServerIdentity: (name, certificate) => checkServerIdentity(name === NO_SERVER_NAME ? host : name, certificate),
  });
}

function loginMetadata({ credentials }: ClientOptions): grpc.Metadata {
  const metadata = new grpc.Metadata();
  if (credentials && "token" in credentials) {
    const token = credentials.token.trim();
    checkArgument(/^[ -~]+$/.test(token), "the token must be printable ASCII");
    metadata.set("authorization", `Bearer ${token}`);
  } else if (credentials) {
    const login = Buffer.from(`${credentials.user}:${credentials.password}`);
    metadata.set("authorization", `Basic ${login.toString("base64")}`);
  }
  return metadata;
}

/** The connection to one node. It makes single attempts. */
export class Endpoint {
  readonly #metadata: grpc.Metadata;
  readonly #open: () => grpc.Client;
  #client: grpc.Client | undefined;

  constructor(readonly address: string, options: ClientOptions) {
    const port = Number(/^(?:[\w.-]+|\[[\w:.%]+\]):(\d+)$/.exec(address)?.[1]);
    checkArgument(port > 0 && port < 65536, `endpoint "${address}" is not host:port`);
    const host = address.replace(/^\[|\]?:\d+$/g, "");
    const credentials = channelCredentials(host, options);
    this.#metadata = loginMetadata(options);
    this.#open = () => new grpc.Client(`dns:${address}`, credentials, {
      "grpc.enable_channelz": 0,
      "grpc.max_receive_message_length": -1,
      "grpc.service_config_disable_resolution": 1,
      "grpc.use_local_subchannel_pool": 1,
      ...(options.tls && isIP(host) !== 0 && { "grpc.ssl_target_name_override": NO_SERVER_NAME }),
      ...options.channelOptions,
      "grpc.enable_retries": 0,
    });
  }

  async unary(path: string, request: Buffer, scope: Scope): Promise<Buffer> {
    return this.#send(await this.#connect(scope), path, request, scope);
  }

  /** Opens a response stream. `scope` limits only the time to connect. */
  async stream(path: string, request: Buffer, scope: Scope): Promise<grpc.ClientReadableStream<Buffer>> {
    const client = await this.#connect(scope);
    if (client !== this.#client) throw new PawlError("UNREACHABLE", "the connection failed");
    return client.makeServerStreamRequest(path, unchanged, unchanged, request, this.#metadata.clone());
  }

  /** Makes the next attempt open a connection, without gRPC's reconnect delay. Calls in flight continue. */
  disconnect(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  /** Connects before a request is sent, so that a failure to connect is known to have had no effect. */
  async #connect(scope: Scope): Promise<grpc.Client> {
    const client = (this.#client ??= this.#open());
    const channel = client.getChannel();
    const currentState = () => (client === this.#client ? channel.getConnectivityState(true) : SHUTDOWN);
    let state;
    for (state = currentState(); state === IDLE || state === CONNECTING; state = currentState()) {
      const seen = channel.getConnectivityState(false);
      await scope.race(new Promise((resolve) => channel.watchConnectivityState(seen, Infinity, resolve)));
    }
    if (state === READY) return client;
    try {
      // Only a call reveals why the connection failed, such as a rejected certificate.
      await this.#send(client, "/grpc.health.v1.Health/Check", Buffer.alloc(0), scope);
      return client;
    } catch (error) {
      throw new PawlError("UNREACHABLE", `${this.address}: ${(error as PawlError).detail}`);
    }
  }

  async #send(client: grpc.Client, path: string, request: Buffer, scope: Scope): Promise<Buffer> {
    if (scope.error) throw scope.error;
    if (client !== this.#client) throw new PawlError("UNREACHABLE", "the connection failed");
    const options = { deadline: Date.now() + Math.ceil(scope.remainingMs) };
    let call: grpc.ClientUnaryCall;
    const response = new Promise<Buffer | PawlError>((resolve) => {
      call = client.makeUnaryRequest(path, unchanged, unchanged, request, this.#metadata.clone(), options,
        (failure, bytes) => resolve(failure ? fromStatus(failure) : (bytes as Buffer)));
    });
    const result = await scope.race(response, () => call.cancel()).catch((error: unknown) => {
      throw error instanceof PawlError ? amend(error, { certainty: "MAY_HAVE_HAPPENED" }) : error;
    });
    if (result instanceof PawlError) throw result;
    return result;
  }
}
