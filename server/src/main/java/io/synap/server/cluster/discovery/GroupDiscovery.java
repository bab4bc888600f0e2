package io.synap.server.cluster.discovery;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftTls;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.grid.GridSeeds;
import io.synap.server.cluster.grid.SignedGrid;
import io.synap.server.cluster.sharding.ShardGroupNameClient;
import io.synap.server.cluster.sharding.ShardGroupNameClient.Placement;
import io.synap.server.config.GridConfig;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the members of a node's shard group before its first start. It uses the grid (the discovery service) to locate
 * the leader of shard group 1, which keeps the registry of all groups. Confined to one thread, which blocks.
 */
public final class GroupDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(GroupDiscovery.class);

    /**
     * Nodes that start together find each other within this time after their grid has started. A longer wait logs a
     * warning.
     */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private static final long RETRY_MILLIS = 250;
    private static final long LATE_RETRY_MILLIS = 1_000;

    private final GridConfig config;
    private final SignedGrid grid;
    private final ClusterMember self;
    private final RaftGroupClient raftClient;

    public GroupDiscovery(GridConfig config, SignedGrid grid, @Nullable RaftTls tls) {
        this.config = config;
        this.grid = grid;
        this.self = new ClusterMember(grid.self().name(), grid.self().address());
        this.raftClient = new RaftGroupClient(List.of(self), tls);
    }

    /**
     * Blocks until the leader of group 1 has returned the members of this node's group. Logs the reason for a long
     * wait.
     */
    public DiscoveredMembers await() throws InterruptedIOException {
        Semaphore changed = new Semaphore(0);
        try (ClusterGrid.Registration _ = grid.onChange(changed::release)) {
            return retryUntilDiscovered(changed);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the start was interrupted");
        }
    }

    private DiscoveredMembers retryUntilDiscovered(Semaphore changed) throws InterruptedException {
        LOG.info("{} is discovering group {} of cluster {}", self, config.group(), config.cluster());
        Deadline graceEnd = raftClient.scheduler().deadline(GRACE_PERIOD);
        String lastWarning = "";
        while (true) {
            SignedGrid.Status status = grid.status();
            // The grace period does not run while the grid is still starting.
            if (!status.running() && status.failure().isEmpty()) {
                graceEnd = raftClient.scheduler().deadline(GRACE_PERIOD);
            }
            boolean isLate = graceEnd.isExpired();
            try {
                DiscoveredMembers discovered = tryDiscover();
                LOG.info(
                        "this node {} {}", discovered.bootstraps() ? "forms the group" : "joins", discovered.members());
                return discovered;
            } catch (IOException e) {
                String reason = String.valueOf(e.getMessage());
                LOG.debug("discovery waits", e);
                if (isLate && !reason.equals(lastWarning)) {
                    LOG.warn("discovery waits: {}", reason);
                    lastWarning = reason;
                }
            }
            var _ = changed.tryAcquire(isLate ? LATE_RETRY_MILLIS : RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Makes one discovery attempt.
     *
     * @throws IOException with the reason why the node has to wait
     */
    public DiscoveredMembers tryDiscover() throws IOException {
        checkGridDirectory();
        ShardGroupNameClient registry = registry(grid, raftClient);
        // A placement lists the group's members, and says whether they bootstrap the group or this node joins it.
        Placement placement = config.group().equals(GridConfig.FIRST_GROUP)
                ? new Placement(registry.firstGroup(), /* bootstraps= */ false)
                : registry.requestPlacement(config.group(), self);
        for (ClusterMember member : placement.members()) {
            if (member.address().equals(self.address()) && !member.equals(self)) {
                throw new IOException("the member " + member + " has the Raft address of this node; remove it"
                        + " ('./synap cluster remove'), or change grid.raft_address");
            }
        }
        return new DiscoveredMembers(config.group(), placement.bootstraps(), placement.members()).including(self);
    }

    /**
     * Throws unless the grid is running and lists other nodes, none of which conflicts with this node's name or
     * address.
     */
    private void checkGridDirectory() throws IOException {
        SignedGrid.Status status = grid.status();
        if (!status.running()) {
            throw new IOException(status.failure().isEmpty() ? "the grid is starting" : status.failure());
        }
        List<GridNode> others = grid.others();
        if (others.isEmpty()) {
            throw new IOException(
                    status.foreignNodes() > 0
                            ? "the nodes of the cluster " + config.cluster() + " have another secret; check"
                                    + " replication.secret_file or SYNAP_REPLICATION_SECRET"
                            : "no other node was found; " + GridSeeds.diagnose(config));
        }
        for (GridNode other : others) {
            boolean sameName =
                    other.group().equals(config.group()) && other.name().equals(self.name());
            // A node conflicts if only its name or only its address matches. If both match, the entry describes this
            // node.
            if (sameName != other.address().equals(self.address())) {
                throw new IOException("the node %s@%s runs; give this one another %s"
                        .formatted(other.name(), other.address(), sameName ? "cluster.node" : "grid.raft_address"));
            }
        }
    }

    /** Returns a client for the group name registry, located through the nodes that the grid lists for group 1. */
    static ShardGroupNameClient registry(ClusterGrid grid, RaftGroupClient raftClient) throws IOException {
        List<ClusterMember> candidates = grid.others().stream()
                .filter(node -> node.group().equals(GridConfig.FIRST_GROUP))
                .map(node -> new ClusterMember(node.name(), node.address()))
                .toList();
        if (candidates.isEmpty()) {
            throw new IOException("the grid has no node of the group " + GridConfig.FIRST_GROUP
                    + ". Discovery bootstraps no cluster: its first members need cluster.nodes");
        }
        return ShardGroupNameClient.find(raftClient, candidates);
    }
}
