package pawl.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import pawl.client.api.AcquireRequest;
import pawl.client.api.AwaitRequest;
import pawl.client.api.LockReply;
import pawl.client.api.ReleaseRequest;
import pawl.client.api.RenewRequest;

/** Makes the requests of one fencing token, from joining the queue to the release. */
final class Claim {
    static final long LONG_POLL_NANOS = Deadline.SECOND;
    /** A release goes on through an outage for at least this long. */
    private static final long CLEANUP_NANOS = 60 * Deadline.SECOND;

    final Transport transport;
    final LockOptions options;
    final long leaseNanos;
    private final Write write;
    /** How long the place in the queue outlives this process; 0 if it does not wait. */
    private final long positionNanos;
    private volatile long token;

    Claim(Transport transport, LockOptions options, boolean waits) {
        this.transport = transport;
        this.options = options;
        leaseNanos = options.leaseNanos();
        write = transport.newWrite(null, options.session == null ? null : options.session.guard());
        positionNanos = waits ? Math.max(Deadline.SECOND, Math.min(leaseNanos, 6 * Deadline.SECOND)) : 0;
    }

    /** 0 until a node has told it. */
    long token() {
        return token;
    }

    /** Returns a time before the start of the current lease. */
    CompletableFuture<Long> acquire(Deadline joining, Deadline waiting) {
        long askedAt = System.nanoTime();
        return join(joining)
            .thenCompose(isQueued -> isQueued ? await(waiting).thenApply(granted -> askedAt - leaseNanos)
                : Futures.of(askedAt))
            .thenCompose(leaseStart -> isFresh(leaseStart) ? Futures.of(leaseStart) : Futures.repeat(() -> {
                long renewedAt = System.nanoTime();
                return renew(leaseNanos, waiting).thenApply(renewed -> isFresh(renewedAt) ? renewedAt : null);
            }));
    }

    /** It sends no idempotency key: a repeated renewal is harmless, and most then need no write to the log. */
    CompletableFuture<Void> renew(long nanos, Deadline deadline) {
        var call = new Call(renewal(nanos));
        // A silent node must leave time to try others.
        call.renewalTimeoutNanos = Math.min(Math.max(nanos / 6, 100 * Deadline.MILLISECOND),
            transport.attemptTimeoutNanos);
        return transport.start(call, deadline).thenApply(reply -> null);
    }

    CompletableFuture<Void> proclaim(String owner, Deadline deadline) {
        // The request needs a lease, although a lock without one still lasts as long as its session.
        var call = new Call(renewal(leaseNanos == 0 ? Deadline.SECOND : leaseNanos).setOwner(owner));
        call.write = transport.newWrite(null, null);
        return writeOnce(call, deadline);
    }

    /** Fails with FENCED if the lock had ended. It also works after the client was closed, but only briefly. */
    CompletableFuture<Void> release() {
        var call = new Call(new ReleaseRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory));
        call.write = transport.newWrite(null, null);
        return cleanUp(deadline -> writeOnce(call, deadline));
    }

    /** After a failed acquire. What it cannot release expires. */
    CompletableFuture<Void> abandon() {
        // Only repeating the request reveals the token.
        CompletableFuture<Boolean> known = token == 0 && write.isUncertain() ? cleanUp(this::join) : Futures.of(false);
        return Futures.recover(known.thenCompose(isQueued -> token == 0 ? Futures.done() : release()), failure -> {
            Reporter.debug("cannot leave the queue of a lock", failure);
            return Futures.done();
        });
    }

    private boolean isFresh(long leaseStart) {
        return leaseNanos == 0 || System.nanoTime() - leaseStart <= leaseNanos / 2;
    }

    private <T> CompletableFuture<T> cleanUp(Function<Deadline, CompletableFuture<T>> request) {
        return Futures.recover(request.apply(transport.deadline(Math.max(leaseNanos, CLEANUP_NANOS))), error -> {
            if (error.code() != ErrorCode.CLOSED) {
                throw error;
            }
            return request.apply(Deadline.after(transport.attemptTimeoutNanos))
                .whenComplete((result, failure) -> transport.nodes.disconnect());
        });
    }

    /** Returns whether it may be in the queue. */
    private CompletableFuture<Boolean> join(Deadline deadline) {
        var call = new Call(new AcquireRequest().setName(options.name).setOwner(options.owner)
            .setHoldersMax(options.maxHolders).setLeaseMs(leaseNanos / Deadline.MILLISECOND)
            .setWaitMs(positionNanos / Deadline.MILLISECOND).setInMemory(options.isInMemory));
        call.write = write;
        return Futures.recover(transport.start(call, deadline).thenApply(LockReply::new).thenApply(reply -> {
            token = reply.getLock().getToken();
            return reply.getInLine();
        }), error -> {
            if (error.code() != ErrorCode.ALREADY_DONE) {
                throw error;
            }
            token = error.revision();
            return Futures.of(positionNanos > 0);
        });
    }

    private CompletableFuture<LockReply> await(Deadline waiting) {
        var left = new Signal();
        keepPosition(waiting.or(left));
        var poll = new Call(new AwaitRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory));
        poll.longPollNanos = LONG_POLL_NANOS;
        CompletableFuture<LockReply> granted = Futures.repeat(() ->
            transport.start(poll, waiting).thenApply(LockReply::new).thenApply(it -> it.getInLine() ? null : it));
        return Futures.recover(granted.whenComplete((reply, failure) -> left.fire()), error -> {
            var stillHeld = new PawlException(ErrorCode.LOCK_HELD, "the wait for the lock has timed out", error);
            throw waiting.isOver() ? transport.interruption(waiting, stillHeld) : error;
        });
    }

    private void keepPosition(Deadline queued) {
        queued.pause(positionNanos / 4).thenRun(() -> {
            if (queued.isOver()) {
                return;
            }
            renew(positionNanos, queued).whenComplete((renewed, failure) -> {
                if (failure != null) {
                    // The poll reports a lost position.
                    Reporter.debug("cannot renew a place in the queue of a lock", failure);
                }
                keepPosition(queued);
            });
        });
    }

    private RenewRequest renewal(long nanos) {
        return new RenewRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory)
            .setLeaseMs(nanos / Deadline.MILLISECOND);
    }

    private CompletableFuture<Void> writeOnce(Call call, Deadline deadline) {
        return Futures.orIf(transport.start(call, deadline).thenApply(reply -> null), ErrorCode.ALREADY_DONE, null);
    }
}
