package io.synap.server.cluster.membership;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.ShardLeaderClient;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Corrects the cluster clock from any member. It checks all shard groups before it changes the first, and then lets
 * each leader step its group's clock to its own wall clock. Thread-safe; its methods block.
 */
final class ClockCorrectionCoordinator {
    /** If wall clocks differ by more, it is unknown which of them is right. */
    private static final long DISAGREEMENT_MILLIS_MAX = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final ShardLeaderClientFactory clientFactory;

    ClockCorrectionCoordinator(ShardLeaderClientFactory clientFactory) {
        this.clientFactory = clientFactory;
    }

    /** Returns the step of each group in milliseconds, by group number. */
    Map<Integer, Long> correct(OptionalInt onlyGroup, boolean isDryRun) throws IOException {
        Map<Integer, Long> steps = new TreeMap<>();
        for (int group : onlyGroup.isPresent() ? Set.of(onlyGroup.getAsInt()) : allGroups()) {
            steps.put(group, plan(group));
        }
        if (!isDryRun) {
            steps.replaceAll((group, planned) -> planned == 0 ? 0 : step(group));
        }
        return steps;
    }

    private Set<Integer> allGroups() {
        Set<Integer> groups = new TreeSet<>(clientFactory.node().groups().otherGroups());
        groups.add(clientFactory.node().groups().ownGroup());
        return groups;
    }

    /** Checks that a group can be corrected, and returns the step that its leader would make. */
    private long plan(int group) throws IOException {
        RaftGroupClient groupClient = clientFactory.discover(group);
        ClusterStatus status = groupClient.fetchClusterStatus();
        long beforeMillis = ownWallMillis();
        Map<String, MemberStatus> members = MemberCapabilitiesCache.fetchReachableStatuses(groupClient, status);
        long afterMillis = ownWallMillis();
        MemberStatus leader = members.get(status.leader());
        if (leader == null) {
            throw new SynapException(ErrorCode.NO_LEADER, "group " + group + " has no leader");
        }
        new TreeMap<>(members).forEach((name, member) -> {
            // The member has read its clock between the two readings of this one.
            long wallMillis = member.time().wallMillis();
            long aheadMillis = wallMillis - Math.min(Math.max(wallMillis, beforeMillis), afterMillis);
            if (Math.abs(aheadMillis) > DISAGREEMENT_MILLIS_MAX) {
                throw new SynapException(
                        ErrorCode.CLUSTER_REFUSED,
                        "the system clock of %s in group %d is %d ms %s that of this server; synchronize the members' clocks first"
                                .formatted(
                                        name, group, Math.abs(aheadMillis), aheadMillis > 0 ? "ahead of" : "behind"));
            }
        });
        return ClockCorrectionStore.stepMillis(leader.time());
    }

    private long ownWallMillis() {
        return clientFactory.node().time().clusterTime().wallMillis();
    }

    private long step(int group) {
        try (ShardLeaderClient leader = clientFactory.leaderClient(group, TIMEOUT)) {
            return leader.call(ClockRpcs.CORRECT, NoBody.INSTANCE);
        } catch (IOException | SynapException e) {
            // Earlier groups may be corrected, so the error must not promise that nothing has changed.
            throw new SynapException(
                    ErrorCode.LEADER_LOST,
                    "group %d has not confirmed the correction, so repeat the command: %s"
                            .formatted(group, e.getMessage()));
        }
    }
}
