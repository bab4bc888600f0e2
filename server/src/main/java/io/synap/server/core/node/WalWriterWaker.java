package io.synap.server.core.node;

import io.synap.replication.log.WriteAheadLog;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Wakes the log's writer after an accessor has appended operations. Confined to the thread of that accessor. */
final class WalWriterWaker {
    private final @Nullable WriteAheadLog log;
    private final boolean repliesAwaitSync;
    /** The last position for which the writer was woken. */
    private long lastWakePosition;

    private @Nullable Executor eventLoop;
    private boolean wakeScheduled;
    private final Runnable wakeWriter = this::wakeCoalesced;

    WalWriterWaker(@Nullable WriteAheadLog log, boolean repliesAwaitSync) {
        this.log = log;
        this.repliesAwaitSync = repliesAwaitSync;
    }

    /**
     * If replies wait for the disk, wakes the writer only after the event loop has read all ready sockets, so that they
     * share one fsync.
     */
    void coalesceOn(Executor loop) {
        eventLoop = loop;
    }

    /** Ends a batch at this log position. */
    void endBatch(long position) {
        if (log == null || position == lastWakePosition) {
            return;
        }
        lastWakePosition = position;
        Executor loop = eventLoop;
        if (loop == null || !repliesAwaitSync) {
            log.endBatch();
        } else if (!wakeScheduled) {
            wakeScheduled = true;
            loop.execute(wakeWriter);
        }
    }

    private void wakeCoalesced() {
        wakeScheduled = false;
        if (log != null) {
            log.endBatch();
        }
    }
}
