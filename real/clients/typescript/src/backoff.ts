/** Retries quickly for a second, in which most elections end, and then slows down. */
export class Backoff {
  #pauses = 0;
  #beganAt: number | undefined;

  nextMs(): number {
    const now = performance.now();
    const ageMs = now - (this.#beganAt ??= now);
    const limitMs = ageMs < 1_000 ? Math.min(3 * ++this.#pauses, 25) : Math.min(ageMs / 4, 2_000);
    return limitMs * (0.5 + Math.random() / 2);
  }
}
