import { isIP, type Socket } from "node:net";
import { checkServerIdentity } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import type { Credentials, Pem } from "./credentials.js";
import { amend, checkArgument, fromStatus, PawlError } from "./errors.js";
import { hostOf, type Node } from "./host-name.js";
import type { LatestMark } from "./mark.js";
import type { ClientOptions } from "./options.js";
import type { Scope } from "./scope.js";

const { IDLE, CONNECTING, READY, SHUTDOWN } = grpc.connectivityState;
const unchanged = (bytes: Buffer) => bytes;

/** gRPC always sends a TLS server name, and Node.js objects to an IP address there. The address is still verified. */
const NO_SERVER_NAME = "pawl.invalid";

export function checkAddress(address: string): void {
  const port = Number(/^(?:[\w.-]+|\[[\w:.%]+\]):(\d+)$/.exec(address)?.[1]);
  checkArgument(port > 0 && port < 65536, `endpoint "${address}" is not host:port`);
}

export function parseProxy(proxy: string): URL {
  checkArgument(proxy.startsWith("http://") && URL.canParse(proxy), "the proxy must be http://host:port");
  return new URL(proxy);
}

function channelCredentials(host: string, pem: Pem | undefined): grpc.ChannelCredentials {
  if (!pem) return grpc.credentials.createInsecure();
  return grpc.credentials.createSsl(pem.ca, pem.key, pem.cert, {
    checkServerIdentity: (name, certificate) => checkServerIdentity(name === NO_SERVER_NAME ? host : name, certificate),
  });
}

/**
 * When a channel closes, grpc-js does not end its unfinished TLS handshakes, so their sockets are kept in
 * `handshakes`. It would also repeat a failed connection afterwards. Only an internal method gives access to both.
 */
function closable(credentials: grpc.ChannelCredentials, handshakes: Set<Socket>): grpc.ChannelCredentials {
  if (typeof credentials._createSecureConnector !== "function") {
    throw new Error("this version of @grpc/grpc-js lacks _createSecureConnector, which pawl needs; install 1.13");
  }
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...settings) => {
    const connector = createConnector(...settings);
    const connect = connector.connect.bind(connector);
    const destroy = connector.destroy.bind(connector);
    connector.connect = (socket) => {
      handshakes.add(socket);
      return connect(socket).finally(() => handshakes.delete(socket));
    };
    connector.destroy = () => {
      connector.waitForReady = () => Promise.reject(new Error("the channel is closed"));
      destroy();
    };
    return connector;
  };
  return credentials;
}

/** The options that gRPC itself derives from `http_proxy`. */
function tunnelOptions(address: string, { username, password }: URL): grpc.ChannelOptions {
  return {
    "grpc.default_authority": address,
    "grpc.http_connect_target": `dns:${address}`,
    ...(username && { "grpc.http_connect_creds": decodeURIComponent(`${username}:${password}`) }),
  };
}

/** One connection to a node. It makes single attempts, and is replaced after a failure. */
export class Endpoint {
  readonly #handshakes = new Set<Socket>();
  #client: grpc.Client | undefined;

  constructor(
    readonly node: Node, private readonly credentials: Credentials, private readonly mark: LatestMark,
    proxy: URL | undefined, options: ClientOptions,
  ) {
    const { address } = node;
    const host = hostOf(address);
    const target = proxy ? `${proxy.hostname}:${proxy.port || 80}` : node.target;
    const security = closable(channelCredentials(host, credentials.pem), this.#handshakes);
    this.#client = new grpc.Client(`dns:${target}`, security, {
      "grpc.enable_channelz": 0,
      "grpc.enable_http_proxy": 0,
      "grpc.max_receive_message_length": -1,
      "grpc.service_config_disable_resolution": 1,
      "grpc.use_local_subchannel_pool": 1,
      ...(options.tls && isIP(host) !== 0 && { "grpc.ssl_target_name_override": NO_SERVER_NAME }),
      ...(node.target !== address && { "grpc.default_authority": address }),
      ...(node.target !== address && options.tls && { "grpc.ssl_target_name_override": host }),
      ...(proxy && tunnelOptions(address, proxy)),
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
    const stream = client.makeServerStreamRequest(path, unchanged, unchanged, request, this.#metadata());
    stream.on("metadata", (headers: grpc.Metadata) => this.mark.observe(headers));
    return stream;
  }

  /** Calls in flight continue. */
  close(): void {
    this.#client?.close();
    this.#client = undefined;
    // A frozen node would otherwise keep the process from exiting.
    for (const socket of this.#handshakes) socket.destroy();
  }

  #metadata(): grpc.Metadata {
    const metadata = new grpc.Metadata();
    if (this.credentials.authorization) metadata.set("authorization", this.credentials.authorization);
    this.mark.addTo(metadata);
    return metadata;
  }

  /** Connects before a request is sent, so that a failure to connect is known to have had no effect. */
  async #connect(scope: Scope): Promise<grpc.Client> {
    const client = this.#client;
    if (!client) throw new PawlError("UNREACHABLE", "the connection failed");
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
      throw new PawlError("UNREACHABLE", `${this.node.target}: ${(error as PawlError).detail}`);
    }
  }

  async #send(client: grpc.Client, path: string, request: Buffer, scope: Scope): Promise<Buffer> {
    if (scope.error) throw scope.error;
    if (client !== this.#client) throw new PawlError("UNREACHABLE", "the connection failed");
    const options = { deadline: Date.now() + Math.ceil(scope.remainingMs) };
    let call: grpc.ClientUnaryCall;
    const response = new Promise<Buffer | PawlError>((resolve) => {
      call = client.makeUnaryRequest(path, unchanged, unchanged, request, this.#metadata(), options,
        (failure, bytes) => {
          if (failure) this.mark.observe(failure.metadata);
          resolve(failure ? fromStatus(failure) : (bytes as Buffer));
        });
      call.on("metadata", (headers: grpc.Metadata) => this.mark.observe(headers));
    });
    const result = await scope.race(response, () => call.cancel()).catch((error: unknown) => {
      throw error instanceof PawlError ? amend(error, { certainty: "MAY_HAVE_HAPPENED" }) : error;
    });
    if (result instanceof PawlError) throw result;
    return result;
  }
}
