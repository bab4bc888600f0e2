package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import java.util.function.LongUnaryOperator;

/**
 * Finds the blocks of a backlog, a dead letter store or an outcome store by their message key. It is derived from the
 * blocks, and rebuilt on restore. Confined to its shard's lock.
 *
 * <p>An item maps (hash of the key, complement of the message id) to the block's number in its store, so the newest
 * message of a key comes first. Only the block has the key itself. The seed of the hash prevents clients from choosing
 * colliding keys, and does not affect the results.
 */
final class MessageKeyIndex {
    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;
    private final LongUnaryOperator blockOfNumber;
    private final OrderedIndex items;

    MessageKeyIndex(QueueMemory memory, QueueByteCounter byteCounter, LongUnaryOperator blockOfNumber) {
        this.memory = memory;
        this.byteCounter = byteCounter;
        this.blockOfNumber = blockOfNumber;
        items = new OrderedIndex(memory.nodes);
    }

    /** Adds a block, which must have a key. */
    void add(long block, long number) {
        byteCounter.insert(items, hash(block), order(block, number), number);
    }

    void remove(long block, long number) {
        byteCounter.remove(items, hash(block), order(block, number));
    }

    /** The block of this key with the highest message id; 0 if there is none. */
    long newest(long key, int length) {
        return newestBelow(key, length, Long.MAX_VALUE);
    }

    /** Like {@link #newest}, but only among the lower message ids. */
    long newestBelow(long key, int length, long messageId) {
        long hash = KeyHash.hash(key, length, memory.hashSeed);
        OrderedIndex.Item item = memory.indexItem;
        long from = ~messageId + 1;
        while (items.seek(hash, from, item) && item.major == hash) {
            from = item.minor + 1;
            long block = blockOfNumber.applyAsLong(item.payload);
            if (QueueMessageExtensionSection.keyEquals(block, key, length)) {
                return block;
            }
        }
        return 0;
    }

    /** Frees at most this many items; false if nothing is left. */
    boolean free(int limit) {
        return items.removeFirst(limit);
    }

    private long hash(long block) {
        return KeyHash.hash(
                QueueMessageExtensionSection.key(block),
                QueueMessageExtensionSection.keyLength(block),
                memory.hashSeed);
    }

    /** Stored outcomes may have no message id. Their numbers keep their items distinct, and sort after all ids. */
    private static long order(long block, long number) {
        long id = QueueMessageBlock.id(block);
        return id == 0 ? number : ~id;
    }
}
