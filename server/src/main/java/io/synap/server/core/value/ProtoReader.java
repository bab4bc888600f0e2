package io.synap.server.core.value;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;

/**
 * Reads protobuf's wire format from an array. Nested messages limit how far it reads. Confined to its owner. Invalid
 * input always fails with MALFORMED.
 */
final class ProtoReader {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int VARINT_BYTES_MAX = 10;

    private final byte[] bytes;
    private int at;
    private int end;

    ProtoReader(byte[] content, int from, int to) {
        bytes = content;
        at = from;
        end = to;
    }

    boolean hasMore() {
        return at < end;
    }

    int position() {
        return at;
    }

    /** Limits reading to the next {@code length} bytes. Returns the argument for {@link #leave}. */
    int enter(int length) {
        int outer = end;
        end = at + length;
        return outer;
    }

    /** Continues after the entered message, even if it was not read completely. */
    void leave(int outer) {
        at = end;
        end = outer;
    }

    int tag() {
        long tag = varint();
        if (tag <= 7 || tag > 0xffff_ffffL) {
            throw malformed("a field has no number");
        }
        return (int) tag;
    }

    long varint() {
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

    long signed() {
        long value = varint();
        return (value >>> 1) ^ -(value & 1);
    }

    double fraction() {
        need(8);
        long bits = (long) LONG.get(bytes, at);
        at += 8;
        return Double.longBitsToDouble(bits);
    }

    /** The length of the next field. All its bytes are available. */
    int length() {
        long length = varint();
        if (length < 0 || length > end - at) {
            throw malformed("a length exceeds its message");
        }
        return (int) length;
    }

    byte[] octets() {
        int length = length();
        byte[] content = Arrays.copyOfRange(bytes, at, at + length);
        at += length;
        return content;
    }

    String text() {
        int length = length();
        String text = text(bytes, at, length);
        at += length;
        return text;
    }

    /** A text that many requests have, such as a name. */
    String text(DecodedStringCache cache) {
        int length = length();
        String text = cache.get(bytes, at, length);
        at += length;
        return text;
    }

    static String text(byte[] bytes, int from, int length) {
        try {
            return Utf8.decode(bytes, from, length);
        } catch (CharacterCodingException wrong) {
            throw malformed("a text is not UTF-8");
        }
    }

    /** Skips an unknown field. */
    void skip(int tag) {
        switch (ProtoTags.wireType(tag)) {
            case ProtoTags.VARINT -> varint();
            case ProtoTags.FIXED_64 -> advance(8);
            case ProtoTags.BYTES -> advance(length());
            case ProtoTags.FIXED_32 -> advance(4);
            default -> throw malformed("a field has a wire type that is not used here");
        }
    }

    private void advance(int length) {
        need(length);
        at += length;
    }

    private void need(int length) {
        if (end - at < length) {
            throw malformed("it ends within a field");
        }
    }

    static SynapException malformed(String detail) {
        return new SynapException(ErrorCode.MALFORMED, "the frame is not the protobuf expected: " + detail);
    }
}
