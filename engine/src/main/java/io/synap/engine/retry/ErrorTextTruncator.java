package io.synap.engine.retry;

import io.synap.protocol.memory.RawMemory;

/** Error texts from consumers, in UTF-8. Thread-safe, no state. */
public final class ErrorTextTruncator {
    /** Longer texts are truncated. */
    public static final int BYTES_MAX = 1024;

    private static final int CHARACTER_BYTES_MAX = 4;

    private ErrorTextTruncator() {}

    /** The truncated length of an error: only complete characters, so that it remains valid text. */
    public static int keptBytes(long error, int length) {
        return keptBytes(error, length, BYTES_MAX);
    }

    /** The same for any text and limit. Reads one byte more than the limit. */
    public static int keptBytes(long text, int length, int bytesMax) {
        if (length <= bytesMax) {
            return length;
        }
        int kept = bytesMax;
        while (kept > bytesMax - CHARACTER_BYTES_MAX && isWithinCharacter(RawMemory.getByte(text + kept))) {
            kept--;
        }
        return kept;
    }

    private static boolean isWithinCharacter(byte next) {
        return (next & 0xc0) == 0x80;
    }
}
