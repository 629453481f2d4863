package pawl.client;

import java.util.function.Consumer;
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
    long acquire(Deadline joining, Deadline waiting) {
        long leaseStart = System.nanoTime();
        if (join(joining)) {
            await(waiting);
            leaseStart -= leaseNanos;
        }
        while (leaseNanos > 0 && System.nanoTime() - leaseStart > leaseNanos / 2) {
            leaseStart = System.nanoTime();
            renew(leaseNanos, waiting);
        }
        return leaseStart;
    }

    /** It sends no idempotency key: a repeated renewal is harmless, and most then need no write to the log. */
    void renew(long nanos, Deadline deadline) {
        var call = new Call(renewal(nanos));
        // A silent node must leave time to try others.
        call.renewalTimeoutNanos = Math.min(Math.max(nanos / 6, 100 * Deadline.MILLISECOND),
            transport.attemptTimeoutNanos);
        transport.send(call, deadline);
    }

    void proclaim(String owner, Deadline deadline) {
        // The request needs a lease, although a lock without one still lasts as long as its session.
        var call = new Call(renewal(leaseNanos == 0 ? Deadline.SECOND : leaseNanos).setOwner(owner));
        call.write = transport.newWrite(null, null);
        sendIgnoring(ErrorCode.ALREADY_DONE, call, deadline);
    }

    /** Throws FENCED if the lock had ended. It also works after the client was closed, but only briefly. */
    void release() {
        var call = new Call(new ReleaseRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory));
        call.write = transport.newWrite(null, null);
        cleanUp(deadline -> sendIgnoring(ErrorCode.ALREADY_DONE, call, deadline));
    }

    /** After a failed acquire. What it cannot release expires. */
    void abandon() {
        try {
            if (token == 0 && write.isUncertain()) {
                cleanUp(this::join); // Only repeating the request reveals the token.
            }
            if (token != 0) {
                release();
            }
        } catch (PawlException failure) {
            Reporter.LOG.debug("cannot leave the queue of a lock", failure);
        }
    }

    private void cleanUp(Consumer<Deadline> request) {
        try {
            request.accept(transport.deadline(Math.max(leaseNanos, CLEANUP_NANOS)));
        } catch (PawlException error) {
            if (error.code() != ErrorCode.CLOSED) {
                throw error;
            }
            try {
                request.accept(Deadline.after(transport.attemptTimeoutNanos));
            } finally {
                transport.nodes.disconnect();
            }
        }
    }

    /** Returns whether it may be in the queue. */
    private boolean join(Deadline deadline) {
        var call = new Call(new AcquireRequest().setName(options.name).setOwner(options.owner)
            .setHoldersMax(options.maxHolders).setLeaseMs(leaseNanos / Deadline.MILLISECOND)
            .setWaitMs(positionNanos / Deadline.MILLISECOND).setInMemory(options.isInMemory));
        call.write = write;
        try {
            var reply = new LockReply(transport.send(call, deadline));
            token = reply.getLock().getToken();
            return reply.getInLine();
        } catch (PawlException error) {
            if (error.code() != ErrorCode.ALREADY_DONE) {
                throw error;
            }
            token = error.revision();
            return positionNanos > 0;
        }
    }

    private void await(Deadline waiting) {
        var left = new Signal();
        Threads.SHARED.execute(() -> keepPosition(waiting.or(left)));
        var poll = new Call(new AwaitRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory));
        poll.longPollNanos = LONG_POLL_NANOS;
        try {
            for (boolean isQueued = true; isQueued;) {
                isQueued = new LockReply(transport.send(poll, waiting)).getInLine();
            }
        } catch (PawlException error) {
            var stillHeld = new PawlException(ErrorCode.LOCK_HELD, "the wait for the lock has timed out", error);
            throw waiting.isOver() ? transport.interruption(waiting, stillHeld) : error;
        } finally {
            left.fire();
        }
    }

    private void keepPosition(Deadline queued) {
        while (queued.sleep(positionNanos / 4)) {
            try {
                renew(positionNanos, queued);
            } catch (PawlException failure) {
                // The poll reports a lost position.
                Reporter.LOG.debug("cannot renew a place in the queue of a lock", failure);
            }
        }
    }

    private RenewRequest renewal(long nanos) {
        return new RenewRequest().setName(options.name).setToken(token).setInMemory(options.isInMemory)
            .setLeaseMs(nanos / Deadline.MILLISECOND);
    }

    private void sendIgnoring(ErrorCode harmless, Call call, Deadline deadline) {
        try {
            transport.send(call, deadline);
        } catch (PawlException error) {
            if (error.code() != harmless) {
                throw error;
            }
        }
    }
}
