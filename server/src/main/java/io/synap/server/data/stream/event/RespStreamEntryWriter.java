package io.synap.server.data.stream.event;

import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.resp.RespText;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.lang.foreign.Arena;
import java.util.function.LongFunction;

/**
 * Encodes stream events as the RESP entries of XRANGE and XREAD. Events are read while their shard is locked, and only
 * large ones need allocations. Confined to one event loop.
 *
 * <p>An entry starts with a head, {@code *2 CRLF $<length> CRLF <millis>-<sequence> CRLF *<2 * fields> CRLF}. Each
 * field's name and value follow as bulk strings. For speed, the start of the head and the predefined field names are
 * encoded once and then copied.
 *
 * <p>The {@code long} values {@code event}, {@code target} and {@code position} are native addresses. A {@code put}
 * method that returns a value returns the address after its output.
 */
public final class RespStreamEntryWriter {
    /** The length of {@code <millis>-} from which every id has at least ten characters. */
    private static final int CACHED_ID_PREFIX_CHARS_MIN = 9;

    /**
     * Maximum size of an entry's head, which precedes its fields: the two-element array header, the id, and the header
     * of the field array.
     */
    private static final int HEAD_BYTES_MAX = 4 + StreamIdCodec.BULK_BYTES_MAX + 1 + RespText.LONG_DIGITS_MAX + 2;

    /**
     * Maximum encoding overhead of a field: two bulk strings, each with '$', five length digits and two CRLFs, plus 16
     * bytes for a predefined name.
     */
    private static final int FIELD_OVERHEAD_BYTES_MAX = 2 * (1 + 5 + 2 + 2) + 16;

    /** Maximum size of values that are copied while the shard is locked. */
    private static final int COPIED_BYTES_MAX = 16 * 1024;

    private static final int RETAINED_BYTES_MAX = 64 * 1024;

    /** The four bytes {@code *2 CRLF} as a little-endian int. */
    private static final int ARRAY_OF_TWO = '*' | '2' << 8 | '\r' << 16 | '\n' << 24;

    /** The offset of the id's text in an entry: after the array header and a bulk header with a two-digit length. */
    private static final int ID_OFFSET = 4 + 5;

    /** The size of the cached head, which reaches up to the id's dash. It is always copied in full. */
    private static final int CACHED_HEAD_BYTES = 32;

    /**
     * The size of a slot in the table at {@link #NAME_TABLE_ADDRESS}, which holds a predefined name as a bulk string.
     * It is always copied in full.
     */
    private static final int NAME_SLOT_BYTES = 24;

    private static final int[] NAME_LENGTHS = new int[StreamEventFieldFormat.codeCount()];

    /**
     * The address of a table of the predefined field names as bulk strings, indexed by field code. Code 0 is a custom
     * name.
     */
    private static final long NAME_TABLE_ADDRESS = Arena.global()
            .allocate((long) NAME_SLOT_BYTES * NAME_LENGTHS.length)
            .address();

    static {
        for (int code = 1; code < NAME_LENGTHS.length; code++) {
            long position = NAME_TABLE_ADDRESS + (long) NAME_SLOT_BYTES * code;
            NAME_LENGTHS[code] = (int) (putBulk(position, StreamEventFieldFormat.name(code)) - position);
        }
    }

    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final NativeBuffer scratch = new NativeBuffer(1024);

    /** The cached head for events of {@link #cachedIdMillis}, because consecutive events often share their millisecond. */
    private final NativeBuffer cachedHead = new NativeBuffer(CACHED_HEAD_BYTES);

    private long cachedIdMillis;
    /** The used length of the cached head; 0 if it cannot be used for {@link #cachedIdMillis}. */
    private int cachedHeadLength;

    /**
     * Writes one event whose shard is locked.
     *
     * @param retain retains the fields of a large event, see {@link StoredStreamEvent#isLarge}
     */
    void writeEvent(RespReplyEncoder reply, long event, LongFunction<LargeValueHandle> retain) {
        int fieldCount = StoredStreamEvent.fieldCount(event);
        int length = StoredStreamEvent.fieldsLength(event);
        cursor.of(event);
        if (StoredStreamEvent.isLarge(event)) {
            long position = reply.reserve(HEAD_BYTES_MAX);
            reply.advanceTo(putHead(
                    position, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event), fieldCount));
            while (cursor.next()) {
                writeLargeEventFieldName(reply);
                writeLargeEventFieldValue(reply, event, retain);
            }
        } else {
            writeContiguousEntry(
                    reply, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event), fieldCount, length);
        }
    }

    /** Writes one event of a batch. */
    public void writeEvent(RespReplyEncoder reply, StreamEventCopyBuffer batch, int index) {
        int length = batch.fieldsLength(index);
        cursor.of(batch.fields(index), length);
        writeContiguousEntry(reply, batch.millis(index), batch.sequence(index), batch.fieldCount(index), length);
    }

    /** Writes an event with contiguous fields; the cursor is before the first one. */
    private void writeContiguousEntry(
            RespReplyEncoder reply, long idMillis, long idSequence, int fieldCount, int length) {
        long encodedBytesMax = HEAD_BYTES_MAX + length + (long) FIELD_OVERHEAD_BYTES_MAX * fieldCount;
        // The entry may not fit one contiguous reply segment, so it is written field by field.
        if (encodedBytesMax > RespReplyEncoder.SEGMENT_BYTES) {
            reply.advanceTo(putHead(reply.reserve(HEAD_BYTES_MAX), idMillis, idSequence, fieldCount));
            while (cursor.next()) {
                reply.bulk(cursor.nameAddress(), cursor.nameLength());
                reply.bulk(cursor.valueAddress(), cursor.valueLength());
            }
            return;
        }
        long position = putHead(reply.reserve((int) encodedBytesMax), idMillis, idSequence, fieldCount);
        while (cursor.next()) {
            position = putName(position);
            position = putBulk(position, cursor.valueAddress(), cursor.valueLength());
        }
        reply.advanceTo(position);
    }

    /** Writes an id as a bulk string. */
    public static void writeId(RespReplyEncoder reply, long idMillis, long idSequence) {
        reply.advanceTo(StreamIdCodec.putBulk(reply.reserve(HEAD_BYTES_MAX), idMillis, idSequence));
    }

    /** Writes an event that the room has removed: its id, and null for the fields. */
    public static void writeDeletedEntry(RespReplyEncoder reply, long idMillis, long idSequence) {
        reply.array(2);
        writeId(reply, idMillis, idSequence);
        reply.nullArray();
    }

    private long putHead(long target, long idMillis, long idSequence, int fieldCount) {
        if (idMillis != cachedIdMillis) {
            cacheHead(idMillis);
        }
        long position;
        if (cachedHeadLength == 0) {
            RawMemory.putInt(target, ARRAY_OF_TWO);
            position = StreamIdCodec.putBulk(target + 4, idMillis, idSequence);
        } else {
            copyWords(target, cachedHead.address(), CACHED_HEAD_BYTES);
            long end = StreamIdCodec.putPart(target + cachedHeadLength, idSequence);
            // Fill in the id's length. Its two digits and CRLF directly precede the id.
            putTwoDigits(target + ID_OFFSET - 4, (int) (end - target) - ID_OFFSET);
            position = RespText.putCrLf(end);
        }
        RawMemory.putByte(position, (byte) '*');
        return RespText.putCrLf(RespText.putLong(position + 1, 2L * fieldCount));
    }

    /**
     * Caches the head for a millisecond. It is usable only if the ids have at least ten characters, so that their
     * length has two digits.
     */
    private void cacheHead(long idMillis) {
        long target = cachedHead.address();
        RawMemory.putInt(target, ARRAY_OF_TWO);
        RawMemory.putByte(target + 4, (byte) '$');
        RespText.putCrLf(target + ID_OFFSET - 2);
        long end = StreamIdCodec.putMillis(target + ID_OFFSET, idMillis);
        cachedIdMillis = idMillis;
        cachedHeadLength = end - target - ID_OFFSET < CACHED_ID_PREFIX_CHARS_MIN ? 0 : (int) (end - target);
    }

    private static void putTwoDigits(long target, int number) {
        RawMemory.putByte(target, (byte) ('0' + number / 10));
        RawMemory.putByte(target + 1, (byte) ('0' + number % 10));
    }

    /** Copies a multiple of eight bytes; for few bytes this is faster than {@link RawMemory#copy}. */
    private static void copyWords(long target, long source, int bytes) {
        for (int i = 0; i < bytes; i += Long.BYTES) {
            RawMemory.putLong(target + i, RawMemory.getLong(source + i));
        }
    }

    private long putName(long target) {
        int code = cursor.code();
        if (code == 0) {
            return putBulk(target, cursor.nameAddress(), cursor.nameLength());
        }
        copyWords(target, NAME_TABLE_ADDRESS + (long) NAME_SLOT_BYTES * code, NAME_SLOT_BYTES);
        return target + NAME_LENGTHS[code];
    }

    private static long putBulk(long target, String ascii) {
        RawMemory.putByte(target, (byte) '$');
        long position = RespText.putCrLf(RespText.putLong(target + 1, ascii.length()));
        return RespText.putCrLf(RespText.putAscii(position, ascii));
    }

    private static long putBulk(long target, long address, int length) {
        RawMemory.putByte(target, (byte) '$');
        long position = RespText.putCrLf(RespText.putLong(target + 1, length));
        RawMemory.copy(address, position, length);
        return RespText.putCrLf(position + length);
    }

    private void writeLargeEventFieldName(RespReplyEncoder reply) {
        int length = cursor.nameLength();
        long address = cursor.nameAddress();
        // The name is not contiguous in memory, so it is copied first.
        if (address == 0) {
            scratch.releaseIfLargerThan(RETAINED_BYTES_MAX);
            address = scratch.ensureCapacity(length, 0);
            cursor.copyName(address);
        }
        reply.bulk(address, length);
    }

    /** Writes one field value of a large event, either by reference or copied in chunks. */
    private void writeLargeEventFieldValue(RespReplyEncoder reply, long event, LongFunction<LargeValueHandle> retain) {
        int length = cursor.valueLength();
        // An event loaded from a history file is copied, so that it counts toward the reply limits.
        if (length > COPIED_BYTES_MAX && !StoredStreamEvent.isLoaded(event)) {
            reply.largeValue(retain.apply(event), cursor.valuePosition(), length);
            return;
        }
        long bulkHeader = reply.reserve(HEAD_BYTES_MAX);
        RawMemory.putByte(bulkHeader, (byte) '$');
        reply.advanceTo(RespText.putCrLf(RespText.putLong(bulkHeader + 1, length)));
        for (int from = 0; from < length; from += COPIED_BYTES_MAX) {
            int chunkLength = Math.min(COPIED_BYTES_MAX, length - from);
            long target = reply.reserve(chunkLength);
            cursor.copyValue(from, chunkLength, target);
            reply.advanceTo(target + chunkLength);
        }
        reply.advanceTo(RespText.putCrLf(reply.reserve(2)));
    }
}
