package pawl.client;

import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import pawl.client.api.Event;
import pawl.client.api.WatchReply;
import pawl.client.api.WatchRequest;

/**
 * The changes of some keys. It resumes on any node, with no lost or repeated event, and fails with COMPACTED if its
 * position has left the history. One thread reads it; any may close it.
 */
public final class Watcher implements Iterable<Event>, AutoCloseable {
    /** An idle watch reports progress about every five seconds. */
    private static final long SILENCE_NANOS = 6 * Deadline.SECOND;

    private final Transport transport;
    private final WatchRequest request;
    private final Signal closed = new Signal();
    private final Deadline open;
    private Backoff pauses = new Backoff();
    private volatile EventStream stream;

    private Watcher(Transport transport, WatchRequest keys) {
        PawlClientBuilder.require(!keys.json().has("key") || !keys.getKey().isEmpty(), "the key is empty");
        this.transport = transport;
        request = new WatchRequest(keys.json().deepCopy());
        open = transport.deadline(Deadline.FOREVER).or(closed);
    }

    /** Completes when a node has confirmed the watch. */
    static CompletableFuture<Watcher> open(Transport transport, WatchRequest keys, Deadline deadline) {
        var watcher = new Watcher(transport, keys);
        // The first response has no events.
        return watcher.connect(deadline).thenApply(first -> {
            watcher.request.setCursor(first.getCursor());
            return watcher;
        });
    }

    /** With this, another watch of the same keys resumes after the batch that was returned last. */
    public String cursor() {
        return request.getCursor();
    }

    /** Waits for the next changes, or for a report of progress without any. Fails with CLOSED once it is closed. */
    public WatchReply nextBatch() {
        return Futures.block(this::next);
    }

    CompletableFuture<WatchReply> next(Signal cancel) {
        Deadline waiting = open.cancelledBy(cancel);
        Signal arrived = stream.arrived();
        return waiting.when(arrived, SILENCE_NANOS + transport.attemptTimeoutNanos)
            .thenCompose(ended -> receive(waiting, arrived.hasFired())).whenComplete((batch, failure) -> {
                if (failure == null) {
                    request.setCursor(batch.getCursor());
                } else {
                    close();
                }
            });
    }

    /** Its hasNext() waits for a change, and returns false once the watcher is closed. */
    @Override
    public Iterator<Event> iterator() {
        return new Pages<>(() -> {
            try {
                return nextBatch().getEventsList();
            } catch (PawlException error) {
                if (error.code() == ErrorCode.CLOSED && !transport.closed.hasFired()) {
                    return null;
                }
                throw error;
            }
        });
    }

    @Override
    public void close() {
        closed.fire();
        stream.close();
    }

    private CompletableFuture<WatchReply> connect(Deadline deadline) {
        var call = new Call("GET /v1/watch", request.json());
        call.stream = opened -> {
            stream = opened;
            if (closed.hasFired()) {
                opened.close();
            }
        };
        return transport.start(call, deadline).thenApply(WatchReply::new);
    }

    private CompletableFuture<WatchReply> receive(Deadline waiting, boolean hasArrived) {
        Nodes.Target target = stream.target();
        if (waiting.isOver()) {
            throw transport.interruption(waiting, null);
        }
        Attempt.Result result = hasArrived ? stream.take()
            : Attempt.Result.unanswered(new PawlException(ErrorCode.TIMED_OUT, target + " has fallen silent"));
        PawlException failure = result.failure();
        if (failure == null) {
            pauses = new Backoff();
            return Futures.of(new WatchReply(result.reply()));
        }
        stream.close();
        if (!result.hasResponse()) {
            transport.nodes.failed(target, failure);
        } else if (failure.code().isTransient()) {
            transport.nodes.leave(target);
        } else if (failure.code() != ErrorCode.UNAUTHENTICATED || !transport.nodes.reload(target)) {
            throw failure.ofCall(null);
        }
        return waiting.pause(pauses.nextNanos()).thenCompose(ended -> connect(waiting));
    }
}
