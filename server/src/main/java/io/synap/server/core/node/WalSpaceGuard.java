package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.limit.LimitHitCounter;
import org.jspecify.annotations.Nullable;

/**
 * The space that one accessor uses in the log. Confined to the thread of that accessor.
 *
 * <p>Commands check the space before they write. In addition, the log reserves space for one large operation and some
 * small ones, such as evictions. An accessor that appends more must check again; if there is no space, the operation is
 * refused and nothing has changed.
 */
final class WalSpaceGuard {
    /** The maximum space of a record per operation, in addition to the operations. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    /**
     * The maximum size that is appended after one check. Later operations still have the reserved space of a large one.
     * With its overhead it is a small record, which fits into the ring.
     */
    private static final int APPENDED_BYTES_MAX = 32 * 1024 - RECORD_OVERHEAD_BYTES;

    private final @Nullable WriteAheadLog log;
    /** The size since the last check. */
    private long appended;

    WalSpaceGuard(@Nullable WriteAheadLog log) {
        this.log = log;
    }

    /** Whether the log has space for operations of this total size. */
    boolean hasCapacity(long bytes) {
        if (log == null) {
            return true;
        }
        boolean takes = log.hasCapacity(bytes + RECORD_OVERHEAD_BYTES);
        appended = takes ? 0 : appended;
        return takes;
    }

    void appended(long bytes) {
        appended += bytes + RECORD_OVERHEAD_BYTES;
    }

    /** @throws SynapException OVERLOADED if the log has no space for another operation */
    void ensure() {
        if (appended > APPENDED_BYTES_MAX && !hasCapacity(APPENDED_BYTES_MAX)) {
            throw LimitHitCounter.LOG_BUFFER.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "the operation log is full; retry later"));
        }
    }
}
