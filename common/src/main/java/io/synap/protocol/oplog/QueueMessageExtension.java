package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;

/**
 * The fields of a published message that need feature level 10. Empty bytes mean that a field is absent. The constructor
 * throws an IllegalArgumentException if a field is too long, or lacks the field that it depends on.
 *
 * <p>The encoded form precedes the payload. It starts with an i32 of flags, which is negative, unlike the payload's
 * length. The fields of the set flags follow in the order of their bits.
 *
 * @param key the message key, by which the queue finds the message, its dead letter or its outcome
 * @param trusted whether the server itself has published the message; needs a key
 * @param origin opaque bytes of the server; needs a key
 * @param replace whether the message replaces the waiting message of its key
 * @param delayMillisMax limits the total delay since the first of the replaced messages; 0 for no limit
 */
public record QueueMessageExtension(
        Bytes key, Bytes fairnessKey, boolean trusted, Bytes origin, boolean replace, long delayMillisMax) {
    /** The longest message key or fairness key. */
    public static final int KEY_BYTES_MAX = 256;

    public static final int ORIGIN_BYTES_MAX = 4096;
    public static final int ANNOTATION_BYTES_MAX = 8192;

    /** The message key, with a u16 length. */
    public static final int HAS_KEY = 1;
    /** The fairness key, with a u16 length. */
    public static final int HAS_FAIRNESS_KEY = 1 << 1;
    /** The origin, with a u16 length. */
    public static final int HAS_ORIGIN = 1 << 2;
    /** The i64 limit of the total delay. */
    public static final int HAS_DELAY_MAX = 1 << 3;

    public static final int TRUSTED = 1 << 4;
    public static final int REPLACES = 1 << 5;

    public static final QueueMessageExtension NONE = new QueueMessageExtension(
            Bytes.EMPTY, Bytes.EMPTY, /* trusted= */ false, Bytes.EMPTY, /* replace= */ false, /* delayMillisMax= */ 0);

    private static final int PRESENT = 1 << 31;
    private static final int FIXED_BYTES_MAX = 18;

    public QueueMessageExtension {
        checkLength(key, KEY_BYTES_MAX);
        checkLength(fairnessKey, KEY_BYTES_MAX);
        checkLength(origin, ORIGIN_BYTES_MAX);
        if (key.length() == 0 && (trusted || replace || origin.length() > 0)) {
            throw new IllegalArgumentException("a field needs a message key");
        }
        if (delayMillisMax < 0 || (delayMillisMax > 0 && !replace)) {
            throw new IllegalArgumentException("a limit of the delay must be positive, and needs a replacement");
        }
    }

    /** Checks the fields that an operation gives to a keyed message or an outcome. */
    static void checkKeyed(Bytes key, Bytes origin, Bytes annotation) {
        if (key.length() == 0) {
            throw new IllegalArgumentException("a message key is empty");
        }
        checkLength(key, KEY_BYTES_MAX);
        checkLength(origin, ORIGIN_BYTES_MAX);
        checkLength(annotation, ANNOTATION_BYTES_MAX);
    }

    static void checkLength(Bytes field, int bytesMax) {
        if (field.length() > bytesMax) {
            throw new IllegalArgumentException("a field of a message is longer than " + bytesMax + " bytes");
        }
    }

    /**
     * Writes the fields before the payload of a message, and marks the operation as {@link OperationFlags#EXTENDED}. It
     * does nothing if no field is set.
     */
    public void writeTo(OperationWriter writer) {
        int flags = (key.length() > 0 ? HAS_KEY : 0)
                | (fairnessKey.length() > 0 ? HAS_FAIRNESS_KEY : 0)
                | (origin.length() > 0 ? HAS_ORIGIN : 0)
                | (delayMillisMax > 0 ? HAS_DELAY_MAX : 0)
                | (trusted ? TRUSTED : 0)
                | (replace ? REPLACES : 0);
        if (flags == 0) {
            return;
        }
        writer.addFlag(OperationFlags.EXTENDED).putInt(flags | PRESENT);
        putUnlessEmpty(writer, key);
        putUnlessEmpty(writer, fairnessKey);
        putUnlessEmpty(writer, origin);
        if (delayMillisMax > 0) {
            writer.putLong(delayMillisMax);
        }
    }

    private static void putUnlessEmpty(OperationWriter writer, Bytes field) {
        if (field.length() > 0) {
            writer.putShortBytes(field);
        }
    }

    int encodedLengthMax() {
        return FIXED_BYTES_MAX + key.length() + fairnessKey.length() + origin.length();
    }

    /** Reads the flags. If the payload is next instead, it reads nothing and returns 0. */
    public static int readFlags(OperationBodyReader body) {
        return body.peekInt() < 0 ? body.getInt() : 0;
    }

    static QueueMessageExtension read(OperationBodyReader body) {
        int flags = readFlags(body);
        Bytes key = (flags & HAS_KEY) != 0 ? body.getShortBytes() : Bytes.EMPTY;
        Bytes fairnessKey = (flags & HAS_FAIRNESS_KEY) != 0 ? body.getShortBytes() : Bytes.EMPTY;
        Bytes origin = (flags & HAS_ORIGIN) != 0 ? body.getShortBytes() : Bytes.EMPTY;
        long delayMillisMax = (flags & HAS_DELAY_MAX) != 0 ? body.getLong() : 0;
        return new QueueMessageExtension(
                key, fairnessKey, (flags & TRUSTED) != 0, origin, (flags & REPLACES) != 0, delayMillisMax);
    }

    /** Returns the address of the payload's length, given the address at which the extension would start. */
    static long skip(long address) {
        int flags = RawMemory.getInt(address);
        if (flags >= 0) {
            return address;
        }
        long at = address + Integer.BYTES;
        for (int i = Integer.bitCount(flags & (HAS_KEY | HAS_FAIRNESS_KEY | HAS_ORIGIN)); i > 0; i--) {
            at += 2L + RawMemory.getUnsignedShort(at);
        }
        return at + ((flags & HAS_DELAY_MAX) != 0 ? Long.BYTES : 0);
    }
}
