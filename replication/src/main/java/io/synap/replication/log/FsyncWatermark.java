package io.synap.replication.log;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Runs the WAL's fsyncs and tracks the synced position. Thread-safe, but only one thread syncs at a time: the writer or
 * the syncer, depending on the policy, and at close the writer after the syncer has stopped.
 */
final class FsyncWatermark {
    private final WalRingBuffer ring;
    private final WalSegmentChain chain;
    private final WalFailureLatch failure;
    private final List<LogPositionListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong syncCount = new AtomicLong();
    private volatile LongConsumer durationListener = nanos -> {};
    private volatile long position;
    /** Everything that was written before this time is durable. */
    private volatile long syncedAtNanos = System.nanoTime();

    FsyncWatermark(WalRingBuffer ring, WalSegmentChain chain, WalFailureLatch failure) {
        this.ring = ring;
        this.chain = chain;
        this.failure = failure;
    }

    long position() {
        return position;
    }

    /** Returns the time since the start of the last completed sync. No unsynced write is older. */
    long nanosSinceSync() {
        return System.nanoTime() - syncedAtNanos;
    }

    long syncCount() {
        return syncCount.get();
    }

    void addListener(LogPositionListener listener) {
        listeners.add(listener);
    }

    void setDurationListener(LongConsumer listener) {
        durationListener = listener;
    }

    /** Makes everything durable that was written before the call. Returns the duration of the fsync; 0 for none. */
    long sync() throws IOException {
        if (failure.isSet()) {
            return 0;
        }
        long startNanos = System.nanoTime();
        long written = ring.consumed();
        // A requested roll writes only a start record. The former segment can be trimmed once that is durable.
        if (written == position
                && chain.writtenPosition().segment() == chain.syncedPosition().segment()) {
            syncedAtNanos = startNanos;
            return 0;
        }
        chain.sync();
        long nanos = System.nanoTime() - startNanos;
        durationListener.accept(nanos);
        syncCount.incrementAndGet();
        syncedAtNanos = startNanos;
        position = written;
        for (LogPositionListener listener : listeners) {
            listener.reached(written);
        }
        return nanos;
    }
}
