package io.synap.server.cluster.promotion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.NodePersistence;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftProvider;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.cluster.replica.ReplicationStatusReport;
import io.synap.server.cluster.sharding.ClusterIdentityRecords;
import io.synap.server.cluster.sharding.ClusterTopology;
import io.synap.server.cluster.sharding.TakeOverEpochs;
import io.synap.server.config.ClusterConfig;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One replica's part in {@code cluster promote}. Thread-safe; no method blocks. The command takes all replicas through
 * each step before the next one:
 *
 * <ol>
 *   <li>{@link #inspect} and {@link #check} change nothing.
 *   <li>{@link #detach} durably stops the replication, so that a plan stays valid even if the former cluster returns.
 *   <li>{@link #fetchHistory} copies missing history files from the other replicas.
 *   <li>{@link #commit} stores the plan, and restarts the server. That start runs the {@link PromotionApplier}.
 * </ol>
 *
 * <p>Each step is idempotent. Before the first commit, a repeated command plans again. After it, the command takes the
 * plan from a replica that has it. Refusals are CLUSTER_REFUSED, and their messages call this server "it".
 */
public final class ReplicaPromotion {
    /** The stage of this server's promotion. */
    public enum Stage {
        /** It has committed to no plan. */
        REPLICA,
        COMMITTED,
        /** Its group has a leader, and has reached all other groups. */
        SERVING
    }

    /**
     * The result of a step.
     *
     * @param report in {@link PromotionJson}: the {@link CommittedPromotion}, or before that the {@link ReplicaSurvey}.
     *     Empty except after {@link #inspect}
     */
    public record Status(Stage stage, String report) {}

    private static final Status UNCOMMITTED = new Status(Stage.REPLICA, "");

    private final SynapConfig config;
    private final DataNode node;
    private final @Nullable NodePersistence persistence;
    private final ReplicationService replication;
    private final RaftProvider raft;
    private final BooleanSupplier hasAccounts;

    public ReplicaPromotion(
            SynapConfig config,
            DataNode node,
            @Nullable NodePersistence persistence,
            ReplicationService replication,
            RaftProvider raft,
            BooleanSupplier hasAccounts) {
        this.config = config;
        this.node = node;
        this.persistence = persistence;
        this.replication = replication;
        this.raft = raft;
        this.hasAccounts = hasAccounts;
    }

    /** Reports the state of this server. Fails unless it is promoted, or has a complete copy of a shard group. */
    public CompletionStage<Status> inspect() {
        return submit(() -> {
            CommittedPromotion promotion = committed();
            return promotion == null
                    ? new Status(Stage.REPLICA, PromotionJson.encode(survey()))
                    : new Status(isServing() ? Stage.SERVING : Stage.COMMITTED, PromotionJson.encode(promotion));
        });
    }

    /** Fails unless this server could start as this member, given as {@code NAME@HOST:PORT}. */
    public CompletionStage<Status> check(String member) {
        ClusterMember parsed = ClusterConfig.parseMembers(
                        List.of(member), problem -> new SynapException(ErrorCode.INVALID_ARGUMENT, problem))
                .getFirst();
        return submit(() -> {
            var _ = requireCompleteCopy();
            requireCanStartAs(parsed);
            return UNCOMMITTED;
        });
    }

    public CompletionStage<Status> detach() {
        return submit(() -> {
            var _ = requireCompleteCopy();
            replication.detach();
            return UNCOMMITTED;
        });
    }

    /**
     * Asks other servers for the history files that this one lacks. The replica of a migration's target gets them only
     * after the cutover, but that of the source still has them.
     *
     * @param sources their replication addresses
     */
    public CompletionStage<Status> fetchHistory(List<String> sources) {
        return submit(() -> {
            var _ = requireCompleteCopy();
            replication.fetchMissingHistoryFiles(sources);
            return UNCOMMITTED;
        });
    }

    /** Stores the plan, and restarts the server after the response. */
    public CompletionStage<Status> commit(PromotionPlan plan) {
        return submit(() -> committed() == null)
                .thenCompose(isUncommitted -> isUncommitted
                        ? replication.restartAfter(() -> store(plan))
                        : submit(() -> requireCommittedTo(plan)))
                .thenApply(_ -> new Status(Stage.COMMITTED, ""));
    }

    private void store(PromotionPlan plan) throws IOException {
        ReplicaSurvey survey = survey();
        // Only copies that this replica has reported can be served.
        boolean hasAllCopies = plan.shardsOf(survey.group()).stream()
                .allMatch(copy ->
                        copy.kind() != ShardCopy.Kind.OWNED || survey.copies().contains(copy));
        if (!plan.fits(survey) || !hasAllCopies) {
            throw refusal("the plan was made for another state of its shards");
        }
        requireCanStartAs(plan.group(survey.group()).clusterMember());
        new CommittedPromotion(survey.group(), /* applied= */ false, plan)
                .write(persistence().files(), persistence().directory());
    }

    private boolean requireCommittedTo(PromotionPlan plan) throws IOException {
        CommittedPromotion promotion = committed();
        if (promotion == null || !promotion.plan().equals(plan)) {
            throw refusal("another command has promoted it");
        }
        return true;
    }

    private ReplicaSurvey survey() throws IOException {
        ClusterTopology topology = requireCompleteCopy();
        List<ShardPlacement> placements = IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(shard -> node.engine().shard(shard).placement())
                .toList();
        LoggedShardCopies logged = new LoggedShardCopies(persistence());
        List<ShardCopy> copies = new ArrayList<>(currentCopies(topology.self(), placements));
        copies.addAll(logged.withoutSnapshots(() -> logged.find(topology.self(), placements)));
        ReplicationStatusReport state = replication.state();
        return new ReplicaSurvey(
                topology.clusterId(),
                topology.self(),
                topology.lastGroupNumber(),
                List.copyOf(topology.members().keySet()),
                placements,
                copies,
                TakeOverEpochs.next(node),
                node.engine().time() + node.time().currentClientOffsetMillis(),
                persistence().historyFiles().missingOrDamagedFiles().size(),
                state.port(),
                replication.isConnected());
    }

    private static List<ShardCopy> currentCopies(int group, List<ShardPlacement> placements) {
        List<ShardCopy> copies = new ArrayList<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            ShardPlacement placement = placements.get(shard);
            if (placement.isOwned()) {
                // A LEAVING placement already counts the pending migration.
                long epoch = placement.epoch() - (placement.state() == State.LEAVING ? 1 : 0);
                copies.add(new ShardCopy(shard, group, ShardCopy.Kind.OWNED, epoch, 0));
            } else if (placement.isSuperseded()) {
                copies.add(new ShardCopy(shard, group, ShardCopy.Kind.SUPERSEDED, placement.epoch(), 0));
            }
        }
        return copies;
    }

    /** Accepts a replica, and a standalone server with one group's data, as after {@code replica promote}. */
    private ClusterTopology requireCompleteCopy() {
        var _ = persistence();
        if (config.cluster().enabled()) {
            throw refusal("it is a member of a cluster, and not a replica");
        }
        PrimaryStatus primary = replication.state().primary();
        if (node.role() == ReplicationRole.LOADING
                || (primary != null && primary.stage() == PrimaryStatus.Stage.COPYING)) {
            throw refusal("it has not finished its full sync, so its copy of the group is incomplete");
        }
        ClusterTopology topology = ClusterIdentityRecords.topologyOf(node);
        if (node.role() == ReplicationRole.PRIMARY && topology.members().size() < 2) {
            throw refusal("it is a standalone server, and not a replica");
        }
        return topology;
    }

    /** Finds the mistakes that would stop the server after its commit, or keep the other groups from reaching it. */
    private void requireCanStartAs(ClusterMember member) {
        String host = config.cluster().host();
        try {
            var _ = CommittedPromotion.asMember(LoadedConfig.of(config), member)
                    .config()
                    .memoryLimitBytes();
            if (config.forbidsAccountsInCluster()
                    && (hasAccounts.getAsBoolean()
                            || config.auth().oidc().issuer().isPresent())) {
                throw new IOException(ClusterConfig.ACCOUNTS_NEED_TLS);
            }
            raft.ensurePortFree(host, member.port());
            if (InetAddress.getByName(host).isLoopbackAddress()
                    && !InetAddress.getByName(member.host()).isLoopbackAddress()) {
                throw new IOException("cluster.host is " + host + ", which other machines cannot reach");
            }
        } catch (ConfigException | IOException e) {
            throw refusal("it cannot run as the member " + member + ": " + e.getMessage());
        }
    }

    private boolean isServing() {
        LeaderTracker leaders = node.leaderTracker();
        return leaders != null
                && (node.role() == ReplicationRole.PRIMARY || leaders.otherLeader() != null)
                && IntStream.range(0, HashSlots.SHARDS).noneMatch(node.engine()::isFenced)
                && node.groups().otherGroups().stream()
                        .allMatch(group -> node.groups().leader(group) != null);
    }

    private @Nullable CommittedPromotion committed() throws IOException {
        return CommittedPromotion.read(persistence().files(), persistence().directory());
    }

    private NodePersistence persistence() {
        if (persistence == null) {
            throw refusal("it has no persistence, so it is not a replica");
        }
        return persistence;
    }

    private <T> CompletionStage<T> submit(Callable<T> step) {
        return node.scheduler().submit("synap-promotion", step);
    }

    private static SynapException refusal(String reason) {
        return new SynapException(ErrorCode.CLUSTER_REFUSED, reason);
    }
}
