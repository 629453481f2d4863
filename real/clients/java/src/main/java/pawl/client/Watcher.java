package pawl.client;

import java.util.Iterator;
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

    Watcher(Transport transport, WatchRequest keys, Deadline start) {
        PawlClientBuilder.require(!keys.json().has("key") || !keys.getKey().isEmpty(), "the key is empty");
        this.transport = transport;
        request = new WatchRequest(keys.json().deepCopy());
        open = transport.deadline(Deadline.FOREVER).or(closed);
        // The first response has no events.
        request.setCursor(connect(start).getCursor());
    }

    /** With this, another watch of the same keys resumes after the batch that was returned last. */
    public String cursor() {
        return request.getCursor();
    }

    /** Waits for the next changes, or for a report of progress without any. Fails with CLOSED once it is closed. */
    public WatchReply nextBatch() {
        try {
            WatchReply batch = receive();
            request.setCursor(batch.getCursor());
            return batch;
        } catch (PawlException error) {
            close();
            throw error;
        }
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

    private WatchReply connect(Deadline deadline) {
        var call = new Call("GET /v1/watch", request.json());
        call.stream = opened -> stream = opened;
        return new WatchReply(transport.send(call, deadline));
    }

    private WatchReply receive() {
        Nodes.Target target = stream.target();
        boolean hasArrived = open.await(stream.arrived(), SILENCE_NANOS + transport.attemptTimeoutNanos);
        if (open.isOver()) {
            throw transport.interruption(open, null);
        }
        Attempt.Result result = hasArrived ? stream.take()
            : Attempt.Result.unanswered(new PawlException(ErrorCode.TIMED_OUT, target + " has fallen silent"));
        PawlException failure = result.failure();
        if (failure == null) {
            pauses = new Backoff();
            return new WatchReply(result.reply());
        }
        stream.close();
        if (!result.hasResponse()) {
            transport.nodes.failed(target, failure);
        } else if (failure.code().isTransient()) {
            transport.nodes.leave(target);
        } else if (failure.code() != ErrorCode.UNAUTHENTICATED || !transport.nodes.reload(target)) {
            throw failure.ofCall(null);
        }
        open.sleep(pauses.nextNanos());
        return connect(open);
    }
}
