package pawl.client;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A fair semaphore whose waiters need no thread. */
final class Slots {
    private final Set<Signal> waiters = new LinkedHashSet<>();
    private int free;

    Slots(int count) {
        free = count;
    }

    /** False if the deadline comes first. Otherwise call release() later. */
    CompletableFuture<Boolean> take(Deadline deadline) {
        Signal granted;
        synchronized (this) {
            if (free > 0) {
                free--;
                return Futures.of(true);
            }
            granted = new Signal();
            waiters.add(granted);
        }
        return deadline.when(granted, Deadline.FOREVER).thenApply(ended -> {
            synchronized (this) {
                return !waiters.remove(granted);
            }
        });
    }

    synchronized void release() {
        Iterator<Signal> oldest = waiters.iterator();
        if (oldest.hasNext()) {
            oldest.next().fire();
            oldest.remove();
        } else {
            free++;
        }
    }
}
