package io.synap.engine.stream;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The parts of a group that were already read from an image. Confined to its shard's lock. */
final class PartlyRestoredGroup {
    /** Null until the group's SHARED_IMAGE item was read. */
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
            int state = PendingStreamEntry.state(block);
            // Until this point, the slot field holds the consumer's number from the image.
            int consumer = PendingStreamEntry.slot(block);
            GroupConsumer holder = target.consumerByNumber(consumer);
            boolean held = state == PendingStreamEntry.LEASED;
            // An entry must have a consumer exactly if it is LEASED, a dead-letter reason exactly if it is DEAD, and a
            // deadline if it is DELAYED.
            if (PendingStreamEntry.offset(block) < 0
                    || state < PendingStreamEntry.LEASED
                    || state > PendingStreamEntry.DEAD
                    || held != (holder != null)
                    || (state == PendingStreamEntry.DEAD) == (PendingStreamEntry.reason(block) == null)
                    || (state == PendingStreamEntry.DELAYED && PendingStreamEntry.deadline(block) == 0)) {
                throw new IllegalStateException("image: a pending event is malformed");
            }
            PendingStreamEntry.setSlot(block, holder == null ? PendingEntriesList.NO_OWNER : holder.slot);
            target.pendingEntries.restore(block);
        }
    }
}
