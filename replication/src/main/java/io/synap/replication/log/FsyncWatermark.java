package io.synap.replication.log;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * The WAL's synced position. Thread-safe; only one thread syncs at a time: the writer, or the syncer, or the closing
 * writer after it.
 */
final class FsyncWatermark {
    private final LogRingBuffer ring;
    private final SegmentChain chain;
    private final LogFailure failure;
    private final List<SyncListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong syncs = new AtomicLong();
    private volatile LongConsumer durations = nanos -> {};
    private volatile long position;

    FsyncWatermark(LogRingBuffer ring, SegmentChain chain, LogFailure failure) {
        this.ring = ring;
        this.chain = chain;
        this.failure = failure;
    }

    long position() {
        return position;
    }

    long syncs() {
        return syncs.get();
    }

    void listen(SyncListener listener) {
        listeners.add(listener);
    }

    void timed(LongConsumer listener) {
        durations = listener;
    }

    /** Makes everything durable that was written before the call. */
    void sync() throws IOException {
        long written = ring.consumed();
        if (written == position || failure.isSet()) {
            return;
        }
        long began = System.nanoTime();
        chain.sync();
        durations.accept(System.nanoTime() - began);
        syncs.incrementAndGet();
        position = written;
        for (SyncListener listener : listeners) {
            listener.synced(written);
        }
    }
}
