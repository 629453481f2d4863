package pawl.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import pawl.client.api.Event;
import pawl.client.api.KeyValue;
import pawl.client.api.Message;
import pawl.client.api.Request;
import pawl.client.api.WatchRequest;
import pawl.client.api.WriteReply;

/**
 * The calls of a {@link PawlClient} as futures, which fail with {@link PawlException}. Up to 64 calls run at once, and
 * the others wait for their turn within their timeout. Cancelling a future ends its call, which may have taken effect.
 * Stages that block belong on an executor of your own.
 */
public final class AsyncPawlClient {
    private final PawlClient client;
    private final Executor calls;

    AsyncPawlClient(PawlClient client, Executor calls) {
        this.client = client;
        this.calls = calls;
    }

    /** The request must not change until the future is complete. */
    public <R extends Message> CompletableFuture<R> execute(Request<R> request) {
        return call(it -> it.execute(request));
    }

    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return call(it -> it.get(key));
    }

    public CompletableFuture<WriteReply> set(String key, String value) {
        return call(it -> it.set(key, value));
    }

    public CompletableFuture<Boolean> delete(String key) {
        return call(it -> it.delete(key));
    }

    public CompletableFuture<Long> increment(String key, long delta) {
        return call(it -> it.increment(key, delta));
    }

    public CompletableFuture<Long> next(String sequence) {
        return call(it -> it.next(sequence));
    }

    /** `body` runs on a thread of the library, where it may block. */
    public <T> CompletableFuture<T> transaction(Function<Transaction, T> body) {
        return call(it -> it.transaction(body));
    }

    /** If the future is cancelled, the wait ends, and a lock that was granted meanwhile is released. */
    public CompletableFuture<PawlLock> lock(LockOptions options) {
        return start(Threads.SHARED, () -> withoutHolder(client.lock(options)), PawlLock::release);
    }

    public CompletableFuture<Optional<PawlLock>> tryLock(LockOptions options, Duration wait) {
        return start(Threads.SHARED, () -> client.tryLock(options, wait).map(AsyncPawlClient::withoutHolder),
            unwanted -> unwanted.ifPresent(PawlLock::release));
    }

    /** Cancelling the future interrupts the task. The lock is still released only after the task has ended. */
    public <T> CompletableFuture<T> lead(LockOptions options, LeaderTask<T> task) {
        return start(Threads.SHARED, () -> client.lead(options, task), unwanted -> {});
    }

    /** Calls the listener with each event, in order, until the future is cancelled or fails. */
    public CompletableFuture<Void> watch(WatchRequest keys, Consumer<Event> listener) {
        return start(Threads.SHARED, () -> {
            try (Watcher watcher = client.watch(keys)) {
                watcher.forEach(listener);
            }
            return null;
        }, unwanted -> {});
    }

    private static PawlLock withoutHolder(PawlLock lock) {
        lock.setHolder(null);
        return lock;
    }

    private <T> CompletableFuture<T> call(Function<PawlClient, T> call) {
        long submittedAt = System.nanoTime();
        return start(calls, () -> call.apply(client.startedAt(submittedAt)), unwanted -> {});
    }

    private static <T> CompletableFuture<T> start(Executor executor, Callable<T> work, Consumer<T> discard) {
        var result = new CompletableFuture<T>();
        var finished = new Signal();
        var task = new FutureTask<Void>(() -> {
            try {
                T value = work.call();
                finished.fire();
                if (!result.complete(value)) {
                    discard.accept(value);
                }
            } catch (Throwable failure) {
                finished.fire();
                result.completeExceptionally(failure instanceof ExecutionException ? failure.getCause() : failure);
            }
        }, null);
        result.whenComplete((value, failure) -> {
            if (!finished.hasFired()) {
                task.cancel(true);
            }
        });
        executor.execute(task);
        return result;
    }
}
