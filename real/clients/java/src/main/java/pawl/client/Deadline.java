package pawl.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** When waiting must end: at a time, or at any of some signals. */
final class Deadline {
    /** Over 70 years, and small enough to be added to. */
    static final long FOREVER = Long.MAX_VALUE / 4;
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;

    private final long end;
    private final List<Signal> stops;
    /** The stop that stands for an interrupt or a cancelled future; null if there is none. */
    private final Signal cancel;

    private Deadline(long end, List<Signal> stops, Signal cancel) {
        this.end = end;
        this.stops = stops;
        this.cancel = cancel;
    }

    static Deadline after(long nanos, Signal... stops) {
        return new Deadline(System.nanoTime() + Math.min(nanos, FOREVER), List.of(stops), null);
    }

    static long nanos(Duration duration) {
        return duration.compareTo(Duration.ofNanos(FOREVER)) >= 0 ? FOREVER : duration.toNanos();
    }

    Deadline or(Signal stop) {
        return new Deadline(end, stopsAnd(stop), cancel);
    }

    Deadline cancelledBy(Signal signal) {
        return new Deadline(end, stopsAnd(signal), signal);
    }

    long nanosLeft() {
        return end - System.nanoTime();
    }

    boolean isCancelled() {
        return cancel != null && cancel.hasFired();
    }

    /** By a signal, not by the time. */
    boolean isStopped() {
        for (Signal stop : stops) {
            if (stop.hasFired()) {
                return true;
            }
        }
        return false;
    }

    boolean isOver() {
        return isStopped() || nanosLeft() <= 0;
    }

    /**
     * Completes when the signal fires, after `nanos`, or at the deadline. Unless the signal has already fired, that
     * happens on {@link Threads#EVENTS}. Completing the future from outside ends the wait.
     */
    CompletableFuture<Void> when(Signal signal, long nanos) {
        if (signal.hasFired()) {
            return Futures.done();
        }
        var ended = new CompletableFuture<Void>();
        Runnable finish = () -> ended.complete(null);
        Runnable wake = () -> Threads.EVENTS.execute(finish);
        List<Signal> signals = stopsAnd(signal);
        signals.forEach(it -> it.listeners().add(wake));
        long delay = signal.hasFired() || isStopped() ? 0 : Math.min(nanos, nanosLeft());
        Future<?> timer = Threads.EVENTS.schedule(finish, delay, TimeUnit.NANOSECONDS);
        ended.whenComplete((result, error) -> {
            timer.cancel(false);
            signals.forEach(it -> it.listeners().remove(wake));
        });
        return ended;
    }

    CompletableFuture<Void> pause(long nanos) {
        return when(new Signal(), nanos);
    }

    /** Blocks like {@link #when}, but an interrupt also ends the wait. Returns whether the signal has fired. */
    boolean await(Signal signal, long nanos) {
        long until = System.nanoTime() + Math.min(nanos, nanosLeft());
        Thread self = Thread.currentThread();
        Runnable wake = () -> LockSupport.unpark(self);
        List<Signal> signals = stopsAnd(signal);
        signals.forEach(it -> it.listeners().add(wake));
        try {
            long left;
            while (!signal.hasFired() && !isStopped() && !self.isInterrupted()
                && (left = until - System.nanoTime()) > 0) {
                LockSupport.parkNanos(this, left);
            }
            return signal.hasFired();
        } finally {
            signals.forEach(it -> it.listeners().remove(wake));
        }
    }

    void sleep(long nanos) {
        await(new Signal(), nanos);
    }

    private List<Signal> stopsAnd(Signal another) {
        var all = new ArrayList<>(stops);
        all.add(another);
        return all;
    }
}
