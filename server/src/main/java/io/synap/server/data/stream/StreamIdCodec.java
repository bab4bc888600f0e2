package io.synap.server.data.stream;

import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.resp.RespText;

/**
 * Parses and formats event ids as Redis does: {@code milliseconds-sequence}, both unsigned 64-bit numbers. Confined to its
 * owner, which reuses it.
 */
public final class StreamIdCodec {
    /** Maximum length of an id: two numbers of 20 digits and the dash. */
    public static final int CHARS_MAX = 41;

    /** Maximum length of an id as a RESP bulk string: a five-byte header, the text and CRLF. */
    public static final int BULK_BYTES_MAX = 5 + CHARS_MAX + 2;

    /** Maximum length of text that is parsed as an id; numbers may have leading zeros. */
    private static final int TEXT_BYTES_MAX = 127;

    private long millis;
    private long sequence;
    private boolean partial;

    public long millis() {
        return millis;
    }

    public long sequence() {
        return sequence;
    }

    /** PARTIAL if the text was {@code milliseconds-*}, which leaves the sequence to the room, else EXPLICIT. */
    public EventId.Kind kind() {
        return partial ? EventId.Kind.PARTIAL : EventId.Kind.EXPLICIT;
    }

    public StreamIdCodec set(long newMillis, long newSequence) {
        millis = newMillis;
        sequence = newSequence;
        partial = false;
        return this;
    }

    public boolean isZero() {
        return millis == 0 && sequence == 0;
    }

    /** Parses a bound of an interval: an id, {@code -} for the lowest one or {@code +} for the highest one. */
    public boolean readBound(NativeRange text, long defaultSequence) {
        int first = text.length() == 1 ? RawMemory.getByte(text.address()) : 0;
        if (first == '-' || first == '+') {
            // -1 is the greatest unsigned value.
            long extreme = first == '-' ? 0 : -1;
            set(extreme, extreme);
            return true;
        }
        return read(text, defaultSequence);
    }

    /**
     * Parses an id; returns false when the text is not an id.
     *
     * @param defaultSequence the sequence if the text has only milliseconds
     */
    public boolean read(NativeRange text, long defaultSequence) {
        return read(text.address(), text.length(), defaultSequence);
    }

    /** Like {@link #read(NativeRange, long)}, for a native address and a length. */
    public boolean read(long address, int length, long defaultSequence) {
        return read(address, length, defaultSequence, /* mayBePartial= */ false);
    }

    /** Parses the id of an event to append, which may be partial. */
    public boolean readNew(NativeRange text) {
        return read(text.address(), text.length(), 0, /* mayBePartial= */ true);
    }

    private boolean read(long address, int length, long defaultSequence, boolean mayBePartial) {
        partial = false;
        if (length > TEXT_BYTES_MAX) {
            return false;
        }
        int dash = 0;
        while (dash < length && RawMemory.getByte(address + dash) != '-') {
            dash++;
        }
        if (!isNumber(address, dash)) {
            return false;
        }
        millis = parseUnsigned(address, dash);
        if (dash == length) {
            sequence = defaultSequence;
            return true;
        }
        long rest = address + dash + 1;
        int restLength = length - dash - 1;
        if (mayBePartial && restLength == 1 && RawMemory.getByte(rest) == '*') {
            sequence = 0;
            partial = true;
            return true;
        }
        if (!isNumber(rest, restLength)) {
            return false;
        }
        sequence = parseUnsigned(rest, restLength);
        return true;
    }

    /** Whether the text is an unsigned 64-bit decimal number, with or without leading zeros. */
    private static boolean isNumber(long address, int length) {
        if (length == 0) {
            return false;
        }
        long value = 0;
        for (int i = 0; i < length; i++) {
            int digit = RawMemory.getByte(address + i) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            // Overflow check: -1 - digit is the unsigned maximum minus the digit. The first 18 digits cannot overflow.
            if (i >= 18 && Long.compareUnsigned(value, Long.divideUnsigned(-1 - digit, 10)) > 0) {
                return false;
            }
            value = value * 10 + digit;
        }
        return true;
    }

    private static long parseUnsigned(long address, int length) {
        long value = 0;
        for (int i = 0; i < length; i++) {
            value = value * 10 + (RawMemory.getByte(address + i) - '0');
        }
        return value;
    }

    /** Changes this to the next id; returns false, without a change, for the highest id. */
    public boolean increment() {
        if (millis == -1 && sequence == -1) {
            return false;
        }
        sequence++;
        if (sequence == 0) {
            millis++;
        }
        return true;
    }

    /** Changes this to the previous id; returns false, without a change, for the lowest id. */
    public boolean decrement() {
        if (isZero()) {
            return false;
        }
        if (sequence == 0) {
            millis--;
        }
        sequence--;
        return true;
    }

    /** Writes an id and returns the address after it. */
    public static long put(long target, long millis, long sequence) {
        return putPart(putMillis(target, millis), sequence);
    }

    /** Writes an id as a RESP bulk string and returns the address after it. */
    public static long putBulk(long target, long millis, long sequence) {
        // Assume a five-byte header: '$', two length digits and CRLF. An id shorter than ten characters is rare, and is
        // rewritten one byte earlier.
        long text = target + 5;
        long end = put(text, millis, sequence);
        int length = (int) (end - text);
        if (length < 10) {
            end = put(text - 1, millis, sequence);
        }
        RawMemory.putByte(target, (byte) '$');
        RespText.putCrLf(RespText.putLong(target + 1, length));
        return RespText.putCrLf(end);
    }

    /** Writes an id's milliseconds and the dash, and returns the address after them. */
    public static long putMillis(long target, long millis) {
        long position = putPart(target, millis);
        RawMemory.putByte(position, (byte) '-');
        return position + 1;
    }

    /** Writes one of an id's numbers and returns the address after it. */
    public static long putPart(long target, long number) {
        if (number >= 0) {
            return RespText.putLong(target, number);
        }
        // The number is 2^63 or more. Without its last digit it fits a signed long.
        long tens = Long.divideUnsigned(number, 10);
        long position = RespText.putLong(target, tens);
        RawMemory.putByte(position, (byte) ('0' + (number - tens * 10)));
        return position + 1;
    }

    public static String text(long millis, long sequence) {
        return Long.toUnsignedString(millis) + '-' + Long.toUnsignedString(sequence);
    }

    @Override
    public String toString() {
        return text(millis, sequence);
    }
}
