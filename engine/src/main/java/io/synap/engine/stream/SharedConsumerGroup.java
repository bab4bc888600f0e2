package io.synap.engine.stream;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.NameTable;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shared consumer group of a room, as in Redis Streams: its position, its consumers, and their pending events.
 * Confined to its shard's lock. Addresses of pending events are valid until the next change.
 *
 * <p>For the group, an event is undelivered (from the cursor on), pending (leased to a consumer or awaiting
 * redelivery), a dead letter, or acknowledged.
 */
public final class SharedConsumerGroup extends CopyOnWriteUnit implements NameTableEntry {
    /**
     * The logical size of a group in addition to its name, consumers and pending events; nearly all of it is on the
     * heap.
     */
    public static final int OVERHEAD_BYTES = 1440;

    public static final int CONSUMER_OVERHEAD_BYTES = 128;

    /** Receives pending events by the address of {@link PendingStreamEntry}; returns false to stop. */
    @FunctionalInterface
    public interface PendingVisitor {
        boolean pending(long pending);
    }

    final StreamRoom room;

    /** The group's identifier within the shard. */
    final int number;

    private final byte[] name;
    private final UndoJournal journal;
    final PendingEntriesList pendingEntries;
    final ConsumerGroupCounters counters = new ConsumerGroupCounters();

    private final NameTable<GroupConsumer> consumers;
    /** The consumers by slot; the first slot stands for no consumer. */
    private final List<@Nullable GroupConsumer> consumersBySlot = new ArrayList<>();

    Config config;
    /** A lower bound for the offset of the next undelivered event. */
    long cursor;

    long lastIdMillis;
    long lastIdNumber;
    long entriesRead = GroupEntriesReadCalculator.UNKNOWN;

    /** The number of the last delivery. A receipt contains this number, so that a stale ack can be detected. */
    long deliveryCounter;

    int lastConsumerNumber;
    int lastRedriveNumber;

    @Nullable
    RedriveJob redrive;

    /** Null unless the group was used under memory pressure. */
    @Nullable
    GroupDeliveryThrottle throttle;

    /**
     * All pending events below this offset were trimmed from the room and are kept separately, so they do not hold back
     * retention. {@link #protectedOffset} advances this search hint.
     */
    private long retainedBelow;

    /** The deadline in the shard's schedule; Long.MAX_VALUE if the group is not in it. */
    long scheduledDeadline = Long.MAX_VALUE;

    /** The serial number of the last transaction that has a {@link GroupBeforeImage} of this group. */
    long journalSerial;

    SharedConsumerGroup(
            StreamRoom room,
            byte[] name,
            int number,
            Config config,
            ConsumerGroupMemory memory,
            CopyOnWriteUnitRegistry units,
            long hashSeed) {
        this.room = room;
        this.name = name;
        this.number = number;
        this.config = config;
        this.journal = memory.journal;
        this.pendingEntries = new PendingEntriesList(this, memory, units);
        this.consumers = new NameTable<>(hashSeed);
        this.consumersBySlot.add(null);
    }

    @Override
    public byte[] name() {
        return name;
    }

    public Config config() {
        return config;
    }

    public ConsumerGroupCounters counters() {
        return counters;
    }

    /** Events from this offset on are new to the group. */
    public long cursor() {
        return cursor;
    }

    /** The milliseconds of the highest id that was delivered to the group. */
    public long lastIdMillis() {
        return lastIdMillis;
    }

    public long lastIdNumber() {
        return lastIdNumber;
    }

    /** The entries-read count, as in Redis; -1 for unknown. */
    public long entriesRead() {
        return entriesRead;
    }

    /** The number of events that were not delivered to the group yet. */
    public long lag() {
        long next = GroupReadExecutor.nextUndeliveredOffset(this);
        return next < 0 ? 0 : room.countLiveEventsFrom(next);
    }

    /**
     * The distance in offsets from the group's cursor, or from the room's first event if that is later, to the room's
     * end. Unlike {@link #lag}, it includes events that were removed in between.
     */
    public long offsetLag() {
        return room.countOffsetsFrom(cursor);
    }

    /** Whether it has its maximum of pending events, so that no further event becomes pending. */
    public boolean isAtPendingLimit() {
        return pendingCount() >= config.pendingMax();
    }

    /** The number of pending events: leased, available again, or delayed. */
    public long pendingCount() {
        return pendingEntries.pending.size();
    }

    /** The number of pending events available for the next read. */
    public long availableCount() {
        return pendingEntries.availableCount();
    }

    /** The number of pending events in a redelivery delay. */
    public long delayedCount() {
        return pendingEntries.delayedCount();
    }

    public long deadLetterCount() {
        return pendingEntries.deadLetters.size();
    }

    /** The last redrive in the background, running or not; null if there was none. */
    public @Nullable RedriveJob lastRedriveJob() {
        return redrive;
    }

    public int consumerCount() {
        return consumers.size();
    }

    /** All consumers, in the order of their names. */
    public Iterable<GroupConsumer> consumers() {
        return consumers.all();
    }

    /** Finds a consumer by its name in native memory; null if there is none. */
    public @Nullable GroupConsumer consumer(long consumerName, int length) {
        return consumers.find(consumerName, length);
    }

    /** The consumer of a pending event; null if no consumer has it. */
    public @Nullable GroupConsumer holder(long pending) {
        return consumersBySlot.get(PendingStreamEntry.slot(pending));
    }

    /** The consumer with this number, see {@link DeliveryFailureHistory#consumer}; null if it was removed. */
    public @Nullable GroupConsumer consumerByNumber(int consumerNumber) {
        for (GroupConsumer consumer : consumersBySlot) {
            if (consumer != null && consumer.number == consumerNumber) {
                return consumer;
            }
        }
        return null;
    }

    /** The pending event with this offset, see {@link PendingStreamEntry}; 0 if there is none. */
    public long pending(long offset) {
        return pendingEntries.pending.get(offset);
    }

    /** The dead letter with this offset, see {@link PendingStreamEntry}; 0 if there is none. */
    public long deadLetterAt(long offset) {
        return pendingEntries.deadLetters.get(offset);
    }

    /** The failures of a pending event or a dead letter, see {@link DeliveryFailureHistory}; 0 if there are none. */
    public static long failureHistory(long pending) {
        return PendingStreamEntry.failures(pending);
    }

    /** Returns the stored event of a pending entry or dead letter, or 0 if it no longer exists. */
    public long event(long pending) {
        long offset = PendingStreamEntry.offset(pending);
        long event = room.event(offset);
        return event != 0 ? event : retainedEvent(offset);
    }

    /** The event that retention removed from the room but kept for its groups; 0 if there is none. */
    private long retainedEvent(long offset) {
        RoomConsumerGroups groups = room.groups;
        return groups == null ? 0 : groups.retainedEvent(offset);
    }

    /** The offset of the first pending event whose id is not below this one; -1 if there is none. */
    public long pendingCeilingOfId(long idMillis, long idNumber) {
        return pendingEntries.ceilingOfId(idMillis, idNumber);
    }

    /** The lowest offset of a pending event; -1 if there is none. */
    public long firstPendingOffset() {
        return pendingEntries.pending.ceiling(0);
    }

    /** The highest offset of a pending event; -1 if there is none. */
    public long lastPendingOffset() {
        return pendingEntries.pending.floor(Long.MAX_VALUE);
    }

    /**
     * Visits pending events in the order of offsets.
     *
     * @param consumer visits only events of this consumer; null for all
     * @param limit the maximum number of events to check
     * @return the offset to continue from, -1 at the end; if the visitor stopped, the offset of that event
     */
    public long visitPending(@Nullable GroupConsumer consumer, long fromOffset, int limit, PendingVisitor visitor) {
        long offset = nextPendingOffset(consumer, fromOffset);
        for (int i = 0; i < limit && offset >= 0; i++) {
            if (!visitor.pending(pendingEntries.pending.get(offset))) {
                return offset;
            }
            offset = nextPendingOffset(consumer, offset + 1);
        }
        return offset;
    }

    /** Visits dead letters in the order of offsets, like {@link #visitPending}. */
    public long visitDeadLetters(long fromOffset, int limit, PendingVisitor visitor) {
        long offset = pendingEntries.deadLetters.ceiling(fromOffset);
        for (int i = 0; i < limit && offset >= 0; i++) {
            if (!visitor.pending(pendingEntries.deadLetters.get(offset))) {
                return offset;
            }
            offset = pendingEntries.deadLetters.ceiling(offset + 1);
        }
        return offset;
    }

    private long nextPendingOffset(@Nullable GroupConsumer consumer, long fromOffset) {
        return consumer == null
                ? pendingEntries.pending.ceiling(fromOffset)
                : pendingEntries.nextOffsetOf(consumer.slot, Math.max(0, fromOffset));
    }

    /** The lowest offset that retention must keep; Long.MAX_VALUE if it may remove everything. */
    long protectedOffset() {
        if (!config.retainsUnprocessed()) {
            return Long.MAX_VALUE;
        }
        long hintBefore = retainedBelow;
        long oldest = pendingEntries.pending.ceiling(retainedBelow);
        while (oldest >= 0 && retainedEvent(oldest) != 0) {
            retainedBelow = oldest + 1;
            oldest = pendingEntries.pending.ceiling(retainedBelow);
        }
        if (retainedBelow != hintBefore && journal.isOpen()) {
            journal.add(() -> retainedBelow = hintBefore);
        }
        return oldest < 0 ? cursor : Math.min(oldest, cursor);
    }

    /** Returns the group's next timer deadline, or Long.MAX_VALUE if there is none. */
    long nextDeadline() {
        long first = pendingEntries.firstDeadline();
        return redrive == null ? first : Math.min(first, redrive.dueMillis());
    }

    /**
     * Returns when a lease that starts at {@code now} ends; 0 for never.
     *
     * @param leaseMillis the requested duration; 0 for the group's default
     */
    long leaseEnd(long now, long leaseMillis) {
        long lease = leaseMillis > 0 ? leaseMillis : config.leaseMillis();
        return lease == 0 ? 0 : now + lease;
    }

    /** The logical size of the group with all its data. */
    long usedBytes() {
        return heapBytes() + pendingEntries.usedBytes();
    }

    /** The approximate heap of the group and its consumers. */
    long heapBytes() {
        long bytes = (long) OVERHEAD_BYTES + name.length;
        for (GroupConsumer consumer : consumers.all()) {
            bytes += CONSUMER_OVERHEAD_BYTES + consumer.name().length;
        }
        return bytes;
    }

    long nextDeliveryNumber() {
        return ++deliveryCounter;
    }

    GroupConsumer consumerAt(int slot) {
        GroupConsumer consumer = consumersBySlot.get(slot);
        if (consumer == null) {
            throw new IllegalStateException("a pending event has no consumer");
        }
        return consumer;
    }

    void addConsumer(GroupConsumer consumer) {
        // Reuse the first free slot after the reserved slot 0. The result is 0 if none is free.
        int slot = consumersBySlot.subList(1, consumersBySlot.size()).indexOf(null) + 1;
        if (slot == 0) {
            slot = consumersBySlot.size();
            consumersBySlot.add(consumer);
        } else {
            consumersBySlot.set(slot, consumer);
        }
        consumer.slot = slot;
        consumers.add(consumer);
        if (journal.isOpen()) {
            journal.add(() -> removeConsumer(consumer));
        }
    }

    /** Records the time of a delivery to a consumer. */
    void markActive(GroupConsumer consumer, long now) {
        long activeBefore = consumer.activeMillis;
        if (journal.isOpen() && activeBefore != now) {
            journal.add(() -> consumer.activeMillis = activeBefore);
        }
        consumer.activeMillis = now;
    }

    /** Removes a consumer without pending events. */
    void removeConsumer(GroupConsumer consumer) {
        consumersBySlot.set(consumer.slot, null);
        consumers.remove(consumer);
        if (journal.isOpen()) {
            journal.add(() -> {
                consumersBySlot.set(consumer.slot, consumer);
                consumers.add(consumer);
            });
        }
    }

    @Override
    protected long imageBytes() {
        return ConsumerGroupImageCodec.bytes(this);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        ConsumerGroupImageCodec.write(this, target);
    }
}
