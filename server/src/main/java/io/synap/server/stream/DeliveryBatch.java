package io.synap.server.stream;

import io.synap.engine.family.ValueSink;
import io.synap.engine.stream.Delivery;
import io.synap.engine.stream.StreamSpace;
import io.synap.server.node.Access;

/**
 * Copies of a group's deliveries, so that a reply can be written after the shard is unlocked. Confined to one event loop,
 * which reuses it. Adding a delivery cannot fail, see {@link EventBatch}.
 */
public final class DeliveryBatch implements ValueSink {
    private final Access access;
    private final EventBatch events;
    private long[] offsets = new long[16];
    private long[] millis = new long[16];
    private long[] sequences = new long[16];
    private long[] numbers = new long[16];
    private long[] deadlines = new long[16];
    private int[] counts = new int[16];
    /** Index in {@link #events}; -1 for a delivery without its event. */
    private int[] eventIndexes = new int[16];

    private boolean[] removed = new boolean[16];
    private boolean[] redelivered = new boolean[16];
    private int count;
    private long nextMillis;
    private long nextSequence;

    /** @param access converts the times of leases to wall clock time */
    public DeliveryBatch(Access access) {
        this.access = access;
        this.events = new EventBatch(access);
    }

    /**
     * Clears the batch and reserves memory.
     *
     * @param space of the room's shard
     * @param countMax maximum number of deliveries
     * @param bytesMax maximum size of their events
     */
    public void begin(StreamSpace space, int countMax, long bytesMax) {
        events.begin(space, countMax, bytesMax);
        count = 0;
        nextMillis = 0;
        nextSequence = 0;
        if (countMax > offsets.length) {
            offsets = new long[countMax];
            millis = new long[countMax];
            sequences = new long[countMax];
            numbers = new long[countMax];
            deadlines = new long[countMax];
            counts = new int[countMax];
            eventIndexes = new int[countMax];
            removed = new boolean[countMax];
            redelivered = new boolean[countMax];
        }
    }

    /** Adds a delivery while the shard is locked. */
    @Override
    public void value(long delivery) {
        if (Delivery.isCursor(delivery)) {
            nextMillis = Delivery.idMillis(delivery);
            nextSequence = Delivery.idNumber(delivery);
            return;
        }
        offsets[count] = Delivery.offset(delivery);
        millis[count] = Delivery.idMillis(delivery);
        sequences[count] = Delivery.idNumber(delivery);
        numbers[count] = Delivery.deliveryNumber(delivery);
        deadlines[count] = access.toWall(Delivery.deadline(delivery));
        counts[count] = Delivery.deliveries(delivery);
        removed[count] = Delivery.isGone(delivery);
        redelivered[count] = Delivery.isRedelivered(delivery);
        long event = Delivery.event(delivery);
        eventIndexes[count] = event == 0 ? -1 : events.count();
        if (event != 0) {
            events.value(event);
        }
        count++;
    }

    public EventBatch events() {
        return events;
    }

    public int count() {
        return count;
    }

    /** The index of the event in {@link #events}; -1 if the room has removed it or only its id was requested. */
    public int event(int index) {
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

    /** The number of the delivery, which an acknowledgement repeats; 0 if it needs none. */
    public long number(int index) {
        return numbers[index];
    }

    /** When the lease ends, milliseconds since 1970; 0 for never. */
    public long deadline(int index) {
        return deadlines[index];
    }

    /** How often the event was delivered, including this delivery. */
    public int deliveryCount(int index) {
        return counts[index];
    }

    /** See {@link Delivery#isRedelivered}. */
    public boolean isRedelivered(int index) {
        return redelivered[index];
    }

    /** Whether the room has removed the event. */
    public boolean isRemoved(int index) {
        return removed[index];
    }

    /** The milliseconds of the id from which the next claim continues; 0-0 when there is nothing left to claim. */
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
