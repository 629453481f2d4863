package pawl.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.concurrent.CompletableFuture;
import pawl.client.api.RollbackRequest;

/** The attempts of one call, until one has a final result or the deadline is over. */
final class Exchange {
    private static final int ATTEMPT_GROWTH = 8;

    private record Turn(Nodes.Target target, Attempt.Result result) {}

    private final Transport transport;
    private final Nodes nodes;
    private final Call call;
    private final Deadline deadline;
    private final Backoff pauses = new Backoff();
    private final long timeoutMax;
    private long timeout;
    private int timeouts;
    private boolean hasNewKey;
    private PawlException last;

    Exchange(Transport transport, Call call, Deadline deadline) {
        this.transport = transport;
        nodes = transport.nodes;
        this.call = call;
        this.deadline = deadline;
        timeout = call.renewalTimeoutNanos > 0 ? call.renewalTimeoutNanos : transport.attemptTimeoutNanos;
        timeoutMax = Math.min(timeout, Deadline.FOREVER / ATTEMPT_GROWTH) * ATTEMPT_GROWTH;
    }

    CompletableFuture<ObjectNode> run() {
        return Futures.repeat(() -> attemptInTurn().thenCompose(this::conclude));
    }

    /** The reply, or null once the next attempt is due. */
    private CompletableFuture<ObjectNode> conclude(Turn turn) {
        if (turn == null) {
            PawlException holding = nodes.failure();
            throw transport.interruption(deadline, holding == null ? last : holding).ofCall(call.write);
        }
        Attempt.Result result = turn.result;
        last = result.failure();
        if (last == null) {
            transport.succeeded(call.message, result.reply());
            return Futures.of(result.reply());
        }
        if (call.write != null) {
            call.write.record(result);
        }
        if (!result.hasResponse()) {
            return afterSilence(result.wasSent());
        } else if (last.code().isTransient()) {
            nodes.leave(turn.target);
            return pause();
        } else if (last.code() == ErrorCode.UNAUTHENTICATED && nodes.reload(turn.target)) {
            return Futures.of(null);
        } else if (hasNewKey) {
            throw last.ofCall(call.write);
        }
        return transport.replaceKey(call.write, last.code(), deadline).thenApply(isReplaced -> {
            if (!isReplaced) {
                throw last.ofCall(call.write);
            }
            hasNewKey = true;
            return null;
        });
    }

    private CompletableFuture<ObjectNode> afterSilence(boolean wasSent) {
        if (wasSent && deadline.isOver()) {
            throw transport.interruption(deadline, last).ofCall(call.write);
        } else if (last.code() == ErrorCode.UNSUPPORTED && nodes.areAllWrongPorts()) {
            throw last.ofCall(call.write);
        } else if (last.code() == ErrorCode.TIMED_OUT && ++timeouts % nodes.count() == 0) {
            timeout = Math.min(2 * timeout, timeoutMax);
        }
        // If only this request keeps failing, other responses reset the client's backoff.
        return wasSent ? pause() : Futures.of(null);
    }

    private CompletableFuture<ObjectNode> pause() {
        return deadline.pause(pauses.nextNanos()).thenApply(ended -> null);
    }

    /** Waits for a free slot and a node, and makes one attempt. Null if the deadline comes first. */
    private CompletableFuture<Turn> attemptInTurn() {
        if (call.longPollNanos > 0 || call.renewalTimeoutNanos > 0) {
            return attemptOnAnyNode();
        }
        return transport.slots.take(deadline).thenCompose(hasSlot -> !hasSlot ? Futures.of(null)
            : Futures.attempt(this::attemptOnAnyNode).whenComplete((turn, failure) -> transport.slots.release()));
    }

    private CompletableFuture<Turn> attemptOnAnyNode() {
        return nodes.pick(deadline, timeout).thenCompose(picked -> picked.map(target ->
            Futures.attempt(() -> attemptAfterProbe(target)).whenComplete((result, failure) -> nodes.release(target))
                .thenApply(result -> new Turn(target, result))).orElseGet(() -> Futures.of(null)));
    }

    private CompletableFuture<Attempt.Result> attemptAfterProbe(Nodes.Target target) {
        // Other calls wait for a probe, so the node must serve it at once. And the JDK sends a GET twice if its
        // connection closes, which would double the rate of connections in an outage.
        if (!target.isProbe() || call.longPollNanos == 0 && (call.stream == null || nodes.failure() == null)) {
            return attempt(target, call);
        }
        return attempt(target, new Call(new RollbackRequest())).thenCompose(probed ->
            probed.hasResponse() ? attempt(target, call) : Futures.of(Attempt.Result.unanswered(probed.failure())));
    }

    private CompletableFuture<Attempt.Result> attempt(Nodes.Target target, Call next) {
        return new Attempt(target, next).start(deadline, timeout + next.longPollNanos).thenApply(result -> {
            if (result.hasResponse()) {
                nodes.responded(target);
            } else if (!deadline.isOver()) {
                nodes.failed(target, result.failure());
            } else if (!deadline.isStopped() && next.longPollNanos == 0) {
                // Otherwise calls with deadlines below the attempt timeout would never leave a silent node.
                nodes.leave(target);
            }
            return result;
        });
    }
}
