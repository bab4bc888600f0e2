package io.synap.engine.stream;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.ErrorTextTruncator;
import io.synap.engine.stream.RoomLoadState.EventPosition;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/**
 * Converts the payloads of {@link RoomPayloadWriter} to the operations of {@link RoomCopier}. Confined to one command.
 *
 * <p>The engine trusts those operations, and a payload comes from a client. So no byte of a payload becomes structure of
 * an item: each value is checked, and the items are built from the values. The methods throw {@link SynapException} if
 * a payload is malformed or exceeds a limit. The operations that they have emitted must then be dropped.
 */
public final class RoomPayloadDecoder implements AutoCloseable {

    /** The limits of the receiving server. */
    public record Limits(int eventBytesMax, int nameBytesMax, int consumersMax, int pendingMax) {}

    /** Offsets and counters leave space for further skips. */
    private static final long NUMBER_MAX = 1L << 62;

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int CHUNK_HEADER_BYTES = 24;
    private static final int PENDING_ENTRY_MEMORY_BYTES = 120;

    private final Limits limits;
    private final long now;
    private final LongUnaryOperator ofWall;
    private final LongConsumer sink;
    private final OperationWriter out = new OperationWriter();
    private final OperationWriter fields = new OperationWriter();
    private final ShardImageBuffer items = new ShardImageBuffer(BUFFER_BYTES);
    private ByteBuffer in = ByteBuffer.allocate(0);
    private long payloadAddress;
    private long growthBytes;
    private long heapBytes;

    // The open chunk. It has no events if none is open.
    private long chunkHeader;
    private long chunkEnd;
    private int chunkEvents;
    private EventPosition chunkBase = EventPosition.START;

    /**
     * Creates a decoder.
     *
     * @param ofWall converts positive epoch milliseconds to a positive time of the state
     * @param sink receives each operation, which is valid during the call
     */
    public RoomPayloadDecoder(Limits limits, long now, LongUnaryOperator ofWall, LongConsumer sink) {
        this.limits = limits;
        this.now = now;
        this.ofWall = ofWall;
        this.sink = sink;
    }

    /** The approximate memory that the emitted operations add. */
    public long growthBytes() {
        return growthBytes + heapBytes;
    }

    /** The part of {@link #growthBytes} that groups and consumers take on the heap. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Emits the creation of a room without events and settings, which already has the end of its original. */
    public void createRoom(
            Bytes name, long createdWallMillis, long trimmedTo, long nextOffset, EventId lastId, long entriesAdded) {
        require(trimmedTo >= 0 && trimmedTo <= nextOffset && nextOffset <= NUMBER_MAX);
        require(entriesAdded >= 0);
        // The layout is that of RoomImageCodec. The operation assigns the epoch.
        items.end(items.begin(0, OperationType.ROOM_ITEM, name.toArray())
                .putLongs(0, pastTime(createdWallMillis), 0, 0, 0, 0, nextOffset)
                .putLongs(lastId.millis(), lastId.number(), 0, 0, entriesAdded)
                .putByte(0)
                .putLong(trimmedTo)
                .putByte(0));
        growthBytes += StreamRoom.OVERHEAD_BYTES + name.length();
        emit(OperationType.ROOM_LOAD, name);
    }

    /** Emits the events of a payload. Those below the room's {@code trimmedTo} are retained for dead letters. */
    public void addEvents(RoomLoadState room, long payload, int length) {
        require(room.acceptsEvents());
        decode(payload, length, () -> {
            EventPosition last = room.last();
            long allowedEvents = room.missingEventsMax();
            while (in.hasRemaining()) {
                last = readPosition(room, last);
                require(last.offset() < room.trimmedTo() || allowedEvents-- > 0);
                addEvent(room, last);
            }
            endChunk(room);
        });
    }

    private EventPosition readPosition(RoomLoadState room, EventPosition previous) {
        long offset = in.getLong();
        long idMillis = in.getLong();
        long idNumber = in.getLong();
        require(offset > previous.offset() && offset < room.nextOffset());
        require(EventId.compare(idMillis, idNumber, previous.idMillis(), previous.idNumber()) > 0);
        require(EventId.compare(idMillis, idNumber, room.lastIdMillis(), room.lastIdNumber()) <= 0);
        // A search by time needs times that never decrease, also if a clock is corrected between two payloads.
        return new EventPosition(offset, idMillis, idNumber, Math.max(previous.timeMillis(), pastTime(in.getLong())));
    }

    private void addEvent(RoomLoadState room, EventPosition event) {
        int fieldCount = in.getInt();
        require(fieldCount >= 0);
        fields.begin(OperationType.ROOM_APPEND, Bytes.EMPTY);
        int indexFlags = 0;
        for (int i = 0; i < fieldCount; i++) {
            indexFlags |= RoomOperationExecutor.indexFlagOf(readField());
        }
        int fieldsLength = (int) fields.bodyBytes();
        long fieldsAddress = EncodedOperation.valueAddress(fields.end());
        boolean isLarge = fieldsLength > StoredStreamEvent.INLINE_BYTES_MAX;
        // No index contains a retained event.
        int flags = (event.offset() < room.trimmedTo() ? 0 : indexFlags)
                | (isLarge ? StoredStreamEvent.LARGE : 0)
                | (event.idNumber() >>> 32 == 0 ? 0 : StoredStreamEvent.WIDE_NUMBER)
                | (event.idMillis() == event.timeMillis() ? 0 : StoredStreamEvent.OWN_TIME);
        int length = StoredStreamEvent.headerLength(flags) + (isLarge ? Long.BYTES : fieldsLength);
        if (isLarge || !chunkCanHold(room, event, length)) {
            endChunk(room);
            beginChunk(room, event, isLarge ? fieldsLength : 0);
        }
        StoredStreamEvent.putImagePrefix(
                chunkEnd,
                length,
                event.offset() - chunkBase.offset(),
                event.idMillis() - chunkBase.idMillis(),
                fieldCount);
        StoredStreamEvent.putHeader(chunkEnd, flags, event.idNumber(), event.timeMillis(), /* appendPosition= */ 0);
        chunkEnd += length;
        chunkEvents++;
        growthBytes += StoredStreamEvent.bytesMax(fieldsLength);
        if (isLarge) {
            RawMemory.putLong(chunkEnd - Long.BYTES, 0);
            RawMemory.copy(fieldsAddress, chunkEnd, fieldsLength);
            endChunk(room, fieldsLength);
        } else {
            RawMemory.copy(fieldsAddress, chunkEnd - fieldsLength, fieldsLength);
        }
    }

    /** Encodes the next field, and returns the code of its name. */
    private int readField() {
        int code = Byte.toUnsignedInt(in.get());
        require(code < StreamEventFieldFormat.codeCount());
        int nameLength = code == 0 ? readLength(Integer.MAX_VALUE) : 0;
        long name = skip(nameLength);
        require(code != 0 || StreamEventFieldFormat.codeOf(name, nameLength) == 0);
        int valueLength = readLength(Integer.MAX_VALUE);
        fields.putFieldHead(code, name, nameLength, valueLength).putRaw(skip(valueLength), valueLength);
        // The limit of an append excludes the overhead of the last field.
        if (fields.bodyBytes() > (long) limits.eventBytesMax() + StreamEventFieldFormat.FIELD_OVERHEAD_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "an event has more than " + limits.eventBytesMax() + " bytes (limits.message_bytes_max)");
        }
        return code;
    }

    /** The rules are those of {@link StreamEventChunk#canHold}. */
    private boolean chunkCanHold(RoomLoadState room, EventPosition event, int length) {
        return chunkEvents > 0
                && (event.offset() < room.trimmedTo()) == (chunkBase.offset() < room.trimmedTo())
                && appendedBytes() + length + StreamEventChunk.SLOT_BYTES <= StreamEventChunk.APPENDED_BYTES_MAX
                && event.offset() - chunkBase.offset() < StreamEventChunk.EVENTS_MAX
                && (event.idMillis() - chunkBase.idMillis()) >>> 32 == 0;
    }

    private int appendedBytes() {
        return (int) (chunkEnd - chunkHeader - CHUNK_HEADER_BYTES) + chunkEvents * StreamEventChunk.SLOT_BYTES;
    }

    private void beginChunk(RoomLoadState room, EventPosition first, int largeBytes) {
        items.ensure(ShardImageBuffer.itemBytes(
                0, room.name().length(), CHUNK_HEADER_BYTES + StreamEventChunk.APPENDED_BYTES_MAX + (long) largeBytes));
        chunkHeader =
                items.begin(0, OperationType.CHUNK_ITEM, room.name().toArray()).position();
        chunkEnd = chunkHeader + CHUNK_HEADER_BYTES;
        chunkBase = first;
    }

    private void endChunk(RoomLoadState room) {
        endChunk(room, 0);
    }

    /** The layout is that of {@link StreamEventChunk#writeTo}. */
    private void endChunk(RoomLoadState room, int largeBytes) {
        if (chunkEvents == 0) {
            return;
        }
        long base = chunkBase.offset();
        RawMemory.putLong(chunkHeader, base < room.trimmedTo() ? ~base : base);
        RawMemory.putLong(chunkHeader + 8, chunkBase.idMillis());
        RawMemory.putInt(chunkHeader + 16, appendedBytes());
        RawMemory.putInt(chunkHeader + 20, chunkEvents);
        items.end(chunkEnd + largeBytes);
        chunkEvents = 0;
        growthBytes += StreamEventChunk.OVERHEAD_BYTES;
        emit(OperationType.ROOM_LOAD_PART, room.name());
    }

    /** Emits the group of a payload. The layout of its items is that of {@link ConsumerGroupImageCodec}. */
    public void addGroup(RoomLoadState room, long payload, int length) {
        byte[] roomName = room.name().toArray();
        // An entry's item is less than a quarter larger than its payload.
        items.ensure(2L * length + 3 * ShardImageBuffer.itemBytes(0, roomName.length, Long.BYTES * 4L));
        decode(payload, length, () -> {
            // The operation assigns the group's number.
            ShardImageItemWriter group =
                    items.begin(0, OperationType.SHARED_IMAGE, roomName).putInt(0);
            byte[] name = readName();
            require(!room.groups().contains(Bytes.of(name)));
            ConsumerGroupImageCodec.putConfig(group.putBytes(name), readConfig());
            heapBytes += SharedConsumerGroup.OVERHEAD_BYTES + name.length;
            int consumers = putProgressAndConsumers(group);
            items.end(group);
            long[] pending = putEntries(room, OperationType.SHARED_PENDING_IMAGE, consumers);
            requireAtMost(pending.length, limits.pendingMax(), "pending events in a group");
            for (long offset : putEntries(room, OperationType.SHARED_DEAD_IMAGE, consumers)) {
                require(Arrays.binarySearch(pending, offset) < 0);
            }
            require(!in.hasRemaining());
        });
        emit(OperationType.ROOM_LOAD_PART, room.name());
    }

    private Config readConfig() {
        Config config = new Config(
                readLong(0, Config.MILLIS_MAX),
                readInt(Integer.MAX_VALUE),
                readLong(0, Config.MILLIS_MAX),
                readLong(0, Config.MILLIS_MAX),
                in.get() != 0,
                readInt(Integer.MAX_VALUE),
                readInt(Integer.MAX_VALUE),
                in.get() != 0);
        require(config.backoffMinMillis() <= config.backoffMaxMillis());
        requireAtMost(config.pendingMax(), limits.pendingMax(), "pending events in a group");
        return config;
    }

    /** Returns the number of consumers, which are numbered from 1. */
    private int putProgressAndConsumers(ShardImageItemWriter group) {
        // The cursor, the last id, the entries read, and the last delivery number.
        group.putLongs(readLong(0, Long.MAX_VALUE), in.getLong(), in.getLong());
        group.putLongs(readLong(-1, Long.MAX_VALUE), readLong(0, NUMBER_MAX));
        long[] counters = new long[ConsumerGroupCounters.BYTES / Long.BYTES];
        Arrays.setAll(counters, _ -> readLong(0, NUMBER_MAX));
        int count = readInt(Integer.MAX_VALUE);
        requireAtMost(count, limits.consumersMax(), "consumers in a group");
        // The last consumer number, the last redrive number, the counters, and no redrive job.
        group.putInt(count).putInt(0).putLongs(counters).putByte(0).putInt(count);
        Set<Bytes> names = new HashSet<>();
        for (int number = 1; number <= count; number++) {
            byte[] name = readName();
            require(names.add(Bytes.of(name)));
            group.putInt(number).putBytes(name).putLongs(pastTime(in.getLong()), pastTime(in.getLong()));
            heapBytes += SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + name.length;
        }
        return count;
    }

    /** Writes the pending entries or the dead letters, and returns their ascending offsets. */
    private long[] putEntries(RoomLoadState room, byte type, int consumers) {
        ShardImageItemWriter body = items.begin(0, type, room.name().toArray()).putInt(0);
        long[] offsets = new long[readInt(in.remaining() / (7 * Long.BYTES))];
        for (int i = 0; i < offsets.length; i++) {
            offsets[i] = readLong(i == 0 ? 0 : offsets[i - 1] + 1, room.nextOffset() - 1);
            body.putLongs(offsets[i], in.getLong(), in.getLong(), pastTime(in.getLong()));
            long deadline = Math.min(time(in.getLong()), now + Config.MILLIS_MAX);
            body.putLongs(deadline, readLong(0, NUMBER_MAX), pastTime(in.getLong()));
            int consumer = readInt(consumers);
            body.putInt(consumer).putInt(readInt(Integer.MAX_VALUE)).putInt(/* redrive job */ 0);
            int state = in.get();
            int reason = in.get();
            boolean isDead = type == OperationType.SHARED_DEAD_IMAGE;
            require(state >= PendingStreamEntry.LEASED && state <= PendingStreamEntry.DEAD);
            require(isDead == (state == PendingStreamEntry.DEAD));
            require(isDead ? DeathReason.ofCode(reason) != null : reason == 0);
            require((state == PendingStreamEntry.LEASED) == (consumer != 0));
            require(state != PendingStreamEntry.DELAYED || deadline != 0);
            require(state != PendingStreamEntry.AVAILABLE || deadline == 0);
            putFailures(body.putByte(state).putByte(reason), consumers);
            growthBytes += PENDING_ENTRY_MEMORY_BYTES;
        }
        items.end(body);
        return offsets;
    }

    /** The layout is that of {@link DeliveryFailureHistory}, after its length. */
    private void putFailures(ShardImageItemWriter body, int consumers) {
        int attempts = in.get();
        require(attempts >= 0 && attempts <= DeliveryFailureHistory.ATTEMPTS_MAX);
        long lengthField = body.position();
        body.putInt(0);
        if (attempts == 0) {
            var _ = readLength(0);
            return;
        }
        long history = body.position();
        body.putInt(0).putInt(attempts);
        for (int i = 0; i < attempts; i++) {
            body.putLong(pastTime(in.getLong())).putInt(readInt(consumers));
            int cause = in.get();
            require(cause >= DeliveryFailureHistory.LEASE_EXPIRED && cause <= DeliveryFailureHistory.EVENT_REMOVED);
            body.putInt(cause);
        }
        int errorLength = readLength(ErrorTextTruncator.BYTES_MAX);
        for (long at = skip(errorLength), end = at + errorLength; at < end; at++) {
            body.putByte(RawMemory.getByte(at));
        }
        RawMemory.putInt(history, errorLength);
        RawMemory.putInt(lengthField, (int) (body.position() - history));
        growthBytes += body.position() - history;
    }

    private void decode(long payload, int length, Runnable decoding) {
        payloadAddress = payload;
        in = RawMemory.segment(payload, length).asByteBuffer();
        try {
            decoding.run();
        } catch (BufferUnderflowException _) {
            throw malformed();
        }
    }

    private void emit(byte type, Bytes room) {
        sink.accept(RoomCopier.finishOperation(out.begin(type, room), items));
    }

    private byte[] readName() {
        int length = readLength(Integer.MAX_VALUE);
        requireAtMost(length, limits.nameBytesMax(), "bytes in the name of a group or consumer");
        return RawMemory.toArray(skip(length), length);
    }

    /** Reads the length of the bytes that follow. */
    private int readLength(int max) {
        int length = readInt(max);
        require(length <= in.remaining());
        return length;
    }

    /** Skips bytes of the payload, and returns their address. */
    private long skip(int length) {
        long address = payloadAddress + in.position();
        in.position(in.position() + length);
        return address;
    }

    private int readInt(int max) {
        int value = in.getInt();
        require(value >= 0 && value <= max);
        return value;
    }

    private long readLong(long min, long max) {
        long value = in.getLong();
        require(value >= min && value <= max);
        return value;
    }

    private long time(long wallMillis) {
        require(wallMillis >= 0);
        return wallMillis == 0 ? 0 : ofWall.applyAsLong(wallMillis);
    }

    private long pastTime(long wallMillis) {
        return Math.min(time(wallMillis), now);
    }

    private static void requireAtMost(int count, int max, String description) {
        if (count > max) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a stream can have at most " + max + " " + description);
        }
    }

    private static void require(boolean condition) {
        if (!condition) {
            throw malformed();
        }
    }

    private static SynapException malformed() {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, "the payload is malformed, or does not fit the room");
    }

    @Override
    public void close() {
        items.close();
    }
}
