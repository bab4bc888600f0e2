package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import io.lettuce.core.masterreplica.StatefulRedisMasterReplicaConnection;
import io.synap.client.SynapClient;
import io.synap.client.kv.BlockingKv;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.Snapshotter;
import io.synap.server.Eventually;
import io.synap.server.config.LoadedConfig;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests replica administration, including operator mistakes. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("ci")
class ReplicationServerTest {
    private static final String THROTTLED = "replication.bytes_per_second_max=60000";

    @TempDir
    Path folder;

    private TestServer one;
    private TestServer two;

    @BeforeEach
    void start() throws IOException {
        one = startServer(folder.resolve("one"));
        two = startServer(folder.resolve("two"));
        one.redis("SET", "a", "1");
    }

    @AfterEach
    void stop() {
        two.close();
        one.close();
    }

    private static JsonNode follow(TestServer server, String address) {
        return server.ask("POST /api/v1/replication/follow {\"address\": \"" + address + "\"}");
    }

    private void followWithRedis() {
        assertThat(two.redis("REPLICAOF", "127.0.0.1", Integer.toString(one.respPort())))
                .isEqualTo("OK");
        two.awaitCopyOf(one);
    }

    @Test
    void replicaIsPromotedAndFormerPrimaryBecomesItsReplica() {
        assertThat(follow(two, one.address()).toString()).isEqualTo("{\"role\":\"replica\",\"changed\":true}");
        two.awaitCopyOf(one);
        assertThat(two.redis("GET", "a")).isEqualTo("1");
        JsonNode replica = one.ask("GET /api/v1/replication").path("replicas").path(0);
        assertThat(replica.path("name").asText()).isEqualTo("two");
        assertThat(replica.path("resp_port").asInt()).isEqualTo(two.respPort());
        Eventually.until(() -> one.ask("GET /api/v1/replication")
                        .at("/replicas/0/lag/synced/operations")
                        .asInt(-1)
                == 0);
        assertThat(follow(two, one.address()).path("changed").asBoolean(true)).isFalse();

        JsonNode promoted = two.ask("POST /api/v1/replication/promote");
        assertThat(promoted.toString()).isEqualTo("{\"role\":\"primary\",\"changed\":true}");
        assertThat(two.ask("POST /api/v1/replication/promote").toString())
                .isEqualTo("{\"role\":\"primary\",\"changed\":false}");
        assertThat(two.redis("SET", "b", "2")).isEqualTo("OK");

        // The former primary returns as a replica, and gives up what only it has.
        one.redis("SET", "lost", "x");
        assertThat(follow(one, two.address()).path("changed").asBoolean()).isTrue();
        one.awaitCopyOf(two);
        assertThat(one.redis("MGET", "a", "b", "lost")).isEqualTo(Arrays.asList("1", "2", null));
        assertThat(folder.resolve("one").toFile().list()).anyMatch(name -> name.startsWith("damaged-"));
    }

    @Test
    void promotedReplicaRejoinsWithReplicaofAndDiscardsItsWrites() {
        followWithRedis();
        assertThat(two.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
        assertThat(two.redis("SET", "mistake", "x")).isEqualTo("OK");

        followWithRedis();

        assertThat(two.redis("MGET", "a", "mistake")).isEqualTo(Arrays.asList("1", null));
    }

    @Test
    void replicaWithoutItsPrimaryTakesNoPeriodicSnapshotUntilItIsPromoted() throws IOException {
        followWithRedis();
        one.redis("SET", "after-the-full-sync", "1");
        two.awaitCopyOf(one);
        one.close();
        two.close();

        two = startServer(folder.resolve("two"), "persistence.snapshot.interval_seconds=1");
        Snapshotter snapshots = two.persistence().snapshots();
        // The checks are a second apart, so the interval has passed at the second one.
        Eventually.until(() -> snapshots.dueCheckCount() >= 3);
        assertThat(snapshots.completedCount()).isZero();

        assertThat(two.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
        Eventually.until(() -> snapshots.completedCount() > 0);
    }

    @Test
    void replicaThatHasLostItsStateFileDoesNotStartAsPrimary() throws IOException {
        followWithRedis();
        two.close();
        Files.delete(folder.resolve("two/REPLICA"));

        assertThat(catchThrowable(this::startSecond))
                .hasMessageContainingAll("REPLICA is missing", "replication.follow");

        String follow = "replication.follow=" + one.address();
        one.close();
        startSecond(follow);
        assertThat(two.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
        assertThat(two.redis("INCR", "a")).isEqualTo(2L);
    }

    @Test
    void replicaWithACorruptSnapshotResyncsOnlyFromItsOriginalPrimary() throws IOException {
        assertThat(one.redis("SAVE")).isEqualTo("OK");
        followWithRedis();
        assertThat(two.redis("SAVE")).isEqualTo("OK");
        String port = "replication.port=" + PeerAddress.parse(one.address()).port();
        two.close();
        one.close();
        Path data = folder.resolve("two");
        Path snapshot = damageSnapshot(data);

        assertThat(catchThrowable(this::startSecond)).hasMessageContaining("Nothing was changed");
        try (var _ = startServer(folder.resolve("empty"), port)) {
            assertThat(catchThrowable(this::startSecond)).hasMessageContaining("Nothing was changed");
        }
        assertThat(snapshot).hasContent("damaged");

        one = startServer(folder.resolve("one"), port);
        startSecond();
        two.awaitCopyOf(one);
        assertThat(two.redis("GET", "a")).isEqualTo("1");
        assertThat(data).isDirectoryRecursivelyContaining("glob:**/damaged-*/" + snapshot.getFileName());
    }

    @Test
    void replicaThatDiscardedCorruptDataRejectsReadsAndPromotionUntilResynced() throws IOException {
        // The first sync from an empty primary is complete at sequence 0.
        one.close();
        two.close();
        one = startServer(folder.resolve("empty"), THROTTLED);
        String follow = "replication.follow=" + one.address();
        startSecond(follow);
        two.awaitCopyOf(one);
        one.redis("SET", "a", "1");
        two.awaitCopyOf(one);
        assertThat(two.redis("SAVE")).isEqualTo("OK");
        two.close();
        damageSnapshot(folder.resolve("two"));
        writeSlowValue();
        assertThat(one.redis("SAVE")).isEqualTo("OK");

        startSecond(follow);

        assertSecondIsIncomplete();
    }

    @Test
    void partlySyncedReplicaStillRejectsReadsAfterLosingItsStateFile() throws IOException {
        one.close();
        two.close();
        one = startServer(folder.resolve("one"), THROTTLED);
        assertThat(one.redis("SAVE")).isEqualTo("OK");
        writeSlowValue();
        String follow = "replication.follow=" + one.address();
        startSecond(follow);
        Eventually.until(() ->
                two.ask("GET /api/v1/replication").at("/primary/stage").asText().equals("streaming"));
        two.close();
        Files.delete(folder.resolve("two/REPLICA"));

        startSecond(follow);

        assertSecondIsIncomplete();
        assertThat(folder.resolve("two/replaced/MANIFEST")).exists();

        one.close();
        one = startServer(folder.resolve("one"));
        startSecond("replication.follow=" + one.address());
        two.awaitCopyOf(one);
        assertThat(two.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
        two.close();
        assertThat(BackupCreator.create(folder.resolve("two"), new DiskFileStore(), folder.resolve("promoted"))
                        .describe())
                .endsWith("verified");
    }

    /** Writes a value that a throttled primary cannot send within the test's timeout. */
    private void writeSlowValue() {
        assertThat(one.redis("SET", "large", "x".repeat(8_000_000))).isEqualTo("OK");
    }

    /** Checks that the second server's data cannot be read, promoted or backed up as complete, and stops that server. */
    private void assertSecondIsIncomplete() throws IOException {
        assertThat(two.redis("GET", "a")).asString().contains("LOADING");
        for (String request :
                List.of("GET /health/ready", "POST /api/v1/replication/promote", "POST /api/v1/backups?name=b")) {
            assertThat(two.ask(request).path("http_status").asInt()).as(request).isEqualTo(503);
        }
        two.close();
        assertThat(BackupCreator.create(folder.resolve("two"), new DiskFileStore(), folder.resolve("backup"))
                        .describe())
                .contains("INCOMPLETE");
        assertThat(catchThrowable(this::startSecond)).hasMessageContaining("incomplete copy");
    }

    private static Path damageSnapshot(Path data) throws IOException {
        Path snapshot = ManifestFile.read(new DiskFileStore(), data)
                .snapshots()
                .getFirst()
                .path(data);
        return Files.writeString(snapshot, "damaged");
    }

    /** Starts the second server like the main program, which quarantines damaged data. */
    private void startSecond(String... settings) throws IOException {
        two = TestServer.restarting(
                config -> SynapServer.start(LoadedConfig.of(config)), folder.resolve("two"), withoutAudit(settings));
    }

    private static TestServer startServer(Path data, String... settings) throws IOException {
        return TestServer.restarting(data, withoutAudit(settings));
    }

    /** The tests count operations, and an audit event is one. */
    private static String[] withoutAudit(String... settings) {
        return Stream.concat(Stream.of(TestServer.NO_AUDIT_EVENTS), Stream.of(settings))
                .toArray(String[]::new);
    }

    @Test
    void roleAndInfoReplicationDescribePrimaryAndReplica() {
        String port = Integer.toString(one.respPort());
        followWithRedis();
        assertThat(two.redis("ROLE")).isEqualTo(List.of("slave", "127.0.0.1", (long) one.respPort(), "connected", 1L));
        Eventually.until(() -> List.of(
                        "master", 1L, List.of(List.of("127.0.0.1", Integer.toString(two.respPort()), "1")))
                .equals(one.redis("ROLE")));
        // An idle replica acknowledges once a second, so its lag is 1 just before that.
        Eventually.until(() -> String.valueOf(one.redis("INFO", "replication"))
                .contains("role:master\r\nconnected_slaves:1\r\nslave0:ip=127.0.0.1,port=" + two.respPort()
                        + ",state=online,offset=1,lag=0\r\n"));
        assertThat((String) one.redis("INFO", "replication"))
                .contains("master_repl_offset:1\r\nsecond_repl_offset:-1\r\n");
        assertThat((String) two.redis("INFO", "replication"))
                .contains(
                        "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + port + "\r\nmaster_link_status:up\r\n",
                        "master_sync_in_progress:0\r\n",
                        "slave_repl_offset:1\r\n",
                        "slave_read_only:1\r\n");
        assertThat(two.redis("HELLO")).asString().contains("role, replica");
        assertThat(two.redis("REPLICAOF", "127.0.0.1", port)).isEqualTo("OK Already connected to specified master");
        assertThat(two.redis("SLAVEOF", "no", "one")).isEqualTo("OK");
        // The promotion has started an incarnation, which moves the offset.
        assertThat(two.redis("ROLE")).isEqualTo(List.of("master", two.storage().operations(), List.of()));
        assertThat((String) two.redis("INFO", "replication")).contains("role:master", "second_repl_offset:2\r\n");
    }

    @Test
    void lettuceClientDiscoversThePrimaryFromAReplicasAddress() {
        followWithRedis();
        Eventually.until(() -> String.valueOf(one.redis("INFO", "replication")).contains("state=online"));
        try (RedisClient client = RedisClient.create();
                StatefulRedisMasterReplicaConnection<String, String> both =
                        MasterReplica.connect(client, StringCodec.UTF8, RedisURI.create("127.0.0.1", two.respPort()))) {
            both.setReadFrom(ReadFrom.REPLICA);
            assertThat(both.sync().set("b", "2")).isEqualTo("OK");
            Eventually.until(() -> "2".equals(both.sync().get("b")));
            assertThat(both.sync().info("server")).contains("tcp_port:" + two.respPort());
        }
    }

    @Test
    void replicaEmitsTheSameKeyspaceNotificationsAsItsPrimary() throws IOException {
        two.close();
        // Its log is hardly ever synced, and notifications do not wait for that.
        two = startServer(folder.resolve("two"), "persistence.fsync=os");
        followWithRedis();
        try (RespClient primary = subscribed(one);
                RespClient replica = subscribed(two)) {
            one.redis("SET", "b", "1", "PX", "30");
            one.redis("INCRBY", "a", "2");
            one.redis("RENAME", "a", "c");
            one.redis("XADD", "room", "*", "field", "value");
            List<Object> expected = new ArrayList<>();
            List<Object> received = new ArrayList<>();
            for (int i = 0; i < 7; i++) {
                expected.add(primary.receive());
                received.add(replica.receive());
            }
            assertThat(received).isEqualTo(expected);
            assertThat(received).asString().contains("rename_from", "xadd", "incrby", "expired");
        }
    }

    private static RespClient subscribed(TestServer server) throws IOException {
        assertThat(server.redis("CONFIG", "SET", "notify-keyspace-events", "EA"))
                .isEqualTo("OK");
        RespClient subscriber = new RespClient(server.respPort());
        subscriber.call("PSUBSCRIBE", "__keyevent@0__:*");
        return subscriber;
    }

    @Test
    void javaClientWritesToThePrimaryEvenIfAReplicaIsItsFirstEndpoint() {
        followWithRedis();
        try (SynapClient client = SynapClient.connect(two.httpAddress(), one.httpAddress())) {
            BlockingKv<String> keys = client.kv().blocking();
            assertThat(keys.get("a")).contains("1");
            keys.set("written", "at the primary");
            assertThat(one.redis("GET", "written")).isEqualTo("at the primary");
            assertThat(two.redis("ROLE")).asString().startsWith("[slave");
        }
    }

    @Test
    void invalidReplicaofTargetIsRejectedAndServerStaysPrimary() throws IOException {
        followWithRedis();
        assertThat(follow(one, one.address()).path("code").asText()).isEqualTo("CANNOT_FOLLOW");
        assertThat(refusal(one, one.address())).endsWith("cannot be followed: it is this server itself");
        assertThat(refusal(one, two.address())).contains("it follows this server, directly or through others");
        assertThat(refusal(one, one.httpAddress())).contains("it speaks HTTP there");
        assertThat(follow(one, one.httpAddress()).path("code").asText()).isEqualTo("CANNOT_FOLLOW");
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket closed = new Socket()) {
            assertThat(refusal(one, "127.0.0.1:" + silent.getLocalPort())).contains("it does not answer");
            // Bound, but nobody listens.
            closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            assertThat(refusal(one, "127.0.0.1:" + closed.getLocalPort())).contains("Connection refused");
        }
        assertThat(one.redis("REPLICAOF", "127.0.0.1", "65536")).isEqualTo(new ErrorReply("ERR Invalid master port"));
        assertThat(follow(one, "127.0.0.1").path("code").asText()).isEqualTo("INVALID_ARGUMENT");
        assertThat(one.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
        assertThat(one.redis("SET", "a", "2")).isEqualTo("OK");
    }

    /** The error that REPLICAOF answers. */
    private static String refusal(TestServer server, String address) {
        int colon = address.lastIndexOf(':');
        Object reply = server.redis("REPLICAOF", address.substring(0, colon), address.substring(colon + 1));
        return reply instanceof ErrorReply(String message) ? message : "no error: " + reply;
    }

    @Test
    void replicaKeepsReplicatingWhenRepointedToAnotherHostnameOfTheSamePrimary() throws IOException {
        followWithRedis();
        String name = one.address().replace("127.0.0.1", "localhost");
        assertThat(follow(two, name).toString()).isEqualTo("{\"role\":\"replica\",\"changed\":true}");
        Eventually.until(() -> two.ask("GET /api/v1/replication")
                .at("/primary/address")
                .asText()
                .equals(name));
        two.awaitCopyOf(one);
        try (TestServer other = startServer(folder.resolve("other"), "replication.name=two")) {
            assertThat(refusal(other, one.address())).contains("another replica has the name two");
        }
    }

    @Test
    void concurrentReplicaofCommandsCauseNoInternalError() throws Exception {
        List<String> hosts = List.of("127.0.0.1", "localhost", "127.0.0.1", "localhost", "127.0.0.1", "localhost");
        String port = one.address().replaceFirst(".*:", "");
        try (ExecutorService clients = Executors.newFixedThreadPool(hosts.size())) {
            for (int round = 0; round < 3; round++) {
                List<Callable<String>> commands = hosts.stream()
                        .<Callable<String>>map(host -> () -> String.valueOf(two.redis("REPLICAOF", host, port)))
                        .toList();
                for (Future<String> reply : clients.invokeAll(commands)) {
                    assertThat(reply.get()).doesNotContain("internal error");
                }
                two.awaitCopyOf(one);
            }
        }
    }

    @Test
    void serverStartsEvenIfReplicationPortIsInUse() throws IOException {
        String taken = one.address().replaceFirst(".*:", "");
        try (TestServer third = startServer(folder.resolve("third"), "replication.port=" + taken)) {
            assertThat(third.redis("SET", "a", "1")).isEqualTo("OK");
            assertThat(refusal(two, "127.0.0.1:" + third.respPort())).contains("it accepts no replicas");
        }
    }

    @Test
    void primaryShutdownWaitsForReplicaToCatchUp() throws IOException {
        one.close();
        one = startServer(folder.resolve("one"), "replication.bytes_per_second_max=1mb");
        followWithRedis();
        String large = "x".repeat(500_000);
        // The replica needs five seconds for these values, and the shutdown waits for at most ten.
        for (int i = 0; i < 10; i++) {
            assertThat(one.redis("SET", "large" + i, large)).isEqualTo("OK");
        }
        assertThat(two.redis("EXISTS", "large9")).as("the rate is limited").isEqualTo(0L);

        one.close();

        assertThat(two.redis("EXISTS", "large9")).isEqualTo(1L);
    }

    @Test
    void writePipelinedAfterReplicaofIsNotAcknowledged() throws IOException {
        try (RespClient client = new RespClient(two.respPort())) {
            client.send("REPLICAOF", "127.0.0.1", Integer.toString(one.respPort()));
            client.send("SET", "lost", "x");
            client.flush();
            assertThat(client.receive()).isEqualTo("OK");
            assertThat(catchThrowable(() -> assertThat(client.receive()).isEqualTo("OK")))
                    .as("an error, or the end of the connection")
                    .isNotNull();
        }
    }

    @Test
    void replicaofErrorExplainsThatPrimaryNeedsASecretOrHasPersistenceDisabled() throws IOException {
        Path key = Files.writeString(folder.resolve("key"), "key-of-the-administrator");
        try (TestServer guarded = startServer(folder.resolve("guarded"), "auth.admin_key_file=" + key);
                RespClient administrator = new RespClient(guarded.respPort());
                TestServer memory = startServer(folder.resolve("memory"), "persistence.enabled=false")) {
            assertThat(administrator.call("AUTH", "key-of-the-administrator")).isEqualTo("OK");

            assertThat(refusal(two, "127.0.0.1:" + administrator.call("REPLCONF", "SYNAP-PORT")))
                    .contains("it has accounts, so replicas need a secret");
            assertThat(refusal(two, memory.address())).contains("it stores nothing");
        }
    }

    @Test
    void evictionsOnThePrimaryAppearInTheReplicasEvictedKeysStatistic() throws IOException {
        one.close();
        one = startServer(folder.resolve("one"), "memory.max=16mb", "memory.policy=allkeys-lru");
        followWithRedis();
        for (int i = 0; i < 100; i++) {
            assertThat(one.redis("SET", "large" + i, "x".repeat(250_000))).isEqualTo("OK");
        }
        two.awaitCopyOf(one);

        assertThat(String.valueOf(two.redis("INFO", "stats"))).containsPattern("evicted_keys:[1-9]");
    }

    @Test
    void existingDataIsOverwrittenOnlyWithReplaceOption() {
        two.redis("SET", "own", "x");
        assertThat(refusal(two, one.address())).contains("1 operation of its own", "--replace");
        assertThat(two.redis("GET", "own")).isEqualTo("x");
        JsonNode answer =
                two.ask("POST /api/v1/replication/follow {\"address\": \"" + one.address() + "\", \"replace\": true}");
        assertThat(answer.path("changed").asBoolean()).isTrue();
        two.awaitCopyOf(one);
        assertThat(two.redis("GET", "own")).isNull();
    }

    @Test
    void replicaCannotBePromotedBeforeInitialFullSync() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TestServer empty =
                        startServer(folder.resolve("empty"), "replication.follow=127.0.0.1:" + silent.getLocalPort())) {
            assertThat(empty.ask("GET /api/v1/replication").path("role").asText())
                    .isEqualTo("loading");
            assertThat((String) empty.redis("INFO", "persistence")).contains("loading:1\r\n");
            assertThat(empty.ask("POST /api/v1/replication/promote")
                            .path("code")
                            .asText())
                    .isEqualTo("STARTING");
            assertThat(empty.redis("REPLICAOF", "NO", "ONE"))
                    .isInstanceOfSatisfying(
                            ErrorReply.class,
                            error -> assertThat(error.message()).startsWith("LOADING the copy"));
            // It may find its primary elsewhere.
            assertThat(follow(empty, one.address()).path("changed").asBoolean()).isTrue();
            empty.awaitCopyOf(one);
        }
    }
}
