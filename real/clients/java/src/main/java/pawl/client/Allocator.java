package pawl.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import pawl.client.api.ReserveReply;
import pawl.client.api.ReserveRequest;

/**
 * Hands out a sequence's values from blocks that it reserves ahead. Values are in order only within one allocator, and
 * those that it never hands out are gaps. Any thread may use it.
 */
public final class Allocator {
    private final Transport transport;
    private final String name;
    private final long blockSize;
    private final long callNanos;
    private long next;
    private long increment;
    private long left;
    private Reservation pending;

    Allocator(Transport transport, String name, long blockSize, long callNanos) {
        PawlClientBuilder.require(blockSize > 0, "a block has at least one value");
        this.transport = transport;
        this.name = name;
        this.blockSize = blockSize;
        this.callNanos = callNanos;
    }

    /** Returns at once if a value is reserved. After the sequence's last value it fails with EXHAUSTED. */
    public long next() {
        for (Deadline deadline = null;;) {
            Reservation awaited;
            synchronized (this) {
                refill();
                if (left > 0) {
                    left--;
                    next += increment;
                    return next - increment;
                }
                awaited = pending;
            }
            deadline = deadline == null ? transport.deadline(callNanos) : deadline;
            if (!deadline.await(awaited.done, Deadline.FOREVER)) {
                throw Thread.currentThread().isInterrupted() ? Transport.cancellation()
                    : transport.interruption(deadline, transport.nodes.failure()).ofCall(null);
            }
            PawlException failure = awaited.failure();
            if (failure != null && (!failure.code().isTransient() || deadline.isOver())) {
                throw failure.ofCall(null);
            }
        }
    }

    private void refill() {
        if (left == 0 && pending != null && pending.done.hasFired()) {
            Reservation last = pending;
            pending = null;
            if (last.failure() == null) {
                ReserveReply block = last.block.join();
                next = block.getFirst();
                increment = block.getIncrement();
                left = block.getCount();
            } else if (last.failure().code().isTransient() && last.write.isUncertain()) {
                pending = new Reservation(last.count, last.write); // Recovers the block if it was reserved.
            }
        }
        if (pending == null && left - 1 <= blockSize / 2) {
            pending = new Reservation(blockSize, transport.newWrite(null, null));
        }
    }

    /** It serves all callers, so none of them can cancel it. */
    private final class Reservation {
        private long count;
        private Write write;
        private final CompletableFuture<ReserveReply> block;
        private final Signal done;

        Reservation(long count, Write write) {
            this.count = count;
            this.write = write;
            block = Futures.repeat(this::reserve);
            done = Signal.of(block);
        }

        /** Null after a success. */
        PawlException failure() {
            try {
                block.join();
                return null;
            } catch (CompletionException failed) {
                if (failed.getCause() instanceof PawlException error) {
                    return error;
                }
                throw failed;
            }
        }

        /** Null if it must be tried again. */
        private CompletableFuture<ReserveReply> reserve() {
            var call = new Call(new ReserveRequest().setName(name).setCount(count));
            call.write = write;
            var reserved = transport.start(call, transport.deadline(callNanos)).thenApply(ReserveReply::new);
            return Futures.recover(reserved, error -> {
                // Near its end, the sequence has only smaller blocks. One that cannot be recovered is only a gap.
                if (error.code() == ErrorCode.EXHAUSTED && count > 1) {
                    count /= 2;
                } else if (error.code() != ErrorCode.KEY_EXPIRED || !write.isUncertain()) {
                    throw error;
                }
                write = transport.newWrite(null, null);
                return Futures.of(null);
            });
        }
    }
}
