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
    private final WalRingBuffer ring;
    private final WalSegmentChain chain;
    private final WalFailureLatch failure;
    private final List<FsyncListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong syncs = new AtomicLong();
    private volatile LongConsumer durations = nanos -> {};
    private volatile long position;

    FsyncWatermark(WalRingBuffer ring, WalSegmentChain chain, WalFailureLatch failure) {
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

    void listen(FsyncListener listener) {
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
        for (FsyncListener listener : listeners) {
            listener.synced(written);
        }
    }
}
