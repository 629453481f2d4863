package pawl.client;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Something that happens once. Unlike with a latch, one can wait for several ({@link Deadline}). */
final class Signal {
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet(2);
    private volatile boolean hasFired;

    static Signal of(CompletableFuture<?> future) {
        var signal = new Signal();
        future.whenComplete((result, error) -> signal.fire());
        return signal;
    }

    void fire() {
        hasFired = true;
        listeners.forEach(Runnable::run);
    }

    boolean hasFired() {
        return hasFired;
    }

    /** Check {@link #hasFired()} after adding one. It can run twice, and under any lock, so it may only wake. */
    Set<Runnable> listeners() {
        return listeners;
    }

    /** Keeps an interrupt for the caller. Returns whether it has fired. */
    boolean awaitUninterruptibly(long nanos) {
        Deadline deadline = Deadline.after(nanos);
        boolean wasInterrupted = false;
        do {
            wasInterrupted |= Thread.interrupted();
        } while (!deadline.await(this, Deadline.FOREVER) && deadline.nanosLeft() > 0);
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        return hasFired;
    }
}
