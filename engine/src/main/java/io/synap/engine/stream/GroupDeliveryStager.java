package io.synap.engine.stream;

import io.synap.engine.tiering.HistoryFileRangeCollector;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * Prepares a consumer group operation that may deliver <em>sealed</em> events, whose fields are in history files on
 * disk. An operation cannot wait for the disk, so these events are first <em>staged</em>: copied from the history
 * cache. If one is not cached, this class throws an exception with the file ranges to load before a retry. Changes no
 * shard state. Confined to its shard's lock.
 *
 * <p>It visits events in the order of {@link GroupReadExecutor} and {@link GroupClaimExecutor}, and may visit more than
 * they do.
 */
final class GroupDeliveryStager {
    /** The largest load for a delivery with a count. Only widely scattered events reach it. */
    private static final long LOAD_BYTES_MAX = 32L << 20;

    private final SealedFieldReader fieldReader;
    private final SharedConsumerGroup group;
    private final OperationBodyReader body;
    /**
     * The file ranges of all sealed events visited so far. After a miss, the ranges that were cached must also stay
     * cached for the retry.
     */
    private final HistoryFileRangeCollector ranges = new HistoryFileRangeCollector();

    /**
     * The address of the maximum event count inside the encoded operation, which staging may lower; 0 if the operation
     * has none.
     */
    private long countAddress;

    private int countMax = Integer.MAX_VALUE;
    private int visitedCount;
    private long bytesLeft = Long.MAX_VALUE;
    private boolean hasCacheMiss;

    /**
     * Creates a stager for one operation.
     *
     * @param body the operation's reader, positioned after the group's name
     */
    GroupDeliveryStager(SealedFieldReader fieldReader, SharedConsumerGroup group, OperationBodyReader body) {
        this.fieldReader = fieldReader;
        this.group = group;
        this.body = body;
    }

    /**
     * Stages the sealed events that a read or claim of this type will deliver. Throws a cache miss exception if file
     * ranges must be loaded first.
     */
    void stage(byte type, long now) {
        GroupConsumer consumer = group.consumer(body.nextBytesAddress(), body.lastBytesLength());
        switch (type) {
            case OperationType.SHARED_READ -> stageRead();
            case OperationType.SHARED_REREAD -> {
                if (consumer != null) {
                    stageReread(consumer);
                }
            }
            case OperationType.SHARED_CLAIM -> stageClaim(now);
            case OperationType.SHARED_AUTO_CLAIM -> stageAutoClaim(now - body.getLong());
            default -> throw new IllegalArgumentException("an operation of type " + type + " delivers no events");
        }
        if (hasCacheMiss) {
            throw ranges.toCacheMiss();
        }
    }

    private void readLimits() {
        countAddress = body.position();
        countMax = body.getInt();
        bytesLeft = body.getLong();
    }

    /**
     * Whether to visit another event. After a cache miss, visiting continues only to collect file ranges, until their
     * batch is full. With {@code forcesMisses}, every sealed event counts as a miss, and all ranges are collected.
     */
    private boolean shouldContinue() {
        return visitedCount < countMax
                && bytesLeft > 0
                && !(hasCacheMiss && ranges.loadBytes() >= LOAD_BYTES_MAX && !fieldReader.forcesMisses);
    }

    /**
     * Stages one event. If it misses the cache and the batch of ranges is full, the operation's count may be lowered to
     * the events staged so far.
     *
     * @param event the event's address; 0 for a pending entry whose event was removed
     */
    private void stageEvent(long event) {
        if (event != 0) {
            if (!hasCacheMiss && StoredStreamEvent.isSealed(event) && !fieldReader.stage(event)) {
                if (countAddress != 0
                        && visitedCount > 0
                        && !fieldReader.forcesMisses
                        && ranges.loadBytes() >= LOAD_BYTES_MAX) {
                    countMax = visitedCount;
                    RawMemory.putInt(countAddress, visitedCount);
                    return;
                }
                hasCacheMiss = true;
            }
            SealedEventReference.collect(event, ranges);
            bytesLeft -= StoredStreamEvent.fieldsLength(event);
        }
        visitedCount++;
    }

    private void stageRead() {
        var read = GroupReadExecutor.Arguments.read(body);
        countAddress = read.countAddress();
        countMax = read.countMax();
        bytesLeft = read.bytesMax();
        boolean noAck = read.noAck();
        if (!noAck && group.availableCount() == 0 && group.isAtPendingLimit()) {
            return;
        }
        // A read first redelivers the pending events without a consumer, and then delivers new events.
        int removedCount = 0;
        long offset = group.pendingEntries.nextOffsetOf(PendingEntriesList.NO_OWNER, 0);
        while (offset >= 0 && shouldContinue()) {
            long event = group.event(group.pending(offset));
            if (event != 0) {
                stageEvent(event);
            } else if (++removedCount == GroupReadExecutor.SKIPPED_MAX) {
                return;
            }
            offset = group.pendingEntries.nextOffsetOf(PendingEntriesList.NO_OWNER, offset + 1);
        }
        StreamRoom room = group.room;
        // The read dead-letters the entries of removed events, which frees capacity for further pending entries.
        long pendingCount = group.pendingCount() - removedCount;
        long pendingCapacity = noAck ? Long.MAX_VALUE : group.config.pendingMax() - pendingCount;
        offset = GroupReadExecutor.nextUndeliveredOffset(group);
        while (offset >= 0 && pendingCapacity > 0 && shouldContinue()) {
            long event = room.event(offset);
            // Only the oldest events are sealed, so all later ones are in memory.
            if (!StoredStreamEvent.isSealed(event)) {
                return;
            }
            stageEvent(event);
            pendingCapacity -= group.pending(offset) == 0 ? 1 : 0;
            offset = room.ceiling(offset + 1);
        }
    }

    private void stageReread(GroupConsumer consumer) {
        long first = GroupReadExecutor.pendingOffsetAfterId(group, body.getLong(), body.getLong());
        readLimits();
        long offset = first < 0 ? -1 : group.pendingEntries.nextOffsetOf(consumer.slot, first);
        while (offset >= 0 && shouldContinue()) {
            stageEvent(group.event(group.pending(offset)));
            offset = group.pendingEntries.nextOffsetOf(consumer.slot, offset + 1);
        }
    }

    private void stageClaim(long now) {
        var claim = GroupClaimExecutor.Arguments.read(body);
        long idleCutoffMillis = now - claim.idleMillisMin();
        while (!claim.justIds() && body.hasMore()) {
            long millis = body.getLong();
            long number = body.getLong();
            long entry = group.pendingEntries.findById(millis, number);
            if (entry != 0 ? PendingStreamEntry.deliveredAt(entry) <= idleCutoffMillis : claim.force()) {
                long event = group.room.eventWithId(millis, number);
                stageEvent(event == 0 && entry != 0 ? group.event(entry) : event);
            }
        }
    }

    private void stageAutoClaim(long idleCutoffMillis) {
        long offset = group.pendingCeilingOfId(body.getLong(), body.getLong());
        readLimits();
        boolean justIds = body.getByte() != 0;
        for (long scansLeft = GroupClaimExecutor.scanLimit(countMax);
                !justIds && offset >= 0 && shouldContinue() && scansLeft > 0;
                scansLeft--) {
            long entry = group.pending(offset);
            long event = group.event(entry);
            if (event == 0
                    || (!PendingStreamEntry.isDelayed(entry)
                            && PendingStreamEntry.deliveredAt(entry) <= idleCutoffMillis)) {
                stageEvent(event);
            }
            offset = group.pendingEntries.pending.ceiling(offset + 1);
        }
    }
}
