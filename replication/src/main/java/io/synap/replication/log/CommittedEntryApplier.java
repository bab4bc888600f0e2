package io.synap.replication.log;

import io.synap.protocol.operation.EncodedOperation;
import io.synap.replication.history.ShardSequenceVector;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates committed entries, and applies their records to the state and the log of a member. Confined to the thread
 * that applies entries; any thread can ask how far it is.
 *
 * <p>All members must decide alike, also one that applies entries again after a start, when its state has later
 * operations already. So only the entries before decide, and never the state.
 */
public final class CommittedEntryApplier implements Closeable {
    /** Receives a record, which is valid only during the call. */
    @FunctionalInterface
    public interface RecordSink {
        void accept(WalRecordBuilder record) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(CommittedEntryApplier.class);

    private final WalRecordReassembler records = new WalRecordReassembler();
    private final WalRecordBuilder record = new WalRecordBuilder();
    /** The logged sequences. */
    private final long[] logged;

    private Consumer<ShardDigest> checks = check -> {};
    /** The sequences after the last entry; null until the entries have reached the state, if they were not stored. */
    private volatile @Nullable ShardSequenceVector reached;

    private volatile long term;
    private volatile long number;
    private volatile ShardSequenceVector sequences;
    private volatile long time;

    /** @param sequences what the log contains */
    public CommittedEntryApplier(ShardSequenceVector sequences) {
        this.logged = sequences.toArray();
        this.sequences = sequences;
        this.reached = sequences;
    }

    /** See {@link ReplicatedLog#continueAfter}. */
    public void continueAfter(long executedIn, long lastNumber, @Nullable ShardSequenceVector lastSequences) {
        term = executedIn;
        number = lastNumber;
        reached = lastSequences;
    }

    void onCheck(Consumer<ShardDigest> comparison) {
        checks = comparison;
    }

    /**
     * Takes the next entry. If it does not count, no later one of its term does.
     *
     * @return whether it counts, so that {@link #apply} must follow
     * @throws IOException if the entry is malformed, or if the other members count what this one has ignored
     */
    public boolean accept(long inTerm, byte[] entry) throws IOException {
        ByteBuffer header = ByteBuffer.wrap(entry);
        long executedIn = header.getLong();
        long entryNumber = header.getLong();
        if (executedIn != term) {
            // A leader's incomplete record is discarded with its term.
            records.clear();
            term = executedIn;
            number = 0;
        }
        if (executedIn == inTerm && entryNumber > number + ReplicatedLog.IN_FLIGHT_MAX) {
            // A leader gets so far only if it has counted the next entry.
            throw new IOException(
                    "this member lacks operations that the others have committed; start it with an empty folder"
                            + " (--data)");
        }
        if (executedIn != inTerm || entryNumber != number + 1) {
            return false;
        }
        records.add(entry, ReplicatedLog.HEADER_BYTES);
        ShardSequenceVector before = reached;
        if (before != null) {
            long[] after = before.toArray();
            if (!records.allMatch(record, each -> follows(each, after))) {
                LOG.error(
                        "an entry of the leader of term {} is ignored: its operations do not follow those before",
                        term);
                records.clear();
                return false;
            }
            reached = ShardSequenceVector.of(after);
        }
        number = entryNumber;
        return true;
    }

    /** Advances the sequences by a record; false if one of its operations is not the next of its shard. */
    private static boolean follows(WalRecordBuilder record, long[] sequences) {
        for (int i = 0; i < record.count(); i++) {
            int shard = record.shard(i);
            if (record.sequence(i) != EncodedOperation.sequenceAfter(sequences[shard], record.operation(i))) {
                return false;
            }
            sequences[shard] = record.sequence(i);
        }
        return true;
    }

    /**
     * Applies the complete records that the state does not have yet.
     *
     * @param compares whether the state is compared with the leader's checks
     */
    public void apply(boolean compares, RecordSink sink) throws IOException {
        Consumer<ShardDigest> comparison = compares ? this::compare : check -> time = check.time();
        boolean advanced = false;
        while (records.next(record, shard -> logged[shard], comparison)) {
            sink.accept(record);
            time = record.time();
            for (int i = 0; i < record.count(); i++) {
                logged[record.shard(i)] = record.sequence(i);
            }
            advanced = true;
        }
        sequences = ShardSequenceVector.of(logged);
        if (advanced && reached == null) {
            reached = sequences;
        }
    }

    private void compare(ShardDigest check) {
        time = check.time();
        // After a restart the state can have later operations already.
        if (check.sequence() == logged[check.shard()]) {
            checks.accept(check);
        }
    }

    long term() {
        return term;
    }

    long number() {
        return number;
    }

    @Nullable
    ShardSequenceVector reached() {
        return reached;
    }

    ShardSequenceVector sequences() {
        return sequences;
    }

    /** See {@link ReplicatedLog#time}. */
    public long time() {
        return time;
    }

    boolean isBetweenRecords() {
        return records.isEmpty();
    }

    @Override
    public void close() {
        records.close();
    }
}
