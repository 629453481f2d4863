package pawl.client;

import java.util.Optional;
import pawl.client.api.CreateRequest;
import pawl.client.api.DeleteKeyRequest;
import pawl.client.api.GetKeyReply;
import pawl.client.api.GetKeyRequest;
import pawl.client.api.GetRequest;
import pawl.client.api.IncrementKeyRequest;
import pawl.client.api.KeyValue;
import pawl.client.api.Message;
import pawl.client.api.Request;
import pawl.client.api.ReserveReply;
import pawl.client.api.ReserveRequest;
import pawl.client.api.ScanKeysRequest;
import pawl.client.api.Sequence;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.WriteReply;

/**
 * What a client and a transaction have in common. The short forms use the default space and UTF-8. For anything else,
 * pass a request to {@link #execute}. All methods block, and throw {@link PawlException}.
 */
public abstract class Operations {
    Operations() {}

    /** Runs any request of {@link pawl.client.api}. A false condition or a missing key is a reply, not an error. */
    public abstract <R extends Message> R execute(Request<R> request);

    public final Optional<KeyValue> get(String key) {
        return entryIn(execute(new GetKeyRequest().setKey(key)));
    }

    static Optional<KeyValue> entryIn(GetKeyReply reply) {
        return reply.hasEntry() ? Optional.of(reply.getEntry()) : Optional.empty();
    }

    public final WriteReply set(String key, String value) {
        return execute(new SetKeyRequest().setKey(key).setValue(value));
    }

    /** Returns whether the key existed. */
    public final boolean delete(String key) {
        return execute(new DeleteKeyRequest().setKey(key)).getExisted();
    }

    /** Adds 1, and returns the sum. A missing key counts as 0. */
    public final long increment(String key) {
        return increment(key, 1);
    }

    public final long increment(String key, long delta) {
        return Long.parseLong(execute(incrementOf(key, delta)).getNumber());
    }

    static IncrementKeyRequest incrementOf(String key, long delta) {
        return new IncrementKeyRequest().setKey(key).setDelta(Long.toString(delta));
    }

    public final Scan scan(String prefix) {
        return scan(new ScanKeysRequest().setPrefix(prefix).setLimit(1000));
    }

    /** The request's limit is the size of a page. */
    public final Scan scan(ScanKeysRequest keys) {
        return new Scan(this, keys);
    }

    /** Creates a sequence that counts from 1, unless it exists. */
    public final Sequence createSequence(String name) {
        return execute(new CreateRequest().setName(name)).getSequence();
    }

    public final Sequence getSequence(String name) {
        return execute(new GetRequest().setName(name)).getSequence();
    }

    /** Takes the next value of a sequence. */
    public final long next(String name) {
        return reserve(name, 1).getFirst();
    }

    public final ReserveReply reserve(String name, long count) {
        return execute(new ReserveRequest().setName(name).setCount(count));
    }
}
