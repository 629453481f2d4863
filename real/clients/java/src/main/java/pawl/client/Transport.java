package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import pawl.client.api.Guard;
import pawl.client.api.RollbackRequest;
import pawl.client.api.RunScriptReply;
import pawl.client.api.RunScriptRequest;

/** Repeats calls across the nodes. A client and all its views share one. */
final class Transport {
    static final int CONCURRENT_CALLS = 64;
    /** Between the attempts of a leader loop or a mirror after a failure. */
    static final long RESTART_PAUSE_NANOS = 500 * Deadline.MILLISECOND;
    private static final int ATTEMPT_GROWTH = 8;

    final Nodes nodes;
    final long attemptTimeoutNanos;
    final Signal closed = new Signal();
    /** Each running call needs a connection. */
    private final Semaphore slots = new Semaphore(CONCURRENT_CALLS, true);
    /** The cluster's clock minus ours. */
    private volatile long clockOffsetMillis;
    /** A node has accepted a call, and so the credentials. */
    private volatile boolean hasSucceeded;

    Transport(PawlClientBuilder settings) {
        nodes = new Nodes(settings);
        attemptTimeoutNanos = Deadline.nanos(settings.attemptTimeout);
    }

    /** It also ends when the client is closed. */
    Deadline deadline(long nanos) {
        return Deadline.after(nanos, closed);
    }

    String newKey() {
        return Write.keyAt(System.currentTimeMillis() + clockOffsetMillis);
    }

    /** Both may be null. */
    Write newWrite(String callersKey, Guard guard) {
        return new Write(callersKey == null ? newKey() : callersKey, callersKey != null, guard);
    }

    /** Whether waiting can cure an error. Credentials that have worked may be in the middle of a change. */
    boolean mayRecover(PawlException error) {
        return error.code().isTransient() || error.code() == ErrorCode.UNAUTHENTICATED && hasSucceeded;
    }

    /** Why a deadline is over. If its time has come, the last failure is the more useful cause; it may be null. */
    PawlException interruption(Deadline deadline, PawlException last) {
        if (Thread.currentThread().isInterrupted()) {
            return new PawlException(ErrorCode.CANCELLED, "the thread was interrupted");
        } else if (deadline.isStopped()) {
            return new PawlException(ErrorCode.CLOSED, closed.hasFired() ? "the client is closed" : "it was closed");
        }
        return last == null ? new PawlException(ErrorCode.TIMED_OUT, "the deadline passed") : last;
    }

    /** Makes attempts until one has a final result, or the deadline is over. */
    ObjectNode send(Call call, Deadline deadline) {
        long timeout = call.renewalTimeoutNanos > 0 ? call.renewalTimeoutNanos : attemptTimeoutNanos;
        long timeoutMax = Math.min(timeout, Deadline.FOREVER / ATTEMPT_GROWTH) * ATTEMPT_GROWTH;
        var pauses = new Backoff();
        boolean hasNewKey = false;
        PawlException last = null;
        for (int timeouts = 0;;) {
            Turn turn = attemptInTurn(call, deadline, timeout);
            if (turn == null) {
                PawlException holding = nodes.failure();
                throw interruption(deadline, holding == null ? last : holding).ofCall(call.write);
            }
            Attempt.Result result = turn.result;
            last = result.failure();
            if (last == null) {
                hasSucceeded = true;
                warnOfReplays(call.message, result.reply());
                return result.reply();
            }
            if (call.write != null) {
                call.write.record(result);
            }
            if (!result.hasResponse()) {
                if (result.wasSent() && deadline.isOver()) {
                    throw interruption(deadline, last).ofCall(call.write);
                } else if (last.code() == ErrorCode.UNSUPPORTED && nodes.areAllWrongPorts()) {
                    throw last.ofCall(call.write);
                } else if (last.code() == ErrorCode.TIMED_OUT && ++timeouts % nodes.count() == 0) {
                    timeout = Math.min(2 * timeout, timeoutMax);
                }
                // If only this request keeps failing, other responses reset the client's backoff.
                deadline.sleep(result.wasSent() ? pauses.nextNanos() : 0);
            } else if (last.code().isTransient()) {
                nodes.leave(turn.target);
                deadline.sleep(pauses.nextNanos());
            } else if (!hasNewKey && replaceKey(call.write, last.code(), deadline)) {
                hasNewKey = true;
            } else if (last.code() != ErrorCode.UNAUTHENTICATED || !nodes.reload(turn.target)) {
                throw last.ofCall(call.write);
            }
        }
    }

    private record Turn(Nodes.Target target, Attempt.Result result) {}

    /** Waits for a free slot and a node, and makes one attempt. Null if the deadline comes first. */
    private Turn attemptInTurn(Call call, Deadline deadline, long timeout) {
        boolean needsSlot = call.longPollNanos == 0 && call.renewalTimeoutNanos == 0;
        if (needsSlot && !takeSlot(deadline)) {
            return null;
        }
        Nodes.Target target = null;
        try {
            target = nodes.pick(deadline, timeout);
            if (target == null) {
                return null;
            }
            // Other calls wait for a probe, so the node must serve it at once. And the JDK sends a GET twice if its
            // connection closes, which would double the rate of connections in an outage.
            if (target.isProbe() && (call.longPollNanos > 0 || call.stream != null && nodes.failure() != null)) {
                Attempt.Result probed = attempt(target, new Call(new RollbackRequest()), deadline, timeout);
                if (!probed.hasResponse()) {
                    return new Turn(target, Attempt.Result.unanswered(probed.failure()));
                }
            }
            return new Turn(target, attempt(target, call, deadline, timeout + call.longPollNanos));
        } finally {
            if (target != null) {
                nodes.release(target);
            }
            if (needsSlot) {
                slots.release();
            }
        }
    }

    private boolean takeSlot(Deadline deadline) {
        try {
            while (!deadline.isOver()) {
                if (slots.tryAcquire(50, TimeUnit.MILLISECONDS)) {
                    return true;
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private Attempt.Result attempt(Nodes.Target target, Call call, Deadline deadline, long timeout) {
        Attempt.Result result = new Attempt(target, call).run(deadline, timeout);
        if (result.hasResponse()) {
            nodes.responded(target);
        } else if (!deadline.isOver()) {
            nodes.failed(target, result.failure());
        } else if (!deadline.isStopped() && call.longPollNanos == 0) {
            // Otherwise calls with deadlines below the attempt timeout would never leave a silent node.
            nodes.leave(target);
        }
        return result;
    }

    /** Adopts the cluster's clock. A new key is safe only if the old one cannot have taken effect. */
    private boolean replaceKey(Write write, ErrorCode refusal, Deadline deadline) {
        if (write == null || write.isCallersKey() || refusal != ErrorCode.KEY_FROM_FUTURE
            && refusal != ErrorCode.KEY_EXPIRED && refusal != ErrorCode.KEYS_FULL) {
            return false;
        }
        var clock = new RunScriptRequest()
            .setSource("local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)");
        try {
            long millis = new RunScriptReply(send(new Call(clock), deadline)).getValue().getInteger();
            clockOffsetMillis = millis - System.currentTimeMillis();
        } catch (PawlException unknown) {
            return false;
        }
        Reporter.LOG.warn("using the cluster's clock for idempotency keys offset_ms={}", clockOffsetMillis);
        if (!write.isUncertain()) {
            write.replaceKey(newKey());
        }
        return !write.isUncertain();
    }

    private static void warnOfReplays(JsonNode request, JsonNode reply) {
        if (reply.path("incarnation_ended").asBoolean()) {
            Reporter.LOG.warn("replayed numbers of a deleted or altered sequence name={}",
                Reporter.quoted(request.path("name").asText()));
        }
        JsonNode steps = (reply.path("took_else").asBoolean() ? request.path("else_branch") : request).path("steps");
        for (int i = 0; i < Math.min(steps.size(), reply.path("results").size()); i++) {
            JsonNode result = reply.path("results").get(i).path("reserve");
            if (result.isObject()) {
                warnOfReplays(steps.get(i).elements().next(), result);
            }
        }
    }
}
