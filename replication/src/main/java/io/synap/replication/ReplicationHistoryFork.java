package io.synap.replication;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.log.OperationLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a replication history that may lack the last operations of the previous one, as after a promotion or a crash.
 * Clients may still hold the numbers of those operations, so all shards skip them before the server accepts requests.
 * Confined to one thread; used once.
 */
final class ReplicationHistoryFork {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationHistoryFork.class);

    /** The skips after crashes end here, far below the first incarnation. That is enough for 32,000 crashes. */
    private static final long SKIPPED_SEQUENCE_MAX = 1L << 47;

    private final FileStore files;
    private final Path directory;
    private final StateMachine machine;
    private final OperationLog log;
    private long lastPosition;

    ReplicationHistoryFork(FileStore files, Path directory, StateMachine machine, OperationLog log) {
        this.files = files;
        this.directory = directory;
        this.machine = machine;
        this.log = log;
    }

    /**
     * Durably skips the numbers that lost operations may have had. A crash of a server that was recovered before also
     * starts an incarnation, so that its numbers stay behind the wall clock.
     */
    void skipLostNumbers(ReplicationHistory.Cause cause, long wallMillis) throws IOException {
        long highest = IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(machine::sequence)
                .max()
                .orElseThrow();
        if (cause.isRecovery() || Incarnations.isRecovered(highest)) {
            if (cause.isRecovery() && !Incarnations.followsClock(highest, wallMillis)) {
                LOG.warn("the wall clock is wrong, or was ahead at an earlier recovery, so versions, ids and offsets of"
                        + " the lost state can repeat; see docs/reference/backup.md");
            }
            startIncarnation(Incarnations.next(highest, wallMillis));
        } else {
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                if (machine.sequence(shard) + EpochSequenceNumbers.SKIPPED < SKIPPED_SEQUENCE_MAX) {
                    applyAndLog(shard, new ShardControlOperation.SkipSequences());
                }
            }
        }
        log.awaitSynced(lastPosition);
    }

    private void startIncarnation(long incarnation) throws IOException {
        Bytes levelRecord = Bytes.utf8(FeatureLevelFile.RECORD_NAME);
        int levelShard = HashSlots.shardOf(levelRecord.toArray());
        int level = Math.max(FeatureLevelFile.readIfPresent(files, directory), OperationType.FEATURE_LEVEL_MIN);
        FeatureLevelFile.write(level, files, directory);
        // The level comes first, so that it precedes every operation that needs it.
        applyAndLog(
                levelShard,
                new SystemRecordOperation.Put(
                        levelRecord, Bytes.utf8(Integer.toString(level)), SystemRecordOperation.ANY_VERSION));
        // The last shard must stay at the branch point until its turn, because that shows an unfinished fork.
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            applyAndLog((levelShard + i) % HashSlots.SHARDS, new ShardControlOperation.StartIncarnation(incarnation));
        }
        LOG.info("{}: versions, ids and offsets continue from {}", directory, incarnation);
    }

    private void applyAndLog(int shard, Operation operation) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(OperationCodec.encodedLengthMax(operation))) {
            long encoded = buffer.address();
            int length = OperationCodec.encode(operation, encoded);
            long sequence = EncodedOperation.sequenceAfter(machine.sequence(shard), encoded);
            // Use the shard's time, because the wall clock may be wrong. Nothing depends on the time of this operation.
            long time = machine.time(shard);
            machine.replay(shard, sequence, time, encoded);
            lastPosition = log.append(shard, sequence, time, encoded, length);
        }
    }
}
