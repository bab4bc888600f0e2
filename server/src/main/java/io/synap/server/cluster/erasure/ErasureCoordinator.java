package io.synap.server.cluster.erasure;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.rpc.NoBody;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Executes a request for an erasure on any server. Thread-safe. It has no thread while no erasure runs.
 *
 * <p>In a cluster it first asks all groups for obstacles, so that no undo window ends for an erasure that cannot succeed.
 */
public final class ErasureCoordinator implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final long CHECK_TIMEOUT_MILLIS = 10_000;

    private final DataNode node;
    private final LocalErasure local;
    private final ErasureTasks tasks;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /** Null outside a cluster, and until the server has joined it. */
    private volatile @Nullable ShardGroupRpcClient rpcClient;

    public ErasureCoordinator(DataNode node, LocalErasure local) {
        this.node = node;
        this.local = local;
        this.tasks = new ErasureTasks(node.scheduler());
    }

    /** Ids must differ between servers and restarts, so they do not come from the node's seeded generator. */
    static long newId() {
        return new SecureRandom().nextLong();
    }

    /** Lets a member or spare take part in the erasures of its cluster. Called before it handles RPCs. */
    public void connect(
            ShardGroupRpcClient client, RaftGroupClient raftClient, String self, LocalErasure.Step raftLog) {
        new GroupErasure(client, raftClient, self, local, tasks).registerHandlers();
        new MemberErasure(client, self, local, raftLog).watch(tasks);
        rpcClient = client;
    }

    /**
     * Starts an erasure without blocking.
     *
     * @return a future that fails with CLUSTER_REFUSED if nothing was changed, and with ERASURE_INCOMPLETE otherwise
     * @throws SynapException FEATURE_NOT_READY; OVERLOADED if this server coordinates another erasure
     */
    public CompletableFuture<ErasureReport> start() {
        node.featureLevel().use(FeatureLevel.ERASURE);
        ShardGroupRpcClient client = rpcClient;
        if (client == null && node.leaderTracker() != null) {
            throw new SynapException(ErrorCode.STARTING);
        }
        if (!isRunning.compareAndSet(false, true)) {
            throw new SynapException(ErrorCode.OVERLOADED, "an erasure is running; repeat the request after its end");
        }
        CompletableFuture<ErasureReport> result = new CompletableFuture<>();
        if (!tasks.tryStart("synap-erase", () -> complete(result, client))) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return result;
    }

    private void complete(CompletableFuture<ErasureReport> result, @Nullable ShardGroupRpcClient client) {
        try {
            result.complete(erase(client));
        } catch (InterruptedException e) {
            result.completeExceptionally(incomplete(List.of("this server is stopping")));
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private ErasureReport erase(@Nullable ShardGroupRpcClient client) throws InterruptedException {
        try {
            ErasureOutcome outcome = client == null ? local.eraseSingleServer() : eraseCluster(client);
            if (!outcome.obstacles().isEmpty()) {
                throw incomplete(outcome.obstacles());
            }
            return outcome.toReport();
        } finally {
            isRunning.set(false);
        }
    }

    private static SynapException incomplete(List<String> obstacles) {
        return new SynapException(
                ErrorCode.ERASURE_INCOMPLETE,
                "the erasure is incomplete, so run it again; " + String.join("; ", obstacles));
    }

    private ErasureOutcome eraseCluster(ShardGroupRpcClient client) throws InterruptedException {
        List<Integer> groups = groupsOf(client);
        List<String> obstacles = new ArrayList<>();
        for (int group : groups) {
            obstacles.addAll(
                    client.callWithRetry(() -> group, CHECK_TIMEOUT_MILLIS, ErasureRpcs.CHECK, () -> NoBody.INSTANCE));
        }
        if (!obstacles.isEmpty()) {
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, "nothing was erased: " + String.join("; ", obstacles));
        }
        List<ShardPlacement> placements = placements(client, groups);
        long id = newId();
        Map<Integer, ErasureOutcome> outcomes = new TreeMap<>();
        // A leader ends its run within a bounded time after the last progress.
        while (outcomes.size() < groups.size()) {
            for (int group : groups) {
                if (!outcomes.containsKey(group)) {
                    poll(client, group, id, outcomes);
                }
            }
            node.scheduler().sleep(POLL_INTERVAL);
        }
        if (!groups.equals(groupsOf(client))) {
            return ErasureOutcome.blocked("the cluster", "a group was added or removed meanwhile");
        }
        ErasureOutcome outcome = ErasureOutcome.merge(List.copyOf(outcomes.values()));
        try {
            // A group sees only the migrations during its own run, and the runs need not overlap.
            return !outcome.obstacles().isEmpty() || placements.equals(placements(client, groups))
                    ? outcome
                    : ErasureOutcome.blocked("the cluster", "a shard has been migrated meanwhile");
        } catch (SynapException e) {
            return ErasureOutcome.blocked("the cluster", String.valueOf(e.getMessage()));
        }
    }

    private static List<ShardPlacement> placements(ShardGroupRpcClient client, List<Integer> groups)
            throws InterruptedException {
        List<ShardPlacement> placements = new ArrayList<>();
        for (int group : groups) {
            placements.addAll(client.callWithRetry(
                    () -> group, CHECK_TIMEOUT_MILLIS, ErasureRpcs.PLACEMENTS, () -> NoBody.INSTANCE));
        }
        return placements;
    }

    private static List<Integer> groupsOf(ShardGroupRpcClient client) {
        List<Integer> groups = client.groupNumbers();
        return groups.isEmpty() ? List.of(client.ownGroupNumber()) : groups;
    }

    private static void poll(ShardGroupRpcClient client, int group, long id, Map<Integer, ErasureOutcome> outcomes)
            throws InterruptedException {
        try {
            client.callWithRetry(() -> group, GroupErasure.SILENCE_MAX.toMillis(), ErasureRpcs.ERASE, () -> id)
                    .ifPresent(outcome -> outcomes.put(group, outcome));
        } catch (SynapException e) {
            outcomes.put(group, ErasureOutcome.blocked("group " + group, String.valueOf(e.getMessage())));
        }
    }

    /** Stops the work on this server, and waits for that. */
    @Override
    public void close() {
        tasks.close();
    }
}
