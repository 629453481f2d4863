package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.concurrent.CompletableFuture;
import pawl.client.api.Guard;
import pawl.client.api.RunScriptReply;
import pawl.client.api.RunScriptRequest;

/** Repeats calls across the nodes. A client and all its views share one. */
final class Transport {
    static final int CONCURRENT_CALLS = 64;
    /** Between the attempts of a leader loop or a mirror after a failure. */
    static final long RESTART_PAUSE_NANOS = 500 * Deadline.MILLISECOND;

    final Nodes nodes;
    final long attemptTimeoutNanos;
    final Signal closed = new Signal();
    /** Each running call needs a connection. */
    final Slots slots = new Slots(CONCURRENT_CALLS);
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

    static PawlException cancellation() {
        return new PawlException(ErrorCode.CANCELLED, "the thread was interrupted, or the future cancelled");
    }

    /** Why a deadline is over. If its time has come, the last failure is the more useful cause; it may be null. */
    PawlException interruption(Deadline deadline, PawlException last) {
        if (deadline.isCancelled()) {
            return cancellation();
        } else if (deadline.isStopped()) {
            return new PawlException(ErrorCode.CLOSED, closed.hasFired() ? "the client is closed" : "it was closed");
        }
        return last == null ? new PawlException(ErrorCode.TIMED_OUT, "the deadline passed") : last;
    }

    /** Makes attempts until one has a final result, or the deadline is over. */
    CompletableFuture<ObjectNode> start(Call call, Deadline deadline) {
        return new Exchange(this, call, deadline).run();
    }

    /** The same, blocking. */
    ObjectNode send(Call call, Deadline deadline) {
        return Futures.block(cancel -> start(call, deadline.cancelledBy(cancel)));
    }

    void succeeded(JsonNode request, JsonNode reply) {
        hasSucceeded = true;
        warnOfReplays(request, reply);
    }

    /** Adopts the cluster's clock. A new key is safe only if the old one cannot have taken effect. */
    CompletableFuture<Boolean> replaceKey(Write write, ErrorCode refusal, Deadline deadline) {
        if (write == null || write.isCallersKey() || refusal != ErrorCode.KEY_FROM_FUTURE
            && refusal != ErrorCode.KEY_EXPIRED && refusal != ErrorCode.KEYS_FULL) {
            return Futures.of(false);
        }
        var clock = new RunScriptRequest()
            .setSource("local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)");
        return Futures.recover(start(new Call(clock), deadline).thenApply(reply -> {
            clockOffsetMillis = new RunScriptReply(reply).getValue().getInteger() - System.currentTimeMillis();
            Reporter.warn("using the cluster's clock for idempotency keys offset_ms={}", clockOffsetMillis);
            if (!write.isUncertain()) {
                write.replaceKey(newKey());
            }
            return !write.isUncertain();
        }), unknown -> Futures.of(false));
    }

    private static void warnOfReplays(JsonNode request, JsonNode reply) {
        if (reply.path("incarnation_ended").asBoolean()) {
            Reporter.warn("replayed numbers of a deleted or altered sequence name={}",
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
