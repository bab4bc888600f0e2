package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/**
 * The fields of an event, in the format that operations and chunks of events use. Stateless; thread-safe.
 *
 * <pre>
 * u8      code of a well-known name, or 0 followed by
 * varint  length of the name, the name
 * varint  length of the value, the value
 * </pre>
 *
 * <p>A varint has seven bits per byte, the lowest first; the top bit is set on all bytes but the last. A well-known
 * name is always written as its code, so equal fields have equal bytes.
 */
public final class StreamEventFieldFormat {
    public static final int EVENT = 1;
    public static final int DATA = 2;
    public static final int KEY = 3;
    public static final int CORRELATION_ID = 4;
    public static final int CAUSATION_ID = 5;
    public static final int REQUEST_ID = 6;
    public static final int USER_ID = 7;
    public static final int SOURCE = 8;
    public static final int VERSION = 9;
    public static final int HEADERS = 10;
    public static final int AGGREGATE_ID = 11;
    public static final int AGGREGATE_TYPE = 12;
    /** Like {@link #DATA}, but the value was sent as a string: this distinguishes "42" from 42. */
    public static final int DATA_TEXT = 13;

    /** The maximum size of the code and the two lengths. */
    public static final int FIELD_OVERHEAD_BYTES_MAX = 11;

    private static final int VARINT_BYTES_MAX = 5;
    private static final String[] NAMES = {
        "",
        "event",
        "data",
        "key",
        "correlation_id",
        "causation_id",
        "request_id",
        "user_id",
        "source",
        "version",
        "headers",
        "aggregate_id",
        "aggregate_type",
        "data"
    };
    private static final byte[][] NAME_BYTES = new byte[NAMES.length][];
    private static final long[] NAME_ADDRESSES = new long[NAMES.length];

    static {
        for (int code = 0; code < NAMES.length; code++) {
            byte[] name = NAMES[code].getBytes(StandardCharsets.US_ASCII);
            NAME_BYTES[code] = name;
            NAME_ADDRESSES[code] =
                    Arena.global().allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, NAME_ADDRESSES[code], name.length);
        }
    }

    private StreamEventFieldFormat() {}

    /** The code of a name, the lowest one if there are several; 0 if it is not a well-known name. */
    public static int codeOf(long name, int length) {
        for (int code = 1; code < NAME_BYTES.length; code++) {
            if (RawMemory.contentEquals(name, length, NAME_BYTES[code])) {
                return code;
            }
        }
        return 0;
    }

    /** The name of a code. */
    public static String name(int code) {
        return NAMES[code];
    }

    /** The address of the name of a code; valid for the life of the process. */
    public static long nameAddress(int code) {
        return NAME_ADDRESSES[code];
    }

    public static int nameLength(int code) {
        return NAME_BYTES[code].length;
    }

    /** The number of codes, which start at 0. */
    public static int codeCount() {
        return NAMES.length;
    }

    /** The number of bytes that a varint takes. */
    public static int varintBytes(int number) {
        int bytes = 1;
        for (int rest = number >>> 7; rest != 0; rest >>>= 7) {
            bytes++;
        }
        return bytes;
    }

    /** Writes a varint; returns the address after it. */
    public static long putVarint(long target, int number) {
        long at = target;
        int rest = number;
        for (; (rest & ~0x7f) != 0; rest >>>= 7) {
            RawMemory.putByte(at++, (byte) (rest | 0x80));
        }
        RawMemory.putByte(at, (byte) rest);
        return at + 1;
    }

    /** Reads a varint; its length is {@link #varintBytes}. */
    public static int getVarint(long address) {
        int first = RawMemory.getByte(address);
        if (first >= 0) {
            return first;
        }
        int number = first & 0x7f;
        for (int i = 1; i < VARINT_BYTES_MAX; i++) {
            int next = RawMemory.getByte(address + i);
            number |= (next & 0x7f) << (7 * i);
            if (next >= 0) {
                return number;
            }
        }
        throw new IllegalStateException("the length of an event's field is not a valid varint");
    }

    /** Writes a field up to its value; returns the address for the value. */
    public static long putFieldHeader(long target, int code, long name, int nameLength, int valueLength) {
        RawMemory.putByte(target, (byte) code);
        long at = target + 1;
        if (code == 0) {
            at = putVarint(at, nameLength);
            RawMemory.copy(name, at, nameLength);
            at += nameLength;
        }
        return putVarint(at, valueLength);
    }
}
