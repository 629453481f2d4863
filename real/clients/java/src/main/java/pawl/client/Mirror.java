package pawl.client;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import pawl.client.api.Bytes;
import pawl.client.api.Event;
import pawl.client.api.KeyValue;
import pawl.client.api.ScanKeysRequest;
import pawl.client.api.WatchRequest;

/**
 * A local copy of the keys under a prefix. It follows a watch, and lists the keys again if the watch has left the
 * history or reaches another cluster. In an outage it keeps its last content. Any thread may use it.
 */
public final class Mirror implements AutoCloseable {
    private final PawlClient client;
    private final Transport transport;
    private final String space;
    private final Bytes prefix;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private final Thread follower;
    private SortedMap<Bytes, KeyValue> entries;
    private PawlException failure;

    Mirror(PawlClient client, Transport transport, String space, Bytes prefix) {
        this.client = client;
        this.transport = transport;
        this.space = space;
        this.prefix = prefix;
        long revision = list();
        follower = Threads.daemon(() -> keepCurrent(revision));
        follower.start();
    }

    /** Like {@link #snapshot()}, it fails once the mirror has ended. */
    public Optional<KeyValue> get(String key) {
        return get(Bytes.of(key));
    }

    public synchronized Optional<KeyValue> get(Bytes key) {
        return Optional.ofNullable(content().get(key));
    }

    /** A copy of all entries. */
    public synchronized SortedMap<Bytes, KeyValue> snapshot() {
        return Collections.unmodifiableSortedMap(new TreeMap<>(content()));
    }

    /** It runs after each change, on the mirror's thread. The next change waits for it. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Completes when the mirror or its client is closed, and fails with any other error that ends it. */
    public CompletionStage<Void> ended() {
        return end.minimalCompletionStage();
    }

    @Override
    public void close() {
        finish(new PawlException(ErrorCode.CLOSED, "the mirror is closed"));
        follower.interrupt();
    }

    private SortedMap<Bytes, KeyValue> content() {
        if (failure != null) {
            throw failure.ofCall(null);
        }
        return entries;
    }

    private void keepCurrent(long listedAt) {
        for (long revision = listedAt; !end.isDone(); revision = -1) {
            try {
                follow(revision < 0 ? list() : revision);
            } catch (PawlException error) {
                if (error.code() != ErrorCode.COMPACTED && error.code() != ErrorCode.FUTURE_REVISION
                    && !transport.mayRecover(error)) {
                    finish(error);
                    return;
                }
                Reporter.LOG.warn("mirror interrupted prefix={} error={}", Reporter.quoted(prefix),
                    Reporter.quoted(error.getMessage()));
                transport.deadline(Deadline.FOREVER).sleep(Transport.RESTART_PAUSE_NANOS);
            }
        }
    }

    /** Replaces the whole content, because deletions may have been missed. Returns its revision. */
    private long list() {
        var listed = new TreeMap<Bytes, KeyValue>();
        Scan scan = client.scan(new ScanKeysRequest().setSpace(space).setPrefix(prefix).setLimit(1000));
        scan.forEach(it -> listed.put(it.getKey(), it));
        change(() -> entries = listed);
        return scan.revision();
    }

    private void follow(long revision) {
        var keys = new WatchRequest().setSpace(space).setPrefix(prefix).setFromRevision(revision + 1);
        try (Watcher watcher = client.watch(keys)) {
            while (!end.isDone()) {
                List<Event> events = watcher.nextBatch().getEventsList();
                if (!events.isEmpty()) {
                    change(() -> events.forEach(this::apply));
                }
            }
        }
    }

    private void apply(Event event) {
        if (event.getDeleted()) {
            entries.remove(event.getEntry().getKey());
        } else {
            entries.put(event.getEntry().getKey(), event.getEntry());
        }
    }

    private void change(Runnable update) {
        synchronized (this) {
            if (failure != null) {
                return;
            }
            update.run();
        }
        for (Runnable listener : listeners) {
            try {
                listener.run();
            } catch (RuntimeException error) {
                Reporter.LOG.warn("a listener of a mirror failed", error);
            }
        }
    }

    private void finish(PawlException cause) {
        synchronized (this) {
            if (failure != null) {
                return;
            }
            failure = cause;
            entries = null;
        }
        if (cause.code() == ErrorCode.CLOSED) {
            end.complete(null);
        } else {
            end.completeExceptionally(cause);
        }
    }
}
