package io.synap.engine.stream;

import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;

/**
 * A shared group's pending entries list (the PEL of Redis) and its dead letters. Entries are blocks stored by offset,
 * and indexed by consumer and by deadline. Confined to its shard's lock.
 *
 * <p>All changes of a block go through this class, which keeps the open shard image, the undo journal, the indexes and
 * the counts consistent.
 */
final class PendingEntriesList {
    /** The consumer slot (an index into the group's consumer table) of events that no consumer holds. */
    static final int NO_OWNER = 0;

    /** Events are completed in any order, so a page with a single remaining event must use little memory. */
    private static final int PAGE_SLOTS = 16;

    private static final int PAGE_BYTES = PagedIndex.pageBytes(PAGE_SLOTS);
    /** The approximate size of an item in an ordered index. */
    private static final int INDEX_ITEM_BYTES = 28;

    private static final byte[] NO_FAILURES = {};

    private final SharedConsumerGroup group;
    private final ConsumerGroupMemory memory;
    final PagedIndex pending;
    final PagedIndex deadLetters;
    /** The leased events, keyed by (consumer slot, offset). Available events are under {@link #NO_OWNER}. */
    private final OrderedIndex byConsumer;
    /** The lease and delay timers, keyed by (deadline, offset). */
    private final OrderedIndex timers;

    private final OrderedIndex.Item indexItem = new OrderedIndex.Item();
    private long availableCount;
    private long delayedCount;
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

    long availableCount() {
        return availableCount;
    }

    long delayedCount() {
        return delayedCount;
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
    long ceilingOfId(long idMillis, long idNumber) {
        long low = pending.ceiling(0);
        long end = pending.floor(Long.MAX_VALUE) + 1;
        long high = end;
        // Ids rise with offsets, so a binary search finds the offset.
        while (low >= 0 && low < high) {
            long middle = (low + high) >>> 1;
            long at = pending.ceiling(middle);
            if (at < 0 || at >= high) {
                high = middle;
            } else if (PendingStreamEntry.compareId(pending.get(at), idMillis, idNumber) < 0) {
                low = at + 1;
            } else {
                high = middle;
            }
        }
        return low < 0 || low >= end ? -1 : pending.ceiling(low);
    }

    /** The pending event with this id; 0 if there is none. */
    long findById(long idMillis, long idNumber) {
        long liveOffset = group.room.ceilingOfId(idMillis, idNumber);
        if (liveOffset >= 0 && StoredStreamEvent.compareId(group.room.event(liveOffset), idMillis, idNumber) == 0) {
            return pending.get(liveOffset);
        }
        // The event is not in the stream, but its pending entry may still exist.
        long offset = ceilingOfId(idMillis, idNumber);
        long entry = offset < 0 ? 0 : pending.get(offset);
        return entry != 0 && PendingStreamEntry.compareId(entry, idMillis, idNumber) == 0 ? entry : 0;
    }

    /** Adds a pending entry without a consumer. The caller must then call {@link #lease}. */
    long add(long event) {
        long offset = StoredStreamEvent.offset(event);
        long deadLetter = deadLetters.get(offset);
        if (deadLetter != 0) {
            removeDeadLetter(deadLetter);
        }
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> discard(offset));
        }
        long entry = memory.blocks.allocate(PendingStreamEntry.BYTES);
        PendingStreamEntry.create(
                entry, group.number, offset, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        put(pending, offset, entry);
        addUsedBytes(PendingStreamEntry.BYTES);
        return entry;
    }

    /**
     * Assigns an event to a consumer.
     *
     * @param deliveredAt the delivery time to set
     * @param deadline when the lease ends, 0 for never
     */
    void lease(long entry, GroupConsumer consumer, long deliveredAt, long deadline, int deliveries) {
        detach(entry);
        PendingStreamEntry.setSlot(entry, consumer.slot);
        PendingStreamEntry.setState(entry, PendingStreamEntry.LEASED);
        PendingStreamEntry.setDeliveredAt(entry, deliveredAt);
        if (PendingStreamEntry.firstDeliveredAt(entry) == 0) {
            PendingStreamEntry.setFirstDeliveredAt(entry, deliveredAt);
        }
        PendingStreamEntry.setDeliveryNumber(entry, group.nextDeliveryNumber());
        PendingStreamEntry.setDeliveries(entry, deliveries);
        attach(entry, deadline);
    }

    /** Changes the end of a lease, 0 for never. */
    void setLeaseDeadline(long entry, long deadline) {
        detach(entry);
        attach(entry, deadline);
    }

    /** Makes an event available to all consumers. */
    void makeAvailable(long entry) {
        detach(entry);
        PendingStreamEntry.setSlot(entry, NO_OWNER);
        PendingStreamEntry.setState(entry, PendingStreamEntry.AVAILABLE);
        attach(entry, 0);
    }

    /** Delays an event until this time. */
    void delay(long entry, long until) {
        detach(entry);
        PendingStreamEntry.setSlot(entry, NO_OWNER);
        PendingStreamEntry.setState(entry, PendingStreamEntry.DELAYED);
        attach(entry, until);
    }

    /** Removes and frees a pending entry. */
    void remove(long entry) {
        detach(entry);
        removeFrom(pending, PendingStreamEntry.offset(entry));
        free(entry);
    }

    /** Makes an event a dead letter. */
    void moveToDeadLetters(long entry, DeathReason reason, long now) {
        detach(entry);
        removeFrom(pending, PendingStreamEntry.offset(entry));
        PendingStreamEntry.setSlot(entry, NO_OWNER);
        PendingStreamEntry.setState(entry, PendingStreamEntry.DEAD);
        PendingStreamEntry.setReason(entry, reason.code());
        // For a dead letter, the deadline field holds the time at which it was dead-lettered.
        PendingStreamEntry.setDeadline(entry, now);
        put(deadLetters, PendingStreamEntry.offset(entry), entry);
    }

    /** Makes a dead letter available again. */
    void redriveDeadLetter(long entry, int redriveNumber) {
        saveForRollback(entry);
        long offset = PendingStreamEntry.offset(entry);
        removeFrom(deadLetters, offset);
        long alreadyPending = pending.get(offset);
        if (alreadyPending != 0) {
            throw new IllegalStateException("an event is both pending and a dead letter");
        }
        put(pending, offset, entry);
        PendingStreamEntry.setState(entry, PendingStreamEntry.AVAILABLE);
        PendingStreamEntry.setReason(entry, 0);
        PendingStreamEntry.setDeliveries(entry, 0);
        PendingStreamEntry.setRedrive(entry, redriveNumber);
        attach(entry, 0);
    }

    void removeDeadLetter(long entry) {
        saveForRollback(entry);
        removeFrom(deadLetters, PendingStreamEntry.offset(entry));
        free(entry);
    }

    /** Adds a failed attempt to the entry's failure history. */
    void recordFailure(long entry, long now, int consumer, int cause, long error, int errorLength) {
        pending.beforeChange(PendingStreamEntry.offset(entry));
        saveForRollback(entry);
        long oldHistory = PendingStreamEntry.failures(entry);
        addUsedBytes(-DeliveryFailureHistory.usedBytes(oldHistory));
        long newHistory = DeliveryFailureHistory.withAttempt(
                memory.failures, oldHistory, now, consumer, cause, error, errorLength);
        PendingStreamEntry.setFailures(entry, newHistory);
        addUsedBytes(DeliveryFailureHistory.usedBytes(newHistory));
    }

    /** Restores a block from an image or from the undo journal. */
    void restore(long entry) {
        long offset = PendingStreamEntry.offset(entry);
        boolean isDead = PendingStreamEntry.state(entry) == PendingStreamEntry.DEAD;
        PagedIndex index = isDead ? deadLetters : pending;
        if (index.get(offset) != 0) {
            throw new IllegalStateException("an event is pending twice in a group");
        }
        put(index, offset, entry);
        addUsedBytes(
                PendingStreamEntry.BYTES + (long) DeliveryFailureHistory.usedBytes(PendingStreamEntry.failures(entry)));
        if (!isDead) {
            attach(entry, PendingStreamEntry.deadline(entry));
        }
    }

    /** Updates the index after a block was relocated. */
    void onRelocated(long entry) {
        PagedIndex index = PendingStreamEntry.state(entry) == PendingStreamEntry.DEAD ? deadLetters : pending;
        index.updateAddress(PendingStreamEntry.offset(entry), entry);
    }

    /** Whether this is the block of one of the group's events. */
    boolean contains(long entry) {
        long offset = PendingStreamEntry.offset(entry);
        return offset >= 0 && (pending.get(offset) == entry || deadLetters.get(offset) == entry);
    }

    /** The logical size. */
    long usedBytes() {
        return usedBytes;
    }

    private void put(PagedIndex index, long offset, long entry) {
        int pagesBefore = index.pageCount();
        index.put(offset, entry);
        addUsedBytes((long) PAGE_BYTES * (index.pageCount() - pagesBefore));
    }

    private void removeFrom(PagedIndex index, long offset) {
        int pagesBefore = index.pageCount();
        index.remove(offset);
        addUsedBytes((long) PAGE_BYTES * (index.pageCount() - pagesBefore));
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
                freeRetiredEntry(pending, offset);
                continue;
            }
            offset = deadLetters.ceiling(0);
            if (offset < 0) {
                return false;
            }
            freeRetiredEntry(deadLetters, offset);
        }
        return true;
    }

    /** Frees an entry of a removed group, whose bytes have already been subtracted from the used memory. */
    private void freeRetiredEntry(PagedIndex index, long offset) {
        long entry = index.get(offset);
        if (index == pending) {
            removeFromIndexes(entry);
        }
        index.remove(offset);
        long failures = PendingStreamEntry.failures(entry);
        if (failures != 0) {
            memory.failures.free(failures);
        }
        memory.blocks.free(entry);
    }

    private void free(long entry) {
        long offset = PendingStreamEntry.offset(entry);
        freeBlocks(entry);
        RoomConsumerGroups groups = group.room.groups;
        if (groups != null) {
            // Lets the room free a trimmed event that it kept only for this entry.
            groups.onEntryRemoved(offset);
        }
    }

    private void freeBlocks(long entry) {
        long failures = PendingStreamEntry.failures(entry);
        addUsedBytes(-PendingStreamEntry.BYTES - (long) DeliveryFailureHistory.usedBytes(failures));
        if (failures != 0) {
            memory.failures.free(failures);
        }
        memory.blocks.free(entry);
    }

    /** Copies an entry to the open undo journal. An entry without a state is new, and the rollback of {@link #add} removes it. */
    private void saveForRollback(long entry) {
        if (memory.journal.isOpen() && PendingStreamEntry.state(entry) != 0) {
            long failures = PendingStreamEntry.failures(entry);
            byte[] block = RawMemory.toArray(entry, PendingStreamEntry.BYTES);
            byte[] history =
                    failures == 0 ? NO_FAILURES : RawMemory.toArray(failures, DeliveryFailureHistory.bytes(failures));
            memory.journal.add(() -> restoreCopy(block, history), (long) block.length + history.length);
        }
    }

    /** Replaces the entry for an event, if there is one, with the copy of an earlier entry and its failure history. */
    private void restoreCopy(byte[] block, byte[] history) {
        long entry = memory.blocks.allocate(block.length);
        RawMemory.copy(block, 0, entry, block.length);
        if (history.length > 0) {
            long failures = memory.failures.allocate(history.length);
            RawMemory.copy(history, 0, failures, history.length);
            PendingStreamEntry.setFailures(entry, failures);
        }
        discard(PendingStreamEntry.offset(entry));
        restore(entry);
    }

    /** Frees the pending entry or dead letter with this offset, if there is one. A retained event stays. */
    private void discard(long offset) {
        long entry = pending.get(offset);
        long deadLetter = deadLetters.get(offset);
        if (entry != 0) {
            detach(entry);
            removeFrom(pending, offset);
            freeBlocks(entry);
        } else if (deadLetter != 0) {
            removeFrom(deadLetters, offset);
            freeBlocks(deadLetter);
        }
    }

    /** Removes an event from the indexes of consumers and deadlines, before either changes. */
    private void detach(long entry) {
        saveForRollback(entry);
        pending.beforeChange(PendingStreamEntry.offset(entry));
        addUsedBytes(-indexBytes(entry));
        removeFromIndexes(entry);
        switch (PendingStreamEntry.state(entry)) {
            case PendingStreamEntry.LEASED -> group.consumerAt(PendingStreamEntry.slot(entry)).pending--;
            case PendingStreamEntry.AVAILABLE -> availableCount--;
            case PendingStreamEntry.DELAYED -> delayedCount--;
            default -> {
                // A new event is in no index.
            }
        }
        PendingStreamEntry.setDeadline(entry, 0);
    }

    /** Returns the size of an entry's items in the consumer and deadline indexes. */
    private static long indexBytes(long entry) {
        int state = PendingStreamEntry.state(entry);
        int items = (state == PendingStreamEntry.LEASED || state == PendingStreamEntry.AVAILABLE ? 1 : 0)
                + (PendingStreamEntry.deadline(entry) == 0 ? 0 : 1);
        return (long) INDEX_ITEM_BYTES * items;
    }

    private void removeFromIndexes(long entry) {
        long offset = PendingStreamEntry.offset(entry);
        int state = PendingStreamEntry.state(entry);
        if (state == PendingStreamEntry.LEASED || state == PendingStreamEntry.AVAILABLE) {
            var _ = byConsumer.remove(PendingStreamEntry.slot(entry), offset);
        }
        if (PendingStreamEntry.deadline(entry) != 0) {
            var _ = timers.remove(PendingStreamEntry.deadline(entry), offset);
        }
    }

    /**
     * Sets the entry's deadline (0 for none), and adds it to the indexes and counts of its state. Reverses
     * {@link #detach}.
     */
    private void attach(long entry, long deadline) {
        long offset = PendingStreamEntry.offset(entry);
        PendingStreamEntry.setDeadline(entry, deadline);
        if (deadline != 0) {
            timers.insert(deadline, offset, 0);
        }
        switch (PendingStreamEntry.state(entry)) {
            case PendingStreamEntry.LEASED -> {
                byConsumer.insert(PendingStreamEntry.slot(entry), offset, 0);
                group.consumerAt(PendingStreamEntry.slot(entry)).pending++;
            }
            case PendingStreamEntry.AVAILABLE -> {
                byConsumer.insert(NO_OWNER, offset, 0);
                availableCount++;
            }
            default -> delayedCount++;
        }
        addUsedBytes(indexBytes(entry));
    }
}
