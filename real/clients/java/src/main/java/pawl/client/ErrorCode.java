package pawl.client;

/** Why a call failed. The manual's page on errors gives the causes and remedies of those that nodes send. */
public enum ErrorCode {
    INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS, EXHAUSTED, KEY_REUSED, KEY_EXPIRED, KEY_FROM_FUTURE, KEYS_FULL,
    NOT_LEADER, OVERLOADED, SHUTTING_DOWN, LEADERSHIP_LOST, TIMED_OUT, CONFLICT, LOCK_HELD, FENCED, ALREADY_DONE,
    COMPACTED, FUTURE_REVISION, WRONG_TYPE, QUOTA_EXCEEDED, UNSUPPORTED, UNAUTHENTICATED, PERMISSION_DENIED,
    SCRIPT_FAILED,
    /** The connection failed, or the response was not pawl's. */
    UNREACHABLE,
    /** The thread was interrupted. It still is. */
    CANCELLED,
    /** The client, watcher, mirror or transaction has ended. */
    CLOSED,
    /** A code of a newer release. */
    UNKNOWN;

    static ErrorCode named(String name) {
        try {
            return valueOf(name);
        } catch (IllegalArgumentException newer) {
            return UNKNOWN;
        }
    }

    /** Whether another attempt can succeed. */
    boolean isTransient() {
        return switch (this) {
            case UNREACHABLE, NOT_LEADER, OVERLOADED, SHUTTING_DOWN, LEADERSHIP_LOST, TIMED_OUT -> true;
            default -> false;
        };
    }

    /** Whether the cluster has checked the idempotency record, so that the error covers earlier attempts. */
    boolean isConclusive() {
        return switch (this) {
            case NOT_FOUND, ALREADY_EXISTS, EXHAUSTED, CONFLICT, LOCK_HELD, FENCED, ALREADY_DONE, COMPACTED,
                FUTURE_REVISION, WRONG_TYPE -> true;
            default -> false;
        };
    }
}
