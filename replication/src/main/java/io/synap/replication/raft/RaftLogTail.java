package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.CommittedEntryApplier;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tail of a stopped member's Raft log: the entries that were not yet applied to its operation log (the local
 * write-ahead log). A follower learns of a commit only after the leader has acknowledged it, so the tail can contain
 * both acknowledged and uncommitted writes. Confined to one thread.
 */
public final class RaftLogTail {
    /**
     * A summary of a tail.
     *
     * @param term the term of the last entry
     * @param index the index of the last entry; -1 for none
     * @param timeMillis the cluster's time at the last entry; 0 if it is not known
     * @param damage the reason why later entries cannot be read; empty if the log is intact
     */
    public record Summary(long term, long index, long operations, long timeMillis, String damage) {
        /** The warnings to show to an operator who uses the tail. */
        public List<String> warnings() {
            List<String> warnings = new ArrayList<>();
            if (operations > 0) {
                warnings.add(operations
                        + " operations come from the tail of the Raft log; they may include writes that were"
                        + " never acknowledged");
            }
            if (!damage.isEmpty()) {
                warnings.add("the Raft log is unusable after entry " + index
                        + ", so acknowledged writes may be missing: " + damage);
            }
            return warnings;
        }
    }

    /** The options for an operation log to which one thread appends a tail. */
    public static final WalOptions LOG_OPTIONS =
            new WalOptions(FsyncPolicy.OS, 1 << 20, 64 << 10, 2, 64 << 20, 64 << 20, 1_000);

    private final CommittedEntryApplier applier;
    private final CommittedEntryApplier.RecordSink sink;
    private long term;
    private long index = -1;
    private long operations;

    private RaftLogTail(CommittedEntryApplier applier, CommittedEntryApplier.RecordSink sink) {
        this.applier = applier;
        this.sink = sink;
    }

    /**
     * Passes the records of the tail to the sink in order, by the same rules as a running member. It changes no file.
     *
     * @param logged the sequences at the end of the operation log
     */
    public static Summary read(
            FileStore files, Path directory, ShardSequenceVector logged, CommittedEntryApplier.RecordSink sink)
            throws IOException {
        return read(new RatisStorage(files, directory), files, directory, logged, sink);
    }

    static Summary read(
            RaftProvider.Storage storage,
            FileStore files,
            Path directory,
            ShardSequenceVector logged,
            CommittedEntryApplier.RecordSink sink)
            throws IOException {
        try (CommittedEntryApplier applier = new CommittedEntryApplier(logged)) {
            RaftLogTail tail = new RaftLogTail(applier, sink);
            String damage = "";
            try {
                // During a full sync the data comes from another member, and the Raft log is outdated.
                if (files.exists(directory.resolve(AppliedIndex.RAFT_DIRECTORY))
                        && !ReplicaOfState.wasReplica(files, directory)) {
                    tail.continueAfter(AppliedIndex.read(files, directory), directory, logged);
                    storage.readEntriesAfter(tail.index, tail::applyEntry);
                    storage.ensureEndsAt(tail.term, tail.index);
                }
            } catch (CorruptDataException e) {
                damage = e.describe();
            }
            return new Summary(tail.term, tail.index, tail.operations, applier.time(), damage);
        }
    }

    private void continueAfter(@Nullable AppliedIndex applied, Path directory, ShardSequenceVector logged)
            throws IOException {
        AppliedIndex appliedIndex = applied == null
                ? new AppliedIndex(
                        /* term= */ 0,
                        /* index= */ -1,
                        /* executedTerm= */ 0,
                        /* number= */ 0,
                        ShardSequenceVector.ZERO)
                : applied;
        term = appliedIndex.term();
        index = appliedIndex.index();
        appliedIndex.ensureLogged(logged, directory);
        applier.continueAfter(appliedIndex.executedTerm(), appliedIndex.number(), appliedIndex.sequences());
    }

    private void applyEntry(Path file, LogEntryProto entry) throws IOException {
        // A full sync can leave uncommitted entries of an earlier term behind.
        if (entry.getIndex() <= index || entry.getTerm() < term) {
            return;
        }
        if (entry.getIndex() != index + 1) {
            throw new CorruptDataException(file, 0, "entry " + (index + 1) + " is missing");
        }
        if (entry.hasStateMachineLogEntry()
                && applier.accept(
                        entry.getTerm(),
                        entry.getStateMachineLogEntry().getLogData().toByteArray())) {
            applier.apply(
                    /* comparesDigests= */ false, record -> {
                        sink.accept(record);
                        operations += record.count();
                    });
        }
        term = entry.getTerm();
        index = entry.getIndex();
    }
}
