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

    /** With `waitNanos` of 0 it does not join the queue. The lock has no holder yet. */
    CompletableFuture<PawlLock> acquire(LockOptions options, long waitNanos, long callNanos, Signal cancel) {
        Deadline waiting = transport.deadline(waitNanos == 0 ? callNanos : waitNanos).cancelledBy(cancel);
        Deadline[] joining = {transport.deadline(callNanos).cancelledBy(cancel)};
        return Futures.repeat(() -> {
            requireSession(options);
            var claim = new Claim(transport, options, waitNanos > 0);
            CompletableFuture<Long> granted = claim.acquire(joining[0], waiting);
            joining[0] = waiting;
            var lock = granted.thenApply(leaseStart -> hold(new PawlLock(claim, leaseStart, callNanos), options));
            return Futures.recover(lock, error -> giveUp(claim, error));
        });
    }

    private PawlLock hold(PawlLock lock, LockOptions options) {
        requireSession(options);
        held.add(lock);
        lock.start().thenRun(() -> forget(lock));
        return lock;
    }

    /** Null if the claim has only lost its place in the queue, and another should follow. */
    private CompletableFuture<PawlLock> giveUp(Claim claim, PawlException error) {
        PawlLock session = claim.options.session;
        if (claim.token() != 0 && error.code() == ErrorCode.FENCED && (session == null || session.holds())) {
            return Futures.of(null);
        }
        return Deadline.after(CLEANUP_WAIT_NANOS).when(Signal.of(claim.abandon()), Deadline.FOREVER)
            .thenCompose(ended -> CompletableFuture.failedFuture(error));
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
        long patience = lock.scopeEnded.hasFired() ? transport.attemptTimeoutNanos : 0;
        Deadline.after(patience).when(lock.released, Deadline.FOREVER).thenRun(() -> held.remove(lock));
    }

    /** The cluster may still have a session that has ended here, while the work under it stops. */
    private void requireSession(LockOptions options) {
        if (options.session != null && !options.session.holds() && !transport.closed.hasFired()) {
            throw new PawlException(ErrorCode.FENCED,
                "the session " + Reporter.quoted(options.session.name()) + " has ended");
        }
    }
}
