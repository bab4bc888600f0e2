package io.synap.server.cluster.membership;

import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.replication.raft.SpareToLeaderConnection;
import io.synap.replication.scheduler.ClusterScheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends heartbeats to the leader while a server restarts within its full sync, and has no other component running. The leader
 * then shows the server in the cluster status, and keeps retaining its write-ahead log for it. Confined to its task.
 */
public final class LoadingHeartbeat {
    private static final Logger LOG = LoggerFactory.getLogger(LoadingHeartbeat.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final RaftGroupClient raftClient;
    private final ClusterScheduler scheduler;
    private final SpareNodeStatus heartbeat;

    private LoadingHeartbeat(RaftGroupClient raftClient, SpareNodeStatus heartbeat) {
        this.raftClient = raftClient;
        this.scheduler = raftClient.scheduler();
        this.heartbeat = heartbeat;
    }

    /**
     * Starts the heartbeats, which end when the client's scheduler is closed.
     *
     * @param raftClient a client for the members that the configuration lists, which nothing else uses
     */
    public static void start(
            RaftGroupClient raftClient, String self, MemberCapabilities capabilities, String replicaName) {
        var progress = new FullSyncProgress(FullSyncProgress.Stage.LOADING, 0, 0, replicaName);
        var heartbeat = new SpareNodeStatus(
                raftClient.member(self), /* reachable= */ true, -1, capabilities, Optional.of(progress));
        raftClient.scheduler().start("synap-loading-heartbeat", new LoadingHeartbeat(raftClient, heartbeat)::run);
    }

    private void run() {
        // The first pause spares the connections if the load is short.
        while (scheduler.trySleep(INTERVAL)) {
            try (var connection =
                    SpareToLeaderConnection.open(raftClient, heartbeat.member().name(), /* knowsCluster= */ false)) {
                sendWhileLeading(connection);
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("no leader answers", e);
            }
        }
    }

    private void sendWhileLeading(SpareToLeaderConnection connection) throws IOException {
        while (!scheduler.isStopping()
                && connection.status().leader().equals(connection.leader().name())) {
            var _ = connection.heartbeat(heartbeat);
            var _ = scheduler.trySleep(INTERVAL);
        }
    }
}
