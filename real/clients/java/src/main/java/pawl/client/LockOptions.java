package pawl.client;

import java.time.Duration;
import java.util.Objects;

/** Which lock to take, and how. Immutable: each method returns a copy. */
public final class LockOptions {
    final String name;
    /** Null for the default. */
    final Duration lease;
    final String owner;
    final int maxHolders;
    final PawlLock session;
    final boolean isInMemory;

    private LockOptions(String name, Duration lease, String owner, int maxHolders, PawlLock session, boolean inMemory) {
        this.name = Objects.requireNonNull(name);
        this.lease = lease;
        this.owner = Objects.requireNonNull(owner);
        this.maxHolders = maxHolders;
        this.session = session;
        this.isInMemory = inMemory;
    }

    public static LockOptions named(String name) {
        return new LockOptions(name, null, "", 0, null, false);
    }

    /** From 100 ms to 24 hours. The default is 10 s or, with a session, as long as that lasts. */
    public LockOptions lease(Duration duration) {
        PawlClientBuilder.require(duration.toMillis() > 0, "a lease must be greater than zero");
        return new LockOptions(name, duration, owner, maxHolders, session, isInMemory);
    }

    /** Visible to other clients. In an election, the leader's announcement. */
    public LockOptions owner(String text) {
        return new LockOptions(name, lease, text, maxHolders, session, isInMemory);
    }

    /** More than 1 makes a semaphore. */
    public LockOptions maxHolders(int count) {
        return new LockOptions(name, lease, owner, count, session, isInMemory);
    }

    /** A lock with the same partition key, with which this one ends. */
    public LockOptions session(PawlLock lock) {
        return new LockOptions(name, lease, owner, maxHolders, Objects.requireNonNull(lock), isInMemory);
    }

    /** Selects the ephemeral locks, which a change of pawl's leader ends. Their lease is at most 10 s. */
    public LockOptions inMemory(boolean inMemory) {
        return new LockOptions(name, lease, owner, maxHolders, session, inMemory);
    }

    /** 0 if it lasts as long as its session. */
    long leaseNanos() {
        if (lease != null) {
            return Deadline.nanos(lease);
        }
        return session == null || isInMemory ? 10 * Deadline.SECOND : 0;
    }
}
