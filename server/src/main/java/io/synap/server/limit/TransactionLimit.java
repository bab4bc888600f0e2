package io.synap.server.limit;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.ByteSize;

/** The setting {@code limits.transaction_bytes_max}: the size of what one command, transaction or script writes. */
public record TransactionLimit(long bytesMax) {
    public static final TransactionLimit DEFAULT = new TransactionLimit(256L << 20);

    /** A shard transaction and the log each have a copy of the writes, in addition to {@code memory.max}. */
    public static TransactionLimit of(long setting, long memoryBytesMax) {
        boolean isSmall = memoryBytesMax != 0 && memoryBytesMax < 1L << 30;
        return new TransactionLimit(setting != 0 ? setting : DEFAULT.bytesMax / (isSmall ? 2 : 1));
    }

    /** @throws SynapException LIMIT_REACHED if this size exceeds it */
    public void check(long bytes, String what) {
        if (bytes > bytesMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    what + " would exceed " + ByteSize.format(bytesMax) + " (limits.transaction_bytes_max)");
        }
    }
}
