import { randomUUID } from "node:crypto";

/** Returns a new UUIDv7. Store it before a write to be able to repeat that write after a crash. */
export function newIdempotencyKey(): string {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}
