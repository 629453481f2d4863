package pawl.client;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/** Something that happens once. Unlike with a latch, a thread can wait for several ({@link Deadline}). */
final class Signal {
    private final Set<Thread> waiters = ConcurrentHashMap.newKeySet();
    private volatile boolean hasFired;

    static Signal of(CompletableFuture<?> future) {
        var signal = new Signal();
        future.whenComplete((result, error) -> signal.fire());
        return signal;
    }

    void fire() {
        hasFired = true;
        waiters.forEach(LockSupport::unpark);
    }

    boolean hasFired() {
        return hasFired;
    }

    Set<Thread> waiters() {
        return waiters;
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
