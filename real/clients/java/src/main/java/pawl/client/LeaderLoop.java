package pawl.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** See {@link PawlClient#lead}. It has a thread only while the task runs. */
final class LeaderLoop<T> {
    /** How the task has ended. The failure is null after a success. */
    record Outcome<T>(T result, Throwable failure) {
        T get() throws ExecutionException {
            if (failure != null) {
                throw new ExecutionException(failure);
            }
            return result;
        }

        T join() {
            if (failure != null) {
                throw new CompletionException(failure);
            }
            return result;
        }
    }

    private final Transport transport;
    private final LeaderTask<T> task;
    private final Signal cancel;
    private final Deadline open;

    LeaderLoop(Transport transport, LeaderTask<T> task, Signal cancel) {
        this.transport = transport;
        this.task = task;
        this.cancel = cancel;
        open = transport.deadline(Deadline.FOREVER).cancelledBy(cancel);
    }

    CompletableFuture<Outcome<T>> run(Locks locks, LockOptions options, long callNanos) {
        return Futures.repeat(() -> campaign(locks, options, callNanos)
            .thenCompose(lock -> lock == null ? Futures.of(null) : lead(lock)));
    }

    /** Null after a failure that may pass. */
    private CompletableFuture<PawlLock> campaign(Locks locks, LockOptions options, long callNanos) {
        return Futures.recover(locks.acquire(options, Deadline.FOREVER, callNanos, cancel), error -> {
            if (!transport.mayRecover(error)) {
                throw error;
            }
            Reporter.warn("campaign failed name={} error={}", Reporter.quoted(options.name),
                Reporter.quoted(error.getMessage()));
            return open.pause(Transport.RESTART_PAUSE_NANOS).thenApply(ended -> null);
        });
    }

    /** Completes when the task has ended and the lock is released. Null if the lock was lost. */
    private CompletableFuture<Outcome<T>> lead(PawlLock lock) {
        var outcome = new CompletableFuture<Outcome<T>>();
        Thread leader = Threads.daemon(() -> outcome.complete(runTask(lock)));
        lock.setHolder(leader);
        leader.start();
        Deadline.after(Deadline.FOREVER, lock.ended, cancel).when(Signal.of(outcome), Deadline.FOREVER).thenRun(() -> {
            if (!outcome.isDone()) {
                // An interrupt can close a channel that the task is using, which may block.
                Threads.SHARED.execute(leader::interrupt);
            }
        });
        return outcome.thenApplyAsync(ended -> {
            lock.release();
            if (lock.wasLost() && !open.isStopped()) {
                return null;
            } else if (ended.failure() instanceof InterruptedException && open.isStopped()) {
                throw transport.interruption(open, null);
            }
            return ended;
        }, Threads.SHARED);
    }

    private Outcome<T> runTask(PawlLock lock) {
        try {
            if (!lock.isHeld()) {
                throw new InterruptedException();
            }
            return new Outcome<>(task.lead(lock), null);
        } catch (Throwable failure) {
            return new Outcome<>(null, failure);
        }
    }
}
