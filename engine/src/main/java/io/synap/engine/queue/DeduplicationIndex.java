package io.synap.engine.queue;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.SizeClasses;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.state.ShardDigestRange;

/**
 * The deduplication ids that a queue remembers for a limited time, with the ids of their messages. Confined to its
 * shard's lock.
 *
 * <p>Each has a block, numbered in the order of arrival:
 *
 * <pre>
 *  0  i64  expiry time, milliseconds since 1970
 *  8  i64  the message's id, and {@link #LEFT} or {@link #FORGOTTEN}
 * 16  u16  length, and the deduplication id
 * </pre>
 */
final class DeduplicationIndex implements QueueMemory.Remains, PagedIndex.BlockOwner {
    private static final int HEADER_BYTES = 18;

    /** The message has left the queue, but not by a purge, so its deduplication id stays valid even after a purge. */
    private static final long LEFT = 1L << 62;
    /** The message was removed, so its deduplication id is no longer valid. */
    private static final long FORGOTTEN = 1L << 61;

    private final QueueMemory memory;
    private final byte[] queue;
    private final QueueByteCounter account;
    private final PagedIndex records;
    /** (hash, {@link #newestFirst}). */
    private final OrderedIndex byHash;
    /** (expiry time, number). */
    private final OrderedIndex ends;

    private final OrderedIndex.Item found = new OrderedIndex.Item();
    /** For messages with lower ids, only those that still exist or are {@link #LEFT} count; the others were purged. */
    private long purgedBelow;

    DeduplicationIndex(QueueMemory memory, byte[] queue) {
        this.memory = memory;
        this.queue = queue;
        account = new QueueByteCounter(memory.used);
        records = new PagedIndex(memory.nodes, memory.units, this);
        byHash = new OrderedIndex(memory.nodes);
        ends = new OrderedIndex(memory.nodes);
    }

    /**
     * The message in the queue with this deduplication id, if the id is still remembered; 0 if there is none. Only the
     * newest entry with the same id can be valid, because it was accepted only when no earlier one was.
     */
    long find(Queue of, long id, int length, long now) {
        long hash = KeyHash.hash(id, length, memory.hashSeed);
        long from = Long.MIN_VALUE;
        while (byHash.seek(hash, from, found) && found.major == hash) {
            from = found.minor + 1;
            long block = records.get(newestFirst(found.minor));
            if (length(block) == length && RawMemory.same(block + HEADER_BYTES, id, length)) {
                return until(block) > now && counts(of, block) ? message(block) : 0;
            }
        }
        return 0;
    }

    private boolean counts(Queue of, long block) {
        long fate = RawMemory.getLong(block + 8) & (LEFT | FORGOTTEN);
        return fate == LEFT || (fate == 0 && (message(block) >= purgedBelow || of.find(message(block)) != 0));
    }

    /** A message has left the queue, but not by a purge. */
    void onMessageRemoved(long message) {
        mark(message, LEFT);
    }

    /** A message was removed, so its deduplication id may be used again. */
    void forget(long message) {
        mark(message, FORGOTTEN);
    }

    /** All messages with lower ids were purged, so their deduplication ids may be used again. */
    void purged(long below) {
        purgedBelow = below;
    }

    long purgedBelow() {
        return purgedBelow;
    }

    /** Finds the entry by binary search, because numbers rise with message ids. */
    private void mark(long message, long fate) {
        long low = 0;
        long high = records.size() == 0 ? -1 : records.floor(Long.MAX_VALUE);
        while (low <= high) {
            long middle = (low + high) >>> 1;
            long number = records.ceiling(middle);
            long block = records.get(number);
            if (message(block) == message) {
                records.beforeChange(number);
                RawMemory.putLong(block + 8, message | fate);
                return;
            }
            if (message(block) < message) {
                low = number + 1;
            } else {
                high = middle - 1;
            }
        }
    }

    /** Images of earlier versions do not contain this information: no missing message counts as purged. */
    void restoredWithoutPurgeState(Queue of) {
        for (long number = records.ceiling(0); number >= 0; number = records.ceiling(number + 1)) {
            long message = message(records.get(number));
            if (of.find(message) == 0) {
                RawMemory.putLong(records.get(number) + 8, message | LEFT);
            }
        }
    }

    void add(long number, long id, int length, long message, long until) {
        long block = memory.nodes.allocate(HEADER_BYTES + length);
        RawMemory.putLong(block, until);
        RawMemory.putLong(block + 8, message);
        RawMemory.putShort(block + 16, (short) length);
        RawMemory.copy(id, block + HEADER_BYTES, length);
        keep(number, block);
        index(number, block);
    }

    /** When the first id expires; Long.MAX_VALUE if there is none. */
    long nextEnd() {
        return ends.firstMajor();
    }

    /** Removes the first id; there must be one. */
    void forgetFirst() {
        long number = ends.firstMinor();
        long block = records.get(number);
        account.remove(ends, until(block), number);
        account.remove(byHash, hash(block), newestFirst(number));
        account.remove(records, number);
        account.add(-bytes(block));
        memory.nodes.free(block);
    }

    /** Stores an item of an image until {@link #restored}: the number and the block. */
    void restore(long body, int length) {
        long source = body + 8;
        int blockLength = length - 8;
        if (blockLength < HEADER_BYTES || blockLength != HEADER_BYTES + length(source)) {
            throw new IllegalStateException("a deduplication id of an image is malformed");
        }
        long number = RawMemory.getLong(body);
        if (number < 0 || records.get(number) != 0) {
            throw new IllegalStateException("a deduplication id of an image occurs twice");
        }
        long block = memory.nodes.allocate(blockLength);
        RawMemory.copy(source, block, blockLength);
        keep(number, block);
    }

    /** Puts all items of an image into the indexes. */
    void restored() {
        for (long number = records.ceiling(0); number >= 0; number = records.ceiling(number + 1)) {
            index(number, records.get(number));
        }
    }

    long digest(long state, ShardDigestRange sample) {
        long digest = KeyHash.mix(state, purgedBelow);
        for (long number = sample.next(0, records::ceiling);
                number >= 0;
                number = sample.next(number + 1, records::ceiling)) {
            long block = records.get(number);
            digest = KeyHash.mix(digest, number);
            digest = KeyHash.mix(digest, KeyHash.hash(block, HEADER_BYTES + length(block), 0));
        }
        return digest;
    }

    long usedBytes() {
        return account.bytes();
    }

    /** Subtracts the content from the account; it is freed later. */
    void close() {
        account.close();
        var _ = records.retire();
    }

    @Override
    public boolean free(int most) {
        boolean more = byHash.drop(most);
        more |= ends.drop(most);
        long number = records.ceiling(0);
        for (int i = 0; i < most && number >= 0; i++) {
            memory.nodes.free(records.get(number));
            records.remove(number);
            number = records.ceiling(number + 1);
        }
        return more || number >= 0;
    }

    @Override
    public long imageBytes(long block) {
        return ShardImageBuffer.itemBytes(0, queue.length, 8 + HEADER_BYTES + length(block));
    }

    @Override
    public long pageBytes() {
        return 0;
    }

    @Override
    public void write(PagedIndex.Page page, ShardImageBuffer target) {
        for (int slot = 0; slot < PagedIndex.PAGE_SLOTS; slot++) {
            long block = page.block(slot);
            if (block != 0) {
                long number = page.number(slot);
                long at = target.begin(number, OperationType.QUEUE_DEDUP_IMAGE, 0, queue.length, 0, 0, 0);
                RawMemory.copy(queue, 0, at, queue.length);
                int length = HEADER_BYTES + length(block);
                RawMemory.putLong(at + queue.length, number);
                RawMemory.copy(block, at + queue.length + 8, length);
                target.end(at + queue.length + 8 + length);
            }
        }
    }

    private void keep(long number, long block) {
        account.put(records, number, block);
        account.add(bytes(block));
    }

    private void index(long number, long block) {
        account.insert(ends, until(block), number, 0);
        account.insert(byHash, hash(block), newestFirst(number), 0);
    }

    /** Converts a number, 0 or more, to a negative one that falls as the number rises, and back. */
    private static long newestFirst(long number) {
        return ~number;
    }

    /** The seed prevents clients from choosing ids with the same hash. The result of a search does not depend on it. */
    private long hash(long block) {
        return KeyHash.hash(block + HEADER_BYTES, length(block), memory.hashSeed);
    }

    private static long until(long block) {
        return RawMemory.getLong(block);
    }

    private static long message(long block) {
        return RawMemory.getLong(block + 8) & ~(LEFT | FORGOTTEN);
    }

    private static int length(long block) {
        return RawMemory.getUnsignedShort(block + 16);
    }

    private static long bytes(long block) {
        return SizeClasses.blockBytes(HEADER_BYTES + length(block));
    }
}
