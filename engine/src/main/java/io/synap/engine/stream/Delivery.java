package io.synap.engine.stream;

import io.synap.protocol.memory.Memory;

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
public final class Delivery {
    static final int BYTES = 56;

    static final int EVENT = 0;
    static final int GONE = 1;
    static final int CURSOR = 2;

    private Delivery() {}

    /** The {@link Event}; 0 if it was removed from the room, or if only ids were requested. */
    public static long event(long delivery) {
        return Memory.getLong(delivery);
    }

    public static long offset(long delivery) {
        return Memory.getLong(delivery + 8);
    }

    /** The milliseconds of the event's id, unsigned. */
    public static long idMillis(long delivery) {
        return Memory.getLong(delivery + 16);
    }

    /** The sequence number of the event's id, unsigned. */
    public static long idNumber(long delivery) {
        return Memory.getLong(delivery + 24);
    }

    /**
     * Identifies this delivery, together with the offset, when it is acknowledged; 0 if no acknowledgement is needed.
     */
    public static long deliveryNumber(long delivery) {
        return Memory.getLong(delivery + 32);
    }

    /** When the lease ends, in milliseconds since 1970; 0 for never. */
    public static long deadline(long delivery) {
        return Memory.getLong(delivery + 40);
    }

    /** The number of deliveries, this one included. */
    public static int deliveries(long delivery) {
        return Memory.getInt(delivery + 48);
    }

    /**
     * Whether the event was removed from the room. After a claim it is no longer pending either; otherwise it is still
     * pending and can be acknowledged.
     */
    public static boolean isGone(long delivery) {
        return Memory.getUnsignedByte(delivery + 52) == GONE;
    }

    /** Whether this is not an event but the id where an automatic claim continues. */
    public static boolean isCursor(long delivery) {
        return Memory.getUnsignedByte(delivery + 52) == CURSOR;
    }

    /** Whether the group has delivered the event before, and it was not acknowledged. */
    public static boolean isRedelivered(long delivery) {
        return Memory.getUnsignedByte(delivery + 53) != 0;
    }

    static void setRedelivered(long target, boolean redelivered) {
        Memory.putByte(target + 53, (byte) (redelivered ? 1 : 0));
    }

    static void write(long target, int kind, long event, long pending) {
        Memory.putLong(target, event);
        Memory.putLong(target + 8, Pending.offset(pending));
        Memory.putLong(target + 16, Pending.idMillis(pending));
        Memory.putLong(target + 24, Pending.idNumber(pending));
        Memory.putLong(target + 32, Pending.deliveryNumber(pending));
        Memory.putLong(target + 40, Pending.deadline(pending));
        Memory.putInt(target + 48, Pending.deliveries(pending));
        Memory.putByte(target + 52, (byte) kind);
        setRedelivered(target, true);
    }

    /** Writes an event that needs no acknowledgement. */
    static void writeDone(long target, long event) {
        Memory.putLong(target, event);
        Memory.putLong(target + 8, Event.offset(event));
        Memory.putLong(target + 16, Event.idMillis(event));
        Memory.putLong(target + 24, Event.idNumber(event));
        Memory.putLong(target + 32, 0);
        Memory.putLong(target + 40, 0);
        Memory.putInt(target + 48, 1);
        Memory.putByte(target + 52, (byte) EVENT);
    }
}
