package io.synap.engine.stream;

import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/**
 * Writes events or a shared group as a payload for another server, which {@link RoomPayloadDecoder} reads. Unlike a DUMP
 * payload, it keeps offsets, append times, the types of data, leases and dead letters. Confined to the lock of the
 * room's shard.
 *
 * <p>Numbers are big-endian, times are epoch milliseconds or 0, and bytes are an i32 length and the content.
 *
 * <pre>
 * event     i64 offset, i64 and i64 id, i64 append time, i32 number of fields, fields
 * field     u8 code of a well-known name, or 0 and bytes name; bytes value
 * group     bytes name, settings, i64 cursor, i64 and i64 last id, i64 entries read, i64 last delivery number,
 *           nine i64 counters, i32 number of consumers, consumers, pending entries, dead letters
 * settings  i64 lease, i32 deliveries, i64 and i64 backoff, u8 retainsUnprocessed, i32 dead letters, i32 pending,
 *           u8 keepsDeadLetters
 * consumer  bytes name, i64 time of creation, i64 time of the last delivery
 * entries   i32 number; each: i64 offset, i64 and i64 id, i64 last delivery, i64 deadline, i64 delivery number,
 *           i64 first delivery, i32 consumer (from 1; 0 for none), i32 deliveries, u8 state, u8 reason,
 *           u8 number of failures; each: i64 end, i32 consumer, u8 cause; bytes last error
 * </pre>
 */
public final class RoomPayloadWriter {
    private static final int BUFFER_BYTES = 4096;

    private final LongUnaryOperator toWall;
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();
    private final NativeBuffer scratch = new NativeBuffer(BUFFER_BYTES);
    private ByteBuffer out = ByteBuffer.allocate(BUFFER_BYTES);

    /**
     * Creates an empty payload.
     *
     * @param toWall converts a time of the room's state to epoch milliseconds, and 0 to 0
     */
    public RoomPayloadWriter(LongUnaryOperator toWall) {
        this.toWall = toWall;
    }

    /** The lowest offset from this one on of an event that was trimmed, but is kept for a dead letter; -1 if none. */
    public static long retainedCeiling(StreamRoom room, long offset) {
        RoomConsumerGroups groups = room.groups;
        return groups == null || !groups.hasRetainedEvents()
                ? -1
                : groups.retainedEvents().ceiling(offset);
    }

    /** The event at an offset that {@link #retainedCeiling} has returned. It can be sealed. */
    public static long retainedEvent(StreamRoom room, long offset) {
        return room.groups == null ? 0 : room.groups.retainedEvent(offset);
    }

    public int size() {
        return out.position();
    }

    /** Returns the payload, and starts another. */
    public byte[] take() {
        byte[] payload = Arrays.copyOf(out.array(), out.position());
        out.clear();
        return payload;
    }

    /** Adds an event that has its fields. */
    public void addEvent(long event) {
        putLongs(StoredStreamEvent.offset(event), StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        putTime(StoredStreamEvent.appendTimeMillis(event));
        putInt(StoredStreamEvent.fieldCount(event));
        long copy = scratch.ensureCapacity(StoredStreamEvent.fieldsLength(event), 0);
        for (fields.of(event); fields.next(); ) {
            putByte(fields.code());
            if (fields.code() == 0) {
                fields.copyName(copy);
                putBytes(RawMemory.toArray(copy, fields.nameLength()));
            }
            fields.copyValue(0, fields.valueLength(), copy);
            putBytes(RawMemory.toArray(copy, fields.valueLength()));
        }
    }

    /** Adds a group, without its redrive job. */
    public void addGroup(SharedConsumerGroup group) {
        putBytes(group.name());
        putConfig(group.config());
        putLongs(group.cursor, group.lastIdMillis, group.lastIdNumber, group.entriesRead);
        // The original may have delivered further events. Their receipts must not match a delivery of the copy.
        putLongs(group.deliveryCounter + EpochSequenceNumbers.SKIPPED);
        putLongs(group.counters.fields());
        putInt(group.consumerCount());
        Map<Integer, Integer> consumerIndexes = new HashMap<>();
        for (GroupConsumer consumer : group.consumers()) {
            consumerIndexes.put(consumer.number, consumerIndexes.size() + 1);
            putBytes(consumer.name());
            putTime(consumer.createdMillis);
            putTime(consumer.activeMillis);
        }
        SharedConsumerGroup.PendingVisitor putEntry = entry -> {
            putEntry(entry, group, consumerIndexes);
            return true;
        };
        putInt(Math.toIntExact(group.pendingCount()));
        var _ = group.visitPending(null, 0, Integer.MAX_VALUE, putEntry);
        putInt(Math.toIntExact(group.deadLetterCount()));
        var _ = group.visitDeadLetters(0, Integer.MAX_VALUE, putEntry);
    }

    private void putConfig(Config config) {
        putLongs(config.leaseMillis());
        putInt(config.deliveriesMax());
        putLongs(config.backoffMinMillis(), config.backoffMaxMillis());
        putByte(config.retainsUnprocessed() ? 1 : 0);
        putInt(config.deadLettersMax());
        putInt(config.pendingMax());
        putByte(config.keepsDeadLetters() ? 1 : 0);
    }

    private void putEntry(long entry, SharedConsumerGroup group, Map<Integer, Integer> consumerIndexes) {
        putLongs(
                PendingStreamEntry.offset(entry),
                PendingStreamEntry.idMillis(entry),
                PendingStreamEntry.idNumber(entry));
        putTime(PendingStreamEntry.deliveredAt(entry));
        putTime(PendingStreamEntry.deadline(entry));
        putLongs(PendingStreamEntry.deliveryNumber(entry));
        putTime(PendingStreamEntry.firstDeliveredAt(entry));
        GroupConsumer holder = group.holder(entry);
        putInt(holder == null ? 0 : consumerIndexes.getOrDefault(holder.number, 0));
        putInt(PendingStreamEntry.deliveries(entry));
        putByte(PendingStreamEntry.state(entry));
        putByte(PendingStreamEntry.reasonCode(entry));
        long failures = PendingStreamEntry.failures(entry);
        putByte(DeliveryFailureHistory.attempts(failures));
        for (int attempt = 0; attempt < DeliveryFailureHistory.attempts(failures); attempt++) {
            putTime(DeliveryFailureHistory.endedAt(failures, attempt));
            putInt(consumerIndexes.getOrDefault(DeliveryFailureHistory.consumer(failures, attempt), 0));
            putByte(DeliveryFailureHistory.cause(failures, attempt));
        }
        int errorLength = DeliveryFailureHistory.errorLength(failures);
        putBytes(
                errorLength == 0
                        ? new byte[0]
                        : RawMemory.toArray(DeliveryFailureHistory.error(failures), errorLength));
    }

    private void putTime(long stateMillis) {
        putLongs(toWall.applyAsLong(stateMillis));
    }

    private void putLongs(long... values) {
        for (long value : values) {
            reserve(Long.BYTES).putLong(value);
        }
    }

    private void putInt(int value) {
        reserve(Integer.BYTES).putInt(value);
    }

    private void putByte(int value) {
        reserve(1).put((byte) value);
    }

    private void putBytes(byte[] bytes) {
        reserve(Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes);
    }

    private ByteBuffer reserve(int bytes) {
        if (out.remaining() < bytes) {
            out = ByteBuffer.allocate(Math.addExact(out.position(), Math.max(bytes, out.position())))
                    .put(out.flip());
        }
        return out;
    }
}
