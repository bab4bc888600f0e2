package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.GroupEventDelivery;
import io.synap.engine.stream.ShardStreamStore;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.StreamEventCopyBuffer;

/**
 * Copies of a group's deliveries, so that a reply can be written after the shard is unlocked. Confined to one event loop,
 * which reuses it. Adding a delivery cannot fail, see {@link StreamEventCopyBuffer}.
 */
public final class GroupDeliveryCopyBuffer implements OperationResultSink {
    private final ShardAccessor access;
    private final StreamEventCopyBuffer events;
    private long[] offsets = new long[16];
    private long[] millis = new long[16];
    private long[] sequences = new long[16];
    private long[] deliveryNumbers = new long[16];
    private long[] deadlines = new long[16];
    private int[] deliveryCounts = new int[16];
    /** Index in {@link #events}; -1 for a delivery without its event. */
    private int[] eventIndexes = new int[16];

    private boolean[] removed = new boolean[16];
    private boolean[] redelivered = new boolean[16];
    private int count;
    private long nextMillis;
    private long nextSequence;

    /** @param access converts the times of leases to wall clock time */
    public GroupDeliveryCopyBuffer(ShardAccessor access) {
        this.access = access;
        this.events = new StreamEventCopyBuffer(access);
    }

    /**
     * Clears the buffer and reserves memory.
     *
     * @param streamStore the stream store of the room's shard
     * @param countMax maximum number of deliveries
     * @param bytesMax maximum size of their events
     */
    public void begin(ShardStreamStore streamStore, int countMax, long bytesMax) {
        events.begin(streamStore, countMax, bytesMax);
        count = 0;
        nextMillis = 0;
        nextSequence = 0;
        if (countMax > offsets.length) {
            offsets = new long[countMax];
            millis = new long[countMax];
            sequences = new long[countMax];
            deliveryNumbers = new long[countMax];
            deadlines = new long[countMax];
            deliveryCounts = new int[countMax];
            eventIndexes = new int[countMax];
            removed = new boolean[countMax];
            redelivered = new boolean[countMax];
        }
    }

    /** Adds a delivery while the shard is locked. */
    @Override
    public void value(long delivery) {
        if (GroupEventDelivery.isCursor(delivery)) {
            nextMillis = GroupEventDelivery.idMillis(delivery);
            nextSequence = GroupEventDelivery.idNumber(delivery);
            return;
        }
        offsets[count] = GroupEventDelivery.offset(delivery);
        millis[count] = GroupEventDelivery.idMillis(delivery);
        sequences[count] = GroupEventDelivery.idNumber(delivery);
        deliveryNumbers[count] = GroupEventDelivery.deliveryNumber(delivery);
        deadlines[count] = access.toWall(GroupEventDelivery.deadline(delivery));
        deliveryCounts[count] = GroupEventDelivery.deliveries(delivery);
        removed[count] = GroupEventDelivery.isRemoved(delivery);
        redelivered[count] = GroupEventDelivery.isRedelivered(delivery);
        long event = GroupEventDelivery.event(delivery);
        eventIndexes[count] = event == 0 ? -1 : events.count();
        if (event != 0) {
            events.value(event);
        }
        count++;
    }

    public StreamEventCopyBuffer events() {
        return events;
    }

    public int count() {
        return count;
    }

    /** The index of the event in {@link #events}; -1 if the room has removed it or only its id was requested. */
    public int eventIndex(int index) {
        return eventIndexes[index];
    }

    public long offset(int index) {
        return offsets[index];
    }

    public long millis(int index) {
        return millis[index];
    }

    public long sequence(int index) {
        return sequences[index];
    }

    /** Returns the delivery number for the receipt; 0 if the delivery needs no acknowledgement. */
    public long deliveryNumber(int index) {
        return deliveryNumbers[index];
    }

    /** When the lease ends, milliseconds since 1970; 0 for never. */
    public long deadline(int index) {
        return deadlines[index];
    }

    /** The event's delivery count, including this delivery. */
    public int deliveryCount(int index) {
        return deliveryCounts[index];
    }

    /** See {@link GroupEventDelivery#isRedelivered}. */
    public boolean isRedelivered(int index) {
        return redelivered[index];
    }

    /** Whether the room has removed the event. */
    public boolean isRemoved(int index) {
        return removed[index];
    }

    /**
     * With {@link #nextSequence()}, the id at which the next XAUTOCLAIM continues; 0-0 when nothing is left to claim.
     */
    public long nextMillis() {
        return nextMillis;
    }

    public long nextSequence() {
        return nextSequence;
    }

    public void clear() {
        events.clear();
        count = 0;
    }
}
