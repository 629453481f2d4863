package pawl.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import pawl.client.api.BeginReply;
import pawl.client.api.BeginRequest;
import pawl.client.api.CommitRequest;
import pawl.client.api.Message;
import pawl.client.api.Request;
import pawl.client.api.RollbackRequest;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.Step;
import pawl.client.api.StepResult;
import pawl.client.api.WriteReply;

/**
 * One run of an interactive transaction. Reads see one snapshot and the transaction's own writes. It cannot commit
 * once a write has failed.
 *
 * <p>A set without a condition is sent with the next request. Its reply has only `applied`, and if it is invalid, all
 * later requests and the commit fail.
 */
public final class Transaction extends Operations {
    private static final int BUFFER_BYTES = 1 << 20;
    private static final int STEP_OVERHEAD_BYTES = 64;
    private static final Set<String> BLIND_FIELDS = Set.of("space", "key", "value", "ttl_ms", "session");

    private final Transport transport;
    private final Deadline deadline;
    private final List<Step> buffer = new ArrayList<>();
    private int bufferBytes;
    private final Token token;
    /** A conflict, or the end of the run. */
    private PawlException end;
    /** The body can catch it, and the commit would then lack that write. */
    private RuntimeException failedWrite;

    private Transaction(Transport transport, Deadline deadline, String begun) {
        this.transport = transport;
        this.deadline = deadline;
        token = new Token(this::send, begun);
    }

    static <T> T run(Transport transport, Deadline deadline, Write write, Function<Transaction, T> body) {
        var pauses = new Backoff();
        // With the last token of a run that met a conflict, the node pins what that run used.
        for (String retry = "";;) {
            Transaction run;
            try {
                run = new Transaction(transport, deadline, retry.isEmpty() ? "" : new BeginReply(
                    transport.send(new Call(new BeginRequest().setRetry(retry)), deadline)).getTransaction());
            } catch (PawlException error) {
                if (error.code() != ErrorCode.CONFLICT) {
                    throw error;
                }
                deadline.sleep(pauses.nextNanos());
                continue;
            }
            try {
                T result = body.apply(run);
                run.commit(write);
                return result;
            } catch (RuntimeException error) {
                if (!run.hasConflict()) {
                    run.releasePins(!retry.isEmpty());
                    throw error;
                }
            } finally {
                retry = run.finish();
            }
            if (retry.isEmpty()) {
                deadline.sleep(pauses.nextNanos());
            }
        }
    }

    @Override
    public synchronized <R extends Message> R execute(Request<R> request) {
        if (end == null && request instanceof SetKeyRequest set && delay(set)) {
            return request.route().reply().apply(new WriteReply().setApplied(true).json());
        }
        return request.replyIn(executeBatch(List.of(request)).get(0));
    }

    /** Runs the requests in one round trip. {@link Request#replyIn} reads each result. */
    public synchronized List<StepResult> executeBatch(List<? extends Request<?>> requests) {
        try {
            return end == null && buffer.isEmpty() && requests.isEmpty() ? List.of() : flush(requests);
        } catch (RuntimeException error) {
            if (failedWrite == null && requests.stream().anyMatch(it -> it.route().writes())) {
                failedWrite = error;
            }
            throw error;
        }
    }

    private List<StepResult> flush(List<? extends Request<?>> requests) {
        if (end != null) {
            throw end.ofCall(null);
        }
        var all = new ArrayList<>(buffer);
        requests.forEach(it -> all.add(it.toStep()));
        List<StepResult> results = token.execute(all).subList(buffer.size(), all.size());
        buffer.clear();
        bufferBytes = 0;
        return results;
    }

    /** A write that returns nothing can wait for the next request. */
    private boolean delay(SetKeyRequest set) {
        var fields = new ArrayList<String>();
        set.json().fieldNames().forEachRemaining(fields::add);
        int total = bufferBytes + set.getKey().size() + set.getValue().size() + STEP_OVERHEAD_BYTES;
        if (total > BUFFER_BYTES || set.getKey().isEmpty() || !BLIND_FIELDS.containsAll(fields)) {
            return false;
        }
        buffer.add(set.toStep());
        bufferBytes = total;
        return true;
    }

    private synchronized void commit(Write write) {
        if (failedWrite != null) {
            ErrorCode code = failedWrite instanceof PawlException error ? error.code() : ErrorCode.INVALID_ARGUMENT;
            throw new PawlException(code, "nothing was committed, because a write failed: " + failedWrite.getMessage(),
                failedWrite);
        }
        if (end != null || !token.isInParts() && (!buffer.isEmpty() || token.whole().isEmpty())) {
            flush(List.of());
        }
        var request = new CommitRequest().setTransaction(token.whole());
        buffer.forEach(request::addSteps);
        var call = new Call(request);
        call.write = write;
        send(call);
    }

    private ObjectNode send(Call call) {
        try {
            return transport.send(call, deadline);
        } catch (PawlException error) {
            if (error.code() == ErrorCode.CONFLICT) {
                end = error;
            }
            throw error;
        }
    }

    /** Even if the body has hidden it. */
    private synchronized boolean hasConflict() {
        return end != null;
    }

    /** A failure does not matter, because pins expire. */
    private synchronized void releasePins(boolean hasPins) {
        if (hasPins) {
            var call = new Call(new RollbackRequest().setTransaction(token.whole()));
            transport.start(call, transport.deadline(Deadline.SECOND));
        }
    }

    /** Returns the last token. */
    private synchronized String finish() {
        end = new PawlException(ErrorCode.CLOSED, "the transaction has ended");
        return token.whole();
    }
}
