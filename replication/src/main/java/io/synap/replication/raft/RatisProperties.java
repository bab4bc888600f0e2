package io.synap.replication.raft;

import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;

/** The configuration of Ratis. No state. */
final class RatisProperties {
    /** The most that Ratis reads at once. It cannot read the end of a log that has an entry of more than half of this. */
    static final String READ_BYTES_MAX = "3MB";

    private static final int OUTSTANDING_APPENDS_MAX = 4;
    private static final String REMOVED = "consensus-removed";

    private RatisProperties() {}

    static RaftProperties of(Path directory, String host, ClusterMember own) {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RaftTransport());
        GrpcConfigKeys.Server.setHost(properties, host);
        GrpcConfigKeys.Server.setPort(properties, own.port());
        RaftServerConfigKeys.setStorageDir(
                properties,
                List.of(directory.resolve(AppliedIndex.RAFT_DIRECTORY).toFile()));
        properties.set(
                RaftServerConfigKeys.REMOVED_GROUPS_DIR_KEY,
                directory.resolve(REMOVED).toString());
        // Composed appends can acknowledge entries that a member does not have on its disk.
        properties.setBoolean(RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY, false);
        properties.setBoolean(RaftServerConfigKeys.Log.Appender.INSTALL_SNAPSHOT_ENABLED_KEY, false);
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MIN_KEY, "1s");
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, "2s");
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY, "1s");
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY, "2s");
        properties.set(RaftServerConfigKeys.Rpc.SLOWNESS_TIMEOUT_KEY, "10s");
        // Above the timeout: a busy machine is no reason to step down.
        properties.set(RaftServerConfigKeys.SLEEP_DEVIATION_THRESHOLD_KEY, "10s");
        // By default Ratis stops for good after a pause of a minute, as in a machine that was suspended.
        properties.set(RaftServerConfigKeys.CLOSE_THRESHOLD_KEY, "3650d");
        // A member that catches up has all of these full of entries, and a heap of 256 MB.
        properties.set(RaftServerConfigKeys.Log.SEGMENT_SIZE_MAX_KEY, "8MB");
        properties.set(RaftServerConfigKeys.Log.PREALLOCATED_SIZE_KEY, "4MB");
        properties.set(RaftServerConfigKeys.Log.SEGMENT_CACHE_NUM_MAX_KEY, "2");
        properties.set(RaftServerConfigKeys.Log.SEGMENT_CACHE_SIZE_MAX_KEY, "8MB");
        properties.set(RaftServerConfigKeys.Log.QUEUE_BYTE_LIMIT_KEY, "8MB");
        properties.set(RaftServerConfigKeys.Log.Appender.BUFFER_BYTE_LIMIT_KEY, READ_BYTES_MAX);
        // The default waits five seconds after some errors. A member that returns would take itself for cut off
        // meanwhile.
        properties.set(RaftServerConfigKeys.Log.Appender.RETRY_POLICY_KEY, "1ms,10, 200ms,1000000");
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, OUTSTANDING_APPENDS_MAX);
        // Each entry would be followed by one with the commit index, which followers learn from the leader anyway.
        properties.setBoolean(RaftServerConfigKeys.Log.LOG_METADATA_ENABLED_KEY, false);
        // RaftStateMachine decides when to checkpoint and purge; Ratis takes a snapshot only when it stops.
        properties.setInt(RaftServerConfigKeys.Log.PURGE_GAP_KEY, 1);
        properties.setBoolean(RaftServerConfigKeys.Snapshot.AUTO_TRIGGER_ENABLED_KEY, true);
        properties.setLong(RaftServerConfigKeys.Snapshot.AUTO_TRIGGER_THRESHOLD_KEY, Long.MAX_VALUE);
        // Ratis keeps each reply on the heap for this time, and no entry is proposed twice.
        properties.set(RaftServerConfigKeys.RetryCache.EXPIRY_TIME_KEY, "1s");
        // ReplicatedLog has batched the records of an entry already. Without any wait, a member whose disk stalls would
        // get heartbeats without a pause.
        properties.set(RaftServerConfigKeys.Log.Appender.WAIT_TIME_MIN_KEY, "200us");
        return properties;
    }
}
