package io.synap.server.data.script;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.resp.RespText;
import java.nio.charset.StandardCharsets;

/** A growable byte buffer in native memory, with a size limit. Confined to one thread at a time. */
public final class ScriptOutputBuffer {
    private static final int RETAINED_BYTES_MAX = 64 * 1024;
    private static final int NUMBER_BYTES_MAX = 40;

    private final NativeBuffer buffer = NativeBuffer.uncounted(1024);
    private long address = buffer.address();
    private long capacity = buffer.capacity();
    private long bytesMax = Integer.MAX_VALUE;
    private int length;

    /** The output would exceed its limit. */
    static final class Full extends RuntimeException {
        Full() {
            super("the output is too large", null, false, false);
        }
    }

    void limit(long bytes) {
        bytesMax = bytes;
    }

    public long address() {
        return address;
    }

    public int length() {
        return length;
    }

    /** Empties the buffer, and shrinks it if it has grown large. */
    public ScriptOutputBuffer clear() {
        length = 0;
        if (capacity > RETAINED_BYTES_MAX) {
            buffer.releaseIfLargerThan(RETAINED_BYTES_MAX);
            address = buffer.address();
            capacity = buffer.capacity();
        }
        return this;
    }

    /** Appends bytes without setting them, and returns their address. */
    public long extend(long bytes) {
        if (length + bytes > capacity) {
            if (length + bytes > bytesMax) {
                throw new Full();
            }
            address = buffer.ensureCapacity(length + bytes, length);
            capacity = Math.min(buffer.capacity(), bytesMax);
        }
        length += (int) bytes;
        return address + length - bytes;
    }

    ScriptOutputBuffer put(int octet) {
        RawMemory.putByte(extend(1), (byte) octet);
        return this;
    }

    public ScriptOutputBuffer put(long source, int bytes) {
        RawMemory.copy(source, extend(bytes), bytes);
        return this;
    }

    ScriptOutputBuffer put(byte[] bytes) {
        RawMemory.copy(bytes, 0, extend(bytes.length), bytes.length);
        return this;
    }

    /** Appends a string as Latin-1. */
    public ScriptOutputBuffer put(String text) {
        return put(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Appends the lowest {@code bytes} bytes of a number. */
    ScriptOutputBuffer put(long number, int bytes, boolean bigEndian) {
        for (int i = 0; i < bytes; i++) {
            int byteIndex = bigEndian ? bytes - 1 - i : i;
            put(byteIndex < Long.BYTES ? (int) (number >>> (8 * byteIndex)) : 0);
        }
        return this;
    }

    ScriptOutputBuffer putDecimal(long number) {
        return endAt(RespText.putLong(extend(NUMBER_BYTES_MAX), number));
    }

    /** Appends a double in the text form that command replies use. */
    ScriptOutputBuffer putDouble(double number) {
        return endAt(DoubleTextCodec.put(extend(NUMBER_BYTES_MAX), number));
    }

    /** Appends a RESP line that consists of a type byte and a number. */
    ScriptOutputBuffer putHeader(char type, long number) {
        return put(type).putDecimal(number).endLine();
    }

    ScriptOutputBuffer endLine() {
        RespText.putCrLf(extend(2));
        return this;
    }

    private ScriptOutputBuffer endAt(long end) {
        length = (int) (end - address);
        return this;
    }
}
