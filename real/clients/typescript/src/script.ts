import type * as wire from "./wire.js";

/** What a Lua script returns. Integers are `bigint`, strings are bytes, and nil is `null`. */
export type ScriptResult =
  null | boolean | bigint | number | Uint8Array | { ok: string } | { err: string } | ScriptResult[];

export function scriptResult(value: wire.ScriptValue | undefined): ScriptResult {
  if (!value) return null;
  const { kind } = value;
  switch (kind.case) {
    case undefined:
      return null;
    case "list":
      return kind.value.values.map(scriptResult);
    case "status":
      return { ok: kind.value };
    case "error":
      return { err: kind.value };
    default:
      return kind.value;
  }
}
