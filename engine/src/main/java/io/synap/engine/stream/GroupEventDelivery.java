package io.synap.engine.stream;

import io.synap.protocol.memory.RawMemory;

/**
 * An event delivered to a member of a group, in the format for an operation's sink. Stateless flyweight over an address
 * that is valid during the call.
 *
 * <pre>
 *  0  i64  the event's address; 0 if it was removed from the room, or if only ids were requested
 *  8  i64  offset
 * 16  i64  id, milliseconds
 * 24  i64  id, number
 * 32  i64  number of the delivery; 0 if no acknowledgement is needed
 * 40  i64  end of the lease; 0 for never
 * 48  i32  number of deliveries
 * 52  u8   kind
 * 53  u8   1 if the group has delivered the event before
 * </pre>
 */
public final class GroupEventDelivery {
    private static final int EVENT_OFFSET_FIELD = 8;
    private static final int ID_MILLIS_OFFSET = 16;
    private static final int ID_NUMBER_OFFSET = 24;
    private static final int DELIVERY_NUMBER_OFFSET = 32;
    private static final int DEADLINE_OFFSET = 40;
    private static final int DELIVERIES_OFFSET = 48;
    private static final int KIND_OFFSET = 52;
    private static final int REDELIVERED_OFFSET = 53;
    static final int BYTES = 56;

    static final int EVENT = 0;
    static final int REMOVED = 1;
    static final int CURSOR = 2;

    private GroupEventDelivery() {}

    /** The {@link StoredStreamEvent}; 0 if it was removed from the room, or if only ids were requested. */
    public static long event(long delivery) {
        return RawMemory.getLong(delivery);
    }

    public static long offset(long delivery) {
        return RawMemory.getLong(delivery + EVENT_OFFSET_FIELD);
    }

    /** The milliseconds of the event's id, unsigned. */
    public static long idMillis(long delivery) {
        return RawMemory.getLong(delivery + ID_MILLIS_OFFSET);
    }

    /** The sequence number of the event's id, unsigned. */
    public static long idNumber(long delivery) {
        return RawMemory.getLong(delivery + ID_NUMBER_OFFSET);
    }

    /**
     * Identifies this delivery, together with the offset, when it is acknowledged; 0 if no acknowledgement is needed.
     */
    public static long deliveryNumber(long delivery) {
        return RawMemory.getLong(delivery + DELIVERY_NUMBER_OFFSET);
    }

    /** When the lease ends, in milliseconds since 1970; 0 for never. */
    public static long deadline(long delivery) {
        return RawMemory.getLong(delivery + DEADLINE_OFFSET);
    }

    /** The number of deliveries, this one included. */
    public static int deliveries(long delivery) {
        return RawMemory.getInt(delivery + DELIVERIES_OFFSET);
    }

    /**
     * Whether the event was removed from the room. After a claim it is no longer pending either; otherwise it is still
     * pending and can be acknowledged.
     */
    public static boolean isRemoved(long delivery) {
        return RawMemory.getUnsignedByte(delivery + KIND_OFFSET) == REMOVED;
    }

    /** Whether this is not an event but the id where an automatic claim continues. */
    public static boolean isCursor(long delivery) {
        return RawMemory.getUnsignedByte(delivery + KIND_OFFSET) == CURSOR;
    }

    /** Whether the group has delivered the event before, and it was not acknowledged. */
    public static boolean isRedelivered(long delivery) {
        return RawMemory.getUnsignedByte(delivery + REDELIVERED_OFFSET) != 0;
    }

    static void setRedelivered(long target, boolean redelivered) {
        RawMemory.putByte(target + REDELIVERED_OFFSET, (byte) (redelivered ? 1 : 0));
    }

    static void write(long target, int kind, long event, long pending) {
        RawMemory.putLong(target, event);
        RawMemory.putLong(target + EVENT_OFFSET_FIELD, PendingStreamEntry.offset(pending));
        RawMemory.putLong(target + ID_MILLIS_OFFSET, PendingStreamEntry.idMillis(pending));
        RawMemory.putLong(target + ID_NUMBER_OFFSET, PendingStreamEntry.idNumber(pending));
        RawMemory.putLong(target + DELIVERY_NUMBER_OFFSET, PendingStreamEntry.deliveryNumber(pending));
        RawMemory.putLong(target + DEADLINE_OFFSET, PendingStreamEntry.deadline(pending));
        RawMemory.putInt(target + DELIVERIES_OFFSET, PendingStreamEntry.deliveries(pending));
        RawMemory.putByte(target + KIND_OFFSET, (byte) kind);
        setRedelivered(target, /* redelivered= */ true);
    }

    /** Writes an event that needs no acknowledgement. */
    static void writeNoAck(long target, long event) {
        RawMemory.putLong(target, event);
        RawMemory.putLong(target + EVENT_OFFSET_FIELD, StoredStreamEvent.offset(event));
        RawMemory.putLong(target + ID_MILLIS_OFFSET, StoredStreamEvent.idMillis(event));
        RawMemory.putLong(target + ID_NUMBER_OFFSET, StoredStreamEvent.idNumber(event));
        RawMemory.putLong(target + DELIVERY_NUMBER_OFFSET, 0);
        RawMemory.putLong(target + DEADLINE_OFFSET, 0);
        RawMemory.putInt(target + DELIVERIES_OFFSET, 1);
        RawMemory.putByte(target + KIND_OFFSET, (byte) EVENT);
    }
}
