package io.synap.server.data.collection;

import io.synap.engine.memory.KeyHash;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * An off-heap list of byte strings that a command collects, with an optional hash index. Confined to its owner, which
 * must close it. All instances share one process-wide memory limit.
 */
public final class OffHeapMemberBuffer implements AutoCloseable {
    private static final AtomicLong BYTES_MAX = new AtomicLong(2 * TransactionSizeLimit.DEFAULT.bytesMax());
    private static final AtomicLong USED_BYTES = new AtomicLong();
    private static final long SEED = new SecureRandom().nextLong();
    private static final int BYTES_MIN = 512;

    /**
     * The native buffer of the members, each stored as an i32 length and its bytes. A member's address points to its
     * bytes.
     */
    private long dataAddress;

    private long capacity;
    private long dataBytes;
    private int size;
    /**
     * The hash index, with linear probing. A 64-bit slot holds a member's hash in its upper half and its offset in the
     * data buffer in its lower half; 0 means free.
     */
    private long tableAddress;

    private int slotCount;
    private int usedSlots;

    /** Raises the process-wide limit to twice the given result size. */
    public static void raiseLimit(long resultBytes) {
        BYTES_MAX.accumulateAndGet(2 * resultBytes, Math::max);
    }

    public int size() {
        return size;
    }

    /**
     * Appends a copy of the bytes at a native address, without indexing it.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public void add(long address, int length) {
        RawMemory.copy(address, append(length), length);
    }

    /** Reserves space for a member, and returns the address at which the caller writes its bytes. */
    public long append(int length) {
        long needed = dataBytes + Integer.BYTES + length;
        if (needed > capacity) {
            long newCapacity = Math.max(needed, capacity + capacity / 2 + BYTES_MIN);
            dataAddress = resize(dataAddress, capacity, newCapacity);
            capacity = newCapacity;
        }
        RawMemory.putInt(dataAddress + dataBytes, length);
        dataBytes = needed;
        size++;
        return dataAddress + dataBytes - length;
    }

    /** Adds and indexes a member, unless an equal one is already indexed. Returns whether it was added. */
    public boolean addIfAbsent(long address, int length) {
        // The maximum load factor is 3/4.
        if (usedSlots >= slotCount / 4 * 3) {
            growTable(2L * slotCount);
        }
        int hash = (int) KeyHash.hash(address, length, SEED);
        long slot = findSlot(hash, address, length);
        if (RawMemory.getLong(slot) != 0) {
            return false;
        }
        add(address, length);
        usedSlots++;
        RawMemory.putLong(slot, (long) hash << Integer.SIZE | (dataBytes - length));
        return true;
    }

    /**
     * Sizes the hash index for this many members in advance, because rehashing a large table would block the event
     * loop.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public void presize(long members) {
        // Choose the next power of two that keeps the load factor below 3/4.
        long needed = Long.highestOneBit(members * 4 / 3) * 2;
        if (needed > slotCount) {
            growTable(needed);
        }
    }

    /** Whether {@link #addIfAbsent} has added an equal member. */
    public boolean contains(long address, int length) {
        return find(address, length) != 0;
    }

    /** The address of the equal member that {@link #addIfAbsent} has added; 0 if there is none. */
    public long find(long address, int length) {
        long slotValue = slotCount == 0
                ? 0
                : RawMemory.getLong(findSlot((int) KeyHash.hash(address, length, SEED), address, length));
        return slotValue == 0 ? 0 : dataAddress + (int) slotValue;
    }

    /**
     * Returns the address of the member's slot, or of the free slot for it. A length of -1 always finds a free slot.
     */
    private long findSlot(int hash, long address, int length) {
        for (int index = hash; ; index++) {
            long slot = tableAddress + (long) Long.BYTES * (index & (slotCount - 1));
            long slotValue = RawMemory.getLong(slot);
            long member = dataAddress + (int) slotValue;
            if (slotValue == 0
                    || ((int) (slotValue >> Integer.SIZE) == hash
                            && length >= 0
                            && length(member) == length
                            && RawMemory.contentEquals(member, address, length))) {
                return slot;
            }
        }
    }

    private void growTable(long minSlots) {
        long oldTable = tableAddress;
        long oldBytes = (long) Long.BYTES * slotCount;
        long bytes = Math.max(BYTES_MIN, Long.BYTES * minSlots);
        tableAddress = allocate(bytes);
        slotCount = (int) (bytes / Long.BYTES);
        for (long oldSlot = oldTable; oldSlot < oldTable + oldBytes; oldSlot += Long.BYTES) {
            long slotValue = RawMemory.getLong(oldSlot);
            if (slotValue != 0) {
                RawMemory.putLong(findSlot((int) (slotValue >> Integer.SIZE), 0, -1), slotValue);
            }
        }
        free(oldTable, oldBytes);
    }

    /** The address of the first member; valid until the next one is added. */
    public long first() {
        return dataAddress + Integer.BYTES;
    }

    /** Returns a supplier of the members' addresses, in order. It must be called at most {@link #size} times. */
    public LongSupplier iterator() {
        return new LongSupplier() {
            private long member;

            @Override
            public long getAsLong() {
                member = member == 0 ? first() : next(member);
                return member;
            }
        };
    }

    public static int length(long member) {
        return RawMemory.getInt(member - Integer.BYTES);
    }

    public static long next(long member) {
        return member + length(member) + Integer.BYTES;
    }

    /** Allocates native memory that counts towards the limit until {@link #free}. */
    public static long allocate(long bytes) {
        reserve(bytes);
        return MallocAllocator.allocate(bytes);
    }

    /** Grows a block from {@link #allocate}, or allocates one if {@code bytes} is 0. Returns its address. */
    static long resize(long address, long bytes, long newCapacity) {
        reserve(newCapacity - bytes);
        return MallocAllocator.resize(bytes == 0 ? 0 : address, newCapacity);
    }

    private static void reserve(long bytes) {
        if (USED_BYTES.addAndGet(bytes) > BYTES_MAX.get()) {
            USED_BYTES.addAndGet(-bytes);
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the results of running commands would take more than " + (BYTES_MAX.get() >> 20)
                            + " MiB (twice limits.transaction_bytes_max)");
        }
    }

    /**
     * Counts optional memory, which the caller can do without, towards the limit until {@link #release}. Returns false
     * if more than half of the limit would be in use.
     */
    static boolean tryReserve(long bytes) {
        if (USED_BYTES.addAndGet(bytes) <= BYTES_MAX.get() / 2) {
            return true;
        }
        release(bytes);
        return false;
    }

    static void release(long bytes) {
        USED_BYTES.addAndGet(-bytes);
    }

    public static void free(long address, long bytes) {
        if (bytes > 0) {
            MallocAllocator.free(address);
            USED_BYTES.addAndGet(-bytes);
        }
    }

    /** Frees the memory, and leaves it empty. */
    @Override
    public void close() {
        free(dataAddress, capacity);
        free(tableAddress, (long) Long.BYTES * slotCount);
        capacity = 0;
        dataBytes = 0;
        size = 0;
        slotCount = 0;
        usedSlots = 0;
    }

    /**
     * Writes all members as the last part of a reply, streaming them if they are large, and then closes this buffer.
     */
    public void replyAndClose(RespCommandContext request, Format format) {
        StreamedMembers streamed = new StreamedMembers(this, format);
        if (dataBytes > RangeReplyWriter.LOCKED_BYTES_MAX) {
            request.streamReplyElements(streamed);
        } else {
            streamed.writeAll(request.reply());
        }
    }

    /** Writes a member to a reply. */
    @FunctionalInterface
    public interface Format {
        void write(RespReplyEncoder reply, long address, int length);
    }

    private static final class StreamedMembers implements StreamedReplyElements {
        private final OffHeapMemberBuffer members;
        private final Format format;
        private long member;
        private int written;

        StreamedMembers(OffHeapMemberBuffer members, Format format) {
            this.members = members;
            this.format = format;
            this.member = members.first();
        }

        @Override
        public boolean writeNext(RespReplyEncoder reply) {
            if (written == members.size) {
                return false;
            }
            format.write(reply, member, length(member));
            member = next(member);
            written++;
            return true;
        }

        @Override
        public void close() {
            members.close();
        }
    }
}
