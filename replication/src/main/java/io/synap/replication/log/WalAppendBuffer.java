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
 * Buffers records between the appending threads and one consumer. Thread-safe.
 *
 * <p>Appending copies the operation into a ring buffer in native memory. After {@link #hasCapacity} it never waits,
 * allocates or does I/O, except for large records.
 */
final class WalAppendBuffer {
    private static final long SHORT_PARK_NANOS = 1_000_000;

    final WalRingBuffer ring;
    /** The size of the records outside the ring. */
    final AtomicLong externalBytes = new AtomicLong();

    private final WalOptions options;
    private final WalFailureLatch failure;
    private final ConcurrentLinkedQueue<Runnable> waiting = new ConcurrentLinkedQueue<>();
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

    /** About how many bytes were appended and not taken yet, with those of the records outside the ring. */
    long waitingBytes() {
        return ring.publishable() - ring.consumed() + externalBytes.get();
    }

    /** See {@link WriteAheadLog#hasCapacity}. */
    boolean hasCapacity(long bytes) {
        return ring.hasCapacity()
                && (bytes <= options.inlineBytesMax() / 2 || externalBytes.get() < options.externalBytesMax())
                && !failure.isSet();
    }

    /** See {@link WriteAheadLog#whenCapacity}. */
    void whenCapacity(Runnable wake) {
        waiting.add(wake);
        wakeConsumer();
        VarHandle.fullFence();
        wakeWaiting();
    }

    /** Runs the actions that wait for capacity, if there is some. */
    void wakeWaiting() {
        while (failure.isSet() || (ring.isHalfEmpty() && externalBytes.get() <= options.externalBytesMax() / 2)) {
            Runnable wake = waiting.poll();
            if (wake == null) {
                return;
            }
            wake.run();
        }
    }

    /** Returns the log position after the record. */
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

    /** Returns the log position after the record. */
    long append(WalRecordBuilder parts) {
        long bytes = parts.completeBytes();
        if (bytes > options.inlineBytesMax()) {
            long record = allocateExternal(bytes);
            parts.writeTo(record);
            return appendExternal(record, bytes);
        }
        long position = claim((int) bytes);
        parts.writeTo(ring.address(position));
        ring.publish(position, bytes);
        return position + bytes;
    }

    /** Appends what is no operation, and only for the members of a cluster. */
    void append(ShardDigest check) {
        long position = claim(ShardDigest.BYTES);
        check.writeTo(ring.address(position));
        ring.publish(position, ShardDigest.BYTES);
    }

    private static void putSingle(long record, int shard, long sequence, long time, long operation, int length) {
        RawMemory.putLong(record + WalRecordFormat.TIME, time);
        RawMemory.putInt(
                record + WalRecordFormat.TYPE_AND_COUNT, WalRecordFormat.typeAndCount(WalRecordFormat.OPERATIONS, 1));
        long part = record + WalRecordFormat.HEADER_BYTES;
        RawMemory.putLong(part, WalRecordFormat.part(shard, sequence));
        RawMemory.copy(operation, part + WalRecordFormat.PART_BYTES, length);
    }

    /** A thread that appends more than it asked for waits for the consumer, which needs no shard's lock. */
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
        RawMemory.putLong(stub + 8, record);
        RawMemory.putLong(stub + 16, bytes);
        ring.publish(position, WalRingBuffer.STUB | WalRingBuffer.STUB_BYTES);
        return position + WalRingBuffer.STUB_BYTES;
    }

    /** Appends no record, only a position that the consumer reaches after this call. */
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

    /** Wakes the consumer if it would not look for new records soon. */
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
     * Lets the consumer wait until it is woken, unless there is a record already.
     *
     * @return whether it was not woken by a {@link #endBatch}
     */
    boolean park(long nanosMax, BooleanSupplier awake) {
        parked = true;
        VarHandle.fullFence();
        if (ring.published(ring.consumed()) == 0 && !awake.getAsBoolean()) {
            LockSupport.parkNanos(nanosMax);
        }
        boolean idle = parked;
        parked = false;
        return idle;
    }
}
