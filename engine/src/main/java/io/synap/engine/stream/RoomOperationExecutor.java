package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperationCodec;
import org.jspecify.annotations.Nullable;

/**
 * Executes the operations on rooms (event streams): configure, delete, append (XADD), trim (XTRIM), remove (XDEL) and
 * set id (XSETID). Operations and events are off-heap addresses. Confined to its shard's lock.
 *
 * <p>The body of an append has a create-if-missing flag, a trim request and the event count, then each event's
 * requested id, field count and fields. A room's epoch is the sequence number of the operation that created it.
 */
final class RoomOperationExecutor {
    /** The first of the mask bits that say which settings a configure operation contains. */
    private static final int SETS_EVENTS_MAX = 1;

    private static final int SETS_BYTES_MAX = 2;
    private static final int SETS_AGE_MAX = 4;
    private static final int SETS_COMPACTED = 8;
    private static final int FIELD_COUNT_OFFSET = 7;

    /**
     * An event's append position orders it within the shard. It is the operation's append number, followed by this many bits
     * for the event's index in the operation.
     */
    private static final int EVENT_INDEX_BITS = 16;

    /** The maximum number of events in one append. */
    static final int EVENTS_PER_APPEND_MAX = (1 << EVENT_INDEX_BITS) - 1;

    private final ShardStreamStore store;
    private final StreamChunkAllocator chunks;
    private final CopyOnWriteUnitRegistry units;
    private final RoomRetentionEnforcer retention;
    private final EventCorrelationIndex correlationIndex;
    private final OperationBodyReader body = new OperationBodyReader();
    private final StreamIdGenerator idGenerator = new StreamIdGenerator();
    private final StreamEventFieldCursor fieldCursor = new StreamEventFieldCursor();
    /** The number of events in the last estimated append that may replace others by compaction. */
    private int keyedEventCount;

    RoomOperationExecutor(
            ShardStreamStore store,
            StreamChunkAllocator chunks,
            RoomRetentionEnforcer retention,
            EventCorrelationIndex correlationIndex) {
        this.store = store;
        this.chunks = chunks;
        this.units = chunks.units;
        this.retention = retention;
        this.correlationIndex = correlationIndex;
    }

    void configure(long operation, long sequence, long now, OperationOutcome outcome) {
        StreamRoom room = find(operation);
        body.wrap(operation);
        Mode mode = Mode.of(body.getByte());
        if (room != null && mode == Mode.CREATE) {
            outcome.markRejected(ErrorCode.ROOM_EXISTS, room.epoch);
            return;
        }
        if (room == null && mode == Mode.UPDATE) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        StreamRoom.Config config = readConfig(room == null ? StreamRoom.Config.UNBOUNDED : room.config);
        boolean compactsExisting =
                room != null && config.compacted() && StreamOperationCodec.compactsExisting(operation);
        outcome.setNumber(room == null ? 1 : 0);
        if (room == null) {
            room = create(operation, sequence, now);
        } else if (config.equals(room.config) && !compactsExisting) {
            return;
        }
        store.beforeChange(room);
        if (config.compacted() != room.config.compacted()) {
            store.setCompacted(room, config.compacted());
        }
        room.config = config;
        if (compactsExisting) {
            retention.compactor.start(room);
        }
        var _ = retention.enforceSizeLimits(room);
        retention.rescheduleAgeTrim(room);
        chunks.freeDropped();
        store.historyFiles.candidates.onRoomChanged(room);
        outcome.markApplied(room.epoch);
    }

    private StreamRoom.Config readConfig(StreamRoom.Config current) {
        int presentMask = body.getByte();
        long eventsMax = body.getLong();
        long bytesMax = body.getLong();
        long ageMillisMax = body.getLong();
        boolean compacted = body.getByte() != 0;
        return RoomImageCodec.config(
                (presentMask & SETS_EVENTS_MAX) != 0 ? eventsMax : current.eventsMax(),
                (presentMask & SETS_BYTES_MAX) != 0 ? bytesMax : current.bytesMax(),
                (presentMask & SETS_AGE_MAX) != 0 ? ageMillisMax : current.ageMillisMax(),
                (presentMask & SETS_COMPACTED) != 0 ? compacted : current.compacted(),
                (presentMask & StreamOperationCodec.SETS_MEMORY_BYTES) != 0 ? body.getLong() : current.memoryBytes());
    }

    private @Nullable StreamRoom find(long operation) {
        return store.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
    }

    StreamRoom create(long operation, long sequence, long now) {
        byte[] name = RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        StreamRoom room = store.addRoom(EncodedOperation.database(operation), name);
        room.epoch = sequence;
        room.createdMillis = now;
        return room;
    }

    void deleteRoom(long operation, OperationOutcome outcome) {
        StreamRoom room = find(operation);
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        store.removeRoom(room);
        chunks.freeDropped();
        outcome.markApplied(0);
        outcome.setNumber(1);
    }

    void append(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        StreamRoom room = find(operation);
        body.wrap(operation);
        boolean createIfMissing = body.getByte() != 0;
        if (room == null && !createIfMissing) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        retention.loadTrimRequest(body);
        int count = body.getInt();
        long eventsAddress = body.position();
        ErrorCode error = validateEvents(room, count, now);
        if (error != null) {
            outcome.markRejected(error, 0);
            return;
        }
        if (room == null) {
            room = create(operation, sequence, now);
        }
        store.beforeChange(room);
        body.wrap(
                eventsAddress,
                EncodedOperation.valueAddress(operation) + EncodedOperation.valueLength(operation) - eventsAddress);
        startIdGenerator(room, now);
        // After a crash or a recovery, the first append skips the offsets that lost events may have had.
        room.nextOffset = room.appendOffset();
        room.skipPending = false;
        long firstPosition = nextAppendPosition(store, sequence);
        for (int i = 0; i < count; i++) {
            var _ = idGenerator.next(body, now);
            outcome.addItem(null, room.nextOffset);
            appendEvent(room, firstPosition | i, now, sink);
        }
        room.lastIdMillis = idGenerator.millis;
        room.lastIdNumber = idGenerator.number;
        room.entriesAdded += count;
        outcome.setNumber(retention.applyRequestedTrim(room));
        if (room.config.isBounded()) {
            var _ = retention.enforceSizeLimits(room);
            retention.rescheduleAgeTrim(room);
        }
        chunks.freeDropped();
        store.historyFiles.candidates.onRoomChanged(room);
        outcome.markApplied(room.epoch);
        store.notifyReady(room);
    }

    /** Returns the append position of the first event that an operation adds. */
    static long nextAppendPosition(ShardStreamStore store, long sequence) {
        return store.incarnation.nextAppendNumber(sequence) << EVENT_INDEX_BITS;
    }

    /**
     * Estimates the bytes that an append adds, less those that trimming would free; 0 if it would be rejected. Events
     * replaced by compaction are not subtracted.
     */
    long estimateAppendGrowth(long operation, long now) {
        StreamRoom room = find(operation);
        body.wrap(operation);
        boolean createIfMissing = body.getByte() != 0;
        retention.loadTrimRequest(body);
        int count = body.getInt();
        long eventsAddress = body.position();
        if ((room == null && !createIfMissing) || validateEvents(room, count, now) != null) {
            return 0;
        }
        body.wrap(
                eventsAddress,
                EncodedOperation.valueAddress(operation) + EncodedOperation.valueLength(operation) - eventsAddress);
        long addedBytes = estimateEventBytes(count, room != null && room.compactionIndex != null, now);
        return room == null
                ? addedBytes + StreamRoom.OVERHEAD_BYTES + EncodedOperation.keyLength(operation)
                : addedBytes - retention.estimateTrimmedBytes(room, count - keyedEventCount, addedBytes);
    }

    /** Why the events of an append would be rejected; null if they would not. */
    @Nullable
    ErrorCode validateAppend(long operation, long now) {
        var _ = body.wrap(operation).getByte();
        retention.loadTrimRequest(body);
        return validateEvents(find(operation), body.getInt(), now);
    }

    /** The fields of the event of an append; null if it has several. */
    @Nullable
    StreamEventFieldCursor singleEventFields(long operation, long now) {
        var _ = body.wrap(operation).getByte();
        retention.loadTrimRequest(body);
        if (body.getInt() != 1) {
            return null;
        }
        var _ = idGenerator.next(body, now);
        var _ = body.getInt();
        long fields = body.nextBytesAddress();
        return fieldCursor.of(fields, body.lastBytesLength());
    }

    /**
     * Returns an upper bound for the size of the events in the rest of the body, with their chunks and index items. It
     * also sets {@link #keyedEventCount}.
     */
    private long estimateEventBytes(int count, boolean isCompacted, long now) {
        long bytes = 0;
        keyedEventCount = 0;
        for (int i = 0; i < count; i++) {
            // The id was checked before; this only skips it.
            var _ = idGenerator.next(body, now);
            var _ = body.getInt();
            long fields = body.nextBytesAddress();
            int indexItemCount = 0;
            fieldCursor.of(fields, body.lastBytesLength());
            while (fieldCursor.next()) {
                int code = fieldCursor.code();
                boolean causal =
                        code == StreamEventFieldFormat.CORRELATION_ID || code == StreamEventFieldFormat.CAUSATION_ID;
                boolean replaces = isCompacted && code == StreamEventFieldFormat.KEY;
                indexItemCount += causal || replaces ? 1 : 0;
                keyedEventCount += replaces ? 1 : 0;
            }
            bytes += StoredStreamEvent.bytesMax(body.lastBytesLength())
                    + (long) StreamEventChunk.INDEX_ITEM_BYTES * indexItemCount;
        }
        long chunkCountMax = 1 + count / StreamEventChunk.EVENTS_MAX + bytes / StoredStreamEvent.INLINE_BYTES_MAX;
        return bytes + chunkCountMax * StreamEventChunk.OVERHEAD_BYTES;
    }

    /** Why the events in the rest of the body cannot be appended; null if they can. */
    private @Nullable ErrorCode validateEvents(@Nullable StreamRoom room, int count, long now) {
        if (count <= 0 || count > EVENTS_PER_APPEND_MAX) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        if (room == null) {
            idGenerator.startAfter(0, 0);
        } else {
            startIdGenerator(room, now);
        }
        for (int i = 0; i < count; i++) {
            ErrorCode error = idGenerator.next(body, now);
            if (error != null) {
                return error;
            }
            var _ = body.getInt();
            var _ = body.nextBytesAddress();
        }
        return null;
    }

    /**
     * Starts the id generator after the room's last id. If a crash may have lost events, an automatic id also skips the
     * ids that they could have had in this millisecond.
     */
    private void startIdGenerator(StreamRoom room, long now) {
        idGenerator.startAfter(room.lastIdMillis, room.lastIdNumber);
        if (room.skipPending && RawMemory.getByte(body.position()) == EventId.Kind.AUTOMATIC.code()) {
            boolean isLater = Long.compareUnsigned(now, room.lastIdMillis) > 0;
            long idNumber = isLater ? 0 : room.lastIdNumber;
            // Skip only if the unsigned sequence number does not overflow.
            if (Long.compareUnsigned(idNumber, idNumber + EpochSequenceNumbers.SKIPPED) < 0) {
                idGenerator.startAfter(isLater ? now : room.lastIdMillis, idNumber + EpochSequenceNumbers.SKIPPED);
            }
        }
    }

    private void appendEvent(StreamRoom room, long appendPosition, long now, OperationResultSink sink) {
        int fieldCount = body.getInt();
        long fields = body.nextBytesAddress();
        int fieldsLength = body.lastBytesLength();
        boolean large = fieldsLength > StoredStreamEvent.INLINE_BYTES_MAX;
        int flags = flagsOf(fields, fieldsLength, now) | (large ? StoredStreamEvent.LARGE : 0);
        int headerBytes = StoredStreamEvent.headerLength(flags);
        // Large fields are stored outside the chunk, which holds only their 8-byte address.
        int length = headerBytes + (large ? 8 : fieldsLength);
        long offset = room.nextOffset++;
        StreamEventChunk chunk = writableChunkFor(room, offset, length, large);
        long event = chunk.reserve(chunks.slab(), length, offset, idGenerator.millis);
        // The one-byte count saturates; the highest value tells readers to count the fields themselves.
        RawMemory.putByte(
                event + FIELD_COUNT_OFFSET, (byte) Math.min(fieldCount, StoredStreamEvent.STORED_FIELD_COUNT_MAX + 1));
        StoredStreamEvent.putHeader(event, flags, idGenerator.number, now, appendPosition);
        if (large) {
            long largeValue = chunks.largeValues.create(fieldsLength);
            LargeValueAllocator.write(largeValue, 0, fieldsLength, fields);
            RawMemory.putLong(event + headerBytes, largeValue);
        } else {
            RawMemory.copy(fields, event + headerBytes, fieldsLength);
        }
        long usedBytesBefore = chunk.usedBytes();
        chunks.addEvent(chunk, event);
        if ((flags & StoredStreamEvent.CAUSAL) != 0) {
            chunk.correlationItems += correlationIndex.add(chunk, event);
        }
        CompactionKeyIndex keys = room.compactionIndex;
        boolean replaces = keys != null && (flags & StoredStreamEvent.KEYED) != 0;
        chunk.keyItems += replaces ? 1 : 0;
        store.onEventAdded(room, StoredStreamEvent.bytes(event), chunk.usedBytes() - usedBytesBefore);
        sink.value(event);
        if (keys != null && replaces) {
            compactByKey(room, keys, event);
        }
    }

    /**
     * Returns the last in-memory chunk if the event fits there, otherwise opens another. A large event always starts a
     * chunk.
     */
    private StreamEventChunk writableChunkFor(StreamRoom room, long offset, int length, boolean large) {
        int last = room.chunkCount() - 1;
        if (last >= room.sealedChunks) {
            StreamEventChunk chunk = room.chunk(last);
            if (!large && chunk.canHold(length, offset, idGenerator.millis)) {
                units.beforeChange(chunk);
                return chunk;
            }
            chunk.shrinkToFit(chunks.slab());
        }
        return store.openChunk(room, offset, idGenerator.millis, length);
    }

    /**
     * Returns an event's header flags: WIDE_NUMBER if its id's sequence number exceeds 32 bits, OWN_TIME if the append
     * time differs from the id's, KEYED if it has a key, and CAUSAL if it has a correlation or causation id.
     */
    private int flagsOf(long fields, int length, long now) {
        int flags = (idGenerator.number >>> 32 == 0 ? 0 : StoredStreamEvent.WIDE_NUMBER)
                | (idGenerator.millis == now ? 0 : StoredStreamEvent.OWN_TIME);
        fieldCursor.of(fields, length);
        while (fieldCursor.next()) {
            flags |= indexFlagOf(fieldCursor.code());
        }
        return flags;
    }

    /** The header flag of an event that has a field with this code; 0 if no index contains the field. */
    static int indexFlagOf(int fieldCode) {
        return switch (fieldCode) {
            case StreamEventFieldFormat.KEY -> StoredStreamEvent.KEYED;
            case StreamEventFieldFormat.CORRELATION_ID, StreamEventFieldFormat.CAUSATION_ID -> StoredStreamEvent.CAUSAL;
            default -> 0;
        };
    }

    /** Removes the earlier event with the same key, because the room is compacted. */
    private void compactByKey(StreamRoom room, CompactionKeyIndex keys, long event) {
        long previousOffset = keys.findOther(room, event);
        keys.add(event);
        if (previousOffset >= 0) {
            store.deleteEvent(room, previousOffset);
        }
    }

    void trim(long operation, OperationOutcome outcome) {
        StreamRoom room = find(operation);
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        body.wrap(operation);
        retention.loadTrimRequest(body);
        long removed = retention.applyRequestedTrim(room);
        if (removed > 0) {
            finishRemoval(room, removed, outcome);
        }
    }

    void removeEventsById(long operation, OperationOutcome outcome) {
        StreamRoom room = find(operation);
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        body.wrap(operation);
        long removed = 0;
        for (int left = body.getInt(); left > 0; left--) {
            // Each id is encoded as its milliseconds and its sequence number.
            long event = room.eventWithId(body.getLong(), body.getLong());
            boolean found = event != 0;
            long offset = found ? StoredStreamEvent.offset(event) : -1;
            outcome.addItem(found ? null : ErrorCode.EVENT_NOT_FOUND, offset);
            if (found) {
                store.deleteEvent(room, offset);
                removed++;
            }
        }
        if (removed > 0) {
            finishRemoval(room, removed, outcome);
        }
    }

    private void finishRemoval(StreamRoom room, long count, OperationOutcome outcome) {
        retention.rescheduleAgeTrim(room);
        chunks.freeDropped();
        store.historyFiles.candidates.onRoomChanged(room);
        outcome.setNumber(count);
        outcome.markApplied(room.epoch);
    }

    void setLastId(long operation, OperationOutcome outcome) {
        StreamRoom room = find(operation);
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        body.wrap(operation);
        long idMillis = body.getLong();
        long idNumber = body.getLong();
        long entriesAdded = body.getLong();
        long maxDeletedIdMillis = body.getLong();
        long maxDeletedIdNumber = body.getLong();
        // Operations that older versions logged lack this flag. They must replay without the check for id reuse.
        boolean forbidsIdReuse = body.hasMore() && body.getByte() != 0;
        ErrorCode error = forbidsIdReuse && reusesId(room, idMillis, idNumber)
                ? ErrorCode.LAST_ID_TOO_SMALL
                : validateId(room, idMillis, idNumber, entriesAdded, maxDeletedIdMillis, maxDeletedIdNumber);
        if (error != null) {
            outcome.markRejected(error, room.epoch);
            return;
        }
        store.beforeChange(room);
        room.lastIdMillis = idMillis;
        room.lastIdNumber = idNumber;
        room.entriesAdded = entriesAdded >= 0 ? entriesAdded : room.entriesAdded;
        if (maxDeletedIdMillis != 0 || maxDeletedIdNumber != 0) {
            room.maxDeletedIdMillis = maxDeletedIdMillis;
            room.maxDeletedIdNumber = maxDeletedIdNumber;
        }
        outcome.markApplied(room.epoch);
    }

    /**
     * Whether ids of trimmed events could be assigned again. Existing events and those removed individually have their
     * own checks.
     */
    private static boolean reusesId(StreamRoom room, long idMillis, long idNumber) {
        return room.length == 0
                && room.trimmedTo > 0
                && isBefore(idMillis, idNumber, room.lastIdMillis, room.lastIdNumber);
    }

    private static @Nullable ErrorCode validateId(
            StreamRoom room,
            long idMillis,
            long idNumber,
            long entriesAdded,
            long maxDeletedIdMillis,
            long maxDeletedIdNumber) {
        long last = room.lastEvent();
        if (last != 0 && StoredStreamEvent.compareId(last, idMillis, idNumber) > 0) {
            return ErrorCode.LAST_ID_TOO_SMALL;
        }
        if (isBefore(idMillis, idNumber, maxDeletedIdMillis, maxDeletedIdNumber)
                || isBefore(idMillis, idNumber, room.maxDeletedIdMillis, room.maxDeletedIdNumber)) {
            return ErrorCode.LAST_ID_BELOW_DELETED;
        }
        return entriesAdded >= 0 && room.length > entriesAdded ? ErrorCode.ENTRIES_ADDED_TOO_SMALL : null;
    }

    private static boolean isBefore(long idMillis, long idNumber, long otherMillis, long otherNumber) {
        return EventId.compare(idMillis, idNumber, otherMillis, otherNumber) < 0;
    }
}
