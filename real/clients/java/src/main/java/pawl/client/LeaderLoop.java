package pawl.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** See {@link PawlClient#lead}. */
final class LeaderLoop {
    private LeaderLoop() {}

    static <T> T run(Transport transport, Locks locks, LockOptions options, long callNanos, LeaderTask<T> task)
        throws ExecutionException {
        Deadline open = transport.deadline(Deadline.FOREVER);
        while (true) {
            PawlLock lock;
            try {
                lock = locks.acquire(options, Deadline.FOREVER, callNanos);
            } catch (PawlException error) {
                if (!transport.mayRecover(error)) {
                    throw error;
                }
                Reporter.LOG.warn("campaign failed name={} error={}", Reporter.quoted(options.name),
                    Reporter.quoted(error.getMessage()));
                open.sleep(Transport.RESTART_PAUSE_NANOS);
                continue;
            }
            CompletableFuture<T> outcome;
            try {
                outcome = runUntilStopped(lock, task);
            } finally {
                lock.release();
            }
            if (lock.wasLost() && !open.isStopped()) {
                continue;
            }
            try {
                return outcome.join();
            } catch (CompletionException failure) {
                if (failure.getCause() instanceof InterruptedException && open.isStopped()) {
                    throw transport.interruption(open, null);
                }
                throw new ExecutionException(failure.getCause());
            }
        }
    }

    /** Returns only when the task has ended. */
    private static <T> CompletableFuture<T> runUntilStopped(PawlLock lock, LeaderTask<T> task) {
        var outcome = new CompletableFuture<T>();
        Thread leader = Threads.daemon(() -> {
            try {
                if (!lock.isHeld()) {
                    throw new InterruptedException();
                }
                outcome.complete(task.lead(lock));
            } catch (Throwable failure) {
                outcome.completeExceptionally(new CompletionException(failure));
            }
        });
        lock.setHolder(leader);
        leader.start();
        Signal done = Signal.of(outcome);
        if (!Deadline.after(Deadline.FOREVER, lock.ended).await(done, Deadline.FOREVER)) {
            leader.interrupt();
            done.awaitUninterruptibly(Deadline.FOREVER);
        }
        return outcome;
    }
}
