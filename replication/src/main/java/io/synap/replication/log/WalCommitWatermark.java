package io.synap.replication.log;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The committed part of a local log, which clients may see, as a log position and as the sequence of each shard. Any
 * thread may read it; only the holder of the log's write lock advances it.
 */
final class WalCommitWatermark {
    private final List<LogPositionListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLongArray sequences;
    private volatile long position;

    /** @param recoveredSequences the sequences before the log's first operation, which are durable */
    WalCommitWatermark(long[] recoveredSequences) {
        this.sequences = new AtomicLongArray(recoveredSequences);
    }

    long position() {
        return position;
    }

    boolean contains(int shard, long sequence) {
        return sequence <= sequences.getAcquire(shard);
    }

    void addListener(LogPositionListener listener) {
        listeners.add(listener);
    }

    /** Commits everything up to a position, at which the shards have these sequences. */
    void advance(long newPosition, long[] newSequences) {
        if (newPosition <= position) {
            return;
        }
        for (int shard = 0; shard < newSequences.length; shard++) {
            // A store of the same value would take the cache line from the event loops.
            if (sequences.getPlain(shard) != newSequences[shard]) {
                sequences.setRelease(shard, newSequences[shard]);
            }
        }
        advance(newPosition);
    }

    /** Commits everything up to a position. The sequences remain a lower bound. */
    void advance(long newPosition) {
        if (newPosition > position) {
            position = newPosition;
            for (LogPositionListener listener : listeners) {
                listener.reached(newPosition);
            }
        }
    }
}
