package io.synap.engine.stream;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.memory.PagePool;
import io.synap.engine.memory.SlabAllocator;
import java.util.function.LongConsumer;

/** The memory for the blocks of all groups in a shard. Confined to its shard's lock. */
final class ConsumerGroupMemory {
    final SlabAllocator blocks;
    final SlabAllocator failures;
    final SlabAllocator indexes;
    final UndoJournal journal;
    private final LongConsumer usage;

    /**
     * @param usage receives the change of the logical size
     */
    ConsumerGroupMemory(PagePool pool, UndoJournal journal, LongConsumer usage) {
        this.blocks = new SlabAllocator(pool);
        this.failures = new SlabAllocator(pool);
        this.indexes = new SlabAllocator(pool);
        this.journal = journal;
        this.usage = usage;
    }

    void addUsedBytes(long delta) {
        usage.accept(delta);
    }

    void freeAll() {
        for (SlabAllocator slab : new SlabAllocator[] {blocks, failures, indexes}) {
            var _ = slab.freePages(Integer.MAX_VALUE);
        }
    }
}
