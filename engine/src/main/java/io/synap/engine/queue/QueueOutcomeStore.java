package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.protocol.oplog.QueueSetting;

/**
 * The outcomes of a queue's keyed messages, numbered from 1 in the order in which they were stored. An outcome is a
 * {@link QueueMessageBlock} with the result in place of the payload. Confined to its shard's lock.
 */
final class QueueOutcomeStore implements QueueMemory.Reclaimable {
    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;
    private final MessageKeyIndex keys;

    /** The outcomes, keyed by (message id, number). */
    private final OrderedIndex byId;

    /** The outcomes by number. Other classes only read it. */
    final PagedIndex blocks;

    long nextNumber = 1;

    /** The size of the outcomes without indexes. */
    private long bytes;

    QueueOutcomeStore(QueueMemory memory, PagedIndex.BlockOwner blockOwner) {
        this.memory = memory;
        byteCounter = new QueueByteCounter(memory.used);
        blocks = new PagedIndex(memory.nodes, memory.units, blockOwner);
        keys = new MessageKeyIndex(memory, byteCounter, blocks::get);
        byId = new OrderedIndex(memory.nodes);
    }

    /** The outcome that holds this key; 0 if there is none. */
    long findByKey(long key, int length) {
        return keys.newest(key, length);
    }

    /** Takes the key from a stored outcome. */
    void markOutdated(long outcome) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> setOutdated(outcome, /* on= */ false));
        }
        setOutdated(outcome, /* on= */ true);
    }

    private void setOutdated(long outcome, boolean on) {
        // The removal lets a running snapshot copy the unchanged block.
        remove(outcome);
        QueueMessageBlock.setOutdated(outcome, on);
        insert(outcome);
    }

    /** The outcome of the message with this id; 0 if there is none. */
    long findById(long id) {
        OrderedIndex.Item item = memory.indexItem;
        return byId.seekFloor(id, Long.MAX_VALUE, item) && item.major == id ? blocks.get(item.minor) : 0;
    }

    void add(long outcome) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> {
                remove(outcome);
                nextNumber--;
            });
        }
        QueueMessageBlock.setFirstStateWord(outcome, nextNumber++);
        insert(outcome);
    }

    /** Stores an outcome that has its number, for a restore or a rollback. */
    void insert(long outcome) {
        long number = QueueMessageBlock.outcomeNumber(outcome);
        if (number <= 0 || blocks.get(number) != 0) {
            throw new IllegalStateException("an outcome has no number, or occurs twice");
        }
        byteCounter.put(blocks, number, outcome);
        if (QueueMessageBlock.holdsKey(outcome)) {
            keys.add(outcome, number);
        }
        byteCounter.insert(byId, QueueMessageBlock.id(outcome), number, 0);
        countBytes(QueueMessageBlock.bytes(outcome));
    }

    /** Returns the time at which the oldest outcome must be removed, or Long.MAX_VALUE for never. */
    long nextExpiry(Queue queue) {
        if (blocks.size() == 0) {
            return Long.MAX_VALUE;
        }
        if (exceedsLimits(queue)) {
            return 0;
        }
        long ttl = queue.setting(QueueSetting.OUTCOME_TTL_MILLIS);
        return ttl == 0 ? Long.MAX_VALUE : QueueMessageBlock.endedMillis(oldest()) + ttl;
    }

    boolean exceedsLimits(Queue queue) {
        long bytesMax = queue.setting(QueueSetting.OUTCOME_BYTES_MAX);
        return blocks.size() > queue.setting(QueueSetting.OUTCOMES_MAX) || (bytesMax > 0 && bytes > bytesMax);
    }

    /** Removes and frees the oldest outcome; there must be one. */
    void dropOldest() {
        long outcome = oldest();
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> insert(outcome));
        }
        remove(outcome);
        memory.recycle(outcome);
    }

    private long oldest() {
        return blocks.get(blocks.ceiling(0));
    }

    private void remove(long outcome) {
        long number = QueueMessageBlock.outcomeNumber(outcome);
        byteCounter.remove(blocks, number);
        if (QueueMessageBlock.holdsKey(outcome)) {
            keys.remove(outcome, number);
        }
        byteCounter.remove(byId, QueueMessageBlock.id(outcome), number);
        countBytes(-QueueMessageBlock.bytes(outcome));
    }

    private void countBytes(long delta) {
        bytes += delta;
        byteCounter.add(delta);
    }

    /** Relocates a block for defragmentation, and returns false if it is not an outcome of this store. */
    boolean tryRelocate(long block) {
        return memory.tryRelocate(blocks, QueueMessageBlock.outcomeNumber(block), block);
    }

    long bytes() {
        return bytes;
    }

    long usedBytes() {
        return byteCounter.bytes();
    }

    /** Subtracts the store from the used memory. {@link #free} frees the blocks later. */
    void retire() {
        memory.retire(this, byteCounter, blocks);
    }

    @Override
    public boolean free(int limit) {
        boolean more = keys.free(limit);
        more |= byId.removeFirst(limit);
        return memory.freeBlocks(blocks, limit) || more;
    }
}
