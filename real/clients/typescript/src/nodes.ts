import { randomInt } from "node:crypto";
import { Backoff } from "./backoff.js";
import { Credentials } from "./credentials.js";
import { checkAddress, Endpoint, parseProxy } from "./endpoint.js";
import { checkArgument, hasCode, isResponse, type PawlError } from "./errors.js";
import type { ClientOptions } from "./options.js";
import type { Scope } from "./scope.js";
import { StateReporter } from "./state.js";

function shuffled(items: readonly string[]): string[] {
  const result: string[] = [];
  for (const item of items) result.splice(randomInt(result.length + 1), 0, item);
  return result;
}

/** Chooses the node for all calls of a client, and paces their connections in an outage. */
export class Nodes {
  readonly credentials: Credentials;
  readonly reporter: StateReporter;
  /** The connection failure that holds calls back. */
  failure: PawlError | undefined;
  readonly #addresses: readonly string[];
  readonly #proxy: URL | undefined;
  readonly #open = new Map<string, Endpoint>();
  #index = 0;
  #failures = 0;
  #backoff = new Backoff();
  #reconnectAt = 0;

  constructor(private readonly options: ClientOptions) {
    const { endpoints } = options;
    checkArgument(endpoints instanceof Array && endpoints.length > 0, "endpoints must list a node");
    endpoints.forEach(checkAddress);
    this.#addresses = options.orderedEndpoints ? [...endpoints] : shuffled(endpoints);
    this.#proxy = options.proxy === undefined ? undefined : parseProxy(options.proxy);
    this.credentials = new Credentials(options);
    this.reporter = new StateReporter(options.logger, options.onStateChange);
  }

  /** Waits until an attempt may start; `undefined` if the scope ends first. */
  async pick(scope: Scope): Promise<Endpoint | undefined> {
    while (!scope.error && performance.now() < this.#reconnectAt) {
      await scope.sleep(this.#reconnectAt - performance.now());
    }
    if (scope.error) return undefined;
    if (!this.#current) {
      this.#reload();
      this.#open.set(this.#address, new Endpoint(this.#address, this.credentials, this.#proxy, this.options));
    }
    return this.#current;
  }

  /** Notes how an attempt ended. After a connection failure, the next attempt goes to another node. */
  record(endpoint: Endpoint, error?: PawlError): void {
    const isCurrent = endpoint === this.#current;
    if (error === undefined || isResponse(error)) {
      if (!isCurrent) return;
      if (this.failure) [this.failure, this.#failures, this.#backoff] = [undefined, 0, new Backoff()];
      this.reporter.report({ connected: true, endpoint: endpoint.address });
    } else if (hasCode(error, "UNREACHABLE", "TIMED_OUT") && this.#open.get(endpoint.address) === endpoint) {
      this.leave(endpoint);
      this.#open.delete(endpoint.address);
      endpoint.close();
      if (!isCurrent) return;
      this.failure = error;
      if (++this.#failures % this.#addresses.length === 0) {
        this.#reconnectAt = performance.now() + this.#backoff.nextMs();
      }
      this.reporter.report({ connected: false, endpoint: endpoint.address, error });
    }
  }

  /** Moves to the next node, unless another call has done so. */
  leave(endpoint: Endpoint): void {
    if (endpoint === this.#current) this.#index = (this.#index + 1) % this.#addresses.length;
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

  get #address(): string {
    return this.#addresses[this.#index] as string;
  }

  get #current(): Endpoint | undefined {
    return this.#open.get(this.#address);
  }

  #reload(): void {
    const { pem } = this.credentials;
    this.credentials.reload();
    if (this.credentials.pem !== pem) this.disconnect();
  }
}
