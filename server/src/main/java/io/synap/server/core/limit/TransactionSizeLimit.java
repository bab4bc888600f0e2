package io.synap.server.core.limit;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.ByteSize;

/**
 * The setting {@code limits.transaction_bytes_max}: the maximum bytes that one command, transaction or script writes.
 */
public record TransactionSizeLimit(long bytesMax) {
    public static final TransactionSizeLimit DEFAULT = new TransactionSizeLimit(256L << 20);

    /**
     * Returns the configured limit, or the default if the setting is 0. The default is halved below 1 GiB of
     * {@code memory.max}, because the shard transaction and the log each hold an additional copy of the writes.
     */
    public static TransactionSizeLimit of(long setting, long memoryBytesMax) {
        boolean isSmall = memoryBytesMax != 0 && memoryBytesMax < 1L << 30;
        return new TransactionSizeLimit(setting != 0 ? setting : DEFAULT.bytesMax / (isSmall ? 2 : 1));
    }

    /** @throws SynapException LIMIT_REACHED if the size exceeds the limit */
    public void check(long bytes, String subject) {
        if (bytes > bytesMax) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    subject + " would exceed " + ByteSize.format(bytesMax) + " (limits.transaction_bytes_max)");
        }
    }
}
