package io.synap.engine.stream;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The parts of a group that were already read from an image. Confined to its shard's lock. */
final class ConsumerGroupRestore {
    /** Null until its description was read. */
    @Nullable
    SharedConsumerGroup group;

    private long[] blocks = new long[16];
    private int count;

    void add(long block) {
        if (count == blocks.length) {
            blocks = Arrays.copyOf(blocks, 2 * count);
        }
        blocks[count++] = block;
    }

    /** Adds the blocks to the group. */
    void attach(SharedConsumerGroup target) {
        for (int i = 0; i < count; i++) {
            long block = blocks[i];
            int state = PendingEntry.state(block);
            int consumer = PendingEntry.slot(block);
            GroupConsumer holder = target.consumerByNumber(consumer);
            boolean held = state == PendingEntry.HELD;
            if (PendingEntry.offset(block) < 0
                    || state < PendingEntry.HELD
                    || state > PendingEntry.DEAD
                    || held != (holder != null)
                    || (state == PendingEntry.DEAD) == (PendingEntry.reason(block) == null)
                    || (state == PendingEntry.DELAYED && PendingEntry.deadline(block) == 0)) {
                throw new IllegalStateException("image: a pending event is malformed");
            }
            PendingEntry.setSlot(block, holder == null ? PendingEntriesList.NO_OWNER : holder.slot);
            target.ledger.restore(block);
        }
    }
}
