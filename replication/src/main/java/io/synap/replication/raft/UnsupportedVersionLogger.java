package io.synap.replication.raft;

import io.synap.replication.replica.UnsupportedVersionException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns of members and spares that are too old, at most once a minute, because their RPCs repeat. Thread-safe. */
final class UnsupportedVersionLogger {
    private static final Logger LOG = LoggerFactory.getLogger(UnsupportedVersionLogger.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final ClusterScheduler scheduler;
    private @Nullable Deadline nextWarning;

    UnsupportedVersionLogger(ClusterScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Reports the failure of an RPC. Only an {@link UnsupportedVersionException} is logged. */
    void onFailure(@Nullable Throwable failure) {
        if (failure instanceof UnsupportedVersionException && takeWarning()) {
            LOG.warn("{}", failure.getMessage());
        }
    }

    private synchronized boolean takeWarning() {
        if (nextWarning != null && !nextWarning.isExpired()) {
            return false;
        }
        nextWarning = scheduler.deadline(INTERVAL);
        return true;
    }
}
