package io.synap.server.data.stream.event;

import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.resp.RespText;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.lang.foreign.Arena;
import java.util.function.LongFunction;

/**
 * Writes events into replies as Redis does: an id, and an array of names and values. Confined to one event loop. Events are
 * read while their shard is locked. Only large events need allocations.
 */
public final class RespStreamEntryWriter {
    /** Maximum size of an event before its fields: the array of two, the id, and the length of the array of fields. */
    private static final int HEAD_BYTES_MAX = 4 + StreamIdCodec.BULK_BYTES_MAX + 1 + RespText.LONG_DIGITS_MAX + 2;

    /** Maximum size that the reply adds to a field: the syntax of two bulk strings, and a predefined name. */
    private static final int FIELD_BYTES_MAX = 2 * (1 + 5 + 2 + 2) + 16;

    /** Maximum size of values that are copied while the shard is locked. */
    private static final int COPIED_BYTES_MAX = 16 * 1024;

    private static final int KEPT_BYTES_MAX = 64 * 1024;
    private static final int ARRAY_OF_TWO = '*' | '2' << 8 | '\r' << 16 | '\n' << 24;

    /** Position of an id's text: after the array of two and a length of two digits. */
    private static final int ID_AT = 4 + 5;

    /** The size that is reserved for a head up to the dash, and always copied whole. */
    private static final int HEAD_BYTES = 32;

    /** The same for a predefined name as a bulk string. */
    private static final int NAME_BYTES = 24;

    private static final int[] NAME_LENGTHS = new int[StreamEventFieldFormat.codes()];
    private static final long NAMES =
            Arena.global().allocate((long) NAME_BYTES * NAME_LENGTHS.length).address();

    static {
        for (int code = 1; code < NAME_LENGTHS.length; code++) {
            long at = NAMES + (long) NAME_BYTES * code;
            NAME_LENGTHS[code] = (int) (putBulk(at, StreamEventFieldFormat.name(code)) - at);
        }
    }

    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final NativeBuffer scratch = new NativeBuffer(1024);

    /** The first bytes of events of one millisecond; consecutive events often share them. */
    private final NativeBuffer head = new NativeBuffer(HEAD_BYTES);

    private long headMillis;
    /** 0 when the head cannot be used for that millisecond. */
    private int headLength;

    /**
     * Writes one event whose shard is locked.
     *
     * @param retain retains the fields of a large event, see {@link StoredStreamEvent#isLarge}
     */
    void event(RespReplyEncoder reply, long event, LongFunction<LargeValueHandle> retain) {
        int fields = StoredStreamEvent.fieldCount(event);
        int length = StoredStreamEvent.fieldsLength(event);
        cursor.of(event);
        if (StoredStreamEvent.isLarge(event)) {
            long at = reply.reserve(HEAD_BYTES_MAX);
            reply.wrote(putHead(at, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event), fields));
            while (cursor.next()) {
                name(reply);
                value(reply, event, retain);
            }
        } else {
            write(reply, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event), fields, length);
        }
    }

    /** Writes one event of a batch. */
    public void event(RespReplyEncoder reply, StreamEventCopyBuffer batch, int index) {
        int length = batch.fieldsLength(index);
        cursor.of(batch.fields(index), length);
        write(reply, batch.millis(index), batch.sequence(index), batch.fieldCount(index), length);
    }

    /** Writes an event with contiguous fields; the cursor is before the first one. */
    private void write(RespReplyEncoder reply, long millis, long sequence, int fields, int length) {
        long bound = HEAD_BYTES_MAX + length + (long) FIELD_BYTES_MAX * fields;
        if (bound > RespReplyEncoder.SEGMENT_BYTES) {
            reply.wrote(putHead(reply.reserve(HEAD_BYTES_MAX), millis, sequence, fields));
            while (cursor.next()) {
                reply.bulk(cursor.nameAddress(), cursor.nameLength());
                reply.bulk(cursor.valueAddress(), cursor.valueLength());
            }
            return;
        }
        long at = putHead(reply.reserve((int) bound), millis, sequence, fields);
        while (cursor.next()) {
            at = putName(at);
            at = putBulk(at, cursor.valueAddress(), cursor.valueLength());
        }
        reply.wrote(at);
    }

    /** Writes an id as a bulk string. */
    public static void id(RespReplyEncoder reply, long millis, long number) {
        reply.wrote(StreamIdCodec.putBulk(reply.reserve(HEAD_BYTES_MAX), millis, number));
    }

    /** Writes an event that the room has removed: its id, and null for the fields. */
    public static void removed(RespReplyEncoder reply, long millis, long number) {
        reply.array(2);
        id(reply, millis, number);
        reply.nullArray();
    }

    private long putHead(long target, long millis, long sequence, int fields) {
        if (millis != headMillis) {
            makeHead(millis);
        }
        long at;
        if (headLength == 0) {
            RawMemory.putInt(target, ARRAY_OF_TWO);
            at = StreamIdCodec.putBulk(target + 4, millis, sequence);
        } else {
            putLongs(target, head.address(), HEAD_BYTES);
            long end = StreamIdCodec.putPart(target + headLength, sequence);
            putTwoDigits(target + ID_AT - 4, (int) (end - target) - ID_AT);
            at = RespText.putCrLf(end);
        }
        RawMemory.putByte(at, (byte) '*');
        return RespText.putCrLf(RespText.putLong(at + 1, 2L * fields));
    }

    /** Writes the head for a millisecond, if its ids have at least ten characters. */
    private void makeHead(long millis) {
        long target = head.address();
        RawMemory.putInt(target, ARRAY_OF_TWO);
        RawMemory.putByte(target + 4, (byte) '$');
        RespText.putCrLf(target + ID_AT - 2);
        long end = StreamIdCodec.putMillis(target + ID_AT, millis);
        headMillis = millis;
        headLength = end - target - ID_AT < 9 ? 0 : (int) (end - target);
    }

    private static void putTwoDigits(long target, int number) {
        RawMemory.putByte(target, (byte) ('0' + number / 10));
        RawMemory.putByte(target + 1, (byte) ('0' + number % 10));
    }

    /** Copies a multiple of eight bytes; for few bytes this is faster than {@link RawMemory#copy}. */
    private static void putLongs(long target, long source, int bytes) {
        for (int i = 0; i < bytes; i += Long.BYTES) {
            RawMemory.putLong(target + i, RawMemory.getLong(source + i));
        }
    }

    private long putName(long target) {
        int code = cursor.code();
        if (code == 0) {
            return putBulk(target, cursor.nameAddress(), cursor.nameLength());
        }
        putLongs(target, NAMES + (long) NAME_BYTES * code, NAME_BYTES);
        return target + NAME_LENGTHS[code];
    }

    private static long putBulk(long target, String ascii) {
        RawMemory.putByte(target, (byte) '$');
        long at = RespText.putCrLf(RespText.putLong(target + 1, ascii.length()));
        return RespText.putCrLf(RespText.putAscii(at, ascii));
    }

    private static long putBulk(long target, long address, int length) {
        RawMemory.putByte(target, (byte) '$');
        long at = RespText.putCrLf(RespText.putLong(target + 1, length));
        RawMemory.copy(address, at, length);
        return RespText.putCrLf(at + length);
    }

    private void name(RespReplyEncoder reply) {
        int length = cursor.nameLength();
        long address = cursor.nameAddress();
        if (address == 0) {
            scratch.shrinkTo(KEPT_BYTES_MAX);
            address = scratch.ensure(length, 0);
            cursor.copyName(address);
        }
        reply.bulk(address, length);
    }

    private void value(RespReplyEncoder reply, long event, LongFunction<LargeValueHandle> retain) {
        int length = cursor.valueLength();
        // A loaded event is copied, so that the limits of replies count it.
        if (length > COPIED_BYTES_MAX && !StoredStreamEvent.isLoaded(event)) {
            reply.large(retain.apply(event), cursor.valuePosition(), length);
            return;
        }
        long head = reply.reserve(HEAD_BYTES_MAX);
        RawMemory.putByte(head, (byte) '$');
        reply.wrote(RespText.putCrLf(RespText.putLong(head + 1, length)));
        for (int from = 0; from < length; from += COPIED_BYTES_MAX) {
            int part = Math.min(COPIED_BYTES_MAX, length - from);
            long target = reply.reserve(part);
            cursor.copyValue(from, part, target);
            reply.wrote(target + part);
        }
        reply.wrote(RespText.putCrLf(reply.reserve(2)));
    }
}
