package io.synap.server.cluster.membership;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.SpareNodeStatus;
import io.synap.server.cluster.rebalance.Rebalance;
import io.synap.server.cluster.rebalance.RebalanceClient;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.node.DataNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin operations of a cluster: status, drain and membership changes. Thread-safe; its methods never block. */
public final class ClusterAdmin {
    private static final long ELECTION_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterAdmin.class);

    private final RaftGroupClient group;
    private final String self;
    private final ShardGroupAdmin groups;
    private final RebalanceClient rebalances;
    private final ShardLeaderClientFactory clients;

    /** @param self the name of this member */
    public ClusterAdmin(RaftGroupClient group, String self, DataNode node) {
        this.clients = new ShardLeaderClientFactory(node, group);
        this.groups = new ShardGroupAdmin(clients);
        this.rebalances = new RebalanceClient(clients);
        this.group = group;
        this.self = self;
    }

    /** The name of this member. */
    public String self() {
        return self;
    }

    /** The number of this member's shard group. */
    public int groupNumber() {
        return clients.node().groups().self();
    }

    /** The HTTP addresses of the members of this shard group. One that is down is assumed to have the port of this member. */
    public List<String> httpAddresses() {
        Map<String, Integer> ports = new HashMap<>();
        Objects.requireNonNull(clients.node().leadership())
                .servers()
                .forEach(each -> ports.put(each.name(), each.ports().http()));
        return group.others("").stream()
                .map(each -> each.host() + ":" + ports.getOrDefault(each.name(), ports.getOrDefault(self, 0)))
                .distinct()
                .toList();
    }

    /**
     * A shard group at one moment.
     *
     * @param capabilities those of the members and spares that responded, by name
     * @param responses those of the members, by name
     */
    public record Overview(
            ClusterStatus status, Map<String, MemberCapabilities> capabilities, Map<String, MemberStatus> responses) {
        /** The highest feature level that a member knows. */
        public int featureLevel() {
            return capabilities.values().stream()
                    .mapToInt(MemberCapabilities::level)
                    .max()
                    .orElse(1);
        }

        /** The limits of a member that differ from those of the leader. */
        public List<String> differences(String member) {
            MemberCapabilities leader = capabilities.get(status.leader());
            MemberCapabilities its = capabilities.get(member);
            return leader == null || its == null ? List.of() : its.differences(leader);
        }
    }

    /** Asks all members of a shard group; fails with CLUSTER_REFUSED if none answers, INVALID_ARGUMENT if there is no such group. */
    public CompletionStage<Overview> status(int number) {
        return runAsync(() -> {
            RaftGroupClient asked = clients.discover(number);
            ClusterStatus status = asked.status();
            List<String> reachable = status.members().stream()
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .map(each -> each.member().name())
                    .toList();
            Map<String, MemberStatus> responses = MemberCapabilitiesCache.fetchStatuses(asked, reachable);
            Map<String, MemberCapabilities> setups = new HashMap<>();
            responses.forEach((name, response) -> setups.put(name, response.capabilities()));
            List<SpareNodeStatus> spares = spares(asked, status);
            spares.forEach(each -> setups.put(each.member().name(), each.capabilities()));
            return new Overview(status.with(spares), setups, responses);
        });
    }

    /** Only the leader knows them. */
    private static List<SpareNodeStatus> spares(RaftGroupClient group, ClusterStatus status) {
        try {
            if (status.member(status.leader())
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .isPresent()) {
                return group.spares(status.leader()).stream()
                        .filter(each -> status.member(each.member().name()).isEmpty())
                        .toList();
            }
        } catch (IOException unreachable) {
            LOG.debug("{} does not answer", status.leader(), unreachable);
        }
        return List.of();
    }

    /**
     * Transfers the leadership, if this member leads.
     *
     * @param member null for the leader, unless that is the successor
     * @param successor null for any voter
     * @param client the connection that wants it; the others are closed
     * @throws SynapException INVALID_ARGUMENT if there is no such member or successor
     */
    public CompletionStage<Boolean> drain(@Nullable String member, @Nullable String successor, long client) {
        if (Objects.equals(member, successor)) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "name the member to drain (node), another one to lead (to), or both");
        }
        return change(() -> {
            ClusterStatus status = group.status();
            if (successor != null
                    && status.voters().stream().noneMatch(each -> each.name().equals(successor))) {
                throw new SynapException(ErrorCode.INVALID_ARGUMENT, successor + " is not a voter of the cluster");
            }
            if (member != null && status.member(member).isEmpty() && !isSpare(status, member)) {
                ensureMember(status, member);
            }
            String leader = status.leader();
            if (member == null ? leader.equals(successor) : !leader.equals(member)) {
                return false;
            }
            if (leader.isEmpty()) {
                throw new SynapException(ErrorCode.NO_LEADER);
            }
            transfer(leader, successor, leader.equals(self) ? client : 0);
            return true;
        });
    }

    private void transfer(String leader, @Nullable String successor, long client) throws IOException {
        group.transferLeadership(leader, client, Objects.requireNonNullElse(successor, ""));
        String elected = awaitOtherLeader(leader).leader();
        if (successor != null && !elected.equals(successor)) {
            throw new IOException(elected + " has won the election instead of " + successor);
        }
    }

    /**
     * Removes a member. Another one leads first, if it is the leader.
     *
     * @param client the connection that wants it; the others are closed if this server has led
     * @throws SynapException INVALID_ARGUMENT if there is no such member; CLUSTER_REFUSED if the others could not continue alone
     */
    public CompletionStage<Boolean> remove(String member, long client) {
        return change(() -> {
            ClusterStatus status = group.status();
            ensureMember(status, member);
            List<ClusterStatus.MemberProgress> rest = status.members().stream()
                    .filter(each -> !each.member().name().equals(member))
                    .toList();
            long reachable = rest.stream()
                    .filter(ClusterStatus.MemberProgress::reachable)
                    .count();
            if (reachable * 2 <= rest.size()) {
                throw new IOException("without " + member + " the cluster would have " + rest.size()
                        + " members, of which " + reachable + " run; that is no majority");
            }
            if (status.leader().equals(member)) {
                group.transferLeadership(member, member.equals(self) ? client : 0);
                status = awaitOtherLeader(member);
            }
            group.remove(member, status);
            return true;
        });
    }

    /** See {@link ShardGroupAdmin#list}. */
    public CompletionStage<List<ShardGroupAdmin.GroupOverview>> groups() {
        return runAsync(groups::list);
    }

    /** See {@link ShardGroupAdmin#add}. */
    public CompletionStage<Integer> addGroup(String members) {
        return runAsync(() -> groups.add(members));
    }

    /** See {@link ShardGroupAdmin#remove}. */
    public CompletionStage<Boolean> removeGroup(int number) {
        return runAsync(() -> groups.remove(number));
    }

    /** See {@link ShardGroupAdmin#takeOver}. */
    public CompletionStage<Integer> takeOver(int to, List<Integer> lost) {
        return runAsync(() -> groups.takeOver(to, lost));
    }

    /** See {@link ShardGroupAdmin#stopWaiting}. */
    public CompletionStage<Integer> stopWaiting(int restored, List<Integer> down) {
        return runAsync(() -> groups.stopWaiting(restored, down));
    }

    /** See {@link ShardGroupAdmin#discard}. */
    public CompletionStage<Integer> discard(int group) {
        return runAsync(() -> groups.discard(group));
    }

    /** See {@link ShardGroupAdmin#move}. */
    public CompletionStage<Boolean> move(int shard, int to) {
        return runAsync(() -> groups.move(shard, to));
    }

    /** See {@link RebalanceClient#start}. */
    public CompletionStage<Rebalance> rebalance(List<Integer> without, boolean isDryRun) {
        return runAsync(() -> rebalances.start(without, isDryRun));
    }

    /** See {@link RebalanceClient#status}. */
    public CompletionStage<Rebalance> rebalanceStatus() {
        return runAsync(rebalances::status);
    }

    /** See {@link RebalanceClient#cancel}. */
    public CompletionStage<Rebalance> cancelRebalance() {
        return runAsync(rebalances::cancel);
    }

    private boolean isSpare(ClusterStatus status, String name) {
        return status.with(spares(group, status)).member(name).isPresent();
    }

    private void ensureMember(ClusterStatus status, String name) {
        if (status.member(name).isEmpty()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    isSpare(status, name)
                            ? name + " is a spare; stop its server, and it leaves the list after a minute"
                            : "the cluster has no member " + name);
        }
    }

    /** The status when another member leads. */
    private ClusterStatus awaitOtherLeader(String former) throws IOException {
        long deadline = System.nanoTime() + ELECTION_NANOS_MAX;
        ClusterStatus status = group.status();
        while (status.leader().isEmpty() || status.leader().equals(former)) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("no other member leads");
            }
            LockSupport.parkNanos(POLL_NANOS);
            status = group.status();
        }
        return status;
    }

    @FunctionalInterface
    private interface Work<T> {
        T run() throws IOException;
    }

    /** A change that the leader does not answer is not refused: it can still happen. */
    private static CompletionStage<Boolean> change(Work<Boolean> work) {
        return runAsync(() -> {
            try {
                return work.run();
            } catch (IOException failed) {
                if (!RaftGroupClient.isOutcomeUnknown(failed)) {
                    throw failed;
                }
                LOG.warn("the leader has not answered a change of the cluster: {}", failed.getMessage());
                throw new SynapException(
                        ErrorCode.LEADER_LOST,
                        "the leader has not answered, and the change can still happen; './synap cluster status' shows"
                                + " it");
            }
        });
    }

    private static <T> CompletionStage<T> runAsync(Work<T> work) {
        CompletableFuture<T> done = new CompletableFuture<>();
        Thread.ofVirtual().name("synap-cluster-admin").start(() -> {
            try {
                done.complete(work.run());
            } catch (IOException failed) {
                done.completeExceptionally(
                        new SynapException(ErrorCode.CLUSTER_REFUSED, String.valueOf(failed.getMessage())));
            } catch (RuntimeException failed) {
                done.completeExceptionally(failed);
            }
        });
        return done;
    }
}
