package pawl.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import pawl.client.api.DeleteKeyRequest;
import pawl.client.api.Event;
import pawl.client.api.GetKeyRequest;
import pawl.client.api.KeyValue;
import pawl.client.api.Message;
import pawl.client.api.Request;
import pawl.client.api.ReserveReply;
import pawl.client.api.ReserveRequest;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.WatchReply;
import pawl.client.api.WatchRequest;
import pawl.client.api.WriteReply;

/**
 * The calls of a {@link PawlClient} as futures, which fail with {@link PawlException}. They use no thread while they
 * wait. Up to 64 calls run at once, and the others wait for their turn within their timeout. Cancelling a future ends
 * its call, which may have taken effect. Stages that block belong on an executor of your own.
 */
public final class AsyncPawlClient {
    private final PawlClient client;
    private final Executor transactions;
    /** The application's stages must not run on a thread that serves other calls or locks. */
    private final Executor completions;

    AsyncPawlClient(PawlClient client, Executor transactions, Executor completions) {
        this.client = client;
        this.transactions = transactions;
        this.completions = completions;
    }

    /** The request must not change until the future is complete. */
    public <R extends Message> CompletableFuture<R> execute(Request<R> request) {
        return call(request, reply -> reply);
    }

    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return call(new GetKeyRequest().setKey(key), Operations::entryIn);
    }

    public CompletableFuture<WriteReply> set(String key, String value) {
        return execute(new SetKeyRequest().setKey(key).setValue(value));
    }

    public CompletableFuture<Boolean> delete(String key) {
        return call(new DeleteKeyRequest().setKey(key), WriteReply::getExisted);
    }

    public CompletableFuture<Long> increment(String key, long delta) {
        return call(Operations.incrementOf(key, delta), reply -> Long.parseLong(reply.getNumber()));
    }

    public CompletableFuture<Long> next(String sequence) {
        return call(new ReserveRequest().setName(sequence).setCount(1), ReserveReply::getFirst);
    }

    /** `body` blocks in its steps, so it runs on one of up to 64 threads of the library. */
    public <T> CompletableFuture<T> transaction(Function<Transaction, T> body) {
        long submittedAt = System.nanoTime();
        var result = new CompletableFuture<T>();
        var finished = new Signal();
        var task = new FutureTask<Void>(() -> {
            try {
                T value = client.startedAt(submittedAt).transaction(body);
                finished.fire();
                result.complete(value);
            } catch (Throwable failure) {
                finished.fire();
                result.completeExceptionally(failure);
            }
        }, null);
        result.whenComplete((value, failure) -> {
            if (!finished.hasFired()) {
                task.cancel(true);
            }
        });
        transactions.execute(task);
        return result;
    }

    /** If the future is cancelled, the wait ends, and a lock that was granted meanwhile is released. */
    public CompletableFuture<PawlLock> lock(LockOptions options) {
        return start(cancel -> client.startLock(options, Deadline.FOREVER, cancel), Threads.SHARED, PawlLock::release);
    }

    public CompletableFuture<Optional<PawlLock>> tryLock(LockOptions options, Duration wait) {
        return start(cancel -> client.startTryLock(options, wait, cancel), Threads.SHARED,
            unwanted -> unwanted.ifPresent(PawlLock::release));
    }

    /** Cancelling the future interrupts the task. The lock is still released only after the task has ended. */
    public <T> CompletableFuture<T> lead(LockOptions options, LeaderTask<T> task) {
        return start(cancel -> client.startLead(options, task, cancel).thenApply(LeaderLoop.Outcome::join),
            Threads.SHARED, unwanted -> {});
    }

    /** Calls the listener with each event, in order, until the future is cancelled or fails. It may block. */
    public CompletableFuture<Void> watch(WatchRequest keys, Consumer<Event> listener) {
        return start(cancel -> client.startWatch(keys, cancel).thenCompose(watcher ->
            Futures.repeat(() -> deliverNext(watcher, listener, cancel)).whenComplete((never, end) -> watcher.close())),
            Threads.SHARED, unwanted -> {});
    }

    private static CompletableFuture<Void> deliverNext(Watcher watcher, Consumer<Event> listener, Signal cancel) {
        return watcher.next(cancel).thenApply(WatchReply::getEventsList).thenCompose(events -> events.isEmpty()
            ? Futures.done() : CompletableFuture.runAsync(() -> events.forEach(listener), Threads.SHARED));
    }

    private <R extends Message, T> CompletableFuture<T> call(Request<R> request, Function<R, T> result) {
        return start(cancel -> client.start(request, cancel).thenApply(result), completions, unwanted -> {});
    }

    private static <T> CompletableFuture<T> start(Futures.Task<T> task, Executor executor, Consumer<T> discard) {
        var result = new CompletableFuture<T>();
        var cancel = new Signal();
        result.whenComplete((value, failure) -> cancel.fire());
        Futures.attempt(() -> task.start(cancel)).whenCompleteAsync((value, failure) -> {
            if (failure != null) {
                result.completeExceptionally(Futures.causeOf(failure));
            } else if (!result.complete(value)) {
                discard.accept(value);
            }
        }, executor);
        return result;
    }
}
