package pawl.client;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import pawl.client.api.Guard;

/**
 * A granted lock. It renews itself until it is closed or lost, or its client is closed. Only {@link #close()} releases
 * it, so nobody else gets it early while the code under it runs. Any thread may use it; it is not reentrant.
 */
public final class PawlLock implements AutoCloseable {
    /** How long closing a client or a session waits for the holders that it has told to stop. */
    static final long STOP_WAIT_NANOS = 2 * Deadline.SECOND;
    private static final long RELEASE_WAIT_NANOS = 5 * Deadline.SECOND;

    /** Its holder has closed it. */
    final Signal scopeEnded = new Signal();
    /** The release has succeeded or was given up. */
    final Signal released = new Signal();
    /** It is lost or closed. */
    final Signal ended = new Signal();

    private final Claim claim;
    private final long callNanos;
    /** The locks whose session this is. */
    private final Set<PawlLock> dependents = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> loss = new CompletableFuture<>();
    private final AtomicBoolean isLost = new AtomicBoolean();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile boolean isLossSeen;
    /** The cluster has accepted the release, so the lock has lasted until then. */
    private volatile boolean hasLasted;
    private volatile long leaseStart;
    private long renewAt;
    /** The thread that runs the code under it, as far as is known. */
    private volatile Thread holder;

    PawlLock(Claim claim, long leaseStart, long callNanos) {
        this.claim = claim;
        this.leaseStart = leaseStart;
        this.callNanos = callNanos;
    }

    /** Completes when it no longer renews itself. */
    CompletableFuture<?> start() {
        PawlLock session = claim.options.session;
        if (session != null) {
            session.dependents.add(this);
        }
        renewAt = leaseStart + claim.leaseNanos / 4;
        return Futures.repeat(() -> holds() ? renewWhenDue().thenApply(renewed -> null) : Futures.of(this));
    }

    void setHolder(Thread thread) {
        holder = thread;
    }

    /** A guarded write has failed. A key's session can cause FENCED too, but the message then names another lock. */
    void noteRefusal(PawlException error) {
        if (error.code() == ErrorCode.FENCED && error.getMessage().contains("lock " + name() + " is ")) {
            isLossSeen = true;
        }
    }

    public String name() {
        return claim.options.name;
    }

    /** The fencing token, which is larger than that of every earlier grant. */
    public long token() {
        return claim.token();
    }

    /** Identifies this grant, as the session of a key. */
    public Guard guard() {
        return new Guard().setLock(name()).setToken(token());
    }

    /** It reads the clock, so it is also right directly after the process was paused. */
    public boolean isHeld() {
        boolean isHeld = holds();
        if (!isHeld) {
            isLossSeen = true;
        }
        return isHeld;
    }

    /** For the library, whose questions tell the application nothing. */
    boolean holds() {
        PawlLock session = claim.options.session;
        boolean isOver = claim.leaseNanos > 0 && nanosUntilLoss() <= 0 || claim.transport.closed.hasFired()
            || session != null && !session.holds();
        if (isOver && !ended.hasFired()) {
            lose();
        }
        return !ended.hasFired();
    }

    /**
     * Completes when the work under the lock must stop: after 80% of a lease without a renewal, when the lock turns
     * out to be broken, and when its session or its client is closed. Closing the lock itself does not complete it.
     */
    public CompletionStage<Void> lost() {
        var stage = new LossStage();
        loss.thenRun(() -> stage.complete(null));
        return stage;
    }

    /** A thread that has waited for it has seen the loss. */
    private final class LossStage extends CompletableFuture<Void> {
        @Override
        public Void join() {
            return seen(super.join());
        }

        @Override
        public Void get() throws InterruptedException, ExecutionException {
            return seen(super.get());
        }

        @Override
        public Void get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            return seen(super.get(timeout, unit));
        }

        private Void seen(Void result) {
            isHeld();
            return result;
        }
    }

    /** Whether {@link #lost()} is due. After {@link #close()}: whether the work was not protected to its end. */
    public boolean wasLost() {
        return !isHeld() && isLost.get();
    }

    /** Changes the owner that observers see, without a new election. */
    public void proclaim(String owner) {
        if (!isHeld()) {
            throw new PawlException(ErrorCode.FENCED, "the lock " + Reporter.quoted(name()) + " has ended");
        }
        try {
            Futures.block(cancel -> claim.proclaim(owner, claim.transport.deadline(callNanos).cancelledBy(cancel)));
        } catch (PawlException error) {
            if (error.code() == ErrorCode.FENCED) {
                isLossSeen = true;
                lose();
            }
            throw error;
        }
    }

    /**
     * Releases the lock, even on an interrupted thread. After five seconds the release goes on in the background, and
     * a lock that cannot be released expires.
     *
     * <p>A session first signals the loss of the locks under it, and is released only when all of them are closed. This
     * waits up to two seconds for that.
     *
     * @throws PawlException with FENCED, once, if the lock was lost and the application has not seen that: in
     *     {@link #isHeld()} or {@link #wasLost()}, by waiting for {@link #lost()}, or as a refused guarded write
     */
    @Override
    public void close() {
        // Closing the client only tells the holder to stop. The release then shows whether the lock has lasted.
        if (release() && isLost.get() && !isLossSeen && !(hasLasted && claim.transport.closed.hasFired())) {
            throw new PawlException(ErrorCode.FENCED,
                "the lock " + Reporter.quoted(name()) + " was lost before the end of its block");
        }
    }

    /** Like {@link #close()}, but never throws. Returns false if the lock was closed before. */
    boolean release() {
        holds();
        if (isClosed.getAndSet(true)) {
            return false;
        }
        ended.fire();
        scopeEnded.fire();
        if (claim.options.session != null) {
            claim.options.session.dependents.remove(this);
        }
        dependents.forEach(PawlLock::lose);
        List<PawlLock> running = List.copyOf(dependents);
        releaseAfter(running);
        if (awaitScopes(running)) {
            released.awaitUninterruptibly(RELEASE_WAIT_NANOS);
        }
        return true;
    }

    /** Returns whether their holders have closed all of them in time. This thread cannot close its own meanwhile. */
    static boolean awaitScopes(List<PawlLock> locks) {
        Deadline limit = Deadline.after(STOP_WAIT_NANOS);
        locks.stream().filter(it -> it.holder != Thread.currentThread())
            .forEach(it -> it.scopeEnded.awaitUninterruptibly(limit.nanosLeft()));
        return locks.stream().allMatch(it -> it.scopeEnded.hasFired());
    }

    private void releaseAfter(List<PawlLock> running) {
        // Once the lease is over there is nothing left to release.
        Deadline lease = Deadline.after(claim.leaseNanos > 0 ? claim.leaseNanos : Deadline.FOREVER);
        var scopes = running.stream().map(it -> lease.when(it.scopeEnded, Deadline.FOREVER));
        CompletableFuture.allOf(scopes.toArray(CompletableFuture<?>[]::new))
            .thenCompose(waited -> running.stream().allMatch(it -> it.scopeEnded.hasFired())
                ? claim.release().thenRun(() -> hasLasted = true) : Futures.done())
            .whenComplete((result, failure) -> {
                if (isFenced(failure)) {
                    reportLoss();
                } else if (failure != null) {
                    Reporter.debug("cannot release a lock", failure);
                }
                released.fire();
            });
    }

    private static boolean isFenced(Throwable failure) {
        return Futures.causeOf(failure) instanceof PawlException error && error.code() == ErrorCode.FENCED;
    }

    private long nanosUntilLoss() {
        return leaseStart + claim.leaseNanos / 5 * 4 - System.nanoTime();
    }

    /** Also completes when the lock ends, or its loss is due. */
    private CompletableFuture<Void> renewWhenDue() {
        long lease = claim.leaseNanos;
        Deadline trusted = claim.transport.deadline(lease > 0 ? nanosUntilLoss() : Deadline.FOREVER).or(ended);
        return trusted.pause(lease > 0 ? renewAt - System.nanoTime() : Deadline.FOREVER)
            .thenCompose(due -> trusted.isOver() ? Futures.done() : renew(trusted));
    }

    private CompletableFuture<Void> renew(Deadline trusted) {
        long start = System.nanoTime();
        return claim.renew(claim.leaseNanos, trusted).handle((renewed, failure) -> {
            if (isFenced(failure)) {
                lose();
            } else if (failure == null && holds()) {
                leaseStart = start;
            }
            // Other refusals can pass, as when credentials are being replaced.
            renewAt = failure == null ? start + claim.leaseNanos / 4 : System.nanoTime() + claim.leaseNanos / 16;
            return null;
        });
    }

    private void lose() {
        if (!isClosed.get()) {
            reportLoss();
        }
    }

    /** The locks under a session learn of its loss first. */
    private void reportLoss() {
        boolean isNew = !isLost.getAndSet(true);
        dependents.forEach(PawlLock::lose);
        ended.fire();
        if (!isNew) {
            return;
        }
        // The application's callbacks may block.
        loss.completeAsync(() -> null, Threads.SHARED);
        if (!claim.transport.closed.hasFired()) {
            Reporter.warn("lock lost name={} token={}", Reporter.quoted(name()), token());
        }
    }
}
