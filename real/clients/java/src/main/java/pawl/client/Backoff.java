package pawl.client;

import java.util.concurrent.ThreadLocalRandom;

/** Retries quickly for a second, in which most elections end, and then slows down. */
final class Backoff {
    private int pauses;
    private long began;

    long nextNanos() {
        if (++pauses == 1) {
            began = System.nanoTime();
        }
        long age = System.nanoTime() - began;
        long limit = age < Deadline.SECOND
            ? Math.min(3L * pauses, 25) * Deadline.MILLISECOND : Math.min(age / 4, 2 * Deadline.SECOND);
        return limit - ThreadLocalRandom.current().nextLong(limit / 2);
    }
}
