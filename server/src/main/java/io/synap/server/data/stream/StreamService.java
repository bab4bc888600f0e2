package io.synap.server.data.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.UntypedNumbers;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The API for rooms, which all transports share. A room is an event stream, like a Redis stream or a Kafka partition.
 * Each event has an offset, a Redis stream id and a list of fields.
 *
 * <p>The service validates arguments, encodes an operation, and executes it through a {@link ShardAccessor}, which
 * locks the room's shard and appends to the operation log. An append is encoded incrementally, with no other write in
 * between:
 *
 * <ol>
 *   <li>{@code beginAppend} names the room, optionally followed by {@link #withTrim}.
 *   <li>{@code beginEvent} starts each event, and {@code field} adds its fields.
 *   <li>{@link #append} appends all events atomically.
 * </ol>
 *
 * <p>Readers access a room directly between {@link #lockAndFindRoom} and {@link #unlock}, under the shard's lock. Shared consumer
 * groups are in {@link SharedGroupService}.
 *
 * <p>A method that throws {@link SynapException} has changed nothing. If the engine refuses an operation, the
 * {@link OperationOutcome} has a rejection. Outcomes are valid until the next call. Confined to the accessor's thread.
 */
public final class StreamService {
    /** Maximum number of events that one command appends, and of ids that it removes. */
    public static final int BATCH_MAX = 65_535;

    private final ShardAccessor access;
    private final int eventBytesMax;
    private final OperationWriter writer = new OperationWriter();
    private LongConsumer appendListener = operation -> {};

    /** Whether this instance skips the check that keeps clients from writing to the server's reserved room. */
    private boolean serverWritesAllowed;

    // Whether the append that is being encoded includes a trim.
    private boolean hasTrim;

    /** The writer position of the event count, which {@link #endAppend} fills in. */
    private long eventCountPosition;

    private int eventCount;

    /**
     * The writer position of the current event's 8-byte header (field count and byte length), which {@link #endEvent}
     * fills in.
     */
    private long eventHeaderPosition;

    private int fieldCount;

    /** @param eventBytesMax maximum size of an event's fields */
    public StreamService(ShardAccessor access, int eventBytesMax) {
        this.access = access;
        this.eventBytesMax = eventBytesMax;
    }

    /** Sets a listener that receives each applied append in encoded form, valid during the call. */
    public StreamService withAppendListener(LongConsumer listener) {
        appendListener = listener;
        return this;
    }

    /** Allows this instance to write to the room that is reserved for the server. */
    public StreamService allowServerWrites() {
        serverWritesAllowed = true;
        return this;
    }

    private void ensureWritable(NativeRange room) {
        ensureWritable(room.address(), room.length());
    }

    private void ensureWritable(long room, int length) {
        if (!serverWritesAllowed) {
            access.requireUnreservedRoom(room, length);
        }
    }

    public ShardAccessor access() {
        return access;
    }

    /**
     * Creates a room or changes its settings. The outcome's number is 1 when the room was created, else 0; rejected with
     * ROOM_EXISTS or ROOM_NOT_FOUND according to the mode. A room that is created gets the defaults of its namespace for the
     * settings that are not given.
     */
    public OperationOutcome configure(NativeRange room, Mode mode, Settings requested) {
        ensureWritable(room);
        if (mode == Mode.CREATE || !Boolean.TRUE.equals(requested.compacted())) {
            return validateAndConfigure(room, mode, requested, /* compactsExisting= */ false);
        }
        // The transaction keeps the room from being sealed after the check.
        access.begin(1L << HashSlots.shardOf(room.address(), room.length()));
        try {
            return validateAndConfigure(room, mode, requested, mustCompactExisting(room, requested));
        } finally {
            access.commit();
        }
    }

    private boolean mustCompactExisting(NativeRange room, Settings requested) {
        try {
            return RoomCompactionRules.mustCompactExisting(lockAndFindRoom(room), requested);
        } finally {
            unlock();
        }
    }

    private OperationOutcome validateAndConfigure(
            NativeRange room, Mode mode, Settings requested, boolean compactsExisting) {
        if (mode != Mode.UPDATE) {
            StreamLimits.checkName(room.length());
        }
        StreamLimits.checkNotNegative("the maximum of events", requested.eventsMax());
        StreamLimits.checkNotNegative("the maximum of bytes", requested.bytesMax());
        StreamLimits.checkNotNegative("the maximum age", requested.ageMillisMax());
        StreamLimits.checkNotNegative("memory_bytes", requested.memoryBytes());
        Settings settings = requested.memoryBytes() == null && requested.compacted() == null
                ? requested
                : access.history().validateAndNormalizeSettings(requested, baseConfigFor(room, mode));
        Bytes name = Bytes.of(room);
        Settings defaults = mode == Mode.UPDATE ? null : access.defaultRoomSettings(room);
        if (defaults == null) {
            return execute(new StreamOperation.Configure(name, mode, settings, compactsExisting));
        }
        Settings initialSettings = new Settings(
                orDefault(settings.eventsMax(), defaults.eventsMax()),
                orDefault(settings.bytesMax(), defaults.bytesMax()),
                orDefault(settings.ageMillisMax(), defaults.ageMillisMax()),
                settings.compacted(),
                settings.memoryBytes());
        // The transaction keeps other clients from creating or deleting the room between the two operations.
        access.begin(1L << HashSlots.shardOf(room.address(), room.length()));
        try {
            OperationOutcome created = execute(new StreamOperation.Configure(name, Mode.CREATE, initialSettings));
            return mode == Mode.EITHER && created.rejection() == ErrorCode.ROOM_EXISTS
                    ? execute(new StreamOperation.Configure(name, Mode.UPDATE, settings, compactsExisting))
                    : created;
        } finally {
            access.commit();
        }
    }

    /**
     * Returns the configuration to which a request's changes apply: the room's current one, or the unbounded one for a
     * room to be created.
     */
    private StreamRoom.Config baseConfigFor(NativeRange room, Mode mode) {
        try {
            StreamRoom existing = lockAndFindRoom(room);
            return existing == null || mode == Mode.CREATE ? StreamRoom.Config.UNBOUNDED : existing.config();
        } finally {
            unlock();
        }
    }

    private static @Nullable Long orDefault(@Nullable Long value, @Nullable Long defaultValue) {
        return value == null ? defaultValue : value;
    }

    /** Deletes a room with its events; rejected with ROOM_NOT_FOUND. */
    public OperationOutcome delete(NativeRange room) {
        ensureWritable(room);
        return execute(new StreamOperation.Delete(Bytes.of(room)));
    }

    /**
     * Starts to encode an append; add events, then call {@link #append}.
     *
     * @param create whether to create a missing room
     */
    public StreamService beginAppend(NativeRange room, boolean create) {
        return beginAppend(room.address(), room.length(), create);
    }

    /** Starts to encode an append; add events, then call {@link #append}. With {@code create}, a missing room is created. */
    public StreamService beginAppend(long room, int roomLength, boolean create) {
        ensureWritable(room, roomLength);
        if (create) {
            StreamLimits.checkName(roomLength);
        }
        writer.begin(OperationType.ROOM_APPEND, room, roomLength).putByte(create ? 1 : 0);
        hasTrim = false;
        eventCount = 0;
        return this;
    }

    /** Lets the append trim the room as {@link #trim} does; to be called before the first event is added. */
    public StreamService withTrim(Trim trim) {
        StreamOperationCodec.writeTrim(normalizeTrim(trim), writer);
        hasTrim = true;
        return this;
    }

    /** Adds an event whose id the room generates from the wall clock, because clients compare ids with times. */
    public StreamService beginEvent() {
        long now = access.now();
        long wall = access.toWall(now);
        // AUTOMATIC takes the id from the node's clock. If that differs from the wall clock, CLOCK logs the wall time
        // explicitly.
        return beginEvent(wall == now ? EventId.Kind.AUTOMATIC : EventId.Kind.CLOCK, wall, 0);
    }

    /**
     * Adds an event with an id of two unsigned numbers. For PARTIAL, {@code number} is ignored and the room assigns it.
     */
    public StreamService beginEvent(EventId.Kind kind, long millis, long number) {
        if (eventCount == 0) {
            if (!hasTrim) {
                writer.putByte(Trim.By.NOTHING.code());
            }
            eventCountPosition = writer.position();
            writer.putInt(0);
        } else {
            endEvent();
        }
        StreamLimits.checkRange("the number of events", ++eventCount, 1, BATCH_MAX);
        writer.putByte(kind.code());
        if (kind != EventId.Kind.AUTOMATIC) {
            writer.putLong(millis);
        }
        if (kind == EventId.Kind.EXPLICIT) {
            writer.putLong(number);
        }
        eventHeaderPosition = writer.position();
        writer.putInt(0).putInt(0);
        fieldCount = 0;
        return this;
    }

    /** Adds a field to the last event. */
    public StreamService field(NativeRange name, NativeRange value) {
        return field(name.address(), name.length(), value.address(), value.length());
    }

    /**
     * Adds a field without a type to the last event. Its name and value are at native addresses. Data that JSON readers
     * would round is marked as text.
     */
    public StreamService field(long name, int nameLength, long value, int valueLength) {
        int code = StreamEventFieldFormat.codeOf(name, nameLength);
        boolean isText = code == StreamEventFieldFormat.DATA && UntypedNumbers.needsQuotes(value, valueLength);
        return field(isText ? StreamEventFieldFormat.DATA_TEXT : code, name, nameLength, value, valueLength);
    }

    /** Adds a field with a predefined name to the last event, see {@link StreamEventFieldFormat}. */
    public StreamService field(int code, NativeRange value) {
        return field(code, 0, 0, value.address(), value.length());
    }

    private StreamService field(int code, long name, int nameLength, long value, int valueLength) {
        long bytes = writer.position() - eventHeaderPosition + nameLength + (long) valueLength;
        // The event's 8-byte header does not count toward the limit.
        if (bytes > eventBytesMax + 8L) {
            throw new SynapException(ErrorCode.MESSAGE_TOO_LARGE);
        }
        // Code 0 is a custom name. A predefined name is stored only as its code.
        writer.putFieldHead(code, name, code == 0 ? nameLength : 0, valueLength).putRaw(value, valueLength);
        fieldCount++;
        return this;
    }

    private void endEvent() {
        writer.patchInt(eventHeaderPosition, fieldCount);
        writer.patchInt(eventHeaderPosition + 4, (int) (writer.position() - eventHeaderPosition - 8));
    }

    /** The size of the append so far, for {@link ShardAccessor#hasLogSpace}. */
    public long encodedBytes() {
        return writer.bodyBytes();
    }

    /**
     * Appends all added events atomically. The outcome's items are their offsets, and its number is the count of
     * trimmed events. The sink receives each appended {@link io.synap.engine.stream.StoredStreamEvent}.
     *
     * <p>Rejected with ROOM_NOT_FOUND, EVENT_ID_ZERO, EVENT_ID_TOO_SMALL or EVENT_IDS_EXHAUSTED.
     */
    public OperationOutcome append(OperationResultSink sink) {
        long operation = endAppend();
        OperationOutcome outcome = access.write(operation, sink);
        if (outcome.applied()) {
            access.onCommitOfOperation(appendListener, operation);
        }
        return outcome;
    }

    /** Returns the encoded append without executing it. It is valid until the next command. */
    public long endAppend() {
        if (eventCount == 0) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "there are no events");
        }
        endEvent();
        writer.patchInt(eventCountPosition, eventCount);
        return writer.end();
    }

    /** Removes a room's oldest events; the outcome's number is their count. Rejected with ROOM_NOT_FOUND. */
    public OperationOutcome trim(NativeRange room, Trim trim) {
        ensureWritable(room);
        return execute(new StreamOperation.TrimRoom(Bytes.of(room), normalizeTrim(trim)));
    }

    /** Validates a trim, and converts a time threshold from Unix time to the node's clock. */
    private Trim normalizeTrim(Trim trim) {
        if (trim.by() == Trim.By.NOTHING) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "a trim needs a threshold");
        }
        StreamLimits.checkRange("the limit of a trim", trim.limit(), 0, Long.MAX_VALUE);
        return trim.by() == Trim.By.TIME
                ? new Trim(Trim.By.TIME, trim.approximate(), access.ofWall(trim.bound()), trim.number(), trim.limit())
                : trim;
    }

    /**
     * Removes single events. The outcome has each event's offset or EVENT_NOT_FOUND, and as its number how many events were
     * removed. Rejected with ROOM_NOT_FOUND.
     *
     * @param ids from 1 to {@link #BATCH_MAX} explicit ids
     */
    public OperationOutcome remove(NativeRange room, List<EventId> ids) {
        StreamLimits.checkRange("the number of ids", ids.size(), 1, BATCH_MAX);
        ensureWritable(room);
        return execute(new StreamOperation.Remove(Bytes.of(room), ids));
    }

    /**
     * Sets a room's last id. Rejected with ROOM_NOT_FOUND, LAST_ID_TOO_SMALL, LAST_ID_BELOW_DELETED or
     * ENTRIES_ADDED_TOO_SMALL.
     *
     * @param entriesAdded how many events were ever added; -1 for no change
     * @param maxDeletedId the greatest id of a removed event; 0-0 for no change
     */
    public OperationOutcome setLastId(
            NativeRange room, StreamIdCodec lastId, long entriesAdded, StreamIdCodec maxDeletedId) {
        ensureWritable(room);
        return execute(new StreamOperation.SetId(
                Bytes.of(room),
                lastId.millis(),
                lastId.sequence(),
                entriesAdded,
                maxDeletedId.millis(),
                maxDeletedId.sequence()));
    }

    private OperationOutcome execute(StreamOperation operation) {
        return access.write(StreamOperationCodec.write(operation, writer), ShardAccessor.noSink());
    }

    /** Locks a room's shard and returns the room, or null when it is missing. The caller must call {@link #unlock}. */
    public @Nullable StreamRoom lockAndFindRoom(NativeRange room) {
        return access.openRoom(room.address(), room.length());
    }

    /** Unlocks the shard that {@link #lockAndFindRoom} locked. */
    public void unlock() {
        access.close();
    }
}
