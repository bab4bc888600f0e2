package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** A cluster is bootstrapped with wall clocks that are two hours off. They are repaired, and its clock is corrected. */
@Tag("ci")
@Timeout(240)
class ClockCorrectionTest {
    private static final long HOUR = 3_600_000;
    private static final long AHEAD = 2 * HOUR;

    /** It exceeds the timeout of a test, and so all that can elapse or be slewed. */
    private static final Offset<Long> ROUGHLY = within(300_000L);

    private static final String CORRECT = "/cluster/correct-clock";
    private static final String INCREMENT = "{'command':'kv.incr','payload':{'key':'once'},"
            + "'session':'6f1c2a90e4b75d3386a1f0c2d9e8b417','number':1,'answered_below':1}";

    @TempDir
    Path folder;

    /** The skew of all wall clocks; positive if they are ahead. */
    private volatile long errorMillis = AHEAD;

    /** The exceptions to that, by the name of the data directory. */
    private final Map<String, Long> errorsByServer = new ConcurrentHashMap<>();

    private final TestServer.Starter starter = config -> ServerInternals.startWithClock(
            config, wallClock(config.persistence().dir().getFileName().toString()));

    private Clock wallClock(String server) {
        InstantSource source = () -> Instant.now().plusMillis(errorsByServer.getOrDefault(server, errorMillis));
        return source.withZone(ZoneOffset.UTC);
    }

    private ShardGroupCluster oneMember(long bootstrapErrorMillis) throws IOException {
        errorMillis = bootstrapErrorMillis;
        ShardGroupCluster cluster = new ShardGroupCluster(folder, 1, null);
        cluster.startWith(starter);
        cluster.startFirst(1);
        return cluster;
    }

    private static long number(TestServer server, String... command) {
        return Long.parseLong(String.valueOf(server.redis(command)));
    }

    private static long clockErrorMillis(TestServer server) {
        return server.node().time().now()
                + server.node().time().currentClientOffsetMillis()
                - System.currentTimeMillis();
    }

    private static void awaitRightClock(TestServer server) {
        Eventually.until(() -> Math.abs(clockErrorMillis(server)) < ROUGHLY.value);
    }

    private static String inAnHour() {
        return Long.toString(Instant.now().getEpochSecond() + 3600);
    }

    private static void assertExatKeepsTheKeyForAnHour(TestServer server, String key) {
        assertThat(server.redis("SET", key, "v", "EXAT", inAnHour())).isEqualTo("OK");
        assertThat(number(server, "PTTL", key)).isCloseTo(HOUR, ROUGHLY);
    }

    private static long metricMillis(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToLong(line -> Math.round(1000 * Double.parseDouble(line.substring(name.length()))))
                .findFirst()
                .orElseThrow();
    }

    private static String cli(TestServer server, String line) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        String[] words = line.split(" ", -1);
        Map<String, String> environment = Map.of("SYNAP_SERVER", "127.0.0.1:" + server.httpPort());
        try (CliClientCache clients = new CliClientCache()) {
            CommandLine synap = new CommandLine(new RootCliCommand());
            CliCommandRegistry.addTo(
                    synap,
                    new CliContext(
                            InputStream.nullInputStream(), printed, printed, TerminalInfo.NONE, environment, clients),
                    words);
            assertThat(synap.execute(words)).as("%s", printed).isZero();
        }
        return printed.toString(StandardCharsets.UTF_8);
    }

    @Test
    void clusterThatWasBootstrappedTwoHoursAheadKeepsAnExatKeyAfterTheCorrection() throws IOException {
        try (ShardGroupCluster cluster = oneMember(AHEAD)) {
            TestServer server = cluster.member(1);
            assertThat(metricMillis(cluster.metrics(1), "synap_clock_timestamp_seconds"))
                    .isCloseTo(System.currentTimeMillis() + AHEAD, ROUGHLY);
            errorMillis = 0;

            assertThat(cli(server, "cluster correct-clock --dry-run"))
                    .containsPattern("the clock of group 1 would be set back by 7\\d{6} ms");
            assertThat(metricMillis(cluster.metrics(1), "synap_cluster_clock_ahead_seconds"))
                    .isCloseTo(-AHEAD, ROUGHLY);
            server.redis("SET", "k", "v", "EXAT", inAnHour());
            assertThat(server.redis("EXISTS", "k")).isEqualTo(0L);

            assertThat(cli(server, "cluster correct-clock")).contains("the clock of group 1 was set back by");

            assertExatKeepsTheKeyForAnHour(server, "k");
            assertThat(metricMillis(cluster.metrics(1), "synap_cluster_clock_ahead_seconds"))
                    .isCloseTo(0, within(500L));
            assertThat(metricMillis(cluster.metrics(1), "synap_clock_timestamp_seconds"))
                    .isCloseTo(System.currentTimeMillis(), ROUGHLY);
            assertThat(cluster.post(1, CORRECT, "{}"))
                    .isEqualTo("200 {\"changed\":false,\"groups\":[{\"group\":1,\"step_ms\":0}]}");
            assertThat(cluster.post(1, CORRECT, "{\"group\":2}")).contains("INVALID_ARGUMENT");
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {AHEAD, -AHEAD})
    void correctionKeepsDurationsAndShiftsTimestamps(long error) throws IOException {
        try (ShardGroupCluster cluster = oneMember(error)) {
            TestServer server = cluster.member(1);
            String hour = Long.toString(HOUR);
            server.redis("SET", "ttl", "v", "PX", hour);
            server.redis("QCREATE", "work", "LEASE", hour, "DEDUPWINDOW", hour);
            String publish = "{'queue':'work','payload':'leased','dedup_id':'d'}";
            cluster.command(1, "queue.publish", publish);
            assertThat(String.valueOf(server.redis("QRECEIVE", "work", "first")))
                    .contains("leased");
            server.redis("QPUBLISH", "work", "delayed", "DELAY", hour);
            cluster.json(1, "PUT", "/streams/room", "{'retention':{'age_ms':" + HOUR + "}}");
            long firstIdMillis = appendEvent(server, "room");
            cluster.json(1, "POST", "/command", INCREMENT);
            cluster.json(1, "POST", "/jobs", "{'type':'t','handler':'worker'}");
            cluster.json(1, "POST", "/jobs/schedules", "{'id':'s','type':'t','cron':'*/10 * * * *','missed':'skip'}");
            errorMillis = 0;

            JsonNode reply = cluster.json(1, "POST", CORRECT, "{}");

            assertThat(reply.path("changed").asBoolean()).isTrue();
            assertThat(reply.at("/groups/0/step_ms").asLong()).isCloseTo(-error, ROUGHLY);
            assertExatKeepsTheKeyForAnHour(server, "k");
            long now = System.currentTimeMillis();
            assertThat(number(server, "PTTL", "ttl")).isCloseTo(HOUR, ROUGHLY);
            assertThat(number(server, "PEXPIRETIME", "ttl")).isCloseTo(now + HOUR, ROUGHLY);
            assertThat(String.valueOf(server.redis("QRECEIVE", "work", "second")))
                    .doesNotContain("leased", "delayed");
            assertThat(cluster.command(1, "queue.publish", publish)
                            .path("duplicate")
                            .asBoolean())
                    .isTrue();
            cluster.json(1, "POST", "/command", INCREMENT);
            assertThat(server.redis("GET", "once")).isEqualTo("1");
            assertThat(appendEvent(server, "room"))
                    .isGreaterThanOrEqualTo(firstIdMillis)
                    .isCloseTo(Math.max(now, firstIdMillis), ROUGHLY);
            assertThat(server.redis("XLEN", "room")).isEqualTo(2L);
            assertThat(appendEvent(server, "fresh")).isCloseTo(now, ROUGHLY);
            String scheduleReport = error > 0 ? "the clock was set back" : "last_missed_ms";
            Eventually.untilAskingRarely(
                    () -> cluster.request(1, "GET", "/jobs/schedules/s", "").contains(scheduleReport));
        }
    }

    /** Returns the time in the generated ID. */
    private static long appendEvent(TestServer server, String room) {
        String id = String.valueOf(server.redis("XADD", room, "*", "n", "1"));
        return Long.parseLong(id.substring(0, id.indexOf('-')));
    }

    @Test
    @Tag("nightly")
    void correctionIsRecoveredFromTheLogAndFromASnapshotIfTheClockFileLacksIt() throws IOException {
        try (ShardGroupCluster cluster = oneMember(AHEAD)) {
            Path data = folder.resolve("group1");
            cluster.call(1, "SET", "ttl", "v", "EX", "3600");
            Eventually.until(
                    () -> !PersistedClock.read(new DiskFileStore(), data).boot().isEmpty());
            byte[] uncorrected = Files.readAllBytes(data.resolve(PersistedClock.NAME));
            errorMillis = 0;
            cluster.json(1, "POST", CORRECT, "{}");

            for (int restart = 0; restart < 2; restart++) {
                Eventually.until(
                        () -> PersistedClock.read(new DiskFileStore(), data).correctionId() != 0);
                cluster.stop(1);
                // A crash just after the commit leaves this file.
                Files.write(data.resolve(PersistedClock.NAME), uncorrected);
                cluster.start(1);
                cluster.awaitLeader(1);

                assertExatKeepsTheKeyForAnHour(cluster.member(1), "k");
                assertThat(number(cluster.member(1), "PTTL", "ttl")).isCloseTo(HOUR, ROUGHLY);
                assertThat(cluster.call(1, "SAVE")).isEqualTo("OK");
            }
        }
    }

    @Test
    @Tag("nightly")
    void replicaFollowsTheCorrectionAndKeepsItWhenPromoted() throws IOException {
        try (ShardGroupCluster cluster = oneMember(AHEAD);
                TestServer replica = TestServer.restarting(
                        starter,
                        folder.resolve("replica"),
                        "replication.follow=127.0.0.1:" + cluster.call(1, "REPLCONF", "SYNAP-PORT"))) {
            cluster.call(1, "SET", "ttl", "v", "EX", "3600");
            replica.awaitCopyOf(cluster.member(1));
            errorMillis = 0;
            cluster.json(1, "POST", CORRECT, "{}");
            replica.awaitCopyOf(cluster.member(1));
            awaitRightClock(replica);

            replica.ask("POST /api/v1/replication/promote");

            Eventually.until(() -> "OK".equals(replica.redis("SET", "writable", "1")));
            assertExatKeepsTheKeyForAnHour(replica, "k");
            assertThat(number(replica, "PTTL", "ttl")).isCloseTo(HOUR, ROUGHLY);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {AHEAD, -AHEAD})
    void singleServerFollowsItsWallClockWithoutACorrection(long error) throws IOException {
        errorMillis = error;
        try (TestServer server = TestServer.restarting(starter, folder.resolve("single"))) {
            server.redis("SET", "ttl", "v", "EX", "3600");
            errorMillis = 0;

            assertThat(server.ask("POST /api/v1" + CORRECT + " {}").toString()).contains("NOT_SUPPORTED");
            assertExatKeepsTheKeyForAnHour(server, "k");
            assertThat(number(server, "PTTL", "ttl")).isCloseTo(HOUR, ROUGHLY);
        }
    }

    @Test
    @Tag("nightly")
    void allShardGroupsAreCheckedAndCorrectedAndMigratedKeysKeepTheirTtl() throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(starter, folder).join()) {
            groups.move("far", 2);
            groups.call(1, "SET", "near", "v", "EX", "3600");
            errorsByServer.put("group1", 0L);
            assertThat(groups.post(1, CORRECT, "{}")).contains("CLUSTER_REFUSED", "n1 in group 2", "ahead of");
            assertThat(clockErrorMillis(groups.member(1))).isCloseTo(AHEAD, ROUGHLY);
            errorMillis = 0;

            assertThat(groups.json(2, "POST", CORRECT, "{'group':1}").path("groups"))
                    .hasSize(1);
            assertThat(clockErrorMillis(groups.member(2))).isCloseTo(AHEAD, ROUGHLY);
            groups.move("near", 2);
            JsonNode steps = groups.json(1, "POST", CORRECT, "{}").path("groups");

            assertThat(steps.at("/0/step_ms").asLong()).isCloseTo(0, ROUGHLY);
            assertThat(steps.at("/1/step_ms").asLong()).isCloseTo(-AHEAD, ROUGHLY);
            assertExatKeepsTheKeyForAnHour(groups.member(2), "far");
            groups.move("far", 1);
            Eventually.until(() -> groups.call(1, "PTTL", "far") instanceof Long);
            long inAnHour = System.currentTimeMillis() + HOUR;
            assertThat(number(groups.member(1), "PEXPIRETIME", "far")).isCloseTo(inAnHour, ROUGHLY);
            assertThat(number(groups.member(2), "PEXPIRETIME", "near")).isCloseTo(inAnHour, ROUGHLY);
        }
    }

    @Test
    @Tag("nightly")
    void correctionHoldsAfterAFailoverAndReachesAMemberThatWasDownAndALaterSpare() throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(starter, folder)) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            String late = cluster.followers().getLast();
            errorsByServer.put(late, AHEAD);
            errorMillis = 0;
            String token = cluster.call(
                            leader,
                            "auth.token",
                            "{'username':'u','expires_in_seconds':900,'permissions':[{'resource':'kv:*','actions':['read','write']}]}")
                    .path("token")
                    .asText();
            assertThat(cluster.request(leader, "POST", CORRECT, "{}", token)
                            .join()
                            .statusCode())
                    .isEqualTo(403);
            assertThat(cluster.request(follower, "POST", CORRECT, "{}").join().body())
                    .contains("CLUSTER_REFUSED", "the system clock of " + late);
            cluster.stop(late);

            assertThat(cluster.request(follower, "POST", CORRECT, "{}").join().body())
                    .contains("\"changed\":true");
            cluster.stop(leader);
            errorsByServer.clear();
            cluster.start(late);

            String successor = cluster.leader();
            awaitRightClock(cluster.member(late));
            try (RespClient client = new RespClient(cluster.member(successor).respPort())) {
                client.call("AUTH", ThreeVoterCluster.KEY);
                assertThat(client.call("SET", "k", "v", "EXAT", inAnHour())).isEqualTo("OK");
                assertThat((Long) Objects.requireNonNull(client.call("PTTL", "k")))
                        .isCloseTo(HOUR, ROUGHLY);
            }
            assertThat(cluster.request(successor, "GET", "/kv/k", "", token)
                            .join()
                            .statusCode())
                    .isEqualTo(200);

            cluster.addAddress("spare");
            cluster.start("spare");
            cluster.leader();
            Eventually.until(() -> cluster.node("spare").time().clusterTime().correctionId() != 0);
            awaitRightClock(cluster.member("spare"));
        }
    }
}
