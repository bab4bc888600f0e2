package io.synap.middleware;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Counts the bytes of a body, and copies the first ones. Thread-safe. */
final class HttpBodyCapture {
    private final int bytesMax;
    private final ByteArrayOutputStream captured = new ByteArrayOutputStream(0);
    private long bytes;
    private boolean complete;

    HttpBodyCapture(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** The remaining capacity in bytes. */
    synchronized int remainingCapacity() {
        return bytesMax - captured.size();
    }

    synchronized void add(byte[] chunk, int offset, int length) {
        capture(chunk, offset, length);
        bytes += length;
    }

    /** Captures bytes without counting them, for frameworks that report the total size themselves. */
    synchronized void capture(byte[] chunk, int offset, int length) {
        captured.write(chunk, offset, Math.min(length, remainingCapacity()));
    }

    synchronized long bytes() {
        return bytes;
    }

    /**
     * Records the final size.
     *
     * @param isWhole whether the body was transferred completely
     */
    synchronized void end(long total, boolean isWhole) {
        bytes = total;
        complete = isWhole;
    }

    synchronized void clear() {
        captured.reset();
        bytes = 0;
    }

    synchronized void writeTo(JsonLineBuilder json, String name) {
        int length = (int) Math.min(captured.size(), bytes);
        boolean truncated = !complete || bytes > length;
        ByteBuffer content = ByteBuffer.wrap(captured.toByteArray(), 0, length);
        CharBuffer text = CharBuffer.allocate(length);
        // If the body is truncated, a trailing partial UTF-8 sequence is dropped.
        boolean isText = !StandardCharsets.UTF_8
                .newDecoder()
                .decode(content, text, !truncated)
                .isError();
        json.text(name, isText ? text.flip().toString() : Base64.getEncoder().encodeToString(captured.toByteArray()))
                .text(name + "_encoding", isText ? "text" : "base64")
                .literal(name + "_truncated", truncated);
    }
}
