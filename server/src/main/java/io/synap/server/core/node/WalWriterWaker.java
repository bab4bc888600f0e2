package io.synap.server.core.node;

import io.synap.replication.log.WriteAheadLog;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Lets the log write the operations that an accessor has appended. Confined to the thread of that accessor. */
final class WalWriterWaker {
    private final @Nullable WriteAheadLog log;
    /** The last position for which the writer was woken. */
    private long lastWakePosition;

    private @Nullable Executor eventLoop;
    private boolean writesInline;
    private boolean wakeScheduled;
    private final Runnable wakeWriter = this::wakeCoalesced;

    WalWriterWaker(@Nullable WriteAheadLog log) {
        this.log = log;
    }

    /** Wakes the writer only after the event loop has read all ready sockets, so that they share one write and fsync. */
    void coalesceOn(Executor loop) {
        eventLoop = loop;
    }

    void allowInlineWrites() {
        writesInline = true;
    }

    /** Ends a batch at this log position. */
    void endBatch(long position) {
        if (log == null || position == lastWakePosition) {
            return;
        }
        lastWakePosition = position;
        Executor loop = eventLoop;
        if (loop == null) {
            log.endBatch();
        } else if (!wakeScheduled) {
            wakeScheduled = true;
            loop.execute(wakeWriter);
        }
    }

    private void wakeCoalesced() {
        wakeScheduled = false;
        if (log != null && writesInline) {
            log.endBatchOrWriteInline();
        } else if (log != null) {
            log.endBatch();
        }
    }
}
