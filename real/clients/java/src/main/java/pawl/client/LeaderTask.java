package pawl.client;

/** What a leader does. It runs on a thread of its own, which is interrupted when it must stop. */
@FunctionalInterface
public interface LeaderTask<T> {
    T lead(PawlLock lock) throws Exception;
}
