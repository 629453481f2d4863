package pawl.client;

import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads. They end when they are idle, and never keep the JVM alive. */
final class Threads {
    /** For tasks that may wait without limit. */
    static final Executor SHARED = Executors.newCachedThreadPool(Threads::daemon);
    /** Continues all calls after their waits, and so renews all locks. It runs no code of the application. */
    static final ScheduledThreadPoolExecutor EVENTS = new ScheduledThreadPoolExecutor(1, Threads::daemon);

    static {
        EVENTS.setRemoveOnCancelPolicy(true);
        EVENTS.setKeepAliveTime(10, TimeUnit.SECONDS);
        EVENTS.allowCoreThreadTimeOut(true);
    }

    private Threads() {}

    /** Starts tasks in order, on at most that many threads. */
    static Executor atMost(int count) {
        var pool = new ThreadPoolExecutor(count, count, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
            Threads::daemon);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** Unlike {@link #atMost}, it starts a thread only if none is idle. */
    static Executor onDemand(int count) {
        return new ForkJoinPool(count, pool -> new ForkJoinWorkerThread(pool) {}, null, true);
    }

    static Thread daemon(Runnable task) {
        var thread = new Thread(task, "pawl");
        thread.setDaemon(true);
        return thread;
    }
}
