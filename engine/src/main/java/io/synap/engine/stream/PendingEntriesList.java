package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.protocol.operation.DeathReason;

/**
 * A group's pending events and dead letters: blocks by offset, with indexes of their consumers and of their deadlines.
 * Confined to its shard's lock.
 *
 * <p>Every change of a block is made here, so that image, indexes and counts are always consistent with it.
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
    final PagedIndex dead;
    /** By (slot of the consumer, offset): leased events, and available ones under {@link #NO_OWNER}. */
    private final OrderedIndex owned;
    /** By (deadline, offset). */
    private final OrderedIndex timers;

    private final OrderedIndex.Item found = new OrderedIndex.Item();
    private long available;
    private long delayed;
    private long usedBytes;

    PendingEntriesList(SharedConsumerGroup group, ConsumerGroupMemory memory, CopyOnWriteUnitRegistry units) {
        this.group = group;
        this.memory = memory;
        this.pending =
                new PagedIndex(memory.indexes, units, new ConsumerGroupImageCodec.Entries(group, false), PAGE_SLOTS);
        this.dead = new PagedIndex(memory.indexes, units, new ConsumerGroupImageCodec.Entries(group, true), PAGE_SLOTS);
        this.owned = new OrderedIndex(memory.indexes);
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

    /** The lowest offset, from this one on, of an event in this slot; -1 if there is none. */
    long nextOf(int slot, long fromOffset) {
        return owned.seek(slot, fromOffset, found) && found.major == slot ? found.minor : -1;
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
        long living = group.room.ceilingOfId(millis, number);
        if (living >= 0 && StoredStreamEvent.compareId(group.room.event(living), millis, number) == 0) {
            return pending.get(living);
        }
        long offset = ceilingOfId(millis, number);
        long block = offset < 0 ? 0 : pending.get(offset);
        return block != 0 && PendingStreamEntry.compareId(block, millis, number) == 0 ? block : 0;
    }

    /** Adds an event without a consumer; {@link #hold} must follow. */
    long add(long event) {
        long offset = StoredStreamEvent.offset(event);
        long buried = dead.get(offset);
        if (buried != 0) {
            removeDead(buried);
        }
        long block = memory.blocks.allocate(PendingStreamEntry.BYTES);
        PendingStreamEntry.create(
                block, group.number, offset, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        put(pending, offset, block);
        used(PendingStreamEntry.BYTES);
        return block;
    }

    /**
     * Assigns an event to a consumer.
     *
     * @param deliveredAt the delivery time to set
     * @param deadline when the lease ends, 0 for never
     */
    void hold(long block, GroupConsumer consumer, long deliveredAt, long deadline, int deliveries) {
        detach(block);
        PendingStreamEntry.setSlot(block, consumer.slot);
        PendingStreamEntry.setState(block, PendingStreamEntry.HELD);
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

    /** Removes an event that is done. */
    void remove(long block) {
        detach(block);
        take(pending, PendingStreamEntry.offset(block));
        free(block);
    }

    /** Makes an event a dead letter. */
    void deadLetter(long block, DeathReason reason, long now) {
        detach(block);
        take(pending, PendingStreamEntry.offset(block));
        PendingStreamEntry.setSlot(block, NO_OWNER);
        PendingStreamEntry.setState(block, PendingStreamEntry.DEAD);
        PendingStreamEntry.setReason(block, reason.code());
        PendingStreamEntry.setDeadline(block, now);
        put(dead, PendingStreamEntry.offset(block), block);
    }

    /** Makes a dead letter available again. */
    void redriveDeadLetter(long block, int redrive) {
        long offset = PendingStreamEntry.offset(block);
        take(dead, offset);
        long again = pending.get(offset);
        if (again != 0) {
            throw new IllegalStateException("an event is both pending and a dead letter");
        }
        put(pending, offset, block);
        PendingStreamEntry.setState(block, PendingStreamEntry.AVAILABLE);
        PendingStreamEntry.setReason(block, 0);
        PendingStreamEntry.setDeliveries(block, 0);
        PendingStreamEntry.setRedrive(block, redrive);
        attach(block, 0);
    }

    void removeDead(long block) {
        take(dead, PendingStreamEntry.offset(block));
        free(block);
    }

    /** Stores how an attempt failed. */
    void failed(long block, long now, int consumer, int cause, long error, int errorLength) {
        pending.beforeChange(PendingStreamEntry.offset(block));
        long before = PendingStreamEntry.failures(block);
        used(-DeliveryFailureHistory.usedBytes(before));
        long after = DeliveryFailureHistory.with(memory.failures, before, now, consumer, cause, error, errorLength);
        PendingStreamEntry.setFailures(block, after);
        used(DeliveryFailureHistory.usedBytes(after));
    }

    /** Restores a block from an image. */
    void restore(long block) {
        long offset = PendingStreamEntry.offset(block);
        boolean isDead = PendingStreamEntry.state(block) == PendingStreamEntry.DEAD;
        PagedIndex index = isDead ? dead : pending;
        if (index.get(offset) != 0) {
            throw new IllegalStateException("an event is pending twice in a group");
        }
        put(index, offset, block);
        used(PendingStreamEntry.BYTES + (long) DeliveryFailureHistory.usedBytes(PendingStreamEntry.failures(block)));
        if (!isDead) {
            attach(block, PendingStreamEntry.deadline(block));
        }
    }

    /** The block has moved to another address, unchanged. */
    void moved(long block) {
        PagedIndex index = PendingStreamEntry.state(block) == PendingStreamEntry.DEAD ? dead : pending;
        index.moved(PendingStreamEntry.offset(block), block);
    }

    /** Whether this is the block of one of the group's events. */
    boolean has(long block) {
        long offset = PendingStreamEntry.offset(block);
        return offset >= 0 && (pending.get(offset) == block || dead.get(offset) == block);
    }

    /** The logical size. */
    long usedBytes() {
        return usedBytes;
    }

    private void put(PagedIndex index, long offset, long block) {
        int pages = index.pages();
        index.put(offset, block);
        used((long) PAGE_BYTES * (index.pages() - pages));
    }

    private void take(PagedIndex index, long offset) {
        int pages = index.pages();
        index.remove(offset);
        used((long) PAGE_BYTES * (index.pages() - pages));
    }

    private void used(long delta) {
        usedBytes += delta;
        memory.used(delta);
    }

    /**
     * Sets the data of a removed group aside: images opened from now on do not contain it.
     *
     * @return the last image that contains it
     */
    long retire() {
        var _ = dead.retire();
        return pending.retire();
    }

    /** Frees a part of a removed group; false if nothing is left. */
    boolean freeSlice(int most) {
        for (int i = 0; i < most; i++) {
            long offset = pending.ceiling(0);
            if (offset >= 0) {
                discard(pending, offset);
                continue;
            }
            offset = dead.ceiling(0);
            if (offset < 0) {
                return false;
            }
            discard(dead, offset);
        }
        return true;
    }

    private void discard(PagedIndex index, long offset) {
        long block = index.get(offset);
        if (index == pending) {
            unlist(block);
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
        used(-PendingStreamEntry.BYTES - (long) DeliveryFailureHistory.usedBytes(failures));
        if (failures != 0) {
            memory.failures.free(failures);
        }
        long offset = PendingStreamEntry.offset(block);
        memory.blocks.free(block);
        RoomConsumerGroups groups = group.room.groups;
        if (groups != null) {
            groups.settled(offset);
        }
    }

    /** Removes an event from the indexes of consumers and deadlines, before either changes. */
    private void detach(long block) {
        pending.beforeChange(PendingStreamEntry.offset(block));
        used(-listedBytes(block));
        unlist(block);
        switch (PendingStreamEntry.state(block)) {
            case PendingStreamEntry.HELD -> group.consumerAt(PendingStreamEntry.slot(block)).pending--;
            case PendingStreamEntry.AVAILABLE -> available--;
            case PendingStreamEntry.DELAYED -> delayed--;
            default -> {
                // A new event is in no index.
            }
        }
        PendingStreamEntry.setDeadline(block, 0);
    }

    /** The size of its items in the indexes of consumers and deadlines. */
    private static long listedBytes(long block) {
        int state = PendingStreamEntry.state(block);
        int items = (state == PendingStreamEntry.HELD || state == PendingStreamEntry.AVAILABLE ? 1 : 0)
                + (PendingStreamEntry.deadline(block) == 0 ? 0 : 1);
        return (long) INDEX_ITEM_BYTES * items;
    }

    private void unlist(long block) {
        long offset = PendingStreamEntry.offset(block);
        int state = PendingStreamEntry.state(block);
        if (state == PendingStreamEntry.HELD || state == PendingStreamEntry.AVAILABLE) {
            var _ = owned.remove(PendingStreamEntry.slot(block), offset);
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
            case PendingStreamEntry.HELD -> {
                owned.insert(PendingStreamEntry.slot(block), offset, 0);
                group.consumerAt(PendingStreamEntry.slot(block)).pending++;
            }
            case PendingStreamEntry.AVAILABLE -> {
                owned.insert(NO_OWNER, offset, 0);
                available++;
            }
            default -> delayed++;
        }
        used(listedBytes(block));
    }
}
