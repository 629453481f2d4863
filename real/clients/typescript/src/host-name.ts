import { randomInt } from "node:crypto";
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";

const LOOKUP_INTERVAL_MS = 1_000;

/** Connections go to `target`. Requests and certificates use the name in `address`. Both are `host:port`. */
export interface Node {
  readonly address: string;
  readonly target: string;
}

export const hostOf = (address: string) => address.replace(/^\[|\]?:\d+$/g, "");

export function shuffled<T>(items: readonly T[]): T[] {
  const result: T[] = [];
  for (const item of items) result.splice(randomInt(result.length + 1), 0, item);
  return result;
}

/** A configured `host:port`, and the nodes that its name stands for. */
export class HostName {
  nodes: readonly Node[];
  #nextLookupAt: number;

  constructor(private readonly address: string, private readonly settings: { ordered: boolean; proxied: boolean }) {
    this.nodes = [{ address, target: address }];
    this.#nextLookupAt = settings.proxied || isIP(hostOf(address)) !== 0 ? Infinity : 0;
  }

  get isLookupDue(): boolean {
    return performance.now() >= this.#nextLookupAt;
  }

  /** Returns the new nodes. Those that remain keep their order, and a failure keeps all. */
  async lookUp(): Promise<readonly Node[]> {
    const began = performance.now();
    this.#nextLookupAt = Infinity;
    const targets = await this.#findTargets().catch(() => this.nodes.map(({ target }) => target));
    this.#nextLookupAt = began + LOOKUP_INTERVAL_MS;
    const kept = this.nodes.filter(({ target }) => targets.includes(target));
    const added = targets.filter((target) => !kept.some((node) => node.target === target));
    return [...kept, ...added.map((target) => ({ address: this.address, target }))];
  }

  /** IPv4 comes first. A name with at most one address of each family is a single node, reached by name. */
  async #findTargets(): Promise<string[]> {
    const host = hostOf(this.address);
    const port = this.address.slice(this.address.lastIndexOf(":"));
    const found = [...new Set((await lookup(host, { all: true })).map(({ address }) => address))];
    const addresses = this.settings.ordered ? found : shuffled(found);
    const ipv4 = addresses.filter((ip) => isIP(ip) === 4).map((ip) => ip + port);
    const ipv6 = addresses.filter((ip) => isIP(ip) !== 4).map((ip) => `[${ip}]${port}`);
    return ipv4.length > 1 || ipv6.length > 1 ? [...ipv4, ...ipv6] : [this.address];
  }
}
