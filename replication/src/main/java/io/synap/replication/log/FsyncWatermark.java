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
    private final List<FsyncListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong syncCount = new AtomicLong();
    private volatile LongConsumer durationListener = nanos -> {};
    private volatile long position;

    FsyncWatermark(WalRingBuffer ring, WalSegmentChain chain, WalFailureLatch failure) {
        this.ring = ring;
        this.chain = chain;
        this.failure = failure;
    }

    long position() {
        return position;
    }

    long syncCount() {
        return syncCount.get();
    }

    void addListener(FsyncListener listener) {
        listeners.add(listener);
    }

    void setDurationListener(LongConsumer listener) {
        durationListener = listener;
    }

    /** Makes everything durable that was written before the call. */
    void sync() throws IOException {
        long written = ring.consumed();
        if (written == position || failure.isSet()) {
            return;
        }
        long startNanos = System.nanoTime();
        chain.sync();
        durationListener.accept(System.nanoTime() - startNanos);
        syncCount.incrementAndGet();
        position = written;
        for (FsyncListener listener : listeners) {
            listener.synced(written);
        }
    }
}
