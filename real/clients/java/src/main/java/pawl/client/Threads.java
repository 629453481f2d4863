package pawl.client;

import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The library's threads. They end when they are idle, and never keep the JVM alive. */
final class Threads {
    /** For tasks that may wait without limit. */
    static final Executor SHARED = Executors.newCachedThreadPool(Threads::daemon);

    private Threads() {}

    /** Starts tasks in order, on at most that many threads. */
    static Executor atMost(int count) {
        var pool = new ThreadPoolExecutor(count, count, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
            Threads::daemon);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    static Thread daemon(Runnable task) {
        var thread = new Thread(task, "pawl");
        thread.setDaemon(true);
        return thread;
    }
}
