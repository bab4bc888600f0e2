package io.synap.server.cluster.backup;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.NodePersistence;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistory.Cause;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Keeps the state of the backup schedule in a system record, so that it survives restarts and failovers. Thread-safe.
 *
 * <p>Restored data and a promoted replica contain the record of their original. That record is ignored, so a copy
 * starts its own series: it neither deletes the backups of the original, nor reports them as its own.
 */
record BackupScheduleStore(DataNode node, NodePersistence persistence) {
    /**
     * The last verified backup of a series.
     *
     * @param number 0 before the first one
     * @param startedMillis its start in engine time, which is monotonic and common to all members
     * @param location the member that has taken it, and the name of its folder; empty if there is no such backup
     */
    record State(int series, long number, long startedMillis, String location) {
        boolean hasBackup() {
            return !location.isEmpty();
        }

        State withoutBackup() {
            return new State(series, number, 0, "");
        }
    }

    private static final String RECORD = "backup-schedule";

    /** Returns empty if no series has started. */
    Optional<State> read() {
        SystemRecordState record = node.records().get(RECORD);
        if (record == null) {
            return Optional.empty();
        }
        ByteBuffer fields = ByteBuffer.wrap(record.value().toArray());
        long recordedOrigin = fields.getLong();
        long origin = originMillis();
        // The times come from the clocks of different machines, so their order has no meaning.
        return origin != 0 && origin != recordedOrigin
                ? Optional.empty()
                : Optional.of(new State(
                        fields.getInt(),
                        fields.getLong(),
                        fields.getLong(),
                        StandardCharsets.UTF_8.decode(fields).toString()));
    }

    /** Waits for the commit. */
    void write(State state) throws IOException, InterruptedException {
        byte[] location = state.location().getBytes(StandardCharsets.UTF_8);
        ByteBuffer fields = ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES + location.length)
                .putLong(originMillis())
                .putInt(state.series())
                .putLong(state.number())
                .putLong(state.startedMillis())
                .put(location);
        var _ = GlobalStateSync.await(
                node.records().put(RECORD, Bytes.of(fields.array()), SystemRecordService.ANY_VERSION));
    }

    /** Returns the time of the last restore or promotion from which the data descends, or 0 if none is known. */
    private long originMillis() {
        StorageManifest manifest = persistence.manifest().manifest().original();
        ReplicationHistoryId ancestor = manifest.history().id();
        // A replica also lists its own former histories, which are no ancestors of its data.
        for (ReplicationHistory history : manifest.histories().reversed()) {
            if (history.id().equals(ancestor) && history.origin() instanceof ReplicationHistory.Origin.Branched from) {
                if (from.cause() == Cause.RESTORE || from.cause() == Cause.PROMOTION) {
                    return history.startedMillis();
                }
                ancestor = from.parent();
            }
        }
        return 0;
    }
}
