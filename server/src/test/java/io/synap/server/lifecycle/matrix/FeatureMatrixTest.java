package io.synap.server.lifecycle.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.backup.RestoreCommands;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.lifecycle.matrix.MatrixRow.Column;
import io.synap.server.lifecycle.matrix.MatrixRow.Part;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests feature interactions. The rows, in {@code feature-matrix.txt}, list everything that a user can store or
 * subscribe to. Each test is a column: a scenario that runs against all rows. {@code -Dsynap.rows=REGEX} selects rows.
 */
@Timeout(300)
@Tag("ci")
class FeatureMatrixTest {
    static final String NOTIFICATIONS = "pubsub.notify_keyspace_events=KA";
    private static final String OUT_OF_MEMORY = "(?s).*(OOM|OUT_OF_MEMORY).*";

    /** Jobs and schedules of other types are hidden. */
    private static final String FORBIDDEN = "NOPERM|NO_PERMISSION|(JOB|SCHEDULE)_NOT_FOUND";

    @TempDir
    Path folder;

    private int fillers;

    @BeforeEach
    void writeSecrets() throws IOException {
        Files.writeString(folder.resolve("key"), ThreeVoterCluster.KEY);
        Files.writeString(folder.resolve("secret"), "the secret of a primary and its replicas");
    }

    @Test
    void matrixCoversEveryCommandFamilyAndSubscription() {
        List<CommandSpec> used = MatrixRow.ALL.stream()
                .flatMap(row -> Stream.of(Part.CREATE, Part.SUBSCRIBE).flatMap(part -> row.lines(part).stream()))
                .map(step -> step.split(" ", 2)[0])
                .map(name -> name.contains(".") ? CommandCatalogue.find(name) : CommandCatalogue.ofRedis(name))
                .filter(Objects::nonNull)
                .toList();

        // The state of a connection ends with it.
        assertThat(used.stream().map(CommandSpec::family))
                .containsAll(EnumSet.complementOf(EnumSet.of(CommandFamily.CONNECTION)));
        assertThat(used.stream().map(CommandSpec::name))
                .containsAll(CommandCatalogue.ALL.stream()
                        .map(CommandSpec::name)
                        .filter(name -> name.matches(".*\\.subscribe.*"))
                        // It sends a window when its minute ends.
                        .filter(name -> !name.equals("monitor.subscribe"))
                        // It sends states and not events, so there is nothing to miss or to repeat.
                        .filter(name -> !name.equals("logs.subscribe_analyses"))
                        .toList());
    }

    @Test
    void everyFeatureSurvivesRestartFromLogAndSnapshot() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.RESTART)) {
            try (TestServer server = start("data")) {
                matrix.create(matrix.client(server));
            }
            try (TestServer server = start("data")) {
                matrix.assertResumes("from the log", matrix.client(server));
                matrix.client(server).succeed("SAVE");
            }
            try (TestServer server = start("data")) {
                matrix.assertResumes("from a snapshot", matrix.client(server));
                matrix.use(matrix.client(server));
            }
            try (TestServer server = start("data")) {
                matrix.assertResumes("from both", matrix.client(server));
                matrix.delete(matrix.client(server));
            }
            try (TestServer server = start("data")) {
                matrix.concurrently("after the deletion", row -> row.assertUnchanged(matrix.client(server)));
            }
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesBackupAndRestore() throws Exception {
        restore();
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesClusterBootstrapFromBackup() throws Exception {
        restore(
                "cluster.enabled=true",
                "cluster.keep_data=true",
                "cluster.nodes=[n1@127.0.0.1:" + TestPorts.free() + "]");
    }

    private void restore(String... settings) throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.BACKUP)) {
            try (TestServer server = start("data")) {
                matrix.create(matrix.client(server));
                matrix.client(server).succeed("POST /api/v1/backups?name=all");
            }
            BackupRestorer.restore(
                    folder.resolve("data/backups/all"),
                    folder.resolve("restored"),
                    new DiskFileStore(),
                    Clock.systemUTC(),
                    new Random(1));
            try (TestServer server = start("restored", settings)) {
                MatrixClient client = matrix.client(server);
                client.awaitReply("ROLE", "master");
                matrix.assertResumes("restored", client);
                matrix.use(client);
                matrix.delete(client);
            }
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesRestoreUntilTheMomentBeforeAFlush() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.BACKUP)) {
            try (TestServer server = start("data")) {
                MatrixClient client = matrix.client(server);
                matrix.create(client);
                long until = RestoreCommands.moment(RestoreCommands.SERVER_MARGIN_MILLIS);
                for (String step : List.of("FLUSHALL", "FUNCTION FLUSH", "SAVE", "SAVE", "SAVE")) {
                    client.succeed(step);
                }
                assertThat(RestoreCommands.restore(List.of(folder.resolve("data")), until, folder.resolve("restored")))
                        .startsWith("0 ");
            }
            try (TestServer server = start("restored")) {
                MatrixClient client = matrix.client(server);
                matrix.assertResumes("restored", client);
                matrix.use(client);
                matrix.delete(client);
            }
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesReplicaPromotion() throws Exception {
        String secret = "replication.secret_file=" + folder.resolve("secret");
        String tokens = "auth.token_secret_file=" + folder.resolve("secret");
        try (FeatureMatrix matrix = new FeatureMatrix(Column.REPLICA);
                TestServer primary = start("primary", secret, tokens)) {
            MatrixClient first = matrix.client(primary);
            matrix.create(first);
            String address = "127.0.0.1:" + first.succeed("replication.info {}").path("port");
            try (TestServer replica = start("replica", secret, tokens, "replication.follow=" + address)) {
                MatrixClient second = matrix.client(replica);
                second.awaitReply("replication.info {}", "streaming");
                matrix.use(first);
                primary.instance().close();
                second.succeed("replication.promote {}");
                matrix.assertResumes("promoted", second);
                matrix.delete(second);
            }
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesLeadershipTransfer() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.FAILOVER);
                ThreeVoterCluster cluster = new ThreeVoterCluster(folder, NOTIFICATIONS)) {
            String first = cluster.leader();
            String survivor = cluster.followers().getFirst();
            MatrixClient client = matrix.client(cluster.member(survivor));
            matrix.create(client);

            cluster.stop(first);
            var _ = cluster.leader();
            matrix.assertContinues("without the first leader", client);
            matrix.use(client);

            cluster.start(first);
            var _ = cluster.leader();
            cluster.transferTo(first);
            cluster.stop(survivor);
            var _ = cluster.leader();
            matrix.assertResumes("on the first leader", matrix.client(cluster.member(first)));
            matrix.delete(matrix.client(cluster.member(first)));
        }
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesFailoverAndKillOfAllMembers() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.FAILOVER);
                ClusterProcesses cluster =
                        new ClusterProcesses(folder, NOTIFICATIONS, "auth.admin_key_file=" + folder.resolve("key"))) {
            List<ServerProcess> members = new ArrayList<>(List.of(cluster.get(0), cluster.get(1), cluster.get(2)));
            ServerProcess leader = awaitLeader(matrix, members);
            members.remove(leader);
            MatrixClient client = matrix.client(members.getFirst());
            client.awaitReply("cluster.groups {}", "level\":" + FeatureLevel.MAX);
            matrix.create(client);

            leader.kill();
            var _ = awaitLeader(matrix, members);
            matrix.assertContinues("after the kill", client);
            matrix.use(client);

            members.forEach(ServerProcess::kill);
            matrix.concurrently("disconnect", MatrixRowRunner::close);
            cluster.startAll();
            client = matrix.client(awaitLeader(matrix, List.of(cluster.get(0), cluster.get(1), cluster.get(2))));
            matrix.assertResumes("after the kill of all", client);
            matrix.delete(client);
        }
    }

    private static ServerProcess awaitLeader(FeatureMatrix matrix, List<ServerProcess> members) {
        List<ServerProcess> leaders = new ArrayList<>();
        Eventually.untilAskingRarely(() -> leaders.addAll(members.stream()
                .filter(member -> matrix.client(member).replies("ROLE", "master"))
                .toList()));
        return leaders.getFirst();
    }

    @Test
    @Tag("nightly")
    void everyFeatureSurvivesShardMigration() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.MIGRATION, Topology.SHARDED);
                TwoGroupCluster groups =
                        new TwoGroupCluster(folder, NOTIFICATIONS, "auth.admin_key_file=" + folder.resolve("key"))) {
            groups.authorize("Bearer " + ThreeVoterCluster.KEY);
            groups.join();
            MatrixClient first =
                    matrix.client(groups.httpPort(1), groups.member(1).respPort());
            matrix.create(first);

            MatrixClient target =
                    matrix.client(groups.httpPort(2), groups.member(2).respPort());
            matrix.concurrently("copy of the accounts", row -> row.own(target).awaitReply("PING", "PONG"));
            moveAllShards(first, 2);
            matrix.concurrently("in the second group", row -> row.assertUnchanged(first));
            groups.stop(2);
            groups.start(2);
            groups.awaitLeader(2);
            groups.awaitKnown();
            MatrixClient second =
                    matrix.client(groups.httpPort(2), groups.member(2).respPort());
            matrix.assertResumes("after a restart of the second group", second);
            matrix.use(first);

            moveAllShards(first, 1);
            matrix.assertResumes("back in the first group", second);
            matrix.delete(second);
        }
    }

    private static void moveAllShards(MatrixClient client, int group) throws Exception {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            client.succeed("cluster.move {'shard':" + shard + ",'group':" + group + "}");
        }
    }

    /** Reads and deletions work. A write succeeds, or is refused without effect and succeeds when there is memory. */
    @Test
    @Tag("nightly")
    void atMemoryLimitReadsAndDeletesWorkAndRejectedWritesHaveNoEffect() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.MEMORY);
                TestServer server = start("data", "memory.max=64mb", TestServer.NO_AUDIT_EVENTS)) {
            MatrixClient client = matrix.client(server);
            matrix.create(client);
            client.succeed("SETRANGE filler 17000000 x");
            fillMemory(client);
            matrix.concurrently("read", row -> row.assertUnchanged(client));
            matrix.inTurn("use", row -> {
                for (String step : row.row.lines(Part.USE)) {
                    row.remember(client);
                    fillMemory(client);
                    JsonNode reply = row.send(step, client);
                    if (reply.path("refusal").asText().matches(OUT_OF_MEMORY)) {
                        assertThat(step)
                                .as("consumers continue")
                                .doesNotContainPattern("^\\w+\\.(receive|ack|commit) ");
                        row.assertUnchanged(client);

                        setMemoryMax(client, "64mb");
                        reply = row.send(step, client);
                    }
                    setMemoryMax(client, "64mb");
                    row.expect(step, reply, client);
                }
                row.remember(client);
            });
            matrix.assertContinues("with free memory", client);
            fillMemory(client);
            long used = usedMemory(client);
            server.instance().close();
            try (TestServer restarted = start("data", "memory.max=" + used, TestServer.NO_AUDIT_EVENTS)) {
                MatrixClient next = matrix.client(restarted);
                matrix.concurrently("after a restart", row -> row.assertUnchanged(next));
                matrix.inTurn("delete", row -> {
                    fillMemory(next);
                    row.delete(next);
                });
            }
        }
    }

    private static long usedMemory(MatrixClient client) throws Exception {
        return Long.parseLong(client.succeed("INFO memory").asText().replaceFirst("(?s).*used_memory:(\\d+).*", "$1"));
    }

    private static void setMemoryMax(MatrixClient client, String size) throws Exception {
        client.succeed("CONFIG SET maxmemory " + size);
    }

    /** Keys are evicted, and nothing else. */
    @Test
    @Tag("nightly")
    void maxmemoryEvictionRemovesNoDataOtherThanKeyValueEntries() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.EVICTION);
                TestServer server = start("data", "memory.max=32mb", "memory.policy=allkeys-lru")) {
            MatrixClient client = matrix.client(server);
            matrix.create(client);
            for (int i = 0; i < 200; i++) {
                client.succeed("SETRANGE filler:" + i + " 500000 x");
            }
            matrix.assertContinues("after the eviction", client);
            matrix.use(client);
            matrix.delete(client);
        }
    }

    /** Leaves no memory for a key of a few bytes. */
    private void fillMemory(MatrixClient client)
            throws Exception { // The limit rises with each call, so that the memory is full and not above its limit.
        setMemoryMax(client, Long.toString(usedMemory(client) + 50_000));
        for (int bytes = 10_000; bytes > 0; ) {
            JsonNode reply = client.send("SETRANGE filler:" + ++fillers + " " + bytes + " x");
            if (reply.has("refusal")) {
                assertThat(reply.toString()).matches(OUT_OF_MEMORY);
                bytes /= 10;
            }
        }
    }

    /** All columns use the narrow grants of a row. The same grants on another name allow none of its steps. */
    @Test
    void everyFeatureRejectsAUserWhoOnlyHasPermissionsForAnotherResource() throws Exception {
        try (FeatureMatrix matrix = new FeatureMatrix(Column.GRANT);
                TestServer server = start("data")) {
            MatrixClient client = matrix.client(server);
            matrix.create(client);
            matrix.concurrently("refusals", row -> {
                MatrixClient stranger = client.withGrants(row.row.lines(Part.GRANT), "other");
                for (Part part : List.of(Part.CREATE, Part.READ, Part.USE, Part.DELETE, Part.PUBLISH)) {
                    for (String step : row.row.lines(part)) {
                        assertThat(row.send(step, stranger).toString()).containsPattern(FORBIDDEN);
                    }
                }
                if (row.subscribes() && !row.row.declares(Part.FILTERED, Column.GRANT)) {
                    assertThat(row.trySubscribe(stranger, Part.SUBSCRIBE).toString())
                            .containsPattern(FORBIDDEN);
                }
                row.assertUnchanged(client);
            });
        }
    }

    private TestServer start(String data, String... more) throws IOException {
        Stream<String> settings = Stream.of(NOTIFICATIONS, "auth.admin_key_file=" + folder.resolve("key"));
        return TestServer.restarting(
                folder.resolve(data), Stream.concat(settings, Stream.of(more)).toArray(String[]::new));
    }
}
