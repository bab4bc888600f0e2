package io.synap.server.cluster.membership;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.rebalance.Rebalance;
import io.synap.server.cluster.rebalance.RebalanceClient;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin operations of a cluster: status, drain (leadership transfer), membership changes, shard migration and
 * rebalancing. A shard group is one Raft group that owns some of the shards; a spare is a non-voting standby server.
 * Thread-safe; its methods never block.
 */
public final class ClusterAdmin {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterAdmin.class);

    private final RaftGroupClient raftClient;
    private final ClusterScheduler scheduler;
    private final String self;
    private final ShardGroupAdmin groupAdmin;
    private final RebalanceClient rebalanceClient;
    private final ShardLeaderClientFactory clientFactory;

    /**
     * Creates the admin interface of one member.
     *
     * @param self the name of this member
     */
    public ClusterAdmin(RaftGroupClient raftClient, String self, DataNode node) {
        this.clientFactory = new ShardLeaderClientFactory(node, raftClient);
        this.groupAdmin = new ShardGroupAdmin(clientFactory);
        this.rebalanceClient = new RebalanceClient(clientFactory);
        this.raftClient = raftClient;
        this.scheduler = node.scheduler();
        this.self = self;
    }

    /** The name of this member. */
    public String self() {
        return self;
    }

    /** The number of this member's shard group. */
    public int groupNumber() {
        return clientFactory.node().groups().ownGroup();
    }

    /**
     * Returns the advertised HTTP addresses of this shard group's members. A member that is down is assumed to use its Raft
     * host and the same port as this member.
     */
    public List<String> httpAddresses() {
        Map<String, AdvertisedAddress> known = new HashMap<>();
        Objects.requireNonNull(clientFactory.node().leaderTracker())
                .servers()
                .forEach(server -> known.put(server.name(), server.advertised()));
        ClientPorts ownPorts = known.getOrDefault(self, AdvertisedAddress.UNSET).ports();
        // The empty name excludes no member.
        return raftClient.otherMembers("").stream()
                .map(member -> known.getOrDefault(member.name(), new AdvertisedAddress(member.host(), ownPorts))
                        .http())
                .distinct()
                .toList();
    }

    /**
     * A snapshot of a shard group's state.
     *
     * @param capabilities the capabilities of the members and spares that responded, by name
     * @param responses the status of each member that responded, by name
     * @param fullSyncs the progress of the members and spares that are in a full sync, by name
     */
    public record Overview(
            ClusterStatus status,
            Map<String, MemberCapabilities> capabilities,
            Map<String, MemberStatus> responses,
            Map<String, FullSyncProgress> fullSyncs) {
        /**
         * Returns the feature level (cluster-wide format version) of the leader, or without one the highest of any
         * member. A leader of release 1.2 can be below the level at which the other members run.
         */
        public int featureLevel() {
            MemberCapabilities leader = capabilities.get(status.leader());
            return leader != null
                    ? leader.level()
                    : capabilities.values().stream()
                            .mapToInt(MemberCapabilities::level)
                            .max()
                            .orElse(FeatureLevel.MIN);
        }

        /** The limits of a member that differ from those of the leader. */
        public List<String> limitsDifferingFromLeader(String member) {
            MemberCapabilities leader = capabilities.get(status.leader());
            MemberCapabilities memberCapabilities = capabilities.get(member);
            return leader == null || memberCapabilities == null ? List.of() : memberCapabilities.differences(leader);
        }
    }

    /**
     * Queries all members of a shard group. Fails with CLUSTER_REFUSED if none responds, or with INVALID_ARGUMENT if
     * there is no such group.
     */
    public CompletionStage<Overview> fetchOverview(int groupNumber) {
        return runAsync(() -> {
            RaftGroupClient groupClient = clientFactory.discover(groupNumber);
            ClusterStatus status = groupClient.fetchClusterStatus();
            Map<String, MemberStatus> responses = MemberCapabilitiesCache.fetchReachableStatuses(groupClient, status);
            Map<String, MemberCapabilities> capabilities = new HashMap<>();
            responses.forEach((name, response) -> capabilities.put(name, response.capabilities()));
            List<SpareNodeStatus> heartbeats = fetchHeartbeats(groupClient, status);
            Map<String, FullSyncProgress> fullSyncs = new HashMap<>();
            heartbeats.forEach(each -> each.fullSync()
                    .ifPresent(progress -> fullSyncs.put(each.member().name(), progress)));
            // A member that responds has finished its full sync since its last heartbeat.
            fullSyncs.keySet().removeAll(responses.keySet());
            List<SpareNodeStatus> spares = heartbeats.stream()
                    .filter(each -> status.member(each.member().name()).isEmpty())
                    .toList();
            spares.forEach(spare -> capabilities.put(spare.member().name(), spare.capabilities()));
            return new Overview(status.withSpares(spares), capabilities, responses, fullSyncs);
        });
    }

    /**
     * Fetches the spares, and the voters in a full sync, from the leader, which alone tracks them. Returns none if the leader is
     * unreachable.
     */
    private static List<SpareNodeStatus> fetchHeartbeats(RaftGroupClient groupClient, ClusterStatus status) {
        try {
            if (status.member(status.leader())
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .isPresent()) {
                return groupClient.fetchSpares(status.leader());
            }
        } catch (IOException e) {
            LOG.debug("{} does not answer", status.leader(), e);
        }
        return List.of();
    }

    /**
     * Transfers the leadership away from {@code member} if it is the leader, and completes with whether a transfer took
     * place.
     *
     * @param member null for the current leader, unless that is already the successor
     * @param successor null for any voter
     * @param clientId the requesting connection, which stays open if the transfer closes client connections
     * @throws SynapException INVALID_ARGUMENT if there is no such member or successor
     */
    public CompletionStage<Boolean> drainLeadership(
            @Nullable String member, @Nullable String successor, long clientId) {
        if (Objects.equals(member, successor)) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "name the member to drain (node), another one to lead (to), or both");
        }
        return runMembershipChange(() -> {
            ClusterStatus status = raftClient.fetchClusterStatus();
            if (successor != null
                    && status.voters().stream().noneMatch(voter -> voter.name().equals(successor))) {
                throw new SynapException(ErrorCode.INVALID_ARGUMENT, successor + " is not a voter of the cluster");
            }
            if (member != null && status.member(member).isEmpty() && !isSpare(status, member)) {
                requireMember(status, member);
            }
            String leader = status.leader();
            // No transfer is needed if the successor leads already, or the member to drain is not the leader.
            if (member == null ? leader.equals(successor) : !leader.equals(member)) {
                return false;
            }
            if (leader.isEmpty()) {
                throw new SynapException(ErrorCode.NO_LEADER);
            }
            transferAndAwaitElection(leader, successor, leader.equals(self) ? clientId : 0);
            return true;
        });
    }

    private void transferAndAwaitElection(String leader, @Nullable String successor, long clientId) throws IOException {
        raftClient.transferLeadership(leader, clientId, Objects.requireNonNullElse(successor, ""));
        String elected = awaitOtherLeader(leader).leader();
        if (successor != null && !elected.equals(successor)) {
            throw new IOException(elected + " has won the election instead of " + successor);
        }
    }

    /**
     * Removes a member. If it is the leader, the leadership is transferred first.
     *
     * @param clientId the requesting connection, which stays open if the transfer closes client connections
     * @throws SynapException INVALID_ARGUMENT if there is no such member; CLUSTER_REFUSED if the remaining members
     *     would have no quorum
     */
    public CompletionStage<Boolean> removeMember(String member, long clientId) {
        return runMembershipChange(() -> {
            ClusterStatus status = raftClient.fetchClusterStatus();
            requireMember(status, member);
            List<ClusterStatus.MemberProgress> remaining = status.members().stream()
                    .filter(progress -> !progress.member().name().equals(member))
                    .toList();
            long reachable = remaining.stream()
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .count();
            if (reachable * 2 <= remaining.size()) {
                throw new IOException("without " + member + " the cluster would have " + remaining.size()
                        + " members, of which " + reachable + " run; that is no majority");
            }
            if (status.leader().equals(member)) {
                raftClient.transferLeadership(member, member.equals(self) ? clientId : 0);
                status = awaitOtherLeader(member);
            }
            raftClient.removeMemberPermanently(member, status);
            return true;
        });
    }

    /** Fetches the status of all shard groups from their leaders. */
    public CompletionStage<List<ShardGroupAdmin.GroupOverview>> fetchGroupOverviews() {
        return runAsync(groupAdmin::fetchGroupOverviews);
    }

    /**
     * Adds an empty cluster as a shard group, and completes with its group number.
     *
     * @param members some or all of its members, separated by commas, in the format of {@code cluster.nodes}
     */
    public CompletionStage<Integer> addGroup(String members) {
        return runAsync(() -> groupAdmin.addGroup(members));
    }

    /** Removes a shard group that owns no shards. */
    public CompletionStage<Boolean> removeGroup(int groupNumber) {
        return runAsync(() -> groupAdmin.removeGroup(groupNumber));
    }

    /**
     * Makes the target group serve, as empty shards, all shards that no reachable group owns. Completes with their
     * count.
     *
     * @param lostGroups the groups that are declared permanently lost; all others must respond
     */
    public CompletionStage<Integer> takeOverOrphanedShards(int targetGroup, List<Integer> lostGroups) {
        return runAsync(() -> groupAdmin.takeOverOrphanedShards(targetGroup, lostGroups));
    }

    /**
     * Makes a group that was restored from a backup stop waiting for groups that are temporarily down. Always completes
     * with 0, the number of shards taken over.
     */
    public CompletionStage<Integer> stopWaitingForGroups(int restoredGroup, List<Integer> downGroups) {
        return runAsync(() -> groupAdmin.stopWaitingForGroups(restoredGroup, downGroups));
    }

    /** Deletes a group's stale copies of shards that other groups have taken over, and completes with their count. */
    public CompletionStage<Integer> discardSupersededShards(int group) {
        return runAsync(() -> groupAdmin.discardSupersededShards(group));
    }

    /** Migrates a shard. Completes with false if the target group already owns it. */
    public CompletionStage<Boolean> migrateShard(int shard, int targetGroup) {
        return runAsync(() -> groupAdmin.migrateShard(shard, targetGroup));
    }

    /**
     * Starts a rebalance, or only plans it in a dry run.
     *
     * @param excludedGroups the groups that must end up with no shards
     */
    public CompletionStage<Rebalance> rebalance(List<Integer> excludedGroups, boolean isDryRun) {
        return runAsync(() -> rebalanceClient.start(excludedGroups, isDryRun));
    }

    /** Fetches the running or the last rebalance. */
    public CompletionStage<Rebalance> rebalanceStatus() {
        return runAsync(rebalanceClient::status);
    }

    /** Cancels the running rebalance. Its current migration still finishes. */
    public CompletionStage<Rebalance> cancelRebalance() {
        return runAsync(rebalanceClient::cancel);
    }

    /**
     * Steps the cluster clock to the members' wall clocks. Completes with the step of each shard group in milliseconds,
     * by group number.
     *
     * @param group empty for all groups
     */
    public CompletionStage<Map<Integer, Long>> correctClock(OptionalInt group, boolean isDryRun) {
        return runAsync(() -> new ClockCorrectionCoordinator(clientFactory).correct(group, isDryRun));
    }

    private boolean isSpare(ClusterStatus status, String name) {
        return status.withSpares(fetchHeartbeats(raftClient, status))
                .member(name)
                .isPresent();
    }

    private void requireMember(ClusterStatus status, String name) {
        if (status.member(name).isEmpty()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    isSpare(status, name)
                            ? name + " is a spare; stop its server, and it leaves the list after a minute"
                            : "the cluster has no member " + name);
        }
    }

    /** Waits until a different member is the leader, and returns the cluster status. */
    private ClusterStatus awaitOtherLeader(String formerLeader) throws IOException {
        Deadline deadline = scheduler.deadline(ELECTION_TIMEOUT);
        ClusterStatus status = raftClient.fetchClusterStatus();
        while (status.leader().isEmpty() || status.leader().equals(formerLeader)) {
            if (deadline.isExpired() || !scheduler.trySleep(POLL_INTERVAL)) {
                throw new IOException("no other member leads");
            }
            status = raftClient.fetchClusterStatus();
        }
        return status;
    }

    @FunctionalInterface
    private interface IoTask<T> {
        T run() throws IOException;
    }

    /**
     * Like {@link #runAsync}, but fails with LEADER_LOST instead of CLUSTER_REFUSED if the leader does not respond,
     * because the change may still be applied.
     */
    private CompletionStage<Boolean> runMembershipChange(IoTask<Boolean> task) {
        return runAsync(() -> {
            try {
                return task.run();
            } catch (IOException e) {
                if (!RaftGroupClient.isOutcomeUnknown(e)) {
                    throw e;
                }
                LOG.warn("the leader did not respond to a membership change: {}", e.getMessage());
                throw new SynapException(
                        ErrorCode.LEADER_LOST,
                        "the leader has not answered, and the change can still happen; './synap cluster status' shows"
                                + " it");
            }
        });
    }

    /** Runs a blocking task in the background, and maps an I/O failure to CLUSTER_REFUSED. */
    private <T> CompletionStage<T> runAsync(IoTask<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        var _ = scheduler.submit("synap-cluster-admin", task::run).whenComplete((value, failure) -> {
            switch (failure) {
                case null -> result.complete(value);
                case IOException e ->
                    result.completeExceptionally(
                            new SynapException(ErrorCode.CLUSTER_REFUSED, String.valueOf(e.getMessage())));
                case RejectedExecutionException _ ->
                    result.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
                default -> result.completeExceptionally(failure);
            }
        });
        return result;
    }
}
