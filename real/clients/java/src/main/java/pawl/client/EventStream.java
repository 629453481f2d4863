package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/** Reads a node's server-sent events, each of which has one line of JSON. It reads one ahead of take(). */
final class EventStream implements Flow.Subscriber<String> {
    private final Nodes.Target target;
    private final CompletableFuture<?> response;
    private Flow.Subscription lines;
    private boolean isError;
    private String data;
    private boolean hasEnded;
    private Signal arrived = new Signal();

    /** `response` completes when the stream has ended. */
    EventStream(Nodes.Target target, CompletableFuture<?> response) {
        this.target = target;
        this.response = response;
        response.whenComplete((result, error) -> end());
    }

    Nodes.Target target() {
        return target;
    }

    /** Fires when there is an event to take, or the stream has ended. */
    synchronized Signal arrived() {
        return arrived;
    }

    synchronized boolean hasEvent() {
        return data != null;
    }

    /** Requires that {@link #arrived()} has fired. */
    Attempt.Result take() {
        String text;
        boolean isRefusal;
        Flow.Subscription source;
        synchronized (this) {
            text = data;
            isRefusal = isError;
            source = lines;
            data = null;
            if (!hasEnded) {
                arrived = new Signal();
            }
        }
        if (text == null) {
            return Attempt.Result.unanswered(Attempt.connectionFailure(target, "the stream has ended", null));
        }
        source.request(1);
        try {
            JsonNode event = Attempt.JSON.readTree(text);
            PawlException refusal = isRefusal ? PawlException.parse(event) : null;
            if (refusal != null || !isRefusal && event.isObject()) {
                return new Attempt.Result(isRefusal ? null : (ObjectNode) event, refusal, true, true);
            }
        } catch (IOException cutShort) {
            // The connection has ended within the line.
        }
        return Attempt.Result.unanswered(Attempt.connectionFailure(target, "an event is malformed", null));
    }

    void close() {
        Flow.Subscription source;
        synchronized (this) {
            source = lines;
        }
        source.cancel();
        response.cancel(true);
    }

    private synchronized void end() {
        hasEnded = true;
        arrived.fire();
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        synchronized (this) {
            lines = subscription;
        }
        subscription.request(1);
    }

    @Override
    public void onNext(String line) {
        Flow.Subscription source;
        synchronized (this) {
            if (line.startsWith("data: ")) {
                data = line.substring("data: ".length());
                arrived.fire();
                return;
            }
            isError |= line.equals("event: error");
            source = lines;
        }
        source.request(1);
    }

    @Override
    public void onError(Throwable error) {
        // The response fails too.
    }

    @Override
    public void onComplete() {
        // The response completes too.
    }
}
