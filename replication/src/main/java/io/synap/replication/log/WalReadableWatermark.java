package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.LiveWalSegment;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The position up to which the log can be read, and its readers. Thread-safe, except {@link #notifyReaders}. */
final class WalReadableWatermark {
    private final WalSegmentChain chain;
    private final boolean syncedOnly;
    private final SparseWalIndex sparseIndex = new SparseWalIndex();
    private final List<Runnable> readers = new CopyOnWriteArrayList<>();
    /** The end position at the last notification of the readers. Guarded by the log's write lock. */
    private WalPosition notifiedEnd = WalPosition.START;

    /** @param syncedOnly whether data that a power cut can remove must not be read */
    WalReadableWatermark(WalSegmentChain chain, boolean syncedOnly) {
        this.chain = chain;
        this.syncedOnly = syncedOnly;
    }

    WalPosition end() {
        return syncedOnly ? chain.syncedPosition() : chain.writtenPosition();
    }

    /** Opens a tailer for the operations after these sequences. */
    WalTailer follow(ShardSequenceVector sequences) throws WalTrimmedException {
        LiveWalSegment segment = chain.segmentAt(sequences);
        if (segment == null) {
            throw new WalTrimmedException(chain.oldestSequences());
        }
        SparseWalIndex.Mark mark = sparseIndex.lastWithin(sequences);
        SparseWalIndex.Mark start = mark != null && mark.position().segment() >= segment.number()
                ? mark
                : new SparseWalIndex.Mark(new WalPosition(segment.number(), 0), segment.start());
        return new WalTailer(chain, sparseIndex, start, sequences);
    }

    void add(Runnable reader) {
        readers.add(reader);
    }

    void remove(Runnable reader) {
        readers.remove(reader);
    }

    /** Wakes the readers if the readable end has advanced. */
    void notifyReaders() {
        if (readers.isEmpty()) {
            return;
        }
        WalPosition end = end();
        if (!end.equals(notifiedEnd)) {
            notifiedEnd = end;
            readers.forEach(Runnable::run);
        }
    }
}
