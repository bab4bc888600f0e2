package io.synap.replication.log;

import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;
import java.lang.invoke.VarHandle;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers write-ahead log records between the appending threads and one consumer, which is the log writer or the Raft
 * proposer. Thread-safe.
 *
 * <p>Appending copies the operation into a ring buffer in native memory; {@code long} values named {@code operation}
 * and {@code record} are addresses. A large record is <em>external</em>: it is allocated separately, and the ring holds
 * only a stub with its address and length. After {@link #hasCapacity}, appending never waits or does I/O, and allocates
 * only for external records.
 */
final class WalAppendBuffer {
    private static final int STUB_ADDRESS_OFFSET = 8;
    private static final int STUB_LENGTH_OFFSET = 16;
    private static final long SHORT_PARK_NANOS = 1_000_000;

    final WalRingBuffer ring;
    /** The size of the records outside the ring. */
    final AtomicLong externalBytes = new AtomicLong();

    private final WalOptions options;
    private final WalFailureLatch failure;
    private final ConcurrentLinkedQueue<Runnable> capacityWaiters = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Thread consumer;
    // Set by the consumer, cleared by the thread that wakes it.
    private volatile boolean parked;

    WalAppendBuffer(WalOptions options, WalFailureLatch failure) {
        this.options = options;
        this.failure = failure;
        this.ring = new WalRingBuffer(options.ringBytes(), options.inlineBytesMax(), options.appendersMax());
    }

    /** Sets the thread that takes the records. */
    void setConsumer(Thread thread) {
        consumer = thread;
    }

    /**
     * Returns the approximate number of bytes that are appended and not yet consumed, including records outside the
     * ring.
     */
    long waitingBytes() {
        return ring.publishable() - ring.consumed() + externalBytes.get();
    }

    /**
     * Returns whether a record of this size can be appended without waiting. A size above half the inline limit also
     * needs external memory to be below its limit.
     */
    boolean hasCapacity(long bytes) {
        return ring.hasCapacity()
                && (bytes <= options.inlineBytesMax() / 2 || externalBytes.get() < options.externalBytesMax())
                && !failure.isSet();
    }

    /**
     * Runs the callback once, when the buffer is half empty or the log has failed. It may run at once, on the calling
     * thread.
     */
    void whenCapacity(Runnable callback) {
        capacityWaiters.add(callback);
        wakeConsumer();
        VarHandle.fullFence();
        wakeCapacityWaiters();
    }

    /**
     * Runs the callbacks that wait for capacity once the ring and the external memory are both half empty, or the log
     * has failed.
     */
    void wakeCapacityWaiters() {
        while (failure.isSet() || (ring.isHalfEmpty() && externalBytes.get() <= options.externalBytesMax() / 2)) {
            Runnable callback = capacityWaiters.poll();
            if (callback == null) {
                return;
            }
            callback.run();
        }
    }

    /** Appends a record with one operation, and returns the log position after it. */
    long append(int shard, long sequence, long time, long operation, int length) {
        long bytes = WalRecordFormat.singleBytes(length);
        if (bytes > options.inlineBytesMax()) {
            long record = allocateExternal(bytes);
            putSingle(record, shard, sequence, time, operation, length);
            return appendExternal(record, bytes);
        }
        long position = claim((int) bytes);
        putSingle(ring.address(position), shard, sequence, time, operation, length);
        ring.publish(position, bytes);
        return position + bytes;
    }

    /** Appends a record whose operations are atomic, and returns the log position after it. */
    long append(WalRecordBuilder builder) {
        long bytes = builder.validatedBytes();
        if (bytes > options.inlineBytesMax()) {
            long record = allocateExternal(bytes);
            builder.writeTo(record);
            return appendExternal(record, bytes);
        }
        long position = claim((int) bytes);
        builder.writeTo(ring.address(position));
        ring.publish(position, bytes);
        return position + bytes;
    }

    /** Appends a digest record, which only cluster members use. */
    void append(ShardDigest digest) {
        long position = claim(ShardDigest.BYTES);
        digest.writeTo(ring.address(position));
        ring.publish(position, ShardDigest.BYTES);
    }

    /** Writes a record with one operation, except for its leading length word, which publishes it to the consumer. */
    private static void putSingle(long record, int shard, long sequence, long time, long operation, int length) {
        RawMemory.putLong(record + WalRecordFormat.TIME_OFFSET, time);
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT_OFFSET,
                WalRecordFormat.typeAndCount(WalRecordFormat.OPERATIONS, 1));
        long part = record + WalRecordFormat.HEADER_BYTES;
        RawMemory.putLong(part, WalRecordFormat.part(shard, sequence));
        RawMemory.copy(operation, part + WalRecordFormat.PART_HEADER_BYTES, length);
    }

    /**
     * Claims space in the ring. A thread that appends more than it has checked capacity for waits here. That cannot
     * deadlock, because the consumer takes no shard lock.
     */
    private long claim(int bytes) {
        long position = ring.claim(bytes);
        while (!ring.isFree(position + bytes)) {
            if (failure.isSet()) {
                throw new IllegalStateException("the log has failed, and its memory is full", failure.cause());
            }
            wakeConsumer();
            LockSupport.parkNanos(SHORT_PARK_NANOS);
        }
        return position;
    }

    private long allocateExternal(long bytes) {
        if (bytes > WalRecordFormat.RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("a log record cannot have " + bytes + " bytes");
        }
        long record = MallocAllocator.allocate(bytes);
        externalBytes.addAndGet(bytes);
        RawMemory.putLong(record, bytes);
        return record;
    }

    private long appendExternal(long record, long bytes) {
        long position = claim(WalRingBuffer.STUB_BYTES);
        long stub = ring.address(position);
        RawMemory.putLong(stub + STUB_ADDRESS_OFFSET, record);
        RawMemory.putLong(stub + STUB_LENGTH_OFFSET, bytes);
        ring.publish(position, WalRingBuffer.STUB | WalRingBuffer.STUB_BYTES);
        return position + WalRingBuffer.STUB_BYTES;
    }

    /**
     * Appends an empty marker instead of a record. Returns a log position that the consumer can reach only after this
     * call.
     */
    long appendBarrier() {
        long position = claim(WalRingBuffer.EMPTY_BYTES);
        ring.publish(position, WalRingBuffer.EMPTY | WalRingBuffer.EMPTY_BYTES);
        return position + WalRingBuffer.EMPTY_BYTES;
    }

    /** Frees a record outside the ring. */
    void free(long record, long bytes) {
        MallocAllocator.free(record);
        externalBytes.addAndGet(-bytes);
    }

    /** Wakes the consumer if it is parked. */
    void endBatch() {
        // A consumer that is about to park must see the published length words.
        VarHandle.fullFence();
        if (parked) {
            parked = false;
            wakeConsumer();
        }
    }

    void wakeConsumer() {
        LockSupport.unpark(consumer);
    }

    /**
     * Parks the consumer until it is woken or the timeout ends, unless a record is already available.
     *
     * @return whether it stayed idle, that is, was not woken by {@link #endBatch}
     */
    boolean park(long nanosMax, BooleanSupplier shouldStayAwake) {
        parked = true;
        VarHandle.fullFence();
        if (ring.lengthWordAt(ring.consumed()) == 0 && !shouldStayAwake.getAsBoolean()) {
            LockSupport.parkNanos(nanosMax);
        }
        boolean idle = parked;
        parked = false;
        return idle;
    }
}
