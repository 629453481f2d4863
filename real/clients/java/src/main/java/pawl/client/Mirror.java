package pawl.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
    /** A key that was created has no entry before, and one that was deleted has none after. */
    public record Change(Bytes key, Optional<KeyValue> before, Optional<KeyValue> after) {}

    private final PawlClient client;
    private final Transport transport;
    private final String space;
    private final Bytes prefix;
    private final List<Consumer<List<Change>>> listeners = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private final Thread follower;
    private SortedMap<Bytes, KeyValue> entries = new TreeMap<>();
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
        listeners.add(changes -> listener.run());
    }

    /**
     * Like {@link #addListener}, but it gets the changes that the mirror has just applied, in order. After a new
     * listing, these are the differences from the previous content.
     *
     * @return the content before the first change that the listener gets
     */
    public synchronized SortedMap<Bytes, KeyValue> addChangeListener(Consumer<List<Change>> listener) {
        listeners.add(listener);
        return failure == null ? snapshot() : Collections.emptySortedMap();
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
        change(() -> replaceWith(listed));
        return scan.revision();
    }

    private void follow(long revision) {
        var keys = new WatchRequest().setSpace(space).setPrefix(prefix).setFromRevision(revision + 1);
        try (Watcher watcher = client.watch(keys)) {
            while (!end.isDone()) {
                List<Event> events = watcher.nextBatch().getEventsList();
                if (!events.isEmpty()) {
                    change(() -> events.stream().map(this::apply).toList());
                }
            }
        }
    }

    private Change apply(Event event) {
        KeyValue entry = event.getEntry();
        Bytes key = entry.getKey();
        return event.getDeleted() ? changeOf(key, entries.remove(key), null)
            : changeOf(key, entries.put(key, entry), entry);
    }

    private List<Change> replaceWith(SortedMap<Bytes, KeyValue> listed) {
        var changes = new ArrayList<Change>();
        listed.forEach((key, entry) -> {
            KeyValue before = entries.remove(key);
            // In another cluster, the same revision can have another value.
            if (before == null || before.getRevision() != entry.getRevision()
                || !before.getValue().equals(entry.getValue())) {
                changes.add(changeOf(key, before, entry));
            }
        });
        entries.forEach((key, entry) -> changes.add(changeOf(key, entry, null)));
        entries = listed;
        return Collections.unmodifiableList(changes);
    }

    private static Change changeOf(Bytes key, KeyValue before, KeyValue after) {
        return new Change(key, Optional.ofNullable(before), Optional.ofNullable(after));
    }

    private void change(Supplier<List<Change>> update) {
        List<Change> changes;
        List<Consumer<List<Change>>> current;
        synchronized (this) {
            if (failure != null) {
                return;
            }
            changes = update.get();
            current = List.copyOf(listeners);
        }
        for (Consumer<List<Change>> listener : current) {
            try {
                listener.accept(changes);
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
