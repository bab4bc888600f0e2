package io.synap.server.simulation.recovery;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.DownloadedBackup;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.server.core.node.DataNode;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.invariant.ConvergenceCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs administrative commands, each of which must succeed within a bound. Confined to the simulation. */
final class ClusterOperator {
    /** This exceeds the idle timeouts of connections and of abandoned migrations. */
    private static final Duration TIMEOUT = Duration.ofSeconds(150);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration DOWNLOAD_IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final Deployment deployment;
    private final RandomChoices random;
    private final NumberSeries rebalanceIds = new NumberSeries("the id of the rebalance");

    // For each shard, the highest placement epoch with which it was seen served, and the group that served it.
    private final long[] placementEpochs = new long[HashSlots.SHARDS];
    private final int[] placementOwners = new int[HashSlots.SHARDS];

    ClusterOperator(Deployment deployment) {
        this.deployment = deployment;
        random = new RandomChoices(deployment.simulator().random("operator"));
    }

    List<Integer> groups() {
        return deployment.members().stream()
                .map(SimulatedNode::group)
                .distinct()
                .toList();
    }

    int otherGroup(int group) {
        return groups().stream().filter(other -> other != group).findFirst().orElseThrow();
    }

    /** Returns the data of a group's leader; null if it has none. */
    @Nullable
    DataNode leaderData(int group) {
        SimulatedNode leader = deployment.cluster().leader(group);
        return leader == null ? null : leader.dataNode();
    }

    boolean serves(int group, int shard) {
        DataNode data = leaderData(group);
        return data != null && data.engine().shard(shard).isServed();
    }

    void await(String goal, BooleanSupplier attempt) throws InterruptedException {
        long deadline = deployment.simulator().now() + TIMEOUT.toNanos();
        while (!attempt.getAsBoolean()) {
            if (deployment.simulator().now() > deadline) {
                throw new AssertionError("the operator has waited " + TIMEOUT.toSeconds() + " s for " + goal);
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Sends a command to any member once, and returns whether it has succeeded. */
    boolean tryPost(String command, String body) {
        return deployment.admin().post(drawMember(), command, body);
    }

    void post(String command, String body) throws InterruptedException {
        await(command + " " + body, () -> tryPost(command, body));
    }

    private SimulatedNode drawMember() {
        return random.oneOf(deployment.members());
    }

    void addGroup(int group) throws InterruptedException {
        String body = "{'nodes':'" + deployment.cluster().memberList(group) + "'}";
        await("add-group", () -> deployment.admin().post(random.oneOf(deployment.members(1)), "add-group", body));
    }

    /** The repetition of a request with an unknown outcome can be refused, so the list of groups decides. */
    void removeGroup(int group) throws InterruptedException {
        await("the removal of group " + group, () -> {
            if (tryPost("remove-group", "{'group':" + group + "}")) {
                return true;
            }
            DataNode data = leaderData(1);
            return data != null && !data.groups().otherGroups().contains(group);
        });
    }

    /** Migrates a shard to the group that does not serve it. */
    void move(int shard) throws InterruptedException {
        int target = serves(1, shard) ? otherGroup(1) : 1;
        post("move", "{'shard':" + shard + ",'group':" + target + "}");
        await("shard " + shard + " in group " + target, () -> serves(target, shard));
        checkPlacementEpochs();
    }

    void rebalance() throws InterruptedException {
        post("rebalance", "{}");
        await("the end of the rebalance", () -> {
            HttpConnection.Response response = deployment.admin().get(drawMember(), "/api/v1/cluster/rebalance");
            boolean isDone = response.status() == 200
                    && response.json().required("state").asText().equals("done");
            if (isDone) {
                rebalanceIds.requireHigher(response.json().required("id").asLong());
            }
            return isDone;
        });
        checkPlacementEpochs();
    }

    /** Downloads a backup of the cluster, and verifies the part of each group. */
    DownloadedBackup backUp() throws IOException, InterruptedException {
        AtomicReference<@Nullable DownloadedBackup> backup = new AtomicReference<>();
        await("a backup", () -> {
            String address = drawMember().host().address();
            try (HttpConnection connection = new HttpConnection(deployment.network(), address, DOWNLOAD_IDLE_TIMEOUT)) {
                backup.set(new DownloadedBackup(connection.download("/api/v1/cluster/backup")));
                deployment.simulator().trace("operator", "has downloaded a backup");
                return true;
            } catch (IOException e) {
                deployment.simulator().trace("operator", "the backup has failed: " + e);
                return false;
            }
        });
        DownloadedBackup downloaded = requireNonNull(backup.get());
        for (int group : groups()) {
            BackupReport report = downloaded.storePart(group, new SimulatedFileStore(), Path.of("/simulated/backup"));
            if (!report.isComplete()) {
                throw new AssertionError("the backup of group " + group + " is incomplete: " + report.warnings());
            }
        }
        return downloaded;
    }

    void addMember(int group) throws InterruptedException {
        SimulatedNode added = deployment.cluster().addNode(group);
        String nodes = "cluster.nodes=[" + deployment.cluster().memberList(group) + "]";
        deployment.members(group).forEach(member -> member.configure(nodes));
        deployment.addMember(added);
        added.start();
        awaitAllVoters(group);
    }

    private void awaitAllVoters(int group) throws InterruptedException {
        await("all members of group " + group + " as voters", () -> {
            SimulatedNode leader = deployment.cluster().leader(group);
            HttpConnection.Response response =
                    leader == null ? null : deployment.admin().get(leader, "/api/v1/cluster");
            return response != null
                    && response.status() == 200
                    && countVoters(response.json()) == deployment.members(group).size();
        });
    }

    private static long countVoters(JsonNode status) {
        return status.findValuesAsText("role").stream()
                .filter(List.of("leader", "voter")::contains)
                .count();
    }

    /**
     * Takes the manual's steps after a group has returned, until each shard is served and has no superseded copy.
     *
     * @param recovered the group that takes over the shards which no group has
     */
    void assignAllShards(int recovered) throws InterruptedException {
        await("an owner for each shard", () -> {
            if (groups().stream().anyMatch(group -> leaderData(group) == null)) {
                return false;
            }
            Optional<Integer> keeper = groups().stream()
                    .filter(group -> shards().anyMatch(shard -> has(group, shard, ShardPlacement::isSuperseded)))
                    .findFirst();
            if (shards().anyMatch(shard ->
                    groups().stream().noneMatch(group -> has(group, shard, ShardPlacement::isOwned)))) {
                var _ = tryPost("take-over", "{'group':" + keeper.orElse(recovered) + "}");
                return false;
            }
            keeper.ifPresent(group -> {
                var _ = tryPost("take-over", "{'discard':true,'group':" + group + "}");
            });
            return keeper.isEmpty()
                    && shards().allMatch(shard -> groups().stream().anyMatch(group -> serves(group, shard)));
        });
    }

    private boolean has(int group, int shard, Predicate<ShardPlacement> condition) {
        DataNode data = leaderData(group);
        return data != null && condition.test(data.engine().shard(shard).placement());
    }

    private static IntStream shards() {
        return IntStream.range(0, HashSlots.SHARDS);
    }

    /** Waits until all members are ready voters. */
    void awaitHealthy() throws InterruptedException {
        new ConvergenceCheck(deployment).awaitRecovered();
        for (int group : groups()) {
            awaitAllVoters(group);
        }
        checkPlacementEpochs();
    }

    /** Checks that no placement epoch has fallen, and that none stands for two owners. No crash may undo a migration later. */
    void checkPlacementEpochs() {
        for (int group : groups()) {
            shards().filter(shard -> serves(group, shard)).forEach(shard -> checkPlacementEpoch(group, shard));
        }
    }

    private void checkPlacementEpoch(int group, int shard) {
        long epoch = requireNonNull(leaderData(group))
                .engine()
                .shard(shard)
                .placement()
                .epoch();
        int former = placementOwners[shard];
        if (epoch < placementEpochs[shard] || (epoch == placementEpochs[shard] && former != 0 && former != group)) {
            throw new AssertionError("the placement epoch of shard %d goes from %d in group %d to %d in group %d"
                    .formatted(shard, placementEpochs[shard], former, epoch, group));
        }
        placementEpochs[shard] = epoch;
        placementOwners[shard] = group;
    }
}
