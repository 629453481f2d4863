package pawl.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import pawl.client.api.Bytes;
import pawl.client.api.GetLockRequest;
import pawl.client.api.Guard;
import pawl.client.api.HolderSeen;
import pawl.client.api.Lock;
import pawl.client.api.LockReply;
import pawl.client.api.Message;
import pawl.client.api.ReadStreamReply;
import pawl.client.api.ReadStreamRequest;
import pawl.client.api.Request;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.StreamRecord;
import pawl.client.api.TxnRequest;
import pawl.client.api.WatchRequest;

/**
 * A client of one cluster. Create one, and share it between threads.
 *
 * <p>Calls fail over between nodes and retry until their timeout. All attempts of a write carry one idempotency key, so
 * the write takes effect at most once. Interrupting a thread ends its call with CANCELLED.
 */
public final class PawlClient extends Operations implements AutoCloseable {
    /** A longer expected value does not fit into a URL. */
    private static final int URL_VALUE_BYTES = 1024;

    private record Shared(Transport transport, Locks locks, Executor transactions, Executor completions) {}

    /** `lock` is null if the application gave only a name and a token. */
    private record Fence(Guard guard, PawlLock lock) {}

    private final Shared shared;
    private final Transport transport;
    private final long callNanos;
    private final Fence fence;
    private final String idempotencyKey;

    PawlClient(PawlClientBuilder settings) {
        this(share(new Transport(settings)), Deadline.nanos(settings.timeout), new Fence(null, null), null);
    }

    private PawlClient(Shared shared, long callNanos, Fence fence, String idempotencyKey) {
        this.shared = shared;
        transport = shared.transport;
        this.callNanos = callNanos;
        this.fence = fence;
        this.idempotencyKey = idempotencyKey;
    }

    private static Shared share(Transport transport) {
        return new Shared(transport, new Locks(transport), Threads.atMost(Transport.CONCURRENT_CALLS),
            Threads.onDemand(Transport.CONCURRENT_CALLS));
    }

    public static PawlClientBuilder builder() {
        return new PawlClientBuilder();
    }

    /** A client with the default settings. */
    public static PawlClient connect(String... endpoints) {
        return builder().endpoints(endpoints).build();
    }

    /** A view of this client whose calls have another timeout. Views are cheap, and closing one closes the client. */
    public PawlClient withTimeout(Duration timeout) {
        return new PawlClient(shared, Deadline.nanos(PawlClientBuilder.positive(timeout)), fence, idempotencyKey);
    }

    /** A view whose writes and transactions fail with FENCED unless the lock is still held when they are applied. */
    public PawlClient withGuard(PawlLock lock) {
        return new PawlClient(shared, callNanos, new Fence(lock.guard(), lock), idempotencyKey);
    }

    public PawlClient withGuard(Guard lock) {
        return new PawlClient(shared, callNanos, new Fence(new Guard(lock.json().deepCopy()), null), idempotencyKey);
    }

    /** A view for one write or transaction, which the key identifies across calls and processes. */
    public PawlClient withIdempotencyKey(String key) {
        PawlClientBuilder.require(!key.isEmpty(), "the idempotency key is empty");
        return new PawlClient(shared, callNanos, fence, key);
    }

    /** A UUIDv7, for a caller that stores its key before the write. */
    public String newIdempotencyKey() {
        return transport.newKey();
    }

    /** The same calls with futures. */
    public AsyncPawlClient async() {
        return new AsyncPawlClient(this, shared.transactions, shared.completions);
    }

    @Override
    public <R extends Message> R execute(Request<R> request) {
        return Futures.block(cancel -> start(request, cancel));
    }

    <R extends Message> CompletableFuture<R> start(Request<R> request, Signal cancel) {
        if (request instanceof SetKeyRequest set && set.getIfValue().size() > URL_VALUE_BYTES) {
            return start(new TxnRequest().addSteps(set.toStep()), cancel)
                .thenApply(reply -> request.replyIn(reply.getResultsList().get(0)));
        }
        var call = new Call(request);
        call.write = request.route().writes() ? newWrite() : null;
        if (request instanceof ReadStreamRequest read) {
            call.longPollNanos = read.getWaitMs() * Deadline.MILLISECOND;
        }
        return transport.start(call, transport.deadline(callNanos + call.longPollNanos).cancelledBy(cancel))
            .thenApply(request.route().reply());
    }

    /**
     * Calls `body` and commits its writes. After a conflict it calls `body` again, so that must have no other effects.
     * If `body` throws without a conflict, nothing is written. The timeout covers all runs.
     */
    public <T> T transaction(Function<Transaction, T> body) {
        Write commit = newWrite();
        return Transaction.run(transport, transport.deadline(callNanos), commit, body);
    }

    /** It reserves blocks of an existing sequence, from its first use on. */
    public Allocator allocator(String sequence, long blockSize) {
        return new Allocator(transport, sequence, blockSize, callNanos);
    }

    /** Waits for a lock with the default options. */
    public PawlLock lock(String name) {
        return lock(LockOptions.named(name));
    }

    /** Waits in the lock's queue until it is granted. The timeout applies only to joining the queue. */
    public PawlLock lock(LockOptions options) {
        PawlLock lock = Futures.block(cancel -> startLock(options, Deadline.FOREVER, cancel));
        lock.setHolder(Thread.currentThread());
        return lock;
    }

    CompletableFuture<PawlLock> startLock(LockOptions options, long waitNanos, Signal cancel) {
        return shared.locks.acquire(options, waitNanos, callNanos, cancel);
    }

    /** Empty if others still hold the lock after `wait`, which may be zero. */
    public Optional<PawlLock> tryLock(LockOptions options, Duration wait) {
        Optional<PawlLock> lock = Futures.block(cancel -> startTryLock(options, wait, cancel));
        lock.ifPresent(it -> it.setHolder(Thread.currentThread()));
        return lock;
    }

    CompletableFuture<Optional<PawlLock>> startTryLock(LockOptions options, Duration wait, Signal cancel) {
        PawlClientBuilder.require(!wait.isNegative(), "the wait is negative");
        return Futures.orIf(startLock(options, Deadline.nanos(wait), cancel).thenApply(Optional::of),
            ErrorCode.LOCK_HELD, Optional.empty());
    }

    /**
     * Waits for a lock and runs `task`, whose thread is interrupted when the lock is lost, the calling thread is
     * interrupted or the client is closed. The lock is released after the task has ended. If it was lost by then, this
     * discards the outcome and campaigns again, through any outage. Otherwise it returns the task's result.
     *
     * @throws ExecutionException with what the task has thrown
     */
    public <T> T lead(LockOptions options, LeaderTask<T> task) throws ExecutionException {
        return Futures.block(cancel -> startLead(options, task, cancel)).get();
    }

    <T> CompletableFuture<LeaderLoop.Outcome<T>> startLead(LockOptions options, LeaderTask<T> task, Signal cancel) {
        return new LeaderLoop<>(transport, task, cancel).run(shared.locks, options, callNanos);
    }

    /** The first holder of a lock, which is the leader of an election. */
    public Optional<Lock> holder(String name) {
        return holderBy(new Call(new GetLockRequest().setName(name)), callNanos);
    }

    /**
     * Follows an election without end, through any outage. It yields the current leader, or none, and then each change
     * of the token or owner. It can skip a short-lived leader.
     */
    public Iterable<Optional<Lock>> observe(String name) {
        return () -> {
            HolderSeen[] seen = {null};
            return new Pages<>(() -> {
                Optional<Lock> leader = seen[0] == null ? holder(name) : awaitChange(name, seen[0]);
                HolderSeen before = seen[0];
                seen[0] = new HolderSeen().setToken(leader.map(Lock::getToken).orElse(0L))
                    .setOwner(leader.map(Lock::getOwner).orElse(""));
                return seen[0].equals(before) ? List.of() : List.of(leader);
            });
        };
    }

    /** Watches a prefix of the default space, from now on. */
    public Watcher watch(String prefix) {
        return watch(new WatchRequest().setPrefix(prefix));
    }

    /** Returns when a node has confirmed the watch. The timeout applies only to that. */
    public Watcher watch(WatchRequest keys) {
        return Futures.block(cancel -> startWatch(keys, cancel));
    }

    CompletableFuture<Watcher> startWatch(WatchRequest keys, Signal cancel) {
        return Watcher.open(transport, keys, transport.deadline(callNanos).cancelledBy(cancel));
    }

    /** Returns when it has listed the keys of the default space that have the prefix. */
    public Mirror mirror(String prefix) {
        return mirror("", Bytes.of(prefix));
    }

    public Mirror mirror(String space, Bytes prefix) {
        return new Mirror(this, transport, space, prefix);
    }

    /** The records of a partition, without end. The timeout applies only to the first page. */
    public Iterable<StreamRecord> follow(ReadStreamRequest from) {
        return () -> {
            var read = new ReadStreamRequest(from.json().deepCopy());
            read.setWaitMs(from.getWaitMs() == 0 ? 5000 : from.getWaitMs());
            PawlClient[] reader = {this};
            return new Pages<>(() -> {
                ReadStreamReply page = reader[0].execute(read);
                reader[0] = new PawlClient(shared, Deadline.FOREVER, null, null);
                read.setOffset(page.getNextOffset());
                return page.getRecordsList();
            });
        };
    }

    /**
     * Ends running calls, watches and mirrors with CLOSED, and signals the loss of all locks. It waits up to two
     * seconds for other threads to close their locks. A lock that stays open is no longer renewed, and is released when
     * it is closed or else ends with its lease.
     */
    @Override
    public void close() {
        shared.locks.close();
        transport.nodes.disconnect();
    }

    /** A view whose timeout counts from `sinceNanos`, for a call that had to wait for a thread. */
    PawlClient startedAt(long sinceNanos) {
        return new PawlClient(shared, callNanos - (System.nanoTime() - sinceNanos), fence, idempotencyKey);
    }

    /** A long poll instead of an event stream, so that it soon detects a silent node. */
    private Write newWrite() {
        Write write = transport.newWrite(idempotencyKey, fence.guard);
        write.guardLock = fence.lock;
        return write;
    }

    private Optional<Lock> awaitChange(String name, HolderSeen seen) {
        var poll = new Call(new GetLockRequest().setName(name).setSeen(seen));
        poll.longPollNanos = Claim.LONG_POLL_NANOS;
        return holderBy(poll, Deadline.FOREVER);
    }

    private Optional<Lock> holderBy(Call call, long nanos) {
        try {
            return Optional.of(new LockReply(transport.send(call, transport.deadline(nanos))).getLock());
        } catch (PawlException error) {
            if (error.code() != ErrorCode.NOT_FOUND) {
                throw error;
            }
            return Optional.empty();
        }
    }
}
