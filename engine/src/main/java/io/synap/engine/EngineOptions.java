package io.synap.engine;

import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;

/**
 * The options of a {@link StorageEngine}.
 *
 * @param hashSeed a number that attackers cannot guess; the state does not depend on it
 * @param valueBytesMax the longest value that an operation may create; replay accepts longer values that were accepted
 *     before
 */
public record EngineOptions(long hashSeed, LruLfuMode lfuMode, int valueBytesMax) {
    /** No overshoot creates a value or message that is larger than the settings of a server can allow. */
    private static final int OVERSHOOT_BYTES_LIMIT = 64 << 20;

    /** The largest allowed {@code valueBytesMax}: 512 MiB. */
    public static final int VALUE_BYTES_LIMIT = 512 << 20;

    public EngineOptions {
        if (valueBytesMax < 0 || valueBytesMax > VALUE_BYTES_LIMIT) {
            throw new IllegalArgumentException(
                    "valueBytesMax is " + valueBytesMax + ", not in 0 to " + VALUE_BYTES_LIMIT);
        }
    }

    /** A size limit plus the size of one stored value, for a write that follows others in its transaction or script. */
    public static int withOvershoot(int bytesMax, int valueBytesMax) {
        return Math.max(bytesMax, (int) Math.min(OVERSHOOT_BYTES_LIMIT, (long) bytesMax + valueBytesMax));
    }

    /** The longest value that an operation may create. */
    static int valueLimit(long operation, int valueBytesMax) {
        return EncodedOperation.has(operation, OperationFlags.OVERSHOOTS)
                ? withOvershoot(valueBytesMax, valueBytesMax)
                : valueBytesMax;
    }
}
