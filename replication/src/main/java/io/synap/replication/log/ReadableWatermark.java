package io.synap.replication.log;

import io.synap.replication.history.SequenceVector;
import io.synap.replication.segment.LiveSegment;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The position up to which the log can be read, and its readers. Thread-safe, except {@link #notifyReaders}. */
final class ReadableWatermark {
    private final SegmentChain chain;
    private final boolean syncedOnly;
    private final SparseLogIndex marks = new SparseLogIndex();
    private final List<Runnable> readers = new CopyOnWriteArrayList<>();
    /** The end that readers know; owned by the writer. */
    private LogPosition notifiedEnd = LogPosition.START;

    /** @param syncedOnly whether data that a power cut can remove must not be read */
    ReadableWatermark(SegmentChain chain, boolean syncedOnly) {
        this.chain = chain;
        this.syncedOnly = syncedOnly;
    }

    LogPosition end() {
        return syncedOnly ? chain.known() : chain.written();
    }

    OperationLogTailer follow(SequenceVector sequences) throws LogTrimmedException {
        LiveSegment segment = chain.segmentAt(sequences);
        if (segment == null) {
            throw new LogTrimmedException(chain.oldest());
        }
        SparseLogIndex.Mark mark = marks.lastWithin(sequences);
        SparseLogIndex.Mark start = mark != null && mark.position().segment() >= segment.number()
                ? mark
                : new SparseLogIndex.Mark(new LogPosition(segment.number(), 0), segment.start());
        return new OperationLogTailer(chain, marks, start, sequences);
    }

    void add(Runnable reader) {
        readers.add(reader);
    }

    void remove(Runnable reader) {
        readers.remove(reader);
    }

    /** Wakes the readers if there is more for them. */
    void notifyReaders() {
        if (readers.isEmpty()) {
            return;
        }
        LogPosition end = end();
        if (!end.equals(notifiedEnd)) {
            notifiedEnd = end;
            readers.forEach(Runnable::run);
        }
    }
}
