package io.synap.engine;

import io.synap.engine.kv.LruLfuMode;

/**
 * The options of a {@link StorageEngine}.
 *
 * @param hashSeed a number that attackers cannot guess; the state does not depend on it
 * @param valueBytesMax the longest value that an operation may create; replay accepts longer values that were accepted
 *     before
 */
public record EngineOptions(long hashSeed, LruLfuMode lfuMode, int valueBytesMax) {
    /** The largest allowed {@code valueBytesMax}: 512 MiB. */
    public static final int VALUE_BYTES_LIMIT = 512 << 20;

    public EngineOptions {
        if (valueBytesMax < 0 || valueBytesMax > VALUE_BYTES_LIMIT) {
            throw new IllegalArgumentException(
                    "valueBytesMax is " + valueBytesMax + ", not in 0 to " + VALUE_BYTES_LIMIT);
        }
    }
}
