package io.synap.engine.stream;

import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.StreamOperation.EventId;
import org.jspecify.annotations.Nullable;

/**
 * A pending event of a shared group, or a dead letter. Stateless flyweight over the address of a block, which is valid
 * under the shard's lock and until the next change.
 *
 * <pre>
 *  0  i32  number of the group
 *  4  i32  slot of its consumer; 0 for none
 *  8  i64  offset
 * 16  i64  id, milliseconds
 * 24  i64  id, sequence number
 * 32  i64  time of the last delivery
 * 40  i64  end of its lease or delay, 0 for never; for a dead letter, the time it was dead-lettered
 * 48  i64  number of its last delivery, 0 for none
 * 56  i64  time of the first delivery
 * 64  i64  address of its {@link DeliveryFailureHistory}, 0 for none
 * 72  i32  number of deliveries
 * 76  u8   state
 * 77  u8   dead-letter reason, the code of a {@link DeathReason}
 * 78  u16  the job that redrove it, 0 for none
 * </pre>
 */
public final class PendingStreamEntry {
    private static final int CONSUMER_SLOT_OFFSET = 4;
    private static final int EVENT_OFFSET_FIELD = 8;
    private static final int ID_MILLIS_OFFSET = 16;
    private static final int ID_NUMBER_OFFSET = 24;
    private static final int DELIVERED_AT_OFFSET = 32;
    private static final int DEADLINE_OFFSET = 40;
    private static final int DELIVERY_NUMBER_OFFSET = 48;
    private static final int FIRST_DELIVERED_AT_OFFSET = 56;
    private static final int FAILURES_OFFSET = 64;
    private static final int STATE_OFFSET = 76;
    private static final int REASON_OFFSET = 77;
    private static final int REDRIVE_OFFSET = 78;
    static final int BYTES = 80;

    /** State: the event is leased to a consumer. */
    static final int LEASED = 1;
    /** State: the event is redelivered by the next read. */
    static final int AVAILABLE = 2;
    /** State: the event becomes available after a delay. */
    static final int DELAYED = 3;

    /** State: the event is a dead letter. */
    static final int DEAD = 4;

    private static final int DELIVERY_COUNT_OFFSET = 72;

    private PendingStreamEntry() {}

    /** Returns the event's offset in the room. */
    public static long offset(long entry) {
        return RawMemory.getLong(entry + EVENT_OFFSET_FIELD);
    }

    /** The milliseconds of the event's id, unsigned. */
    public static long idMillis(long entry) {
        return RawMemory.getLong(entry + ID_MILLIS_OFFSET);
    }

    /** The sequence number of the event's id, unsigned. */
    public static long idNumber(long entry) {
        return RawMemory.getLong(entry + ID_NUMBER_OFFSET);
    }

    /** When it was last delivered, in milliseconds since 1970. */
    public static long deliveredAt(long entry) {
        return RawMemory.getLong(entry + DELIVERED_AT_OFFSET);
    }

    /** When it was first delivered, in milliseconds since 1970. */
    public static long firstDeliveredAt(long entry) {
        return RawMemory.getLong(entry + FIRST_DELIVERED_AT_OFFSET);
    }

    /** When its lease ends or it becomes available, in milliseconds since 1970; 0 for never. */
    public static long deadline(long entry) {
        return RawMemory.getLong(entry + DEADLINE_OFFSET);
    }

    /** When it became a dead letter, in milliseconds since 1970. */
    public static long deadLetteredAt(long entry) {
        return RawMemory.getLong(entry + DEADLINE_OFFSET);
    }

    /** The number of the last delivery, which a receipt contains. */
    public static long deliveryNumber(long entry) {
        return RawMemory.getLong(entry + DELIVERY_NUMBER_OFFSET);
    }

    /** The number of deliveries since it was last redriven. */
    public static int deliveries(long entry) {
        return RawMemory.getInt(entry + DELIVERY_COUNT_OFFSET);
    }

    /** Whether it is delivered with the next read. */
    public static boolean isAvailable(long entry) {
        return state(entry) == AVAILABLE;
    }

    /** Whether it is delayed until {@link #deadline}. */
    public static boolean isDelayed(long entry) {
        return state(entry) == DELAYED;
    }

    /** Why it became a dead letter; null if it is not one. */
    public static @Nullable DeathReason reason(long entry) {
        return DeathReason.ofCode(reasonCode(entry));
    }

    static int reasonCode(long entry) {
        return RawMemory.getUnsignedByte(entry + REASON_OFFSET);
    }

    static int group(long entry) {
        return RawMemory.getInt(entry);
    }

    static int slot(long entry) {
        return RawMemory.getInt(entry + CONSUMER_SLOT_OFFSET);
    }

    static int state(long entry) {
        return RawMemory.getUnsignedByte(entry + STATE_OFFSET);
    }

    static int redrive(long entry) {
        return RawMemory.getUnsignedShort(entry + REDRIVE_OFFSET);
    }

    static long failures(long entry) {
        return RawMemory.getLong(entry + FAILURES_OFFSET);
    }

    static int compareId(long entry, long millis, long number) {
        return EventId.compare(idMillis(entry), idNumber(entry), millis, number);
    }

    static void create(long entry, int group, long offset, long millis, long number) {
        RawMemory.fill(entry, BYTES, (byte) 0);
        RawMemory.putInt(entry, group);
        RawMemory.putLong(entry + EVENT_OFFSET_FIELD, offset);
        RawMemory.putLong(entry + ID_MILLIS_OFFSET, millis);
        RawMemory.putLong(entry + ID_NUMBER_OFFSET, number);
    }

    static void setSlot(long entry, int slot) {
        RawMemory.putInt(entry + CONSUMER_SLOT_OFFSET, slot);
    }

    static void setDeliveredAt(long entry, long millis) {
        RawMemory.putLong(entry + DELIVERED_AT_OFFSET, millis);
    }

    static void setFirstDeliveredAt(long entry, long millis) {
        RawMemory.putLong(entry + FIRST_DELIVERED_AT_OFFSET, millis);
    }

    static void setDeadline(long entry, long millis) {
        RawMemory.putLong(entry + DEADLINE_OFFSET, millis);
    }

    static void setDeliveryNumber(long entry, long deliveryNumber) {
        RawMemory.putLong(entry + DELIVERY_NUMBER_OFFSET, deliveryNumber);
    }

    static void setFailures(long entry, long failures) {
        RawMemory.putLong(entry + FAILURES_OFFSET, failures);
    }

    static void setDeliveries(long entry, int deliveries) {
        RawMemory.putInt(entry + DELIVERY_COUNT_OFFSET, deliveries);
    }

    static void setState(long entry, int state) {
        RawMemory.putByte(entry + STATE_OFFSET, (byte) state);
    }

    static void setReason(long entry, int code) {
        RawMemory.putByte(entry + REASON_OFFSET, (byte) code);
    }

    static void setRedrive(long entry, int redrive) {
        RawMemory.putShort(entry + REDRIVE_OFFSET, (short) redrive);
    }
}
