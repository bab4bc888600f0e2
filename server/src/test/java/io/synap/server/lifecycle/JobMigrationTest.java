package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.job.migration.JobMigration;
import io.synap.server.lifecycle.compatibility.ReleasedArchive;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Migrates {@code data-jobs.zip}, in which version 1.2 has stored 269 runs, and was then killed.
 *
 * <ul>
 * <li>The type {@code mail} has a job in each state, whose key names that state. {@code bulk} has 240 jobs.
 * <li>{@code report} has scheduled jobs, and a {@code max_depth} of 77.
 * <li>The paused webhook type {@code hook} has the job {@code genuine}, and a forged message with the same header.
 * <li>The messages of {@code acks}, {@code removals}, {@code both} and {@code late} changed after the last poll.
 * </ul>
 *
 * <p>The recorded responses lack the times of dead letters, which version 1.2 took from a later poll.
 */
@Timeout(120)
@Tag("ci")
class JobMigrationTest {
    private static final ReleasedArchive ARCHIVE = new ReleasedArchive(ReleasedArchive.LATEST, "data-jobs");
    private static final int BATCHES = 3;
    private static final String JOBS = "/api/v1/jobs/";
    private static final String QUEUES = "/api/v1/queues/%7Blogs%7D:jobs:";

    @TempDir
    Path data;

    private Clock clock = Clock.systemUTC();

    @BeforeEach
    void unpack() throws IOException {
        clock = ARCHIVE.unpack(data);
        ReleasedArchive.forgetClock(data);
    }

    private SynapConfig config(String... more) {
        List<String> settings = new ArrayList<>(List.of(
                "persistence.dir=" + data,
                "persistence.segment_bytes=4mb",
                "http.port=0",
                "resp.port=0",
                "replication.port=0"));
        settings.addAll(List.of(more));
        return SynapConfig.load(null, Map.of(), settings);
    }

    private TestServer start(String... settings) throws IOException {
        return TestServer.start(config(settings), clock);
    }

    /** Opens the data without the tasks of a server. */
    private NodeStorage openStorage() throws IOException {
        return NodeStorage.open(config(), ServerPlatform.ofMachine(clock));
    }

    /** Opens the data, migrates one batch and stops. Returns whether runs are left. */
    private boolean migrateOneBatch() throws Exception {
        try (NodeStorage storage = openStorage();
                JobMigration migration = new JobMigration(storage.node(), config().jobs())) {
            migration.migrateBatch();
            return migration.isPending();
        }
    }

    private static void write(NodeStorage storage, Operation operation) {
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        ShardAccessor access = storage.node().newAccessor();
        assertThat(access.batches().writeAll(batch, 0)).isTrue();
        access.endBatch();
    }

    private static JsonNode run(TestServer server, String id) {
        return server.ask("GET " + JOBS + "runs/" + id);
    }

    private static String status(TestServer server, String id) {
        return run(server, id).path("status").asText();
    }

    private static JsonNode setting(TestServer server, String type, String name) {
        return server.ask("GET " + QUEUES + type).findPath(name);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, BATCHES})
    void migrationContinuesAfterAStopBehindEachBatch(int batches) throws Exception {
        for (int batch = 1; batch <= batches; batch++) {
            assertThat(migrateOneBatch()).isEqualTo(batch < BATCHES);
        }

        try (TestServer server = start()) {
            assertThat(ARCHIVE.changedResponses(server)).isEmpty();
            for (int job = 0; job < 240; job++) {
                assertThat(status(server, "bulk:n" + job)).isEqualTo(job < 60 ? "completed" : "waiting");
            }
            // The ten types and two schedules stay.
            assertThat(server.redis("XLEN", "{logs}:jobs")).isEqualTo(12L);
        }
    }

    @Test
    void runThatIsOlderThanItsMessageGetsTheStatusThatTheQueueShows() throws Exception {
        try (TestServer server = start()) {
            assertThat(status(server, "acks:gone")).isEqualTo("completed");
            assertThat(status(server, "acks:received")).isEqualTo("running");
            assertThat(run(server, "acks:rejected").toString()).contains("\"dead\"", "too late");
            assertThat(status(server, "removals:gone")).isEqualTo("cancelled");
            assertThat(status(server, "both:a")).isEqualTo("unknown");
            assertThat(status(server, "both:b")).isEqualTo("unknown");
            assertThat(status(server, "late:message:1")).isEqualTo("waiting");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void jobThatIsAcknowledgedDuringTheMigrationKeepsItsResult(int batchesBefore) throws Exception {
        for (int batch = 0; batch < batchesBefore; batch++) {
            assertThat(migrateOneBatch()).isTrue();
        }
        try (NodeStorage storage = openStorage()) {
            write(
                    storage,
                    new QueueOperation.Ack(Bytes.utf8("{logs}:jobs:mail"), List.of(new QueueOperation.Receipt(3, 1))));
        }

        try (TestServer server = start()) {
            assertThat(run(server, "mail:running").toString()).contains("\"completed\"", "\"result\":{\"pages\":2}");
        }
    }

    @Test
    void keysAndReceiptsStayValid() throws Exception {
        try (TestServer server = start()) {
            for (String key : List.of("completed", "waiting", "delayed", "dead", "letter-deleted")) {
                JsonNode before = run(server, "mail:" + key);
                JsonNode repeated = server.ask("POST " + JOBS + "mail/run {\"key\":\"" + key + "\"}");
                assertThat(repeated.path("created_ms")).as(key).isEqualTo(before.required("created_ms"));
            }
            assertThat(server.ask("GET " + JOBS + "mail").path("waiting").asInt())
                    .isEqualTo(5);

            var _ = server.ask("POST " + JOBS + "mail/progress {\"receipt\":\"3-1\",\"result\":7,\"complete\":true}");
            assertThat(run(server, "mail:running").toString()).contains("\"completed\"", "\"result\":7");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9_000})
    void formerDefaultLimitsAreLiftedButAChosenDepthStays(int waitingMax) throws Exception {
        try (TestServer server = start("jobs.waiting_max=" + waitingMax)) {
            assertThat(status(server, "mail:waiting")).isEqualTo("waiting");

            assertThat(setting(server, "mail", "max_depth").asInt()).isEqualTo(waitingMax);
            assertThat(setting(server, "report", "max_depth").asInt()).isEqualTo(77);
            assertThat(setting(server, "mail", "dead_letters_max").asInt()).isEqualTo(Integer.MAX_VALUE);
            assertThat(List.of("late", "hook", "HEALTH_CHECK"))
                    .map(type -> setting(server, type, "job_handler").asText())
                    .containsExactly("worker", "webhook", "builtin");
        }
    }

    @Test
    void webhookIsCalledOnlyForTheMessageThatTheServerHasPublished() throws Exception {
        List<String> bodies = new CopyOnWriteArrayList<>();
        try (MockHttpServer receiver = new MockHttpServer(exchange -> {
                    bodies.add(MockHttpServer.readBody(exchange));
                    MockHttpServer.respond(exchange, 200, "");
                });
                TestServer server = start("jobs.webhook_hosts=[127.0.0.1:" + receiver.port() + "]")) {
            var _ = server.ask("PUT " + JOBS + "hook {\"url\":\"" + receiver.url() + "\"}");
            var _ = server.ask("POST " + QUEUES + "hook/resume");

            assertThat(status(server, "hook:genuine?wait_ms=60000")).isEqualTo("completed");
            assertThat(status(server, "hook:message:4?wait_ms=60000")).isEqualTo("dead");
            assertThat(bodies).singleElement().asString().contains("\"name\":\"genuine\"");
        }
    }

    @Test
    void migrationNeedsNoFreeMemory() throws Exception {
        try (NodeStorage storage = openStorage()) {
            Bytes value = Bytes.of(new byte[1 << 20]);
            for (int key = 0; key < 20; key++) {
                write(
                        storage,
                        new KvOperation.Set(
                                Bytes.utf8("large" + key),
                                value,
                                new Expiry.None(),
                                new Condition.Always(),
                                /* returnOld= */ false));
            }
        }

        try (TestServer server = start("memory.max=16mb")) {
            assertThat(String.valueOf(server.redis("SET", "k", "v"))).contains("OOM");

            assertThat(ARCHIVE.changedResponses(server)).isEmpty();
        }
    }

    @Test
    void replicaAnswersAboutAnUnmigratedJobOnlyAfterTheMigration() throws Exception {
        assertThat(migrateOneBatch()).isTrue();
        try (MockHttpServer noPrimary = MockHttpServer.responding(404, "");
                TestServer replica = start("replication.follow=127.0.0.1:" + noPrimary.port())) {
            assertThat(run(replica, "bulk:n239").path("code").asText()).isEqualTo("FEATURE_NOT_READY");
            CompletableFuture<String> status = CompletableFuture.supplyAsync(() -> status(replica, "bulk:n239"));

            assertThat(replica.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

            assertThat(status.get()).isEqualTo("waiting");
        }
    }
}
