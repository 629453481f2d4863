package pawl.client;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Acquires a client's locks, and ends them with the client. */
final class Locks {
    /** How long a failed acquire waits for its cleanup, which then goes on in the background. */
    private static final long CLEANUP_WAIT_NANOS = 500 * Deadline.MILLISECOND;

    private final Transport transport;
    /** Those that renew themselves. */
    private final Set<PawlLock> held = ConcurrentHashMap.newKeySet();

    Locks(Transport transport) {
        this.transport = transport;
    }

    /** With `waitNanos` of 0 it does not join the queue. */
    PawlLock acquire(LockOptions options, long waitNanos, long callNanos) {
        Deadline waiting = transport.deadline(waitNanos == 0 ? callNanos : waitNanos);
        for (Deadline joining = transport.deadline(callNanos);; joining = waiting) {
            requireSession(options);
            var claim = new Claim(transport, options, waitNanos > 0);
            try {
                var lock = new PawlLock(claim, claim.acquire(joining, waiting), callNanos);
                requireSession(options);
                held.add(lock);
                lock.start(() -> forget(lock));
                return lock;
            } catch (PawlException error) {
                boolean hasLostPosition = claim.token() != 0 && error.code() == ErrorCode.FENCED
                    && (options.session == null || options.session.holds());
                if (!hasLostPosition) {
                    Signal.of(CompletableFuture.runAsync(claim::abandon, Threads.SHARED))
                        .awaitUninterruptibly(CLEANUP_WAIT_NANOS);
                    throw error;
                }
            }
        }
    }

    /** Tells the holders to stop, and gives them a moment to close their locks. */
    void close() {
        List<PawlLock> locks = List.copyOf(held);
        transport.closed.fire();
        locks.forEach(PawlLock::holds);
        PawlLock.awaitScopes(locks);
        Deadline limit = Deadline.after(transport.attemptTimeoutNanos);
        locks.stream().filter(it -> it.scopeEnded.hasFired())
            .forEach(it -> it.released.awaitUninterruptibly(limit.nanosLeft()));
    }

    /** Closing the client also waits for a release that is under way. */
    private void forget(PawlLock lock) {
        if (lock.scopeEnded.hasFired()) {
            lock.released.awaitUninterruptibly(transport.attemptTimeoutNanos);
        }
        held.remove(lock);
    }

    /** The cluster may still have a session that has ended here, while the work under it stops. */
    private void requireSession(LockOptions options) {
        if (options.session != null && !options.session.holds() && !transport.closed.hasFired()) {
            throw new PawlException(ErrorCode.FENCED,
                "the session " + Reporter.quoted(options.session.name()) + " has ended");
        }
    }
}
