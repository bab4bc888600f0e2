package io.synap.protocol.oplog;

import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** An immutable byte string with value equality, for the decoded view of operations. Thread-safe. */
public final class Bytes {
    public static final Bytes EMPTY = new Bytes(new byte[0]);
    private final byte[] content;

    private Bytes(byte[] content) {
        this.content = content;
    }

    public static Bytes of(byte[] content) {
        return content.length == 0 ? EMPTY : new Bytes(content.clone());
    }

    public static Bytes of(NativeRange content) {
        return content.length() == 0 ? EMPTY : new Bytes(content.toArray());
    }

    public static Bytes utf8(String text) {
        return new Bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public static boolean startsWith(byte[] name, byte[] prefix) {
        return name.length >= prefix.length && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
    }

    public int length() {
        return content.length;
    }

    public byte[] toArray() {
        return content.clone();
    }

    /** Copies into native memory. */
    void copyTo(long target) {
        RawMemory.copy(content, 0, target, content.length);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that && Arrays.equals(content, that.content);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(content);
    }

    /** Formats the bytes with {@link BinaryNameEscaper}. */
    @Override
    public String toString() {
        return BinaryNameEscaper.escape(content);
    }
}
