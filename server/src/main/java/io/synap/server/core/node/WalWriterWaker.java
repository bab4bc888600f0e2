package io.synap.server.core.node;

import io.synap.replication.log.WriteAheadLog;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Wakes the log's writer after an accessor has appended operations. Confined to the thread of that accessor. */
final class WalWriterWaker {
    private final @Nullable WriteAheadLog log;
    private final boolean gated;
    /** The last position for which the writer was woken. */
    private long nudged;

    private @Nullable Executor eventLoop;
    private boolean nudging;
    private final Runnable wakeWriter = this::wakeCoalesced;

    WalWriterWaker(@Nullable WriteAheadLog log, boolean gated) {
        this.log = log;
        this.gated = gated;
    }

    /**
     * If replies wait for the disk, wakes the writer only after the event loop has read all ready sockets, so that they
     * share one fsync.
     */
    void coalesceOn(Executor loop) {
        eventLoop = loop;
    }

    /** Ends a batch at this log position. */
    void endBatch(long written) {
        if (log == null || written == nudged) {
            return;
        }
        nudged = written;
        Executor loop = eventLoop;
        if (loop == null || !gated) {
            log.endBatch();
        } else if (!nudging) {
            nudging = true;
            loop.execute(wakeWriter);
        }
    }

    private void wakeCoalesced() {
        nudging = false;
        if (log != null) {
            log.endBatch();
        }
    }
}
