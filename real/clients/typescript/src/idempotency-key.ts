import { randomUUID } from "node:crypto";

export function idempotencyKeyAt(unixMs: number): string {
  const time = unixMs.toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}

/** Returns a new UUIDv7. Store it before a write to be able to repeat that write after a crash. */
export function newIdempotencyKey(): string {
  return idempotencyKeyAt(Date.now());
}

/** The idempotency key of one write, which may take several calls. */
export interface WriteKey {
  value: string;
  isGenerated: boolean;
  mayHaveHappened: boolean;
}
