package io.synap.server.cluster.sharding;

import static io.synap.server.cluster.backup.RestoreCommands.synap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.backup.BackupChunk;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.ClusterBackupReceiver;
import io.synap.replication.backup.ClusterBackupStream;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.server.Eventually;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Backs up whole clusters with the command line, and restores them with another identity. */
@Timeout(300)
final class ClusterBackupTest {
    private static final String ROOM = "orders";
    private static final int EVENTS = 12;

    @TempDir
    Path folder;

    private final Logger clusterLogger = (Logger) LoggerFactory.getLogger("io.synap.server.cluster");
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    private void captureLog() {
        logged.list = new CopyOnWriteArrayList<>();
        logged.start();
        clusterLogger.addAppender(logged);
        clusterLogger.setLevel(Level.INFO);
    }

    @AfterEach
    void stopCapturingLog() {
        clusterLogger.detachAppender(logged);
        clusterLogger.setLevel(null);
    }

    @Test
    @Tag("ci")
    void clusterUnderWritesAndARebalanceIsRestoredOnOtherPortsAndIntoOneServer() throws Exception {
        try (TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live")).join()) {
            fill(live);
            int acknowledged = backUpDuringWritesAndRebalance(live);
            String liveTopology = live.node(1).groups().topologyRecord();
            long laterOffset = publish(ownerOf(live, "news"));
            assertThat(synap("doctor", "--data", path("backup"))).isEqualTo("0 ");

            try (TestServer laptop = restoreIntoOneServer()) {
                assertContent(_ -> laptop, acknowledged);
                assertThat(publish(laptop)).isGreaterThan(laterOffset);
                assertThat(laptop.node().records().all().keySet())
                        .doesNotContain("groups", "placements", "recognized-by", "rebalance");
                assertThat(laptop.redis("FLUSHALL")).isEqualTo("OK");
            }
            try (ShardGroupCluster copy =
                    new ShardGroupCluster(folder.resolve("copy"), 2, null, "cluster.keep_data=true")) {
                captureLog();
                restoreInto(copy);
                assertThat(ClusterTopology.of(copy.node(1).groups().topologyRecord())
                                .clusterId())
                        .isNotEqualTo(ClusterTopology.of(liveTopology).clusterId());
                assertContent(name -> ownerOf(copy, name), acknowledged);
                assertThat(publish(ownerOf(copy, "news"))).isGreaterThan(laterOffset);
                copy.move(ROOM, 3 - copy.node(1).groups().owner(TestCluster.shardOf(ROOM)));
                assertEvents(ownerOf(copy, ROOM));
                assertThat(copy.request(2, "DELETE", "/topics/clicks", "")).startsWith("204");
                var _ = copy.command(2, "kv.flushall", "{}");
            }
            assertThat(logged.list.toString())
                    .contains(
                            "take-over 1 --server",
                            "has stopped waiting",
                            "without a leadership transfer: no other member");
            assertThat(live.node(1).groups().topologyRecord()).isEqualTo(liveTopology);
            assertContent(name -> ownerOf(live, name), acknowledged);
        }
    }

    @Test
    @Tag("ci")
    void plainBackupOfAMemberHasAllShardGroups() throws Exception {
        try (TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live")).join()) {
            live.move("far", 2);
            assertThat(live.call(2, "SET", "far", "kept")).isEqualTo("OK");

            assertThat(synap(
                            "backup",
                            path("backup"),
                            "--server=127.0.0.1:" + live.member(1).httpPort()))
                    .startsWith("0 ")
                    .contains("64 shards of 2 groups")
                    .endsWith("verified");
        }
        assertThat(restore("merged")).startsWith("0 ");
        try (TestServer restored = startServer("merged")) {
            assertThat(restored.redis("GET", "far")).isEqualTo("kept");
        }
    }

    @Test
    void backupAndItsRestoreShareNoHistoryFileWithTheirSource() throws Exception {
        try (TestServer server = startServer("single")) {
            sealEvents(server);
            assertThat(synap("backup", path("backup"), "--server=127.0.0.1:" + server.httpPort()))
                    .startsWith("0 ");
        }
        assertThat(restore("restored")).startsWith("0 ");

        for (String original : List.of("single", "restored")) {
            assertThat(MigrationProbe.files(folder.resolve(original)))
                    .isNotEmpty()
                    .allSatisfy(file -> Files.write(file, new byte[] {1}));
        }
        assertThat(synap("doctor", "--data", path("backup"))).isEqualTo("0 ");
    }

    private static void fill(TwoGroupCluster live) {
        sealEvents(live.member(1));
        var _ = live.json(1, "POST", "/topics/clicks", "{'num_partitions':4}");
        for (int partition = 0; partition < 4; partition++) {
            assertThat(live.call(1, "XADD", "clicks/" + partition, "1-1", "data", "1"))
                    .isEqualTo("1-1");
        }
        assertThat(live.call(1, "SET", "session", "1", "EX", "3600")).isEqualTo("OK");
        assertThat(live.call(
                        1,
                        "FUNCTION",
                        "LOAD",
                        "#!lua name=shop\nredis.register_function('one', function() return 1 end)"))
                .isEqualTo("shop");
        var _ = publish(live.member(1));
        // The last name is that of a system record, which stays in group 1.
        List.of(ROOM, "clicks/1", "session", "functions").forEach(name -> live.move(name, 2));
        new MigrationProbe(live.member(2)).snapshotTwice();
    }

    /** Returns the number of keys that were acknowledged before the backup. */
    private int backUpDuringWritesAndRebalance(TwoGroupCluster live) {
        AtomicInteger written = new AtomicInteger();
        AtomicBoolean isDone = new AtomicBoolean();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(
                () -> {
                    while (!isDone.get() && written.get() < 20_000) {
                        var _ = live.json(1, "PUT", "/kv/key" + written.get(), "{'value':'v'}");
                        written.incrementAndGet();
                    }
                },
                Thread.ofPlatform()::start);
        // The fifth migration pauses with a loaded copy in its target, so the rebalance outlasts the cut.
        CountDownLatch isCut = new CountDownLatch(1);
        MigrationProbe target = new MigrationProbe(live.member(2));
        target.intercept(MigrationRpcs.SHARD_CHUNK.name(), real -> request -> {
            Object response = real.handle(request);
            if (((MigrationRpcs.ShardChunkRequest) request).action() == MigrationTarget.THEN_LOAD
                    && Long.bitCount(live.node(2).groups().servedShards()) >= 8) {
                isCut.await();
            }
            return response;
        });
        onceBefore(live.member(2), "read backup", isCut::countDown);
        Eventually.until(() -> written.get() >= 100 || writer.isDone());
        var _ = live.json(1, "POST", "/cluster/rebalance", "{'without':[1]}");
        int acknowledged = written.get();
        try {
            assertThat(backUp(live.member(2)))
                    .startsWith("0 ")
                    .contains("64 shards of 2 groups")
                    .endsWith("verified");
        } finally {
            isDone.set(true);
            isCut.countDown();
        }
        writer.join();
        var _ = live.json(1, "POST", "/cluster/rebalance/cancel", "");
        // A move that was requested before the cancellation must not begin during the assertions.
        target.intercept(MigrationRpcs.BEGIN_SHARD.name(), _ -> _ -> {
            throw MigrationProbe.refusal();
        });
        Eventually.untilAskingRarely(() -> live.json(1, "GET", "/cluster/groups", "")
                .at("/groups/0/leaving")
                .isEmpty());
        return acknowledged;
    }

    private void restoreInto(ShardGroupCluster copy) throws IOException {
        String first = "--nodes=" + copy.nodeEntry(1);
        String second = "--nodes=" + copy.nodeEntry(2);
        // Groups that are restored by different commands form one cluster.
        assertThat(restore("copy/group1", "--group=1", first, second)).startsWith("0 Restored shard group 1 of 2.");
        assertThat(restore("all", "--all-groups", first, second))
                .startsWith("0 ")
                .containsSubsequence(
                        "group 1 of 2", "group 2 of 2", "keep_data: true", "nodes: ['" + copy.nodeEntry(2) + "']}");
        assertThat(folder.resolve("all/group-1/MANIFEST")).exists();
        assertThatThrownBy(() -> copy.start(1, "persistence.dir=" + path("all")))
                .hasMessageContaining("--data " + path("all/group-1"));
        assertThatThrownBy(() -> copy.start(1, "persistence.dir=" + path("all/group-2")))
                .hasMessageContaining("restored for shard group 2 [" + copy.nodeEntry(2));
        assertThatThrownBy(() -> copy.start(2, "persistence.dir=" + path("copy/group1")))
                .hasMessageContaining("restored for shard group 1");
        assertThat(restore("merged", "--all-groups", first)).contains("2 shard groups are merged into 1");
        assertThat(synap("backup", path("part"), "--data", path("all/group-1")))
                .startsWith("0 ")
                .contains("use --cluster");
        Files.move(folder.resolve("all/group-2"), folder.resolve("copy/group2"));
        copy.startFirst(2);
        copy.awaitKnown(2);
        Eventually.until(() ->
                (copy.node(1).groups().servedShards() ^ copy.node(2).groups().servedShards()) == -1L);
    }

    private static TestServer ownerOf(ShardGroupCluster cluster, String name) {
        return cluster.member(cluster.node(1).groups().owner(TestCluster.shardOf(name)));
    }

    private static void assertContent(Function<String, TestServer> owner, int keys) {
        for (int i = 0; i < keys; i++) {
            assertThat(owner.apply("key" + i).redis("GET", "key" + i))
                    .as("key" + i)
                    .isEqualTo("v");
        }
        for (int partition = 0; partition < 4; partition++) {
            assertThat(owner.apply("clicks/" + partition).redis("XLEN", "clicks/" + partition))
                    .isEqualTo(1L);
        }
        assertThat((Long) owner.apply("session").redis("TTL", "session")).isBetween(3000L, 3600L);
        assertThat(owner.apply("session").redis("FCALL", "one", "1", "session")).isEqualTo(1L);
        assertEvents(owner.apply(ROOM));
    }

    @Test
    @Tag("nightly")
    void shardThatMigratesBetweenTheExportsOfTwoGroupsIsInTheBackup() throws Exception {
        try (TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live")).join()) {
            live.move("cart", 2);
            assertThat(live.call(2, "SET", "cart", "full")).isEqualTo("OK");
            // Group 1 is exported before the shard arrives, and group 2 after it has left.
            onceBefore(live.member(2), "open backup", () -> live.move("cart", 1));

            assertThat(backUp(live.member(1))).startsWith("0 ");
        }
        try (TestServer restored = restoreIntoOneServer()) {
            assertThat(restored.redis("GET", "cart")).isEqualTo("full");
        }
    }

    @Test
    @Tag("nightly")
    void whollySealedRoomsAreRestored() throws IOException {
        try (TestServer server = startServer("single")) {
            SmallSealedRooms.fill(server);
            SmallSealedRooms.seal(server);
            new MigrationProbe(server).snapshotTwice();

            assertThat(backUp(server)).startsWith("0 ").endsWith("verified");
        }
        try (TestServer restored = restoreIntoOneServer()) {
            SmallSealedRooms.assertContinuedBy(restored);
        }
    }

    @Test
    @Tag("nightly")
    void downloadSurvivesDeletedFilesAndALostResponse() throws Exception {
        try (TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live")).join()) {
            sealEvents(live.member(1));
            MigrationProbe probe = new MigrationProbe(live.member(1));
            probe.snapshotTwice();
            AtomicInteger reads = new AtomicInteger();
            probe.intercept("read backup", real -> request -> {
                Object response = real.handle(request);
                if (reads.incrementAndGet() == 2) {
                    assertThat(live.call(1, "DEL", ROOM)).isEqualTo(1L);
                    probe.snapshotTwice();
                    throw new IOException("the test drops this response");
                }
                return response;
            });

            assertThat(backUp(live.member(2))).startsWith("0 ");

            probe.snapshotTwice();
            Eventually.until(
                    () -> MigrationProbe.files(folder.resolve("live/group1")).isEmpty());
        }
        try (TestServer restored = restoreIntoOneServer()) {
            assertEvents(restored);
        }
    }

    @Test
    @Tag("nightly")
    void failedBackupNamesItsGroupAndIsReplacedByTheNextOneWhosePartRestoresALostGroup() throws Exception {
        try (TwoGroupCluster live = new TwoGroupCluster(folder.resolve("live")).join()) {
            live.move("cart", 2);
            assertThat(live.call(2, "SET", "cart", "full")).isEqualTo("OK");
            onceBefore(live.member(1), "read backup", () -> {
                live.stop(2);
                live.start(2);
            });
            assertThat(backUp(live.member(1))).startsWith("1 ").contains("group 2", "repeat the backup");
            assertThat(restore("refused")).contains("interrupted");
            assertThat(backUp(live.member(1))).startsWith("0 ");

            live.stop(2);
            assertThat(synap("restore", path("backup/group-2"), "--data", path("second")))
                    .isEqualTo("0 ");
            live.start(2, "persistence.dir=" + path("second"), "cluster.keep_data=true");
            Eventually.until(() -> "full".equals(live.call(2, "GET", "cart")));
        }
    }

    @Test
    @Tag("nightly")
    void accountsAreBackedUpThroughAFollowerAndRestoredOntoThreeVoters() throws Exception {
        try (ThreeVoterCluster live = new ThreeVoterCluster(Files.createDirectory(folder.resolve("live")));
                TestServer _ = live.addGroupWith("user/ann")) {
            var _ = live.call(live.leader(), "user.create", "{'username':'ann','password':'a long password'}");
            var _ = live.call(live.leader(), "kv.set", "{'key':'user/ann','value':'in group 2'}");
            TestServer follower = live.member(live.followers().getFirst());
            assertThat(backUp(follower)).contains("needs a login of an administrator");
            receive(download(follower, "Authorization", "Bearer " + ThreeVoterCluster.KEY));
            Eventually.until(() -> live.request(live.leader(), "GET", "/streams/synap-audit/events", "")
                    .join()
                    .body()
                    .contains("backup.requested"));
        }
        assertThat(restore("copy/n3")).isEqualTo("0 ");
        try (ThreeVoterCluster copy = new ThreeVoterCluster(folder.resolve("copy"), "cluster.keep_data=true")) {
            Eventually.untilAskingRarely(() -> copy.request("n3", "POST", "/cluster/drain", "{'to':'n1'}")
                            .join()
                            .statusCode()
                    == 200);
            assertThat(copy.call("n1", "kv.get", "{'key':'user/ann'}").toString())
                    .contains("in group 2");
            try (RespClient client = new RespClient(copy.member("n1").respPort())) {
                assertThat(client.call("AUTH", "ann", "a long password")).isEqualTo("OK");
            }
        }
    }

    @Test
    @Tag("ci")
    void lostDataAndWrongArgumentsAreReported() throws Exception {
        try (TestServer server = startServer("single")) {
            assertThat(synap("backup", "--cluster", path("empty"), "--server=127.0.0.1:" + server.httpPort()))
                    .endsWith("verified");
            sealEvents(server);
            byte[] stream = download(server, "Accept", "*/*");
            assertThatThrownBy(() -> receive(Arrays.copyOf(stream, stream.length - 1)))
                    .hasMessageContaining("ended early");
            new MigrationProbe(server).snapshotTwice();
            Files.delete(MigrationProbe.files(folder.resolve("single")).getFirst());

            assertThat(backUp(server)).startsWith("1 ").contains("INCOMPLETE", "lacks sealed events");
            assertThat(backUp(server)).contains("is not empty");
            assertThat(synap("backup", path("plain"), "--server=127.0.0.1:" + server.httpPort()))
                    .startsWith("1 ");
        }
        assertThatThrownBy(() -> startServer("empty").close()).hasMessageContaining("is a cluster backup");
        assertThat(restore("salvaged")).startsWith("1 ").contains("--allow-incomplete");
        assertThat(restore("salvaged", "--allow-incomplete")).isEqualTo("0 ");
        assertThat(restore("salvaged", "--allow-incomplete")).contains("is not empty");
        assertThat(restore("other", "--group=2", "--nodes=n1@127.0.0.1:1")).contains("once for each group");
        assertThat(restore("other", "--nodes=n1@127.0.0.1:1")).contains("either --all-groups or --group");
        assertThat(restore("other", "--group=1", "--nodes=n1@127.0.0.1:1,n1@127.0.0.1:2"))
                .contains("have the same name");
        for (String list :
                List.of("n".repeat(64) + "@127.0.0.1:1", "n1@127.0.0.1:75700", "n1@127.0.0.1:1;n2@127.0.0.1:2")) {
            assertThat(restore("other", "--group=1", "--nodes=" + list)).contains("is not NAME@HOST:PORT");
        }
        assertThat(restore("other", "--group=1", "--nodes=127.0.0.1:1")).contains("is not NAME@HOST:PORT");
        assertThat(restore("other", "--group=1", "--nodes=n1@127.0.0.1:1", "--nodes=m1@127.0.0.1:2"))
                .contains("only 1 shard group");
        Files.move(folder.resolve("backup/group-1"), folder.resolve("aside"));
        assertThat(restore("other")).contains("lacks shard group 1");
        assertThat(synap("doctor", "--data", path("backup"))).isEqualTo("65 ");
        Files.move(folder.resolve("empty/group-1"), folder.resolve("backup/group-1"));
        assertThat(restore("other")).contains("a part of another backup");
        assertThat(synap("doctor", "--data", path("backup"))).isEqualTo("65 ");
    }

    @Test
    void repeatedBackupDeletesNoDataDirectoryThatIsNamedLikeAPart() throws IOException {
        assertThatThrownBy(() -> receive(new byte[0])).hasMessageContaining("ended early");
        startServer("backup/group-1").close();

        assertThatThrownBy(() -> receive(new byte[0])).hasMessageContaining("is the data directory of a server");
        assertThat(folder.resolve("backup/group-1/MANIFEST")).exists();
        assertThat(folder.resolve("backup/group-1/UNFINISHED")).doesNotExist();
    }

    @Test
    void downloadThatFillsItsDiskIsDeleted() throws IOException {
        Path segment = WalSegmentNames.path(folder.resolve("backup/group-1"), 1);
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        ClusterBackupStream.writeHeader(stream, Map.of(1, -1L));
        ClusterBackupStream.writeChunk(
                stream, 1, new BackupChunk(segment.getFileName().toString(), Bytes.utf8("x")));
        assertThatThrownBy(() -> receive(stream.toByteArray())).hasMessageContaining("ended early");
        assertThat(segment).exists();
        // The trailer injects the error of a full disk.
        ClusterBackupStream.writeTrailer(stream, "No space left on device");

        assertThatThrownBy(() -> receive(stream.toByteArray())).hasMessageContaining("No space left");

        assertThat(segment).doesNotExist();
        assertThat(folder.resolve("backup/UNFINISHED")).exists();
    }

    @Test
    void receiverWritesNoFileOutsideItsFolder() throws IOException {
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        ClusterBackupStream.writeHeader(stream, Map.of(1, -1L));
        ClusterBackupStream.writeChunk(stream, 1, new BackupChunk("../../outside", Bytes.utf8("x")));

        assertThatThrownBy(() -> receive(stream.toByteArray())).hasMessageContaining("unknown file");
        assertThat(folder.resolve("outside")).doesNotExist();
    }

    private static void onceBefore(TestServer server, String rpcName, MigrationProbe.Action action) {
        AtomicBoolean isDone = new AtomicBoolean();
        new MigrationProbe(server).intercept(rpcName, real -> request -> {
            if (!isDone.getAndSet(true)) {
                action.run();
            }
            return real.handle(request);
        });
    }

    /** The events are incompressible, so that their history file takes two chunks. */
    private static String payload(int number) {
        byte[] bytes = new byte[48 << 10];
        new Random(number).nextBytes(bytes);
        return Base64.getUrlEncoder().encodeToString(bytes);
    }

    private static void sealEvents(TestServer server) {
        for (int number = 0; number < EVENTS; number++) {
            assertThat(server.redis("XADD", ROOM, number + "-1", "data", payload(number)))
                    .isEqualTo(number + "-1");
        }
        assertThat(server.redis("SCONFIGURE", ROOM, "MEMORYBYTES", "1")).isEqualTo("EXISTS");
        Eventually.until(() -> !server.engine().historyFiles().isEmpty());
    }

    private static void assertEvents(TestServer server) {
        for (int number = 0; number < EVENTS; number++) {
            String reply = String.valueOf(server.redis("XRANGE", ROOM, number + "-1", number + "-1"));
            assertThat(reply.contains(payload(number))).as("%.200s", reply).isTrue();
        }
    }

    private static long publish(TestServer server) {
        var _ = server.redis("SCREATE", "news");
        return (Long) Objects.requireNonNull(server.redis("SPUBLISH", "news", "posted", "1"));
    }

    private static byte[] download(TestServer server, String header, String value) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + server.httpPort() + "/api/v1/cluster/backup");
        HttpRequest request = HttpRequest.newBuilder(uri)
                .header(header, value)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request, HttpResponse.BodyHandlers.ofByteArray()).body();
        }
    }

    private void receive(byte[] stream) throws IOException {
        assertThat(new ClusterBackupReceiver(folder.resolve("backup")).receive(new ByteArrayInputStream(stream)))
                .allMatch(BackupReport::isComplete);
    }

    private TestServer restoreIntoOneServer() throws IOException {
        assertThat(restore("laptop")).isEqualTo("0 ");
        return startServer("laptop");
    }

    private TestServer startServer(String data) throws IOException {
        return TestServer.restarting(folder.resolve(data));
    }

    private String backUp(TestServer server) {
        return synap("backup", "--cluster", path("backup"), "--server=127.0.0.1:" + server.httpPort());
    }

    private String restore(String data, String... options) {
        return synap(Stream.concat(Stream.of("restore", path("backup"), "--data", path(data)), Stream.of(options))
                .toArray(String[]::new));
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }
}
