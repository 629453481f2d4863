package pawl.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** The library waits with futures, which need no thread. Its blocking calls wait for the same futures. */
final class Futures {
    /** Work that ends soon after its signal fires. */
    interface Task<T> {
        CompletableFuture<T> start(Signal cancel);
    }

    private Futures() {}

    static CompletableFuture<Void> done() {
        return of(null);
    }

    static <T> CompletableFuture<T> of(T value) {
        return CompletableFuture.completedFuture(value);
    }

    /** Turns an exception of `start` into a failed future. */
    static <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> start) {
        try {
            return start.get();
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Like a catch clause for PawlException. */
    static <T> CompletableFuture<T> recover(CompletableFuture<T> future,
                                            Function<PawlException, CompletableFuture<T>> handler) {
        return future.exceptionallyCompose(failure -> causeOf(failure) instanceof PawlException error
            ? handler.apply(error) : CompletableFuture.failedFuture(failure));
    }

    /** Treats one error as this result. */
    static <T> CompletableFuture<T> orIf(CompletableFuture<T> future, ErrorCode code, T result) {
        return recover(future, error -> error.code() == code ? of(result) : CompletableFuture.failedFuture(error));
    }

    /** Repeats a step until it fails or has a result other than null. It takes constant memory. */
    static <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> step) {
        var result = new CompletableFuture<T>();
        repeatInto(result, step);
        return result;
    }

    private static <T> void repeatInto(CompletableFuture<T> result, Supplier<CompletableFuture<T>> step) {
        attempt(step).whenComplete((value, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (value != null) {
                result.complete(value);
            } else {
                Threads.EVENTS.execute(() -> repeatInto(result, step));
            }
        });
    }

    /** Runs a task and waits for its end. An interrupt cancels it, and stays set. */
    static <T> T block(Task<T> task) {
        var cancel = new Signal();
        if (Thread.currentThread().isInterrupted()) {
            cancel.fire();
        }
        CompletableFuture<T> future = task.start(cancel);
        try {
            try {
                return future.get();
            } catch (InterruptedException interrupted) {
                cancel.fire();
                Thread.currentThread().interrupt();
                return future.join();
            }
        } catch (ExecutionException | CompletionException failure) {
            if (failure.getCause() instanceof PawlException error) {
                error.fillInStackTrace();
            }
            if (failure.getCause() instanceof Error fatal) {
                throw fatal;
            }
            throw failure.getCause() instanceof RuntimeException cause ? cause : new CompletionException(failure);
        }
    }
}
