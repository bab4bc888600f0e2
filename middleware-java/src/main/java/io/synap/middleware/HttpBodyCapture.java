package io.synap.middleware;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Counts the bytes of a body, and copies the first ones. Thread-safe. */
final class HttpBodyCapture {
    private final int bytesMax;
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream(0);
    private long bytes;
    private boolean complete;

    HttpBodyCapture(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** The remaining capacity in bytes. */
    synchronized int space() {
        return bytesMax - kept.size();
    }

    synchronized void add(byte[] chunk, int offset, int length) {
        keep(chunk, offset, length);
        bytes += length;
    }

    /** Copies without counting, for a framework that counts. */
    synchronized void keep(byte[] chunk, int offset, int length) {
        kept.write(chunk, offset, Math.min(length, space()));
    }

    synchronized long bytes() {
        return bytes;
    }

    /** @param isWhole whether these are all its bytes */
    synchronized void end(long total, boolean isWhole) {
        bytes = total;
        complete = isWhole;
    }

    synchronized void clear() {
        kept.reset();
        bytes = 0;
    }

    synchronized void writeTo(JsonLineBuilder json, String name) {
        int length = (int) Math.min(kept.size(), bytes);
        boolean truncated = !complete || bytes > length;
        ByteBuffer content = ByteBuffer.wrap(kept.toByteArray(), 0, length);
        CharBuffer text = CharBuffer.allocate(length);
        // If the body goes on, a character that the limit has split is left out.
        boolean isText = !StandardCharsets.UTF_8
                .newDecoder()
                .decode(content, text, !truncated)
                .isError();
        json.text(name, isText ? text.flip().toString() : Base64.getEncoder().encodeToString(kept.toByteArray()))
                .text(name + "_encoding", isText ? "text" : "base64")
                .plain(name + "_truncated", truncated);
    }
}
