package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.Append;
import io.synap.protocol.oplog.StreamOperation.Configure;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Remove;
import io.synap.protocol.oplog.StreamOperation.Reseal;
import io.synap.protocol.oplog.StreamOperation.Seal;
import io.synap.protocol.oplog.StreamOperation.SetId;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.StreamOperation.TrimRoom;
import io.synap.protocol.tiering.HistoryFileId;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the logged operations on rooms (streams) for {@link OperationCodec}. {@link StreamOperation}
 * documents the layouts. A {@code long operation} is the native address of an encoded operation.
 */
public final class StreamOperationCodec {
    private static final int SETS_EVENTS_MAX = 1;
    private static final int SETS_BYTES_MAX = 2;
    private static final int SETS_AGE_MAX = 4;
    private static final int SETS_COMPACTED = 8;
    private static final int COMPACTS_EXISTING = 32;

    /** The last byte of ROOM_SET_ID, which means that the id of a trimmed event is never assigned again. */
    private static final int FORBIDS_TRIMMED_IDS = 1;

    /** The bit of ROOM_CONFIGURE which says that memoryBytes follows. */
    public static final int SETS_MEMORY_BYTES = 16;

    private StreamOperationCodec() {}

    static int encodedLength(StreamOperation operation) {
        return encodeToNewWriter(operation).length();
    }

    static int encode(StreamOperation operation, long target) {
        return encodeToNewWriter(operation).copyTo(target);
    }

    private static OperationWriter encodeToNewWriter(StreamOperation operation) {
        OperationWriter writer = new OperationWriter();
        var _ = write(operation, writer);
        return writer;
    }

    /** Writes an operation and returns its address, which is valid until the writer begins another one. */
    public static long write(StreamOperation operation, OperationWriter writer) {
        switch (operation) {
            case Configure configure -> writeConfigure(configure, writer);
            case StreamOperation.Delete delete -> writer.begin(OperationType.ROOM_DELETE, delete.room());
            case Append append -> writeAppend(append, writer);
            case TrimRoom trim -> {
                writer.begin(OperationType.ROOM_TRIM, trim.room());
                writeTrim(trim.trim(), writer);
            }
            case Remove remove -> {
                writer.begin(OperationType.ROOM_REMOVE, remove.room())
                        .putInt(remove.ids().size());
                for (EventId id : remove.ids()) {
                    writer.putLong(id.millis()).putLong(id.number());
                }
            }
            case SetId set ->
                writer.begin(OperationType.ROOM_SET_ID, set.room())
                        .putLong(set.millis())
                        .putLong(set.number())
                        .putLong(set.entriesAdded())
                        .putLong(set.maxRemovedIdMillis())
                        .putLong(set.maxRemovedIdNumber())
                        .putByte(FORBIDS_TRIMMED_IDS);
            case Seal seal -> {
                writer.begin(OperationType.ROOM_SEAL, seal.room())
                        .putLong(seal.epoch())
                        .putLong(seal.includesLastChunk() ? ~seal.firstOffset() : seal.firstOffset())
                        .putLong(seal.lastOffset());
                writeFileId(seal.fileId(), writer);
            }
            case Reseal reseal -> {
                writer.begin(OperationType.ROOM_RESEAL, reseal.room())
                        .putLong(reseal.epoch())
                        .putLong(reseal.firstOffset());
                writeFileId(reseal.source(), writer);
                writeFileId(reseal.fileId(), writer);
            }
            case Merge merge -> writeMerge(merge, writer);
        }
        return writer.end();
    }

    private static void writeConfigure(Configure configure, OperationWriter writer) {
        Settings settings = configure.settings();
        int presentMask = (settings.eventsMax() == null ? 0 : SETS_EVENTS_MAX)
                | (settings.bytesMax() == null ? 0 : SETS_BYTES_MAX)
                | (settings.ageMillisMax() == null ? 0 : SETS_AGE_MAX)
                | (settings.compacted() == null ? 0 : SETS_COMPACTED)
                | (settings.memoryBytes() == null ? 0 : SETS_MEMORY_BYTES)
                | (configure.compactsExisting() ? COMPACTS_EXISTING : 0);
        writer.begin(OperationType.ROOM_CONFIGURE, configure.room())
                .putByte(configure.mode().code())
                .putByte(presentMask)
                .putLong(orZero(settings.eventsMax()))
                .putLong(orZero(settings.bytesMax()))
                .putLong(orZero(settings.ageMillisMax()))
                .putByte(Boolean.TRUE.equals(settings.compacted()) ? 1 : 0);
        if (settings.memoryBytes() != null) {
            writer.putLong(settings.memoryBytes());
        }
    }

    /** Whether a ROOM_CONFIGURE also compacts the existing events. */
    public static boolean compactsExisting(long operation) {
        return (RawMemory.getByte(EncodedOperation.valueAddress(operation) + 1) & COMPACTS_EXISTING) != 0;
    }

    /** A seal that includes the room's last chunk has the complement of its first offset. */
    private static Seal readSeal(Bytes room, OperationBodyReader body) {
        long epoch = body.getLong();
        long first = body.getLong();
        return new Seal(room, epoch, first < 0 ? ~first : first, body.getLong(), readFileId(body), first < 0);
    }

    /** Whether a ROOM_RESEAL is a {@link Merge}. */
    public static boolean mergesFiles(long operation) {
        return RawMemory.getLong(EncodedOperation.valueAddress(operation) + Long.BYTES) < 0;
    }

    private static void writeMerge(Merge merge, OperationWriter writer) {
        writer.begin(OperationType.ROOM_RESEAL, merge.room())
                .putLong(merge.epoch())
                .putLong(~merge.firstOffset());
        writeFileId(merge.fileId(), writer);
        writer.putInt(merge.sources().size());
        merge.sources().forEach(source -> writeFileId(source, writer));
    }

    /** Reads a ROOM_RESEAL that {@linkplain #mergesFiles merges files}, from the start of its body. */
    public static Merge readMerge(Bytes room, OperationBodyReader body) {
        long epoch = body.getLong();
        long firstOffset = ~body.getLong();
        HistoryFileId fileId = readFileId(body);
        List<HistoryFileId> sources = new ArrayList<>();
        for (int left = body.getInt(); left > 0; left--) {
            sources.add(readFileId(body));
        }
        return new Merge(room, epoch, firstOffset, sources, fileId);
    }

    private static void writeFileId(HistoryFileId fileId, OperationWriter writer) {
        writer.putLong(fileId.high()).putLong(fileId.low());
    }

    /** Reads the id of a history file. */
    public static HistoryFileId readFileId(OperationBodyReader body) {
        return new HistoryFileId(body.getLong(), body.getLong());
    }

    private static long orZero(@Nullable Long number) {
        return number == null ? 0 : number;
    }

    private static void writeAppend(Append append, OperationWriter writer) {
        writer.begin(OperationType.ROOM_APPEND, append.room()).putByte(append.createsRoom() ? 1 : 0);
        writeTrim(append.trim(), writer);
        writer.putInt(append.events().size());
        for (NewEvent event : append.events()) {
            EventId id = event.id();
            writer.putByte(id.kind().code());
            if (id.kind() != EventId.Kind.AUTOMATIC) {
                writer.putLong(id.millis());
            }
            if (id.kind() == EventId.Kind.EXPLICIT) {
                writer.putLong(id.number());
            }
            writer.putInt(event.fields().size());
            writer.putBytes(Bytes.of(encodeFields(event.fields())));
        }
    }

    private static byte[] encodeFields(List<Field> fields) {
        long bytesMax = 1;
        for (Field field : fields) {
            bytesMax += StreamEventFieldFormat.FIELD_OVERHEAD_BYTES_MAX
                    + (long) field.name().length()
                    + field.value().length();
        }
        try (Arena arena = Arena.ofConfined()) {
            long begin = arena.allocate(bytesMax).address();
            long at = begin;
            for (Field field : fields) {
                Bytes name = field.name();
                long nameAddress = arena.allocate(Math.max(1, name.length())).address();
                name.copyTo(nameAddress);
                int code = field.text()
                        ? StreamEventFieldFormat.DATA_TEXT
                        : StreamEventFieldFormat.codeOf(nameAddress, name.length());
                at = StreamEventFieldFormat.putFieldHeader(
                        at, code, nameAddress, name.length(), field.value().length());
                field.value().copyTo(at);
                at += field.value().length();
            }
            return RawMemory.toArray(begin, (int) (at - begin));
        }
    }

    /** Writes how an append or ROOM_TRIM trims a room. */
    public static void writeTrim(Trim trim, OperationWriter writer) {
        writer.putByte(trim.by().code());
        if (trim.by() != Trim.By.NOTHING) {
            writer.putByte(trim.approximate() ? 1 : 0)
                    .putLong(trim.bound())
                    .putLong(trim.number())
                    .putLong(trim.limit());
        }
    }

    static StreamOperation decode(long operation) {
        Bytes room = Bytes.of(
                RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
        OperationBodyReader body = new OperationBodyReader().wrap(operation);
        return switch (EncodedOperation.type(operation)) {
            case OperationType.ROOM_CONFIGURE ->
                new Configure(room, Mode.of(body.getByte()), readSettings(body), compactsExisting(operation));
            case OperationType.ROOM_DELETE -> new StreamOperation.Delete(room);
            case OperationType.ROOM_APPEND -> new Append(room, body.getByte() != 0, readTrim(body), readEvents(body));
            case OperationType.ROOM_TRIM -> new TrimRoom(room, readTrim(body));
            case OperationType.ROOM_REMOVE -> new Remove(room, readIds(body));
            // Fields: both halves of the last id, entriesAdded, both halves of the greatest removed id.
            case OperationType.ROOM_SET_ID ->
                new SetId(room, body.getLong(), body.getLong(), body.getLong(), body.getLong(), body.getLong());
            // Sealing moves events to a history file on disk. Fields: epoch, firstOffset, lastOffset, file id.
            case OperationType.ROOM_SEAL -> readSeal(room, body);
            // Resealing rewrites a history file. Fields: epoch, firstOffset, source file id, target file id.
            case OperationType.ROOM_RESEAL ->
                mergesFiles(operation)
                        ? readMerge(room, body)
                        : new Reseal(room, body.getLong(), body.getLong(), readFileId(body), readFileId(body));
            default -> throw new IllegalArgumentException("unknown operation type " + EncodedOperation.type(operation));
        };
    }

    private static Settings readSettings(OperationBodyReader body) {
        int presentMask = body.getByte();
        long eventsMax = body.getLong();
        long bytesMax = body.getLong();
        long ageMillisMax = body.getLong();
        boolean compacted = body.getByte() != 0;
        return new Settings(
                (presentMask & SETS_EVENTS_MAX) == 0 ? null : eventsMax,
                (presentMask & SETS_BYTES_MAX) == 0 ? null : bytesMax,
                (presentMask & SETS_AGE_MAX) == 0 ? null : ageMillisMax,
                (presentMask & SETS_COMPACTED) == 0 ? null : compacted,
                (presentMask & SETS_MEMORY_BYTES) == 0 ? null : body.getLong());
    }

    private static Trim readTrim(OperationBodyReader body) {
        Trim.By by = Trim.By.of(body.getByte());
        // Fields: approximate, the bound, its second half if it is an id, the maximum number of events to remove.
        return by == Trim.By.NOTHING
                ? Trim.NONE
                : new Trim(by, body.getByte() != 0, body.getLong(), body.getLong(), body.getLong());
    }

    private static List<NewEvent> readEvents(OperationBodyReader body) {
        List<NewEvent> events = new ArrayList<>();
        for (int remaining = body.getInt(); remaining > 0; remaining--) {
            EventId.Kind kind = EventId.Kind.of(body.getByte());
            long millis = kind == EventId.Kind.AUTOMATIC ? 0 : body.getLong();
            long number = kind == EventId.Kind.EXPLICIT ? body.getLong() : 0;
            int fieldCount = body.getInt();
            events.add(
                    new NewEvent(new EventId(kind, millis, number), readFields(body.nextBytesAddress(), fieldCount)));
        }
        return List.copyOf(events);
    }

    private static List<Field> readFields(long address, int count) {
        List<Field> fields = new ArrayList<>();
        long at = address;
        for (int i = 0; i < count; i++) {
            int code = RawMemory.getUnsignedByte(at++);
            Bytes name = Bytes.utf8(StreamEventFieldFormat.name(code));
            // Code 0 means that the name is not a well-known one and follows as text.
            if (code == 0) {
                name = readVarintPrefixedBytes(at);
                at += StreamEventFieldFormat.varintBytes(name.length()) + name.length();
            }
            Bytes value = readVarintPrefixedBytes(at);
            at += StreamEventFieldFormat.varintBytes(value.length()) + value.length();
            fields.add(new Field(name, value, code == StreamEventFieldFormat.DATA_TEXT));
        }
        return List.copyOf(fields);
    }

    private static Bytes readVarintPrefixedBytes(long address) {
        int length = StreamEventFieldFormat.getVarint(address);
        return Bytes.of(RawMemory.toArray(address + StreamEventFieldFormat.varintBytes(length), length));
    }

    private static List<EventId> readIds(OperationBodyReader body) {
        List<EventId> ids = new ArrayList<>();
        for (int remaining = body.getInt(); remaining > 0; remaining--) {
            ids.add(new EventId(EventId.Kind.EXPLICIT, body.getLong(), body.getLong()));
        }
        return List.copyOf(ids);
    }
}
