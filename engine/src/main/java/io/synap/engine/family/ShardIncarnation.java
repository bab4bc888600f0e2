package io.synap.engine.family;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;

/**
 * The {@linkplain Incarnations incarnation} of a shard, from which all its counters start. It migrates with the shard's
 * data. A shard that was never recovered has the incarnation 0, which its images and digests omit. Confined to its
 * shard's lock, except {@link #start()}.
 */
public final class ShardIncarnation extends CopyOnWriteUnit {
    private static final byte[] NO_NAME = {};

    /** Precedes the counted append numbers. The sequences of a shard stay below it during 28,000 crashes. */
    private static final long APPEND_NUMBER_BASE = 7L << 44;

    private final CopyOnWriteUnitRegistry units;
    private final UndoJournal journal;
    private volatile long start;
    private long countedAppends;

    public ShardIncarnation(CopyOnWriteUnitRegistry units, UndoJournal journal) {
        this.units = units;
        this.journal = journal;
    }

    /** The lowest number that a counter may assign. Thread-safe. */
    public long start() {
        return start;
    }

    public void begin(long incarnation) {
        beforeChange();
        start = incarnation;
    }

    /** Returns the value from which a counter continues, if its latest values may have been lost. */
    public long skipLost(long counter) {
        return counter < start ? start : counter + EpochSequenceNumbers.SKIPPED;
    }

    /**
     * Returns a number below 2^47 that orders an operation which adds events. It is the operation's sequence, unless that
     * is too wide after a recovery.
     */
    public long nextAppendNumber(long sequence) {
        if (!Incarnations.isRecovered(sequence)) {
            return sequence;
        }
        beforeChange();
        if (journal.isOpen()) {
            journal.add(this::uncountAppend);
        }
        return APPEND_NUMBER_BASE + ++countedAppends;
    }

    private void uncountAppend() {
        countedAppends--;
        if (isInitial()) {
            units.remove(this);
        }
    }

    private boolean isInitial() {
        return start == 0 && countedAppends == 0;
    }

    private void beforeChange() {
        if (isInitial()) {
            units.add(this);
        }
        units.beforeChange(this);
    }

    @Override
    protected long imageBytes() {
        return ShardImageBuffer.itemBytes(0, 0, 2 * Long.BYTES);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        target.end(target.begin(0, OperationType.INCARNATION_ITEM, NO_NAME).putLongs(start, countedAppends));
    }

    /** Restores the state from the image item at this address. */
    public void restore(long item) {
        OperationBodyReader body = new OperationBodyReader().wrap(item);
        beforeChange();
        start = body.getLong();
        countedAppends = body.getLong();
    }

    public long digest(long seed) {
        return isInitial() ? seed : KeyHash.mix(KeyHash.mix(seed, start), countedAppends);
    }

    /** Returns to the incarnation 0. The shard clears its copy-on-write units together with this call. */
    public void reset() {
        start = 0;
        countedAppends = 0;
    }
}
