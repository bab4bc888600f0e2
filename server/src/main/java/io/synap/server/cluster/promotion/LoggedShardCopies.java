package io.synap.server.cluster.promotion;

import io.synap.engine.StorageEngine;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.NodePersistence;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.SnapshotLoader;
import io.synap.replication.snapshot.SnapshotReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Finds and loads the earlier states of shards that a server's snapshots and log still contain. A source drops a shard
 * after its migration, but its files keep the shard until two further snapshots were taken. Its methods block, and must
 * run within {@link #withoutSnapshots}.
 */
final class LoggedShardCopies {
    private static final int BUFFER_BYTES = 1 << 20;

    private final NodePersistence persistence;
    private final OperationLog log;

    LoggedShardCopies(NodePersistence persistence) {
        this.persistence = persistence;
        this.log = persistence.log();
    }

    /** Runs work while no snapshot is deleted, and the log is not trimmed. */
    <T> T withoutSnapshots(Callable<T> work) throws IOException {
        try {
            return persistence.snapshots().runExclusive(work).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e;
        }
    }

    /**
     * Reads the whole log, and returns the copies that can be loaded of the shards that this group does not own.
     *
     * @param placements the current placements, by shard
     */
    List<ShardCopy> find(int group, List<ShardPlacement> placements) throws IOException {
        Map<Integer, ShardCopy> departed = new HashMap<>();
        Map<Integer, ShardCopy> arriving = new HashMap<>();
        WalPosition end = syncedEnd();
        try (WalTailer tailer = log.openTailer(log.oldestSequences())) {
            while (tailer.next(end)) {
                int shard = tailer.shard();
                byte type = EncodedOperation.type(tailer.operationAddress());
                ShardPlacement current = placements.get(shard);
                if (type == OperationType.MOVE_LOAD && current.state() == State.ARRIVING) {
                    arriving.put(
                            shard,
                            new ShardCopy(shard, group, ShardCopy.Kind.ARRIVING, current.epoch(), tailer.sequence()));
                } else if (type == OperationType.MOVE_PLACE && !current.isOwned()) {
                    arriving.remove(shard);
                    // The shard is frozen from LEAVING on, and that placement already counts the migration.
                    if (OperationCodec.decode(tailer.operationAddress())
                                    instanceof ShardControlOperation.SetPlacement(ShardPlacement logged)
                            && logged.state() == State.LEAVING) {
                        long epoch = logged.epoch() - 1;
                        departed.put(
                                shard, new ShardCopy(shard, group, ShardCopy.Kind.DEPARTED, epoch, tailer.sequence()));
                    }
                }
            }
        }
        return Stream.concat(departed.values().stream(), arriving.values().stream())
                .filter(this::canLoad)
                .toList();
    }

    /** Whether the log reaches back to a snapshot from before the copy, or to the shard's first operation. */
    boolean canLoad(ShardCopy copy) {
        long base = baseSnapshot(copy)
                .map(snapshot -> snapshot.sequences().get(copy.shard()))
                .orElse(0L);
        return log.oldestSequences().get(copy.shard()) <= base;
    }

    private Optional<SnapshotInfo> baseSnapshot(ShardCopy copy) {
        return persistence.manifest().manifest().snapshots().stream()
                .filter(snapshot -> snapshot.sequences().get(copy.shard()) <= copy.sequence())
                .findFirst();
    }

    /** Loads a copy into the empty shard of another engine. */
    void load(ShardCopy copy, StorageEngine target) throws IOException {
        int shard = copy.shard();
        Optional<SnapshotInfo> base = baseSnapshot(copy);
        if (base.isPresent()) {
            try (SnapshotReader reader =
                            new SnapshotReader(persistence.files(), base.get().path(persistence.directory()));
                    FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES)) {
                reader.readHistoryFiles(persistence.historyFiles());
                SnapshotLoader.loadShard(reader, target, shard, buffer);
            }
        }
        WalPosition end = syncedEnd();
        try (WalTailer tailer = log.openTailer(log.oldestSequences())) {
            while (target.sequence(shard) < copy.sequence()) {
                if (!tailer.next(end)) {
                    throw new IOException("the log ends before sequence " + copy.sequence() + " of shard " + shard);
                }
                if (tailer.shard() == shard && tailer.sequence() > target.sequence(shard)) {
                    target.replay(shard, tailer.sequence(), tailer.time(), tailer.operationAddress());
                }
            }
        }
    }

    private WalPosition syncedEnd() throws IOException {
        log.awaitSynced(log.appended());
        return log.syncedFilePosition();
    }
}
