package io.synap.server.cluster.membership;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.clock.ClusterTime;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.time.ClockCorrection;
import io.synap.server.core.time.NodeClock;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Keeps the last {@link ClockCorrection} of a shard group in a system record, and applies it to the node's clock. The
 * Raft log carries the record, so a committed correction reaches every later leader. Stateless.
 */
public final class ClockCorrectionStore {
    private static final String RECORD = "clock-correction";

    private ClockCorrectionStore() {}

    /** Applies the stored correction, and all later ones. */
    public static void watch(DataNode node) {
        node.records().onChange(name -> {
            if (name.equals(RECORD)) {
                applyStored(node);
            }
        });
        applyStored(node);
    }

    static void applyStored(DataNode node) {
        SystemRecordState record = node.records().get(RECORD);
        node.time().applyCorrection(record == null ? null : decode(record.value()));
    }

    public static void registerRpcHandler(ShardGroupRpcClient rpc) {
        rpc.registerHandler(ClockRpcs.CORRECT, _ -> correct(rpc.node()));
    }

    /** Returns the step that a leader with this time would make; 0 if the clocks count as synchronized. */
    static long stepMillis(ClusterTime leader) {
        return Math.abs(leader.skewMillis()) > NodeClock.SKEW_MILLIS_MAX ? leader.skewMillis() : 0;
    }

    private static long correct(DataNode node) throws IOException, InterruptedException {
        ClusterTime time = node.time().clusterTime();
        long stepMillis = stepMillis(time);
        if (stepMillis != 0) {
            Bytes value = encode(new ClockCorrection(time.stateMillis(), time.wallAheadMillis()));
            GlobalStateSync.await(node.records().put(RECORD, value, SystemRecordService.ANY_VERSION));
        }
        return stepMillis;
    }

    private static Bytes encode(ClockCorrection correction) {
        return Bytes.of(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(correction.id())
                .putLong(correction.clientOffsetMillis())
                .array());
    }

    private static ClockCorrection decode(Bytes value) {
        ByteBuffer fields = ByteBuffer.wrap(value.toArray());
        return new ClockCorrection(fields.getLong(), fields.getLong());
    }
}
