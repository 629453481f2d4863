package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * Reads a node's server-sent events, each of which has one line of JSON. It reads only while it has none to take. It
 * finds the lines itself, because the JDK would take time that grows with the square of their length.
 */
final class EventStream implements Flow.Subscriber<List<ByteBuffer>> {
    private static final byte[] DATA = "data: ".getBytes(StandardCharsets.UTF_8);
    private static final byte[] ERROR = "event: error".getBytes(StandardCharsets.UTF_8);

    private record DataLine(byte[] bytes, boolean isError) {}

    private final Nodes.Target target;
    private final CompletableFuture<?> response;
    private final Queue<DataLine> unread = new ArrayDeque<>();
    private ByteArrayOutputStream line = new ByteArrayOutputStream();
    private Flow.Subscription body;
    private boolean isError;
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
        return !unread.isEmpty();
    }

    /** Requires that {@link #arrived()} has fired. */
    Attempt.Result take() {
        DataLine data;
        Flow.Subscription source = null;
        synchronized (this) {
            data = unread.poll();
            if (unread.isEmpty() && !hasEnded) {
                arrived = new Signal();
                source = body;
            }
        }
        if (data == null) {
            return Attempt.Result.unanswered(Attempt.connectionFailure(target, "the stream has ended", null));
        }
        if (source != null) {
            source.request(1);
        }
        try {
            JsonNode event = Attempt.JSON.readTree(data.bytes, DATA.length, data.bytes.length - DATA.length);
            boolean isRefusal = data.isError;
            PawlException refusal = isRefusal ? PawlException.parse(event) : null;
            if (refusal != null || !isRefusal && event.isObject()) {
                return new Attempt.Result(isRefusal ? null : (ObjectNode) event, refusal, true, true);
            }
        } catch (IOException notJson) {
            // It is reported below.
        }
        return Attempt.Result.unanswered(Attempt.connectionFailure(target, "an event is malformed", null));
    }

    void close() {
        Flow.Subscription source;
        synchronized (this) {
            source = body;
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
            body = subscription;
        }
        subscription.request(1);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        Flow.Subscription source;
        synchronized (this) {
            buffers.forEach(this::split);
            if (!unread.isEmpty()) {
                arrived.fire();
                return;
            }
            source = body;
        }
        source.request(1);
    }

    private void split(ByteBuffer buffer) {
        var bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        int start = 0;
        for (int at = 0; at < bytes.length; at++) {
            if (bytes[at] == '\n') {
                line.write(bytes, start, at - start);
                endLine(line.toByteArray());
                start = at + 1;
            }
        }
        line.write(bytes, start, bytes.length - start);
    }

    private void endLine(byte[] bytes) {
        line = new ByteArrayOutputStream();
        isError |= startsWith(bytes, ERROR);
        if (startsWith(bytes, DATA)) {
            unread.add(new DataLine(bytes, isError));
        }
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return Arrays.equals(bytes, 0, Math.min(bytes.length, prefix.length), prefix, 0, prefix.length);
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
