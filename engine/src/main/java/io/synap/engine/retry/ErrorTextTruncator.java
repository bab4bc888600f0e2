package io.synap.engine.retry;

import io.synap.protocol.memory.RawMemory;

/** Truncates the UTF-8 error texts of consumers at a character boundary. Thread-safe, no state. */
public final class ErrorTextTruncator {
    /** Longer texts are truncated. */
    public static final int BYTES_MAX = 1024;

    private static final int CHARACTER_BYTES_MAX = 4;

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

    private static boolean isContinuationByte(byte next) {
        return (next & 0xc0) == 0x80;
    }
}
