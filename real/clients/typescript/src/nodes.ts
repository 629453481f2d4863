import { Backoff } from "./backoff.js";
import { checkDestination, Credentials } from "./credentials.js";
import { checkAddress, Endpoint, parseProxy } from "./endpoint.js";
import { checkArgument, hasCode, isResponse, type PawlError } from "./errors.js";
import { HostName, hostOf, shuffled, type Node } from "./host-name.js";
import { LatestMark } from "./mark.js";
import type { ClientOptions } from "./options.js";
import { Scope } from "./scope.js";
import { StateReporter } from "./state.js";

/** How long a client's first calls wait for addresses. After that they connect by name. */
const FIRST_LOOKUP_MS = 200;

/** Chooses the node for all calls of a client, and paces their connections in an outage. */
export class Nodes {
  readonly credentials: Credentials;
  readonly reporter: StateReporter;
  /** The connection failure that holds calls back. */
  failure: PawlError | undefined;
  /** A node has accepted a call, and so the credentials. */
  hasSucceeded = false;
  readonly #names: readonly HostName[];
  readonly #proxy: URL | undefined;
  readonly #open = new Map<Node, Endpoint>();
  #node: Node;
  #firstLookup: Promise<unknown> | undefined;
  #mayConnect = false;
  #failures = 0;
  readonly #mark = new LatestMark();
  #backoff = new Backoff();
  #reconnectAt = 0;

  constructor(private readonly options: ClientOptions) {
    const { endpoints } = options;
    checkArgument(endpoints instanceof Array && endpoints.length > 0, "endpoints must list a node");
    endpoints.forEach(checkAddress);
    const settings = { ordered: Boolean(options.orderedEndpoints), proxied: options.proxy !== undefined };
    this.#names = (settings.ordered ? endpoints : shuffled(endpoints)).map((it) => new HostName(it, settings));
    this.#node = this.#all[0] as Node;
    this.#proxy = options.proxy === undefined ? undefined : parseProxy(options.proxy);
    for (const endpoint of endpoints) checkDestination(options, hostOf(endpoint));
    if (this.#proxy) checkDestination(options, this.#proxy.hostname);
    this.credentials = new Credentials(options);
    this.reporter = new StateReporter(options.logger, options.onStateChange);
  }

  /** Waits until an attempt may start; `undefined` if the scope ends first. */
  async pick(scope: Scope): Promise<Endpoint | undefined> {
    if (!this.#mayConnect) await scope.race((this.#firstLookup ??= this.#lookUpFirst())).catch(() => undefined);
    while (!scope.error && performance.now() < this.#reconnectAt) {
      await scope.sleep(this.#reconnectAt - performance.now());
    }
    if (scope.error) return undefined;
    if (!this.#current) {
      this.#reload();
      this.#open.set(this.#node, new Endpoint(this.#node, this.credentials, this.#mark, this.#proxy, this.options));
    }
    return this.#current;
  }

  /** Notes how an attempt ended. After a connection failure, the next attempt goes to another node. */
  record(endpoint: Endpoint, error?: PawlError): void {
    const isCurrent = endpoint === this.#current;
    this.hasSucceeded ||= error === undefined;
    if (error === undefined || isResponse(error)) {
      if (!isCurrent) return;
      if (this.failure) [this.failure, this.#failures, this.#backoff] = [undefined, 0, new Backoff()];
      this.reporter.report({ connected: true, endpoint: endpoint.node.address });
    } else if (hasCode(error, "UNREACHABLE", "TIMED_OUT") && this.#open.get(endpoint.node) === endpoint) {
      this.leave(endpoint);
      this.#open.delete(endpoint.node);
      endpoint.close();
      if (!isCurrent) return;
      this.failure = error;
      if (++this.#failures % this.#all.length === 0) {
        this.#reconnectAt = performance.now() + this.#backoff.nextMs();
      }
      this.reporter.report({ connected: false, endpoint: endpoint.node.address, error });
    }
  }

  /** Moves to the next node, unless another call has done so. */
  leave(endpoint: Endpoint): void {
    if (endpoint !== this.#current) return;
    const all = this.#all;
    this.#node = all[(all.indexOf(this.#node) + 1) % all.length] as Node;
    void this.#lookUp();
  }

  /** Tests whether the credentials of `version` were refused, and have been replaced. */
  hasNewCredentials(error: PawlError, version: number): boolean {
    if (error.code !== "UNAUTHENTICATED") return false;
    this.#reload();
    return this.credentials.version !== version;
  }

  disconnect(): void {
    for (const endpoint of this.#open.values()) endpoint.close();
    this.#open.clear();
  }

  get #all(): Node[] {
    return this.#names.flatMap(({ nodes }) => nodes);
  }

  get #current(): Endpoint | undefined {
    return this.#open.get(this.#node);
  }

  async #lookUpFirst(): Promise<void> {
    using limit = new Scope(FIRST_LOOKUP_MS);
    await limit.race(this.#lookUp()).catch(() => undefined);
    this.#mayConnect = true;
  }

  /** After a failure no call waits for this, so that a slow resolver delays no failover. */
  async #lookUp(): Promise<void> {
    await Promise.all(this.#names.filter(({ isLookupDue }) => isLookupDue).map(async (name) => {
      const nodes = await name.lookUp();
      for (const gone of name.nodes.filter((node) => !nodes.includes(node))) {
        this.#open.get(gone)?.close();
        this.#open.delete(gone);
        if (gone === this.#node) this.#node = nodes[0] as Node;
      }
      name.nodes = nodes;
    }));
  }

  #reload(): void {
    const { pem } = this.credentials;
    this.credentials.reload();
    if (this.credentials.pem !== pem) this.disconnect();
  }
}
