package pawl.client;

import java.security.SecureRandom;
import java.util.UUID;
import pawl.client.api.Guard;

/** The identity of one write. Calls that share it have one effect together. For one thread at a time. */
final class Write {
    private static final SecureRandom RANDOM = new SecureRandom();

    /** The lock behind the guard, if it is known. */
    PawlLock guardLock;

    private final Guard guard;
    private final boolean isCallersKey;
    private String key;
    private boolean isUncertain;

    Write(String key, boolean isCallersKey, Guard guard) {
        this.key = key;
        this.isCallersKey = isCallersKey;
        this.guard = guard;
    }

    /** A UUIDv7, whose time lets the cluster tell a late retry from a new request. */
    static String keyAt(long unixMillis) {
        return new UUID(unixMillis << 16 | 0x7000 | RANDOM.nextInt(0x1000), 1L << 63 | RANDOM.nextLong() >>> 2)
            .toString();
    }

    String key() {
        return key;
    }

    /** Null if it has none. */
    Guard guard() {
        return guard;
    }

    boolean isCallersKey() {
        return isCallersKey;
    }

    /** Whether an attempt may have taken effect. */
    boolean isUncertain() {
        return isUncertain;
    }

    void replaceKey(String fresh) {
        key = fresh;
    }

    void record(Attempt.Result failed) {
        PawlException failure = failed.failure();
        if (guardLock != null) {
            guardLock.noteRefusal(failure);
        }
        if (!failed.hasResponse()) {
            isUncertain |= failed.wasSent();
        } else if (failure.code().isConclusive()) {
            isUncertain = false;
        } else {
            // The caller may have used its key in an earlier call, whose record is gone.
            isUncertain |= failure.certainty() != Certainty.DID_NOT_HAPPEN
                || failure.code() == ErrorCode.KEY_EXPIRED && isCallersKey;
        }
    }
}
