package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.protocol.operation.DeathReason;

/**
 * A shared group's pending entries list (the PEL of Redis) and its dead letters. Entries are blocks stored by offset,
 * and indexed by consumer and by deadline. Confined to its shard's lock.
 *
 * <p>All changes of a block go through this class, which keeps the open shard image, the indexes and the counts
 * consistent.
 */
final class PendingEntriesList {
    /** The slot of available events, which belong to no consumer. */
    static final int NO_OWNER = 0;

    /** Events are completed in any order, so a page with a single remaining event must use little memory. */
    private static final int PAGE_SLOTS = 16;

    private static final int PAGE_BYTES = PagedIndex.pageBytes(PAGE_SLOTS);
    /** The approximate size of an item in an ordered index. */
    private static final int INDEX_ITEM_BYTES = 28;

    private final SharedConsumerGroup group;
    private final ConsumerGroupMemory memory;
    final PagedIndex pending;
    final PagedIndex deadLetters;
    /** The leased events, keyed by (consumer slot, offset). Available events are under {@link #NO_OWNER}. */
    private final OrderedIndex byConsumer;
    /** The lease and delay timers, keyed by (deadline, offset). */
    private final OrderedIndex timers;

    private final OrderedIndex.Item indexItem = new OrderedIndex.Item();
    private long available;
    private long delayed;
    private long usedBytes;

    PendingEntriesList(SharedConsumerGroup group, ConsumerGroupMemory memory, CopyOnWriteUnitRegistry units) {
        this.group = group;
        this.memory = memory;
        this.pending = new PagedIndex(
                memory.indexes, units, new ConsumerGroupImageCodec.Entries(group, /* dead= */ false), PAGE_SLOTS);
        this.deadLetters = new PagedIndex(
                memory.indexes, units, new ConsumerGroupImageCodec.Entries(group, /* dead= */ true), PAGE_SLOTS);
        this.byConsumer = new OrderedIndex(memory.indexes);
        this.timers = new OrderedIndex(memory.indexes);
    }

    long available() {
        return available;
    }

    long delayed() {
        return delayed;
    }

    /** When the first lease or delay ends; Long.MAX_VALUE if there is none. */
    long firstDeadline() {
        return timers.firstMajor();
    }

    /** The pending event whose lease or delay ends first; there must be one. */
    long firstDue() {
        return pending.get(timers.firstMinor());
    }

    /** Returns the lowest offset from {@code fromOffset} on that belongs to this consumer slot, or -1. */
    long nextOffsetOf(int slot, long fromOffset) {
        return byConsumer.seek(slot, fromOffset, indexItem) && indexItem.major == slot ? indexItem.minor : -1;
    }

    /** The lowest offset of a pending event whose id is not below this one; -1 if there is none. */
    long ceilingOfId(long millis, long number) {
        long low = pending.ceiling(0);
        long end = pending.floor(Long.MAX_VALUE) + 1;
        long high = end;
        // Ids rise with offsets, so a binary search finds the offset.
        while (low >= 0 && low < high) {
            long middle = (low + high) >>> 1;
            long at = pending.ceiling(middle);
            if (at < 0 || at >= high) {
                high = middle;
            } else if (PendingStreamEntry.compareId(pending.get(at), millis, number) < 0) {
                low = at + 1;
            } else {
                high = middle;
            }
        }
        return low < 0 || low >= end ? -1 : pending.ceiling(low);
    }

    /** The pending event with this id; 0 if there is none. */
    long findById(long millis, long number) {
        long liveOffset = group.room.ceilingOfId(millis, number);
        if (liveOffset >= 0 && StoredStreamEvent.compareId(group.room.event(liveOffset), millis, number) == 0) {
            return pending.get(liveOffset);
        }
        long offset = ceilingOfId(millis, number);
        long block = offset < 0 ? 0 : pending.get(offset);
        return block != 0 && PendingStreamEntry.compareId(block, millis, number) == 0 ? block : 0;
    }

    /** Adds a pending entry without a consumer. The caller must then call {@link #lease}. */
    long add(long event) {
        long offset = StoredStreamEvent.offset(event);
        long deadLetter = deadLetters.get(offset);
        if (deadLetter != 0) {
            removeDeadLetter(deadLetter);
        }
        long block = memory.blocks.allocate(PendingStreamEntry.BYTES);
        PendingStreamEntry.create(
                block, group.number, offset, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        put(pending, offset, block);
        addUsedBytes(PendingStreamEntry.BYTES);
        return block;
    }

    /**
     * Assigns an event to a consumer.
     *
     * @param deliveredAt the delivery time to set
     * @param deadline when the lease ends, 0 for never
     */
    void lease(long block, GroupConsumer consumer, long deliveredAt, long deadline, int deliveries) {
        detach(block);
        PendingStreamEntry.setSlot(block, consumer.slot);
        PendingStreamEntry.setState(block, PendingStreamEntry.LEASED);
        PendingStreamEntry.setDeliveredAt(block, deliveredAt);
        if (PendingStreamEntry.firstDeliveredAt(block) == 0) {
            PendingStreamEntry.setFirstDeliveredAt(block, deliveredAt);
        }
        PendingStreamEntry.setDeliveryNumber(block, group.nextDeliveryNumber());
        PendingStreamEntry.setDeliveries(block, deliveries);
        attach(block, deadline);
    }

    /** Changes the end of a lease, 0 for never. */
    void extend(long block, long deadline) {
        detach(block);
        attach(block, deadline);
    }

    /** Makes an event available to all consumers. */
    void release(long block) {
        detach(block);
        PendingStreamEntry.setSlot(block, NO_OWNER);
        PendingStreamEntry.setState(block, PendingStreamEntry.AVAILABLE);
        attach(block, 0);
    }

    /** Delays an event until this time. */
    void delay(long block, long until) {
        detach(block);
        PendingStreamEntry.setSlot(block, NO_OWNER);
        PendingStreamEntry.setState(block, PendingStreamEntry.DELAYED);
        attach(block, until);
    }

    /** Removes and frees a pending entry. */
    void remove(long block) {
        detach(block);
        removeFrom(pending, PendingStreamEntry.offset(block));
        free(block);
    }

    /** Makes an event a dead letter. */
    void deadLetter(long block, DeathReason reason, long now) {
        detach(block);
        removeFrom(pending, PendingStreamEntry.offset(block));
        PendingStreamEntry.setSlot(block, NO_OWNER);
        PendingStreamEntry.setState(block, PendingStreamEntry.DEAD);
        PendingStreamEntry.setReason(block, reason.code());
        PendingStreamEntry.setDeadline(block, now);
        put(deadLetters, PendingStreamEntry.offset(block), block);
    }

    /** Makes a dead letter available again. */
    void redriveDeadLetter(long block, int redrive) {
        long offset = PendingStreamEntry.offset(block);
        removeFrom(deadLetters, offset);
        long alreadyPending = pending.get(offset);
        if (alreadyPending != 0) {
            throw new IllegalStateException("an event is both pending and a dead letter");
        }
        put(pending, offset, block);
        PendingStreamEntry.setState(block, PendingStreamEntry.AVAILABLE);
        PendingStreamEntry.setReason(block, 0);
        PendingStreamEntry.setDeliveries(block, 0);
        PendingStreamEntry.setRedrive(block, redrive);
        attach(block, 0);
    }

    void removeDeadLetter(long block) {
        removeFrom(deadLetters, PendingStreamEntry.offset(block));
        free(block);
    }

    /** Adds a failed attempt to the entry's failure history. */
    void recordFailure(long block, long now, int consumer, int cause, long error, int errorLength) {
        pending.beforeChange(PendingStreamEntry.offset(block));
        long before = PendingStreamEntry.failures(block);
        addUsedBytes(-DeliveryFailureHistory.usedBytes(before));
        long after =
                DeliveryFailureHistory.withAttempt(memory.failures, before, now, consumer, cause, error, errorLength);
        PendingStreamEntry.setFailures(block, after);
        addUsedBytes(DeliveryFailureHistory.usedBytes(after));
    }

    /** Restores a block from an image. */
    void restore(long block) {
        long offset = PendingStreamEntry.offset(block);
        boolean isDead = PendingStreamEntry.state(block) == PendingStreamEntry.DEAD;
        PagedIndex index = isDead ? deadLetters : pending;
        if (index.get(offset) != 0) {
            throw new IllegalStateException("an event is pending twice in a group");
        }
        put(index, offset, block);
        addUsedBytes(
                PendingStreamEntry.BYTES + (long) DeliveryFailureHistory.usedBytes(PendingStreamEntry.failures(block)));
        if (!isDead) {
            attach(block, PendingStreamEntry.deadline(block));
        }
    }

    /** Updates the index after a block was relocated. */
    void onRelocated(long block) {
        PagedIndex index = PendingStreamEntry.state(block) == PendingStreamEntry.DEAD ? deadLetters : pending;
        index.updateAddress(PendingStreamEntry.offset(block), block);
    }

    /** Whether this is the block of one of the group's events. */
    boolean contains(long block) {
        long offset = PendingStreamEntry.offset(block);
        return offset >= 0 && (pending.get(offset) == block || deadLetters.get(offset) == block);
    }

    /** The logical size. */
    long usedBytes() {
        return usedBytes;
    }

    private void put(PagedIndex index, long offset, long block) {
        int pages = index.pages();
        index.put(offset, block);
        addUsedBytes((long) PAGE_BYTES * (index.pages() - pages));
    }

    private void removeFrom(PagedIndex index, long offset) {
        int pages = index.pages();
        index.remove(offset);
        addUsedBytes((long) PAGE_BYTES * (index.pages() - pages));
    }

    private void addUsedBytes(long delta) {
        usedBytes += delta;
        memory.addUsedBytes(delta);
    }

    /**
     * Detaches the data of a removed group, so that shard images opened later do not contain it.
     *
     * @return the number of the last image that contains the data
     */
    long retire() {
        var _ = deadLetters.retire();
        return pending.retire();
    }

    /** Frees a part of a removed group; false if nothing is left. */
    boolean freeSlice(int limit) {
        for (int i = 0; i < limit; i++) {
            long offset = pending.ceiling(0);
            if (offset >= 0) {
                discard(pending, offset);
                continue;
            }
            offset = deadLetters.ceiling(0);
            if (offset < 0) {
                return false;
            }
            discard(deadLetters, offset);
        }
        return true;
    }

    private void discard(PagedIndex index, long offset) {
        long block = index.get(offset);
        if (index == pending) {
            removeFromIndexes(block);
        }
        index.remove(offset);
        long failures = PendingStreamEntry.failures(block);
        if (failures != 0) {
            memory.failures.free(failures);
        }
        memory.blocks.free(block);
    }

    private void free(long block) {
        long failures = PendingStreamEntry.failures(block);
        addUsedBytes(-PendingStreamEntry.BYTES - (long) DeliveryFailureHistory.usedBytes(failures));
        if (failures != 0) {
            memory.failures.free(failures);
        }
        long offset = PendingStreamEntry.offset(block);
        memory.blocks.free(block);
        RoomConsumerGroups groups = group.room.groups;
        if (groups != null) {
            groups.onEntryRemoved(offset);
        }
    }

    /** Removes an event from the indexes of consumers and deadlines, before either changes. */
    private void detach(long block) {
        pending.beforeChange(PendingStreamEntry.offset(block));
        addUsedBytes(-indexBytes(block));
        removeFromIndexes(block);
        switch (PendingStreamEntry.state(block)) {
            case PendingStreamEntry.LEASED -> group.consumerAt(PendingStreamEntry.slot(block)).pending--;
            case PendingStreamEntry.AVAILABLE -> available--;
            case PendingStreamEntry.DELAYED -> delayed--;
            default -> {
                // A new event is in no index.
            }
        }
        PendingStreamEntry.setDeadline(block, 0);
    }

    /** Returns the size of an entry's items in the consumer and deadline indexes. */
    private static long indexBytes(long block) {
        int state = PendingStreamEntry.state(block);
        int items = (state == PendingStreamEntry.LEASED || state == PendingStreamEntry.AVAILABLE ? 1 : 0)
                + (PendingStreamEntry.deadline(block) == 0 ? 0 : 1);
        return (long) INDEX_ITEM_BYTES * items;
    }

    private void removeFromIndexes(long block) {
        long offset = PendingStreamEntry.offset(block);
        int state = PendingStreamEntry.state(block);
        if (state == PendingStreamEntry.LEASED || state == PendingStreamEntry.AVAILABLE) {
            var _ = byConsumer.remove(PendingStreamEntry.slot(block), offset);
        }
        if (PendingStreamEntry.deadline(block) != 0) {
            var _ = timers.remove(PendingStreamEntry.deadline(block), offset);
        }
    }

    private void attach(long block, long deadline) {
        long offset = PendingStreamEntry.offset(block);
        PendingStreamEntry.setDeadline(block, deadline);
        if (deadline != 0) {
            timers.insert(deadline, offset, 0);
        }
        switch (PendingStreamEntry.state(block)) {
            case PendingStreamEntry.LEASED -> {
                byConsumer.insert(PendingStreamEntry.slot(block), offset, 0);
                group.consumerAt(PendingStreamEntry.slot(block)).pending++;
            }
            case PendingStreamEntry.AVAILABLE -> {
                byConsumer.insert(NO_OWNER, offset, 0);
                available++;
            }
            default -> delayed++;
        }
        addUsedBytes(indexBytes(block));
    }
}
