package io.synap.engine.stream;

import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RunRangeCollector;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;

/**
 * Stages the sealed events that one operation of a group may deliver, without changing the state. It visits them in the order of {@link
 * GroupReadExecutor} and {@link GroupClaimExecutor}, and may visit more than they do. Confined to its shard's lock.
 */
final class GroupDeliveryStager {
    private final SealedFieldReader fields;
    private final SharedConsumerGroup group;
    private final OperationBodyReader body;
    /** All sealed events so far: after a miss, the cached ones must stay in the cache too. */
    private final RunRangeCollector ranges = new RunRangeCollector();

    /** The address of the operation's count; 0 if it has none. */
    private long countAt;

    private int countMax = Integer.MAX_VALUE;
    private int count;
    private long bytesLeft = Long.MAX_VALUE;
    private boolean missed;

    /** @param body stands after the group's name */
    GroupDeliveryStager(SealedFieldReader fields, SharedConsumerGroup group, OperationBodyReader body) {
        this.fields = fields;
        this.group = group;
        this.body = body;
    }

    /** See {@link ShardHistory#stage}. */
    void stage(byte type, long now) {
        GroupConsumer consumer = group.consumer(body.bytes(), body.bytesLength());
        switch (type) {
            case OperationType.SHARED_READ -> read();
            case OperationType.SHARED_REREAD -> {
                if (consumer != null) {
                    reread(consumer);
                }
            }
            case OperationType.SHARED_CLAIM -> claim(now);
            case OperationType.SHARED_AUTO_CLAIM -> autoClaim(now - body.getLong());
            default -> throw new IllegalArgumentException("an operation of type " + type + " delivers no events");
        }
        if (missed) {
            throw ranges.miss();
        }
    }

    private void readLimits() {
        countAt = body.position();
        countMax = body.getInt();
        bytesLeft = body.getLong();
    }

    private boolean hasCapacity() {
        return count < countMax && bytesLeft > 0 && !(missed && ranges.isFull() && !fields.refuses);
    }

    /** @param event 0 for an item without an event */
    private void add(long event) {
        if (event != 0) {
            if (!missed && StoredStreamEvent.isSealed(event) && !fields.stage(event)) {
                if (countAt != 0 && count > 0 && !fields.refuses && ranges.isFull()) {
                    countMax = count;
                    RawMemory.putInt(countAt, count);
                    return;
                }
                missed = true;
            }
            SealedEventReference.collect(event, ranges);
            bytesLeft -= StoredStreamEvent.fieldsLength(event);
        }
        count++;
    }

    private void read() {
        var read = GroupReadExecutor.Arguments.read(body);
        countAt = read.countAt();
        countMax = read.countMax();
        bytesLeft = read.bytesMax();
        boolean noAck = read.noAck();
        if (!noAck && group.availableCount() == 0 && group.isFull()) {
            return;
        }
        int gone = 0;
        long offset = group.ledger.nextOf(PendingEntriesList.NO_OWNER, 0);
        while (offset >= 0 && hasCapacity()) {
            long event = group.event(group.pending(offset));
            if (event != 0) {
                add(event);
            } else if (++gone == GroupReadExecutor.GONE_MAX) {
                return;
            }
            offset = group.ledger.nextOf(PendingEntriesList.NO_OWNER, offset + 1);
        }
        StreamRoom room = group.room;
        long free = noAck ? Long.MAX_VALUE : group.config.pendingMax() - group.pendingCount() + gone;
        offset = GroupReadExecutor.nextNew(group);
        while (offset >= 0 && free > 0 && hasCapacity()) {
            long event = room.event(offset);
            if (!StoredStreamEvent.isSealed(event)) {
                return;
            }
            add(event);
            free -= group.pending(offset) == 0 ? 1 : 0;
            offset = room.ceiling(offset + 1);
        }
    }

    private void reread(GroupConsumer consumer) {
        long first = GroupReadExecutor.behind(group, body.getLong(), body.getLong());
        readLimits();
        long offset = first < 0 ? -1 : group.ledger.nextOf(consumer.slot, first);
        while (offset >= 0 && hasCapacity()) {
            add(group.event(group.pending(offset)));
            offset = group.ledger.nextOf(consumer.slot, offset + 1);
        }
    }

    private void claim(long now) {
        var claim = GroupClaimExecutor.Arguments.read(body);
        long deliveredBy = now - claim.idleMillis();
        while (!claim.justIds() && body.hasMore()) {
            long millis = body.getLong();
            long number = body.getLong();
            long block = group.ledger.findById(millis, number);
            if (block != 0 ? PendingStreamEntry.deliveredAt(block) <= deliveredBy : claim.force()) {
                long event = group.room.eventWithId(millis, number);
                add(event == 0 && block != 0 ? group.event(block) : event);
            }
        }
    }

    private void autoClaim(long deliveredBy) {
        long offset = group.pendingCeilingOfId(body.getLong(), body.getLong());
        readLimits();
        boolean justIds = body.getByte() != 0;
        for (long looks = GroupClaimExecutor.looksMax(countMax);
                !justIds && offset >= 0 && hasCapacity() && looks > 0;
                looks--) {
            long block = group.pending(offset);
            long event = group.event(block);
            if (event == 0
                    || (!PendingStreamEntry.isDelayed(block) && PendingStreamEntry.deliveredAt(block) <= deliveredBy)) {
                add(event);
            }
            offset = group.ledger.pending.ceiling(offset + 1);
        }
    }
}
