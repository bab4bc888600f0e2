package io.synap.server.cluster.erasure;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.erasure.ErasureReport.Copy;
import io.synap.server.cluster.erasure.ErasureRpcs.MemberProgress;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.SystemRecordService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs one erasure of a shard group at a time on its leader, and collects the outcomes of its servers. Thread-safe. */
final class GroupErasure {
    /** The time after which a server without a heartbeat counts as stopped, or as too far behind. */
    static final Duration SILENCE_MAX = Duration.ofSeconds(60);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final int ENDED_ERASURES_MAX = 16;

    /** One attempt of this leader. Its number differs from the erasure's id, which the next leader gets too. */
    private record Run(long number, Map<String, Deadline> heartbeats, Map<String, ErasureOutcome> outcomes) {}

    private final ShardGroupRpcClient rpcClient;
    private final RaftGroupClient raftClient;
    private final DataNode node;
    private final String self;
    private final LocalErasure local;
    private final ErasureTasks tasks;

    // Guarded by this.
    private final SequencedMap<Long, ErasureOutcome> ended = new LinkedHashMap<>();
    private @Nullable Run current;

    GroupErasure(
            ShardGroupRpcClient rpcClient,
            RaftGroupClient raftClient,
            String self,
            LocalErasure local,
            ErasureTasks tasks) {
        this.rpcClient = rpcClient;
        this.raftClient = raftClient;
        this.node = rpcClient.node();
        this.self = self;
        this.local = local;
        this.tasks = tasks;
    }

    void registerHandlers() {
        rpcClient.registerHandler(ErasureRpcs.CHECK, _ -> check());
        rpcClient.registerHandler(ErasureRpcs.PLACEMENTS, _ -> placements());
        rpcClient.registerHandler(ErasureRpcs.ERASE, this::startOrPoll);
        rpcClient.registerHandler(ErasureRpcs.REPORT, this::onProgress);
    }

    private List<String> check() throws IOException {
        node.featureLevel().use(FeatureLevel.ERASURE);
        List<String> obstacles = new ArrayList<>();
        servers().forEach((name, isReachable) -> {
            if (!isReachable) {
                obstacles.add(label(name) + " is unreachable; start or remove it");
            }
        });
        if (isMigrating(placements())) {
            obstacles.add("a shard of group " + rpcClient.ownGroupNumber() + " is being migrated");
        }
        return obstacles;
    }

    /** Returns whether each member and spare is reachable, by name. */
    private Map<String, Boolean> servers() throws IOException {
        ClusterStatus status = raftClient.fetchClusterStatus().withSpares(raftClient.fetchSpares(self));
        Map<String, Boolean> servers = new TreeMap<>();
        // A voter in a full sync is listed twice.
        status.members().forEach(each -> servers.merge(each.member().name(), each.reachable(), Boolean::logicalAnd));
        return servers;
    }

    private List<ShardPlacement> placements() {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(node.engine()::shard)
                .map(Shard::placement)
                .toList();
    }

    private static boolean isMigrating(List<ShardPlacement> placements) {
        return placements.stream()
                .map(ShardPlacement::state)
                .anyMatch(state -> state == ShardPlacement.State.LEAVING || state == ShardPlacement.State.ARRIVING);
    }

    private synchronized Optional<ErasureOutcome> startOrPoll(long id) throws IOException {
        node.featureLevel().use(FeatureLevel.ERASURE);
        if (current == null && !ended.containsKey(id)) {
            Run run = new Run(ErasureCoordinator.newId(), new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
            if (!tasks.tryStart("synap-erase-group", () -> execute(id, run))) {
                throw new IOException("the server is stopping");
            }
            current = run;
        }
        return Optional.ofNullable(ended.get(id));
    }

    private synchronized boolean onProgress(MemberProgress progress) {
        Run run = current;
        if (run == null || run.number() != progress.run()) {
            return false;
        }
        run.heartbeats().put(progress.member(), node.scheduler().deadline(SILENCE_MAX));
        progress.outcome().ifPresent(outcome -> run.outcomes().put(progress.member(), outcome));
        return true;
    }

    private void execute(long id, Run run) throws InterruptedException {
        ErasureOutcome outcome = ErasureOutcome.blocked(label(self), "it has failed; the reason is in its log");
        try {
            outcome = erase(run);
        } catch (IOException | SynapException | ExecutionException e) {
            Throwable cause = e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e;
            outcome = ErasureOutcome.blocked(label(self), String.valueOf(cause.getMessage()));
        } finally {
            end(id, outcome);
        }
    }

    private synchronized void end(long id, ErasureOutcome outcome) {
        current = null;
        // After a failover, the coordinator's next request starts the erasure again.
        if (node.role() == ReplicationRole.PRIMARY && !node.scheduler().isStopping()) {
            ended.put(id, outcome);
            if (ended.size() > ENDED_ERASURES_MAX) {
                ended.pollFirstEntry();
            }
        }
    }

    private ErasureOutcome erase(Run run) throws IOException, InterruptedException, ExecutionException {
        List<ShardPlacement> placements = placements();
        Map<String, Boolean> servers = servers();
        List<Copy> copies = local.eraseLiveState(label(self));
        var _ = node.records()
                .put(MemberErasure.RECORD, Bytes.utf8(Long.toString(run.number())), SystemRecordService.ANY_VERSION)
                .toCompletableFuture()
                .get();

        Deadline firstHeartbeat = node.scheduler().deadline(SILENCE_MAX);
        for (String name : servers.keySet()) {
            while (!run.outcomes().containsKey(name)
                    && !run.heartbeats().getOrDefault(name, firstHeartbeat).isExpired()) {
                if (node.role() != ReplicationRole.PRIMARY) {
                    throw new IOException("it no longer leads its group");
                }
                node.scheduler().sleep(POLL_INTERVAL);
            }
        }

        // A migration copies data that can be older than the erasure, and so does the full sync of a joining server.
        if (isMigrating(placements) || !placements.equals(placements())) {
            throw new IOException("a shard of its group has been migrated meanwhile");
        }
        servers.putAll(servers());
        List<ErasureOutcome> outcomes = new ArrayList<>(List.of(ErasureOutcome.ofCopies(copies)));
        for (String name : servers.keySet()) {
            ErasureOutcome silent =
                    ErasureOutcome.blocked(label(name), "it has stopped, lags behind, or has joined meanwhile");
            outcomes.add(run.outcomes().getOrDefault(name, silent));
        }
        return ErasureOutcome.merge(outcomes);
    }

    private String label(String member) {
        return MemberErasure.label(rpcClient, member);
    }
}
