import type { Input } from "./input.js";
import type { CallOptions } from "./options.js";
import type { Transport } from "./transport.js";
import * as wire from "./wire.js";

const { method } = wire.Transactions;

/**
 * Carries an interactive transaction. It is normally in parts, and a node that has kept the transaction needs only the
 * position.
 */
export class Token {
  /** The commit can take the last sets. */
  isInParts = false;
  #parts: string[];
  #position = "";
  /** How many parts go with the position. It grows if a load balancer spreads the calls over the nodes. */
  #overlap = 0;

  /** Without `begun`, the transaction begins with its first steps. */
  constructor(private readonly transport: Transport, private readonly limits: CallOptions, begun: string) {
    this.#parts = begun ? [begun] : [];
  }

  get whole(): string {
    return this.#parts.join("");
  }

  async execute(steps: Input<wire.Step>[]): Promise<wire.StepResult[]> {
    const { transaction, part, position, results } = await this.#send(steps);
    [this.isInParts, this.#position] = [!transaction, position];
    if (transaction) this.#parts = [transaction];
    else if (part) this.#parts.push(part);
    return results;
  }

  async #send(steps: Input<wire.Step>[]): Promise<wire.ExecuteReply> {
    const post = (fields: { begin?: boolean; position?: string; transaction?: string }) =>
      this.transport.call(method.execute, { ...this.limits, ...fields, steps });
    if (this.#parts.length === 0) return post({ begin: true });
    const position = this.#position;
    if (position) {
      this.#position = "";
      const latest = this.#overlap > 0 ? this.#parts.slice(-this.#overlap) : [];
      const reply = await post({ position, transaction: latest.join("") });
      if (!reply.needsToken) return reply;
      this.#overlap++;
    }
    return post({ transaction: this.whole });
  }
}
