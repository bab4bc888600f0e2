package io.synap.client.websocket;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/** Writes a client's masked frames (RFC 6455, section 5). Guarded by the connection's wire lock. */
final class WebSocketFrameOutput {
    /** The maximum size of a frame's head. */
    static final int HEAD_BYTES_MAX = 14;
    /** The number of bytes written at a time, so that a large frame on a slow connection shows progress. */
    private static final int WRITE_CHUNK_BYTES = 64 * 1024;

    private static final int MASKS_BYTES = 1024;
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private final OutputStream out;
    private final SecureRandom random;

    /** Random masking keys, generated in bulk. */
    private final byte[] masks = new byte[MASKS_BYTES];

    private int masksUsed = MASKS_BYTES;
    private volatile long progressNanos = System.nanoTime();

    WebSocketFrameOutput(OutputStream out, SecureRandom random) {
        this.out = out;
        this.random = random;
    }

    /**
     * Sends a binary message.
     *
     * @param bytes the content starts after the first {@link #HEAD_BYTES_MAX} bytes; the whole array is overwritten
     * @param end where the content ends
     */
    void message(byte[] bytes, int end) throws IOException {
        write(WebSocketOpcode.BINARY, bytes, end);
    }

    void ping() throws IOException {
        control(WebSocketOpcode.PING, new byte[0]);
    }

    void pong(byte[] content) throws IOException {
        control(WebSocketOpcode.PONG, content);
    }

    void close(int code, String reason) throws IOException {
        byte[] text = reason.getBytes(StandardCharsets.UTF_8);
        byte[] content = new byte[2 + text.length];
        content[0] = (byte) (code >>> 8);
        content[1] = (byte) code;
        System.arraycopy(text, 0, content, 2, text.length);
        control(WebSocketOpcode.CLOSE, content);
    }

    /** When a part of a large frame was last written, by {@link System#nanoTime}. */
    long progressNanos() {
        return progressNanos;
    }

    private void control(int opcode, byte[] content) throws IOException {
        byte[] bytes = new byte[HEAD_BYTES_MAX + content.length];
        System.arraycopy(content, 0, bytes, HEAD_BYTES_MAX, content.length);
        write(opcode, bytes, bytes.length);
    }

    /**
     * Sends one frame. The header is built backwards in the space reserved before the payload: first the masking key,
     * then the length, then the opcode.
     */
    private void write(int opcode, byte[] bytes, int end) throws IOException {
        int length = end - HEAD_BYTES_MAX;
        int mask = nextMask();
        int at = HEAD_BYTES_MAX - 4;
        INTS.set(bytes, at, mask);
        // 0x80 is the mask bit. A length of 126 or 127 announces a 2-byte or 8-byte length.
        if (length < 126) {
            at -= 2;
            bytes[at + 1] = (byte) (0x80 | length);
        } else if (length <= 0xffff) {
            at -= 4;
            bytes[at + 1] = (byte) (0x80 | 126);
            bytes[at + 2] = (byte) (length >>> 8);
            bytes[at + 3] = (byte) length;
        } else {
            at -= 10;
            bytes[at + 1] = (byte) (0x80 | 127);
            LONGS.set(bytes, at + 2, (long) length);
        }
        // Here 0x80 is the FIN bit.
        bytes[at] = (byte) (0x80 | opcode);
        mask(bytes, HEAD_BYTES_MAX, end, mask);
        int first = Math.min(end - at, WRITE_CHUNK_BYTES);
        out.write(bytes, at, first);
        for (int next = at + first; next < end; next += WRITE_CHUNK_BYTES) {
            progressNanos = System.nanoTime();
            out.write(bytes, next, Math.min(end - next, WRITE_CHUNK_BYTES));
        }
    }

    /** XORs the payload in place with the repeated masking key, eight bytes at a time. */
    static void mask(byte[] bytes, int from, int to, int mask) {
        long wide = ((long) mask << 32) | (mask & 0xffffffffL);
        int at = from;
        for (; at <= to - Long.BYTES; at += Long.BYTES) {
            LONGS.set(bytes, at, (long) LONGS.get(bytes, at) ^ wide);
        }
        for (int i = 0; at < to; at++, i++) {
            bytes[at] ^= (byte) (wide >>> (56 - 8 * i));
        }
    }

    private int nextMask() {
        if (masksUsed == MASKS_BYTES) {
            random.nextBytes(masks);
            masksUsed = 0;
        }
        int mask = (int) INTS.get(masks, masksUsed);
        masksUsed += 4;
        return mask;
    }
}
