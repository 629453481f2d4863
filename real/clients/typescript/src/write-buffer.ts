import { create } from "@bufbuild/protobuf";
import { encode, type Bytes, type Input } from "./input.js";
import * as wire from "./wire.js";

type Step = Input<wire.Step>;

const BYTES_MAX = 1 << 20;
const KEY_BYTES_MAX = 4096;
const PLAIN_FIELDS = ["space", "key", "value", "ttlMs"];

function isPlainSet(set: object): boolean {
  return Object.entries(set).every(([name, value]) => value === undefined || PLAIN_FIELDS.includes(name));
}

const idOf = (space: string | undefined, key: Bytes) => `${Buffer.from(key).toString("hex")} ${space ?? ""}`;

/**
 * Holds back the plain sets of a transaction, to send them with its next request. A set is held back only if its
 * result is known, so the result does not depend on when it is sent.
 */
export class WriteBuffer {
  steps: Step[] = [];
  #bytes = 0;
  /** The `existed` of a plain set reflects only the transaction's own writes. */
  readonly #exists = new Map<string, boolean | "unknown">();

  /** Returns the response, or `undefined` if the request has to be sent. */
  hold(set: Input<wire.SetKeyRequest>): wire.WriteReply | undefined {
    if (!isPlainSet(set)) return undefined;
    const bytes = this.#bytes + encode(wire.SetKeyRequestSchema, set).length;
    const key = Buffer.from(set.key ?? "");
    const existed = this.#exists.get(idOf(set.space, key)) ?? false;
    if (existed === "unknown" || bytes > BYTES_MAX || key.length === 0 || key.length > KEY_BYTES_MAX) return undefined;
    this.steps.push({ set: { ...set, key, value: Buffer.from(set.value ?? "") } });
    this.#bytes = bytes;
    this.#exists.set(idOf(set.space, key), true);
    return create(wire.WriteReplySchema, { applied: true, existed });
  }

  /** The node has accepted the buffer, followed by these steps. */
  sent(steps: Step[], results: wire.StepResult[]): void {
    [this.steps, this.#bytes] = [[], 0];
    steps.forEach((step, i) => {
      const result = results[i]?.result;
      const [request] = Object.values(step).filter((it) => typeof it === "object") as object[];
      const { space, key, name } = request as { space?: string; key?: Bytes; name?: string };
      const numberedKey = result?.case === "write" && result.value.key.length > 0 ? result.value.key : undefined;
      const id = idOf(space, numberedKey ?? key ?? name ?? "");
      if (step.set && isPlainSet(step.set)) {
        this.#exists.set(id, true);
      } else if (!step.get) {
        for (const used of step.deleteRange ? this.#exists.keys() : [id]) this.#exists.set(used, "unknown");
      }
    });
  }
}
