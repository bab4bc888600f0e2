package io.synap.server.core.limit;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.ByteSize;

/** The setting {@code limits.transaction_bytes_max}: the size of what one command, transaction or script writes. */
public record TransactionSizeLimit(long bytesMax) {
    public static final TransactionSizeLimit DEFAULT = new TransactionSizeLimit(256L << 20);

    /** A shard transaction and the log each have a copy of the writes, in addition to {@code memory.max}. */
    public static TransactionSizeLimit of(long setting, long memoryBytesMax) {
        boolean isSmall = memoryBytesMax != 0 && memoryBytesMax < 1L << 30;
        return new TransactionSizeLimit(setting != 0 ? setting : DEFAULT.bytesMax / (isSmall ? 2 : 1));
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
