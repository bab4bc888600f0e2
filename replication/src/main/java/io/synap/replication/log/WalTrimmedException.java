package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.io.Serial;

/**
 * The requested operations are no longer in the log, because a snapshot contains them. This is not an error of the log.
 */
public final class WalTrimmedException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    private final transient ShardSequenceVector oldest;

    WalTrimmedException(ShardSequenceVector oldest) {
        super("the log no longer contains the operations after these sequences");
        this.oldest = oldest;
    }

    /** The sequences after which the log still contains all operations. */
    public ShardSequenceVector oldest() {
        return oldest;
    }
}
