package pawl.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** When waiting must end: at a time, at any of some signals, or when the waiting thread is interrupted. */
final class Deadline {
    /** Over 70 years, and small enough to be added to. */
    static final long FOREVER = Long.MAX_VALUE / 4;
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;

    private final long end;
    private final List<Signal> stops;

    private Deadline(long end, List<Signal> stops) {
        this.end = end;
        this.stops = stops;
    }

    static Deadline after(long nanos, Signal... stops) {
        return new Deadline(System.nanoTime() + Math.min(nanos, FOREVER), List.of(stops));
    }

    static long nanos(Duration duration) {
        return duration.compareTo(Duration.ofNanos(FOREVER)) >= 0 ? FOREVER : duration.toNanos();
    }

    Deadline or(Signal stop) {
        var all = new ArrayList<>(stops);
        all.add(stop);
        return new Deadline(end, all);
    }

    long nanosLeft() {
        return end - System.nanoTime();
    }

    /** By a signal or an interrupt, not by the time. */
    boolean isStopped() {
        return Thread.currentThread().isInterrupted() || stops.stream().anyMatch(Signal::hasFired);
    }

    boolean isOver() {
        return isStopped() || nanosLeft() <= 0;
    }

    /** Returns whether the signal has fired, after waiting for it at most `nanos`, and not beyond the deadline. */
    boolean await(Signal signal, long nanos) {
        long until = System.nanoTime() + Math.min(nanos, nanosLeft());
        Thread self = Thread.currentThread();
        signal.waiters().add(self);
        stops.forEach(it -> it.waiters().add(self));
        try {
            for (long left; !signal.hasFired() && !isStopped() && (left = until - System.nanoTime()) > 0;) {
                LockSupport.parkNanos(this, left);
            }
            return signal.hasFired();
        } finally {
            signal.waiters().remove(self);
            stops.forEach(it -> it.waiters().remove(self));
        }
    }

    /** Returns false if the deadline is over afterwards. */
    boolean sleep(long nanos) {
        await(new Signal(), nanos);
        return !isOver();
    }
}
