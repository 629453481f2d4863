package pawl.client;

/** Whether a failed call took effect, over all its attempts. */
public enum Certainty {
    DID_NOT_HAPPEN,
    /** Repeat the call only with {@link PawlException#idempotencyKey()}. */
    MAY_HAVE_HAPPENED,
    HAPPENED
}
