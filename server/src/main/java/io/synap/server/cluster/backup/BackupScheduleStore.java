package io.synap.server.cluster.backup;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.NodePersistence;
import io.synap.replication.history.ReplicationHistory;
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
 * <p>Restored data contains the record of its original. That record is ignored, so a copy starts its own series: it
 * neither deletes the backups of the original, nor reports them as its own.
 */
record BackupScheduleStore(DataNode node, NodePersistence persistence) {
    /**
     * The last verified backup of a series.
     *
     * @param number 0 before the first one, when the following fields have no meaning
     * @param startedMillis its start in engine time, which is monotonic and common to all members
     * @param location the member that has taken it, and the name of its folder
     */
    record State(int series, long number, long startedMillis, String location) {
        boolean hasBackup() {
            return number > 0;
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
        return fields.getLong() < lastRestoreMillis()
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
                .putLong(lastRestoreMillis())
                .putInt(state.series())
                .putLong(state.number())
                .putLong(state.startedMillis())
                .put(location);
        var _ = GlobalStateSync.await(
                node.records().put(RECORD, Bytes.of(fields.array()), SystemRecordService.ANY_VERSION));
    }

    /** Returns 0 if the data was never restored. */
    private long lastRestoreMillis() {
        return persistence.manifest().manifest().original().histories().stream()
                .filter(history -> history.origin() instanceof ReplicationHistory.Origin.Branched branched
                        && branched.cause() == ReplicationHistory.Cause.RESTORE)
                .mapToLong(ReplicationHistory::startedMillis)
                .max()
                .orElse(0);
    }
}
