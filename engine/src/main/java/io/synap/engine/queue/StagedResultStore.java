package io.synap.engine.queue;

import io.synap.engine.index.PagedIndex;

/**
 * The results that consumers have reported before their acks, by message id. A staged result lasts as long as its
 * lease. It is a {@link QueueMessageBlock} of its own, because a block can have only one large value. Confined to its
 * shard's lock.
 */
final class StagedResultStore implements QueueMemory.Reclaimable {
    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;

    /** Other classes only read it. */
    final PagedIndex blocks;

    StagedResultStore(QueueMemory memory, PagedIndex.BlockOwner blockOwner) {
        this.memory = memory;
        byteCounter = new QueueByteCounter(memory.used);
        blocks = new PagedIndex(memory.nodes, memory.units, blockOwner);
    }

    /** Adds the result of a message that has none. */
    void add(long block) {
        if (blocks.get(QueueMessageBlock.id(block)) != 0) {
            throw new IllegalStateException("a staged result occurs twice");
        }
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> remove(block));
        }
        byteCounter.put(blocks, QueueMessageBlock.id(block), block);
        byteCounter.add(QueueMessageBlock.bytes(block));
    }

    /** Removes and frees the result of a message, if it has one. */
    void drop(long message) {
        long block = blocks.size() == 0 ? 0 : blocks.get(QueueMessageBlock.id(message));
        if (block != 0) {
            if (memory.journal.isOpen()) {
                memory.journal.add(() -> add(block));
            }
            remove(block);
            memory.recycle(block);
        }
    }

    private void remove(long block) {
        byteCounter.remove(blocks, QueueMessageBlock.id(block));
        byteCounter.add(-QueueMessageBlock.bytes(block));
    }

    /** Relocates a block for defragmentation, and returns false if it is not a result of this store. */
    boolean tryRelocate(long block) {
        return memory.tryRelocate(blocks, QueueMessageBlock.id(block), block);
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
        return memory.freeBlocks(blocks, limit);
    }
}
