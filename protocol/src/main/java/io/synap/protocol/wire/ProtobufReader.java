package io.synap.protocol.wire;

import io.synap.protocol.text.StrictUtf8;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;

/**
 * Reads protobuf's wire format from an array. Nested messages limit how far it reads. Confined to its owner. Invalid
 * input fails as its {@link Policy} says.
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
    private int at;
    private int end;

    public ProtobufReader(byte[] content, int from, int to, Policy policy) {
        this.policy = policy;
        bytes = content;
        at = from;
        end = to;
    }

    public boolean hasMore() {
        return at < end;
    }

    /** The array that {@link #position} refers to. */
    public byte[] array() {
        return bytes;
    }

    public int position() {
        return at;
    }

    /** Limits reading to the next {@code length} bytes. Returns the argument for {@link #leave}. */
    public int enter(int length) {
        int outer = end;
        end = at + length;
        return outer;
    }

    /** Continues after the entered message, even if it was not read completely. */
    public void leave(int outer) {
        at = end;
        end = outer;
    }

    /** Another reader for the rest. */
    public ProtobufReader copy() {
        return new ProtobufReader(bytes, at, end, policy);
    }

    /** A reader for the next field, which this reader skips. */
    public ProtobufReader message() {
        int length = length();
        at += length;
        return new ProtobufReader(bytes, at - length, at, policy);
    }

    /** Skips to the content of the next field with this tag; false if there is none. */
    public boolean find(int wanted) {
        while (hasMore()) {
            int tag = tag();
            if (tag == wanted) {
                return true;
            }
            skip(tag);
        }
        return false;
    }

    public int tag() {
        long tag = varint();
        if (tag <= 7 || tag > 0xffff_ffffL) {
            throw malformed("a field has no number");
        }
        return (int) tag;
    }

    public long varint() {
        if (at < end && bytes[at] >= 0) {
            return bytes[at++];
        }
        long value = 0;
        for (int i = 0; i < VARINT_BYTES_MAX; i++) {
            if (at >= end) {
                throw malformed("it ends within a number");
            }
            byte each = bytes[at++];
            value |= (long) (each & 0x7f) << (7 * i);
            if (each >= 0) {
                return value;
            }
        }
        throw malformed("a number has more than 10 bytes");
    }

    public long signed() {
        long value = varint();
        return (value >>> 1) ^ -(value & 1);
    }

    public double fraction() {
        need(8);
        long bits = (long) LONG.get(bytes, at);
        at += 8;
        return Double.longBitsToDouble(bits);
    }

    /** The length of the next field. All its bytes are available. */
    public int length() {
        long length = varint();
        if (length < 0 || length > end - at) {
            throw malformed("a length exceeds its message");
        }
        return (int) length;
    }

    public byte[] octets() {
        int length = length();
        byte[] content = Arrays.copyOfRange(bytes, at, at + length);
        at += length;
        return content;
    }

    public String text() {
        int length = length();
        String text = decode(length);
        at += length;
        return text;
    }

    /** A text that many requests have, such as a name. */
    public String name() {
        int length = length();
        String cached = WireNameCache.find(bytes, at, length);
        String text = cached == null ? decode(length) : cached;
        at += length;
        return text;
    }

    private String decode(int length) {
        try {
            return policy.strictUtf8()
                    ? StrictUtf8.decode(bytes, at, length)
                    : new String(bytes, at, length, StandardCharsets.UTF_8);
        } catch (CharacterCodingException wrong) {
            throw malformed("a text is not UTF-8");
        }
    }

    /** Skips an unknown field. */
    public void skip(int tag) {
        switch (tag & 7) {
            case ProtobufTags.VARINT -> varint();
            case ProtobufTags.FIXED_64 -> advance(8);
            case ProtobufTags.BYTES -> advance(length());
            case ProtobufTags.FIXED_32 -> advance(4);
            default -> throw malformed("a field has a wire type that is not used here");
        }
    }

    public void advance(int length) {
        need(length);
        at += length;
    }

    private void need(int length) {
        if (end - at < length) {
            throw malformed("it ends within a field");
        }
    }

    private RuntimeException malformed(String detail) {
        return policy.failure().apply(detail);
    }
}
