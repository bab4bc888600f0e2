package io.synap.replication.raft;

import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Task;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the gRPC channels to a member that is reachable again after a network partition. Thread-safe.
 *
 * <p>Ratis keeps its channels, so appends and vote requests would wait for the next TCP retransmission, which Linux delays by up to two
 * minutes. Silence alone does not show a partition, because a member can be slow. So a silent member is probed with TCP connections, which
 * its kernel accepts however slow the process is. The channels are replaced once, when a probe succeeds after several have failed.
 */
final class RaftPeerReconnector implements AutoCloseable {
    static final int FAILED_PROBES_MIN = 3;

    private static final Logger LOG = LoggerFactory.getLogger(RaftPeerReconnector.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int CONNECT_MILLIS_MAX = 1_000;
    private static final long SILENCE_MILLIS_MAX = 2_000;

    private final RaftProvider provider;
    private volatile @Nullable Task task;

    /** The number of consecutive failed probes of each member. Confined to the thread that calls {@link #check}. */
    private final Map<RaftPeerId, Integer> failedProbes = new HashMap<>();

    RaftPeerReconnector(RaftProvider provider) {
        this.provider = provider;
    }

    /** Starts the probe task. The division is empty until the member has a Raft log. */
    void start(ClusterScheduler scheduler, Supplier<Optional<RaftServer.Division>> division) {
        task = scheduler.repeatOnPlatformThread("synap-raft-reconnect", INTERVAL, () -> {
            try {
                division.get().ifPresent(this::check);
            } catch (RuntimeException e) {
                LOG.debug("Ratis does not report its role while it starts or stops", e);
            }
        });
    }

    /** Probes each member that is silent or has failed its last probe. It blocks for up to a second for each. */
    void check(RaftServer.Division self) {
        Collection<RaftPeer> peers = self.getRaftConf().getAllPeers();
        failedProbes.keySet().retainAll(peers.stream().map(RaftPeer::getId).toList());
        for (RaftPeer peer : peers) {
            RaftPeerId id = peer.getId();
            int failed = failedProbes.getOrDefault(id, 0);
            if (id.equals(self.getId()) || (failed == 0 && !isSilent(self.getInfo(), id))) {
                continue;
            }
            if (!probe(peer, self.getInfo().isLeader())) {
                failedProbes.put(id, failed + 1);
                continue;
            }
            failedProbes.remove(id);
            if (failed >= FAILED_PROBES_MIN) {
                LOG.info("{} is reachable again, so this member reconnects to it", ClusterMember.name(id));
                provider.reconnect(self, id);
            }
        }
    }

    /** A member without a leader sends vote requests to all others, so it treats them all as silent. */
    static boolean isSilent(DivisionInfo self, RaftPeerId peer) {
        if (!self.isLeader()) {
            return self.getLeaderId() == null;
        }
        return self.getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                .anyMatch(follower -> follower.getId().getId().equals(peer.toByteString())
                        && follower.getLastRpcElapsedTimeMs() > SILENCE_MILLIS_MAX);
    }

    private boolean probe(RaftPeer peer, boolean isLeader) {
        ClusterMember member = new ClusterMember(ClusterMember.name(peer.getId()), peer.getAddress());
        try {
            provider.probe(member, CONNECT_MILLIS_MAX);
            return true;
        } catch (ConnectException e) {
            // A refused connection counts as reachable for a leader, whose log appender reconnects by itself. A
            // candidate needs a reset, because its vote requests would wait for gRPC's reconnect backoff.
            return isLeader;
        } catch (IOException e) {
            LOG.debug("{} is unreachable: {}", member, e.toString());
            return false;
        }
    }

    @Override
    public void close() {
        Task.closeIfStarted(task);
    }
}
