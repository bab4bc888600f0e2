package io.synap.engine.retry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import java.nio.ByteBuffer;

/** Truncates the UTF-8 error texts of consumers at a character boundary. Thread-safe, no state. */
public final class ErrorTextTruncator {
    /** Longer texts are truncated. */
    public static final int BYTES_MAX = 1024;

    private static final int CHARACTER_BYTES_MAX = 4;
    private static final String ELLIPSIS = "…";
    private static final int ELLIPSIS_BYTES = ELLIPSIS.getBytes(UTF_8).length;

    private ErrorTextTruncator() {}

    /** The truncated length of an error: only complete characters, so that it remains valid text. */
    public static int truncatedLength(long error, int length) {
        return truncatedLength(error, length, BYTES_MAX);
    }

    /** Returns the truncated length of a UTF-8 text for any limit. Reads one byte past the limit. */
    public static int truncatedLength(long text, int length, int bytesMax) {
        if (length <= bytesMax) {
            return length;
        }
        int kept = bytesMax;
        while (kept > bytesMax - CHARACTER_BYTES_MAX && isContinuationByte(RawMemory.getByte(text + kept))) {
            kept--;
        }
        return kept;
    }

    /** Returns the text if it fits, and otherwise its start and an ellipsis, which fit together. */
    public static Bytes withEllipsis(NativeRange text, int bytesMax) {
        if (text.length() <= bytesMax) {
            return Bytes.of(text);
        }
        int kept = truncatedLength(text.address(), text.length(), bytesMax - ELLIPSIS_BYTES);
        return Bytes.of(ByteBuffer.allocate(kept + ELLIPSIS_BYTES)
                .put(RawMemory.toArray(text.address(), kept))
                .put(ELLIPSIS.getBytes(UTF_8))
                .array());
    }

    private static boolean isContinuationByte(byte next) {
        return (next & 0xc0) == 0x80;
    }
}
