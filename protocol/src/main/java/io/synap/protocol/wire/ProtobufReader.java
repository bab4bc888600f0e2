package io.synap.protocol.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;

/**
 * Reads the protobuf wire format from an array. The {@link Policy} determines the exception for invalid input. Confined
 * to its owner.
 */
public final class ProtobufReader {
    /**
     * The treatment of invalid input.
     *
     * @param strictUtf8 whether invalid UTF-8 fails, instead of being replaced
     * @param failure creates the exception for a description of the defect
     */
    public record Policy(boolean strictUtf8, Function<String, RuntimeException> failure) {}

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int VARINT_BYTES_MAX = 10;

    private final byte[] bytes;
    private final Policy policy;
    private int position;
    private int limit;

    public ProtobufReader(byte[] content, int from, int to, Policy policy) {
        this.policy = policy;
        bytes = content;
        position = from;
        limit = to;
    }

    public boolean hasMore() {
        return position < limit;
    }

    /** The array that {@link #position} refers to. */
    public byte[] array() {
        return bytes;
    }

    public int position() {
        return position;
    }

    /** Limits reading to the next {@code length} bytes. Returns the argument for {@link #leaveMessage}. */
    public int enterMessage(int length) {
        int outerLimit = limit;
        limit = position + length;
        return outerLimit;
    }

    /** Continues after the entered message, even if it was not read completely. */
    public void leaveMessage(int outerLimit) {
        position = limit;
        limit = outerLimit;
    }

    /** Returns an independent reader for the remaining bytes. */
    public ProtobufReader copy() {
        return new ProtobufReader(bytes, position, limit, policy);
    }

    /** Returns a reader for the next length-delimited field, and skips that field in this reader. */
    public ProtobufReader readMessage() {
        int length = readLength();
        position += length;
        return new ProtobufReader(bytes, position - length, position, policy);
    }

    /** Skips to the content of the next field with this tag; false if there is none. */
    public boolean skipToField(int targetTag) {
        while (hasMore()) {
            int tag = readTag();
            if (tag == targetTag) {
                return true;
            }
            skipField(tag);
        }
        return false;
    }

    public int readTag() {
        long tag = readVarint();
        // The low three bits are the wire type, so a tag up to 7 has the invalid field number 0.
        if (tag <= 7 || tag > 0xffff_ffffL) {
            throw malformed("a field has no number");
        }
        return (int) tag;
    }

    public long readVarint() {
        if (position < limit && bytes[position] >= 0) {
            return bytes[position++];
        }
        long value = 0;
        for (int i = 0; i < VARINT_BYTES_MAX; i++) {
            if (position >= limit) {
                throw malformed("it ends within a number");
            }
            byte octet = bytes[position++];
            value |= (long) (octet & 0x7f) << (7 * i);
            if (octet >= 0) {
                return value;
            }
        }
        throw malformed("a number has more than 10 bytes");
    }

    public long readZigZag() {
        long value = readVarint();
        return (value >>> 1) ^ -(value & 1);
    }

    public double readDouble() {
        requireRemaining(8);
        long bits = (long) LONG.get(bytes, position);
        position += 8;
        return Double.longBitsToDouble(bits);
    }

    /** Reads a length prefix, and checks that this many bytes remain. */
    public int readLength() {
        long length = readVarint();
        if (length < 0 || length > limit - position) {
            throw malformed("a length exceeds its message");
        }
        return (int) length;
    }

    public byte[] readBytes() {
        int length = readLength();
        byte[] content = Arrays.copyOfRange(bytes, position, position + length);
        position += length;
        return content;
    }

    public String readString() {
        int length = readLength();
        String text = decodeUtf8(length);
        position += length;
        return text;
    }

    /** Reads a frequently repeated string, such as a command or field name, through {@link WireNameCache}. */
    public String readCachedString() {
        int length = readLength();
        String cached = WireNameCache.find(bytes, position, length);
        String text = cached == null ? decodeUtf8(length) : cached;
        position += length;
        return text;
    }

    private String decodeUtf8(int length) {
        try {
            return policy.strictUtf8()
                    ? StrictUtf8.decode(bytes, position, length)
                    : new String(bytes, position, length, StandardCharsets.UTF_8);
        } catch (CharacterCodingException e) {
            throw malformed("a text is not UTF-8");
        }
    }

    /** Skips an unknown field. */
    public void skipField(int tag) {
        switch (tag & 7) {
            case ProtobufTags.VARINT -> readVarint();
            case ProtobufTags.FIXED_64 -> skipBytes(8);
            case ProtobufTags.BYTES -> skipBytes(readLength());
            case ProtobufTags.FIXED_32 -> skipBytes(4);
            default -> throw malformed("a field has a wire type that is not used here");
        }
    }

    public void skipBytes(int length) {
        requireRemaining(length);
        position += length;
    }

    private void requireRemaining(int length) {
        if (limit - position < length) {
            throw malformed("it ends within a field");
        }
    }

    private RuntimeException malformed(String detail) {
        return policy.failure().apply(detail);
    }
}
