package pawl.client;

import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import pawl.client.api.KeyValue;
import pawl.client.api.ScanKeysReply;
import pawl.client.api.ScanKeysRequest;

/** The keys of one snapshot, in byte order. It has the first page, and reads later ones while it is iterated. */
public final class Scan implements Iterable<KeyValue> {
    private final Operations source;
    private final ScanKeysRequest request;
    private final ScanKeysReply first;

    Scan(Operations source, ScanKeysRequest keys) {
        this.source = source;
        request = new ScanKeysRequest(keys.json().deepCopy());
        first = source.execute(request);
        // A transaction has a snapshot of its own, and ephemeral keys have none.
        if (!(source instanceof Transaction) && request.getAsOf() == 0 && !request.getEphemeral()) {
            request.setRevision(first.getRevision());
        }
    }

    /** A watch from the next one misses nothing. */
    public long revision() {
        return first.getRevision();
    }

    @Override
    public Iterator<KeyValue> iterator() {
        ScanKeysReply[] latest = {null};
        return new Pages<>(() -> {
            if (latest[0] != null && latest[0].getNext().isEmpty()) {
                return null;
            }
            latest[0] = latest[0] == null ? first
                : source.execute(new ScanKeysRequest(request.json().deepCopy()).setStart(latest[0].getNext()));
            return latest[0].getEntriesList();
        });
    }

    public Stream<KeyValue> stream() {
        return StreamSupport.stream(spliterator(), false);
    }

    public List<KeyValue> toList() {
        return stream().toList();
    }
}
