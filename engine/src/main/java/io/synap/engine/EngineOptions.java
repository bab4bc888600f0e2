package io.synap.engine;

import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;

/**
 * The options of a {@link StorageEngine}.
 *
 * @param hashSeed a number that attackers cannot guess; the state does not depend on it
 * @param valueBytesMax the longest value that an operation may create; replay accepts longer values that were accepted
 *     before
 */
public record EngineOptions(long hashSeed, LruLfuMode lfuMode, int valueBytesMax) {
    /**
     * The cap on an overshoot. It equals the highest value or message size limit that a server can be configured with.
     */
    private static final int OVERSHOOT_BYTES_LIMIT = 64 << 20;

    /** The largest allowed {@code valueBytesMax}: 512 MiB. */
    public static final int VALUE_BYTES_LIMIT = 512 << 20;

    public EngineOptions {
        if (valueBytesMax < 0 || valueBytesMax > VALUE_BYTES_LIMIT) {
            throw new IllegalArgumentException(
                    "valueBytesMax is " + valueBytesMax + ", not in 0 to " + VALUE_BYTES_LIMIT);
        }
    }

    /** Returns a size limit raised by one maximum-size value, for a write that follows another in its transaction. */
    public static int withOvershoot(int bytesMax, int valueBytesMax) {
        return Math.max(bytesMax, (int) Math.min(OVERSHOOT_BYTES_LIMIT, (long) bytesMax + valueBytesMax));
    }

    /** Returns the maximum size of a value that this operation may create. */
    static int valueLimit(long operation, int valueBytesMax) {
        return EncodedOperation.hasFlag(operation, OperationFlags.OVERSHOOTS)
                ? withOvershoot(valueBytesMax, valueBytesMax)
                : valueBytesMax;
    }
}
