package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.server.cli.CliRun;
import io.synap.server.cluster.backup.RestoreCommands;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code synap import folder} for keys, rooms and topics. */
@Tag("ci")
final class FolderImportTest extends FolderImportFixture {

    private static final String[] ORDERS = {
        "/streams/orders",
        "/streams/orders/events?limit=100",
        "/streams/orders/groups/billing",
        "/streams/orders/groups/billing/pending",
        "/streams/orders/groups/billing/dead-letters",
        "/streams/orders/groups/billing/dead-letters/0",
        "/consumer-groups/readers/offsets"
    };

    private static Map<Path, String> filesOf(Path directory) throws IOException {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.toList()) {
                files.put(path, Files.size(path) + " " + Files.getLastModifiedTime(path));
            }
        }
        return files;
    }

    @Test
    void replacedRoomIsAnAuditEvent() throws IOException {
        startServer("data");
        data.run("XADD kept 1-1 f 1", "XADD lost 1-1 f 1");
        Path backup = backUp();
        data.run("FLUSHALL", "XADD kept 2-1 f 2");

        assertThat(importFolder(backup, "--keys * --replace")).endsWith("left_out 0 [0]");

        assertThat(http("GET /audit?type=stream.delete&destructive=true").findValuesAsText("room"))
                .containsExactly("kept");
    }

    @Test
    void emptyRoomMatchesOnlyTheRoomWithItsCreationTime() throws IOException {
        startServer("data");
        data.run("XADD orders 1-1 f 1", "XADD orders 2-1 f 1");
        http("POST /consumer-groups/readers {'room':'orders'}");
        http("POST /consumer-groups/readers/offsets/commit {'partition_id':0,'offset':2}");
        data.run("XTRIM orders MAXLEN 0");
        Path backup = backUp();
        assertThat(importFolder(backup, "--room orders")).contains("rooms_unchanged 1");
        data.run("DEL orders", "XADD orders 3-1 f 1", "XADD orders 4-1 f 1", "XADD orders 5-1 f 1");

        assertThat(importFolder(backup, "--room orders"))
                .contains("room orders it exists with other content")
                .endsWith("[1]");
        assertThat(server.ask("GET /api/v1/consumer-groups/readers").has("http_status"))
                .isTrue();
    }

    @Test
    void groupsOfAReplacedPartitionKeepNoOffsetOfItsDiscardedEvents() throws IOException {
        startServer("data");
        http("POST /topics/clicks {'num_partitions':1}");
        http("POST /topics/views {'num_partitions':1}");
        http("POST /topics/clicks/events {'events':[{'data':0},{'data':1}]}");
        http("POST /topics/views/events {'data':0}");
        for (String group : List.of("committed", "uncommitted", "idle")) {
            http("POST /consumer-groups/" + group + " {'topic':'clicks'}");
        }
        http("POST /consumer-groups/committed/offsets/commit {'partition_id':0,'offset':1}");
        Path backup = backUp();
        http("POST /topics/clicks/events {'events':[{'data':2},{'data':3}]}");
        http("POST /consumer-groups/later {'topic':'clicks'}");
        http("POST /consumer-groups/joined {'topic':'clicks'}");
        http("POST /consumer-groups/joined/join {'member_id':'m'}");
        for (String group : List.of("committed", "uncommitted", "later")) {
            http("POST /consumer-groups/" + group + "/offsets/commit {'partition_id':0,'offset':4}");
        }
        http("POST /consumer-groups/other {'topic':'views'}");
        http("POST /consumer-groups/other/offsets/commit {'partition_id':0,'offset':1}");

        assertThat(importFolder(backup, "--topic clicks --replace"))
                .contains("partitions 1")
                .endsWith("left_out 0 [0]");

        assertThat(Stream.of("committed", "uncommitted", "later", "joined", "idle", "other")
                        .map(group -> http("GET /consumer-groups/" + group + "/offsets/0")
                                .path("offset")
                                .toString()))
                .containsExactly("1", "0", "0", "0", "null", "1");
    }

    @Test
    void roomNeverReplacesAPartitionThatHasTakenItsName() throws IOException {
        startServer("data");
        data.run("XADD clicks/0 1-1 f 1", "XADD clicks/1 1-1 f 1", "XADD views/0 1-1 f 1", "XADD a/*/0 1-1 f 1");
        Path backup = backUp();
        data.run("FLUSHALL");
        http("POST /topics/clicks {'num_partitions':1}");
        http("POST /topics/clicks/events {'events':[{'data':0},{'data':1}]}");

        assertThat(importFolder(backup, "--keys * --replace"))
                .contains("rooms 3", "room clicks/0 a topic's partition has its name")
                .endsWith("[1]");

        assertThat(http("GET /streams/clicks%2F0/events").path("data")).hasSize(2);
    }

    @Test
    void keyWithTheNameOfARoomStaysUnlessItIsReplaced() throws IOException {
        startServer("data");
        data.run("XADD both 1-1 f 1", "SELECT 2", "XADD orders 1-1 f 1");
        http("PUT /kv/both 1");
        Path backup = backUp();
        data.run("FLUSHALL", "SET orders later");

        assertThat(importFolder(backup, "--keys *"))
                .contains("rooms 1 left_out 1", "orders")
                .endsWith("[1]");
        assertThat(ours.call("GET", "orders")).contains("later");

        assertThat(importFolder(backup, "--keys * --replace")).endsWith("left_out 0 [0]");
        assertThat(ours.call("TYPE", "orders")).contains("stream");
        assertThat(server.redis("GET", "both")).isEqualTo("1");
        assertThat(server.redis("XLEN", "both")).isEqualTo(1L);
    }

    @Test
    void allKeysBringsBackWhatFlushallHasRemoved() throws IOException {
        startServer("data");
        data.addSmall();
        data.run("HPEXPIREAT hash " + RedisSampleData.DEADLINE + " FIELDS 1 a", "SELECT 15");
        data.addLarge(12_000);
        Map<String, String> before = content(ours);
        Path backup = backUp();
        Map<Path, String> files = filesOf(backup);
        data.run("FLUSHALL");

        assertThat(importFolder(backup, "--keys *")).contains("rooms 5").endsWith("left_out 0 [0]");
        RedisSampleData.assertSame(content(ours), before);
        assertThat(ours.call("HPEXPIRETIME", "hash", "FIELDS", "1", "a")).contains(RedisSampleData.DEADLINE);
        assertThat(filesOf(backup)).isEqualTo(files);

        assertThat(importFolder(backup, "--keys *"))
                .contains("keys 0 keys_unchanged", "rooms_unchanged 5")
                .endsWith("left_out 0 [0]");
        RedisSampleData.assertSame(content(ours), before);
    }

    @Test
    void patternsSelectKeysAndOnlyReplaceOverwrites() throws IOException {
        startServer("data");
        data.run("MSET user:1 a user:2 b user:3 c cart[1] d other e", "XADD log 1-1 f 1", "XADD trail 1-1 f 1");
        http("POST /topics/clicks {'num_partitions':1}");
        Path backup = backUp();
        http("DELETE /topics/clicks");
        data.run("FLUSHALL", "MSET user:1 later user:2 b", "XADD trail 2-1 f 2");

        assertThat(importFolder(backup, "--keys user:* --keys cart[1]"))
                .contains("keys 2 keys_unchanged 1 expired 0 left_out 1", "user:1 it exists with other content")
                .contains("also has 1 room that the server lacks, such as log", "1 topic that the server lacks")
                .endsWith("[1]");
        assertThat(data.keys()).containsOnly("user:1", "user:2", "user:3", "cart[1]", "trail");
        assertThat(importFolder(backup, "--room trail --room typo"))
                .contains("room trail it exists with other content", "--room 'typo' nothing in the folder matches")
                .endsWith("[1]");
        assertThat(ours.call("GET", "user:1")).contains("later");
        assertThat(ours.call("XRANGE", "trail", "-", "+")).contains("2-1").doesNotContain("1-1");

        assertThat(importFolder(backup, "--all --replace")).endsWith("left_out 0 [0]");
        assertThat(server.redis("GET", "user:1")).isEqualTo("a");
        assertThat(ours.call("XRANGE", "trail", "-", "+")).contains("1-1").doesNotContain("2-1");
    }

    @Test
    void expiredKeysAndRoomsAreCountedAndInternalRoomsAreNotCopied() throws IOException {
        List<String> settings =
                List.of("persistence.dir=" + folder.resolve("old"), "http.port=0", "resp.port=0", "replication.port=0");
        Clock yesterday = Clock.offset(Clock.systemUTC(), Duration.ofDays(-1));
        use(keep(TestServer.start(SynapConfig.load(null, Map.of(), settings), yesterday)));
        data.run("SET lasting 1", "SET brief 1", "XADD room 1-1 f 1");
        http("PUT /streams/synap-audit-2 {}");
        data.run("EXPIRE brief 3600", "EXPIRE room 3600");
        server.close();
        startServer("data");

        assertThat(importFolder(folder.resolve("old"), "--all"))
                .contains("keys 1", "expired 2")
                .endsWith("left_out 0 [0]");
        assertThat(data.keys()).containsOnly("lasting");
        assertThat(server.ask("GET /api/v1/streams/synap-audit-2")
                        .path("http_status")
                        .asInt())
                .isEqualTo(404);
    }

    /** Fills a room with a dead letter whose event was trimmed, a gap, and deliveries in each state. */
    private void fillOrders() {
        http("PUT /streams/orders {}");
        for (int i = 0; i < 10; i++) {
            String value = i == 5 ? "'" + "x".repeat(70_000) + "'" : i % 2 == 0 ? "'4" + i + "'" : "{'n':" + i + "}";
            http("POST /streams/orders/events {'event':'e','key':'k" + i + "','data':" + value
                    + ",'headers':{'h':1},'correlation_id':'c1','fields':{'own':'v'}}");
        }
        String group = "/streams/orders/groups/billing";
        http("PUT " + group + " {'from':'first','lease_ms':3600000,'max_deliveries':7}");
        List<String> receipts = new ArrayList<>();
        for (JsonNode delivery :
                http("POST " + group + "/receive {'consumer':'ann','limit':6}").path("data")) {
            receipts.add("{'receipts':['" + delivery.path("receipt").asText() + "']");
        }
        http("POST " + group + "/reject " + receipts.get(0) + ",'error':'no such card'}");
        http("POST " + group + "/ack " + receipts.get(1) + "}");
        http("POST " + group + "/nack " + receipts.get(2) + ",'delay_ms':3600000,'error':'later'}");
        http("POST " + group + "/nack " + receipts.get(3) + "}");
        http("PUT /streams/orders {'retention':{'count':8}}");
        http("DELETE /streams/orders/events/7");
        http("DELETE /streams/orders/events/9");
        http("POST /consumer-groups/readers {'room':'orders','strategy':'sticky'}");
        http("POST /consumer-groups/readers/offsets/commit {'partition_id':0,'offset':6}");
    }

    private List<String> describeOrders() {
        return describe(ORDERS).stream()
                .map(text -> text.replaceAll("\"generation\":\\d+", ""))
                .toList();
    }

    @Test
    void roomKeepsOffsetsTimesTypesAndGroupsAlsoAfterRestarts() throws IOException {
        startServer("data");
        fillOrders();
        List<String> before = describeOrders();
        Path backup = backUp();
        http("DELETE /streams/orders");

        assertThat(importFolder(backup, "--room orders"))
                .contains("events 6 groups 2 group_pending 4 group_dead_letters 1 rooms 1")
                .endsWith("left_out 0 [0]");
        assertThat(describeOrders()).isEqualTo(before);
        assertThat(data.keys()).containsOnly("orders");
        assertThat(http("GET /events?correlation_id=c1").path("data")).hasSize(6);
        for (int restart = 0; restart < 2; restart++) {
            server.close();
            startServer("data");
            assertThat(describeOrders()).isEqualTo(before);
            assertThat(synap("snapshot")).endsWith("[0]");
        }

        assertThat(http("POST /streams/orders/events {'data':1}").path("offset").asInt())
                .isEqualTo(10);
        http("POST /streams/orders/groups/billing/dead-letters/redrive {'offsets':[0]}");
        JsonNode deliveries = http("POST /streams/orders/groups/billing/receive {'consumer':'bob','limit':9}");
        assertThat(deliveries.findValuesAsText("offset")).containsExactly("0", "3", "6", "8", "10");
        assertThat(deliveries.at("/data/0/data").textValue()).isEqualTo("40");
    }

    @Test
    void repeatAddsTheMissingExclusiveGroupAndReportsAMissingSharedOne() throws IOException {
        startServer("data");
        fillOrders();
        Path backup = backUp();
        http("DELETE /consumer-groups/readers");
        http("DELETE /streams/orders/groups/billing");

        assertThat(importFolder(backup, "--room orders"))
                .contains("group billing of room orders its room exists without it")
                .endsWith("[1]");
        assertThat(http("GET /consumer-groups/readers/offsets/0").path("offset").asInt())
                .isEqualTo(6);
        http("POST /consumer-groups/readers/offsets/commit {'partition_id':0,'offset':8}");
        assertThat(importFolder(backup, "--room orders")).contains("groups_unchanged 1");
        assertThat(http("GET /consumer-groups/readers/offsets/0").path("offset").asInt())
                .isEqualTo(8);
    }

    @Test
    void roomThatIsLargerThanTheMemoryIsReadFromItsHistoryFiles() throws IOException {
        startServer("data", "memory.max=16mb");
        data.run("SCREATE cold MEMORYBYTES 1000000");
        for (int i = 1; i <= 2000; i++) {
            data.run("XADD cold " + i + "-1 f " + "%010d".formatted(i).repeat(i % 10 == 0 ? 5000 : 800));
        }
        http("PUT /streams/cold/groups/g {'from':'first'}");
        http("POST /streams/cold/groups/g/receive {'consumer':'ann','limit':1}");
        http("POST /streams/cold/groups/g/reject {'receipts':['0']}");
        data.run("XGROUP SETID cold g $", "SCONFIGURE cold MAXLEN 1990");
        String[] pages = {"/streams/cold", "/streams/cold/events?limit=30", "/streams/cold/events?from=1200&limit=30"};
        List<String> before = describe(pages);
        Path backup = backUp();
        data.run("FLUSHALL");

        assertThat(importFolder(backup, "--keys *")).contains("events 1990").endsWith("left_out 0 [0]");
        assertThat(describe(pages)).isEqualTo(before);
        assertThat(http("GET /streams/cold").path("sealed_bytes").asLong()).isGreaterThan(8 << 20);
        http("POST /streams/cold/groups/g/dead-letters/redrive {'offsets':[0]}");
        assertThat(ours.call("XREADGROUP", "GROUP", "g", "bob", "STREAMS", "cold", ">"))
                .contains("0000000001".repeat(800));

        data.run("FLUSHALL");
        try (Stream<Path> files = Files.list(backup.resolve("history"))) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        assertThat(importFolder(backup, "--keys *"))
                .contains("room cold its sealed events cannot be read")
                .endsWith("[1]");
        assertThat(data.keys()).isEmpty();
    }

    @Test
    @Tag("nightly")
    void fullMemoryEndsTheImportAndARepeatCompletesIt() throws IOException {
        startServer("old");
        ours.call("EVAL", "for i = 1, 3000 do redis.call('SET', 'k' .. i, string.rep('x', 8000)) end", "0");
        Path backup = backUp();
        startServer("data", "memory.max=16mb", "memory.policy=noeviction");

        assertThat(importFolder(backup, "--keys *"))
                .contains("the import is incomplete", "OOM")
                .doesNotEndWith("[0]");
        data.run("CONFIG SET maxmemory-policy allkeys-lru");
        assertThat(importFolder(backup, "--keys *")).contains("has evicted").endsWith("[1]");
        data.run("CONFIG SET maxmemory 128mb");
        assertThat(importFolder(backup, "--keys *")).endsWith("left_out 0 [0]");
        assertThat(ours.call("DBSIZE")).isEqualTo(":3000\r\n");
    }

    @Test
    void clusterBackupReturnsKeysAndTopicsToBothShardGroups() throws IOException {
        ShardGroupCluster groups = startShardGroups();
        groups.move("clicks/1", 2);
        use(groups.member(1));
        http("PUT /kv/a 1");
        http("PUT /kv/b 2");
        http("PUT /streams/b {}");
        http("POST /streams/b/events {'data':1}");
        http("POST /topics/clicks {'num_partitions':3,'compaction':'key'}");
        for (int i = 0; i < 20; i++) {
            http("POST /topics/clicks/events {'key':'k" + i % 15 + "','data':" + i + "}");
        }
        http("POST /consumer-groups/stats {'topic':'clicks'}");
        http("POST /consumer-groups/stats/offsets/commit {'partition_id':1,'offset':2}");
        String[] paths = {
            "/streams/b/events", "/streams/clicks%2F0/events", "/streams/clicks%2F1/events", "/streams/clicks%2F1"
        };
        List<String> before = describe(paths);
        Path backup = backUp("--cluster");
        data.run("FLUSHALL");
        http("DELETE /topics/clicks");

        assertThat(importFolder(backup, "--all"))
                .contains("keys 2", "topics 1", "partitions 3")
                .endsWith("left_out 0 [0]");
        assertThat(groups.call(2, "GET", "b")).isEqualTo("2");
        assertThat(describe(paths)).isEqualTo(before);
        assertThat(http("GET /consumer-groups/stats/offsets/1").path("offset").asInt())
                .isEqualTo(2);

        http("POST /topics/clicks/events {'partition_id':1,'data':0}");
        http("POST /consumer-groups/stats/offsets/commit {'partition_id':1,'offset':3}");
        assertThat(importFolder(backup, "--topic clicks --replace")).endsWith("left_out 0 [0]");
        assertThat(describe(paths)).isEqualTo(before);
        assertThat(http("GET /consumer-groups/stats/offsets/1").path("offset").asInt())
                .isEqualTo(2);
        assertThat(importFolder(backup.resolve("group-2"), "--keys *"))
                .contains("of 64 shards the folder has one shard group")
                .endsWith("[1]");
    }

    @Test
    void importUsesTlsAndTheKey() throws Exception {
        startServer("old");
        data.run("SET a 1");
        fillOrders();
        Path backup = backUp();
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(1));
        Path key = Files.writeString(folder.resolve("admin.key"), "the key of the administrator\n");
        startServer(
                "data",
                "tls.http=true",
                "tls.resp=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"),
                "auth.admin_key_file=" + key);
        List<String> command = new ArrayList<>(List.of("import", "folder", backup.toString(), "--all"));
        command.addAll(List.of("--server=https://localhost:" + server.httpPort(), "--cacert=" + authority.authority()));
        command.add("--resp=rediss://localhost:" + server.respPort());

        assertThat(CliRun.of(Map.of(), command).toString()).doesNotStartWith("0");
        command.add("--key-file=" + key);
        assertThat(CliRun.of(Map.of(), command).toString().replaceAll("\\s+", " "))
                .startsWith("0 keys 1")
                .contains("groups 2");
    }

    @Test
    void renamedAuditRoomIsSkipped() throws IOException {
        startServer("old");
        data.run("XADD trail 1-1 f 1", "XADD orders 1-1 f 1");
        Path backup = backUp();
        startServer("data", "auth.audit_room=trail");

        assertThat(importFolder(backup, "--keys * --replace"))
                .contains("rooms 1")
                .endsWith("left_out 0 [0]");
    }

    @Test
    void narrowGrantCopiesItsNamesAndReportsTheOthers() throws Exception {
        startServer("old");
        data.run("SET mine:1 1", "SET other:1 1", "XADD mine:room 1-1 f 1", "XADD other:room 1-1 f 1");
        Path backup = backUp();
        Path adminKey = Files.writeString(folder.resolve("admin.key"), "the key of the administrator");
        startServer("data", "auth.admin_key_file=" + adminKey);
        String request = "POST /api/v1/auth/keys {'name':'mine','permissions':[{'resource':'kv:mine:*','actions':"
                + "['read','write']},{'resource':'stream:mine:room','actions':['read','write','configure']}]}";
        Path key = folder.resolve("narrow.key");
        try (TestHttpClient http = new TestHttpClient()) {
            JsonNode created = http.ask(server, Files.readString(adminKey), request.replace('\'', '"'));
            Files.writeString(key, created.at("/key/key").asText());
        }

        assertThat(importFolder(backup, "--all --key-file " + key))
                .contains("keys 1", "rooms 1 left_out 2", "other:1 the server refuses", "other:room the server refuses")
                .endsWith("[1]");
    }

    /** Asserts that the folder changes nothing, and that its restored copy brings back the stale value of the key k. */
    private void assertImportedOnlyAfterARestore(Path source, String gap) throws IOException {
        startServer("data");
        data.run("SET k live");

        assertThat(importFolder(source, "--keys * --replace"))
                .contains("is incomplete", gap, "restore --allow-incomplete")
                .endsWith("[1]");
        assertThat(server.redis("GET", "k")).isEqualTo("live");

        Path restored = folder.resolve("restored");
        assertThat(RestoreCommands.synap("restore", source.toString(), "--data=" + restored, "--allow-incomplete"))
                .startsWith("0 ");
        assertThat(importFolder(restored, "--keys * --replace")).endsWith("left_out 0 [0]");
        assertThat(server.redis("GET", "k")).isEqualTo("stale");
    }

    private Path backUpStopped(Path directory) {
        Path backup = folder.resolve("backup");
        assertThat(RestoreCommands.synap("backup", backup.toString(), "--data=" + directory))
                .startsWith("0 ");
        return backup;
    }

    @Test
    void backupThatHasLostTheEndOfItsLogIsRefused() throws IOException {
        startServer("old");
        data.run("SET k stale", "SET k acknowledged");
        server.close();
        Path backup = backUpStopped(folder.resolve("old"));
        Path segment = WalSegmentNames.path(
                backup, WalSegmentNames.list(new DiskFileStore(), backup).getLast());
        byte[] log = Files.readAllBytes(segment);
        Files.write(segment, Arrays.copyOf(log, new String(log, StandardCharsets.ISO_8859_1).indexOf("acknowledged")));

        assertImportedOnlyAfterARestore(backup, "has lost its last operations");
    }

    @Test
    void replicaThatHasNotCompletedItsFullSyncIsRefused() throws IOException {
        startServer("old");
        data.run("SET k stale");
        server.close();
        new ReplicaOfState("primary:1", "", /* replacesUnrelatedData= */ false, ShardSequenceVector.of(_ -> 1000))
                .write(new DiskFileStore(), folder.resolve("old"));

        assertImportedOnlyAfterARestore(folder.resolve("old"), "had not completed its full sync");
    }

    @Test
    void memberWithWritesOnlyInItsRaftLogIsRefusedAndItsAppliedOnlyBackupGetsAWarning() throws IOException {
        Path member = folder.resolve("live/group1");
        Path lagging = Files.createDirectory(folder.resolve("lagging"));
        try (ShardGroupCluster live = new ShardGroupCluster(folder.resolve("live"), 1, null)) {
            live.startFirst(1);
            assertThat(live.call(1, "SET", "k", "stale")).isEqualTo("OK");
            live.stop(1);
            try (Stream<Path> paths = Files.list(member)) {
                for (Path file : paths.filter(Files::isRegularFile).toList()) {
                    Files.copy(file, lagging.resolve(file.getFileName()));
                }
            }
            live.startFirst(1);
            assertThat(live.call(1, "SET", "k", "acknowledged")).isEqualTo("OK");
        }
        Files.move(member.resolve("consensus"), lagging.resolve("consensus"));

        assertImportedOnlyAfterARestore(lagging, "only in its Raft log; './synap backup --data'");
        assertThat(importFolder(backUpStopped(lagging), "--keys * --replace")).endsWith("left_out 0 [0]");
        assertThat(server.redis("GET", "k")).isEqualTo("acknowledged");

        Path applied = folder.resolve("applied");
        assertThat(RestoreCommands.synap("backup", applied.toString(), "--data=" + lagging, "--applied-only"))
                .startsWith("0 ");
        assertThat(importFolder(applied, "--keys * --replace"))
                .contains("left_out 0", "has only applied writes")
                .endsWith("[0]");
        assertThat(server.redis("GET", "k")).isEqualTo("stale");
    }

    @Test
    void folderThatWasRestoredUntilATimeIsImported() throws IOException {
        startServer("data");
        data.run("SET k before");
        long until = RestoreCommands.moment(RestoreCommands.SERVER_MARGIN_MILLIS);
        data.run("SET k after");
        server.close();
        Path backup = backUpStopped(folder.resolve("data"));
        startServer("data");

        assertThat(RestoreCommands.restore(List.of(backup), until, folder.resolve("before")))
                .startsWith("0 ");
        assertThat(importFolder(folder.resolve("before"), "--keys * --replace")).endsWith("left_out 0 [0]");
        assertThat(server.redis("GET", "k")).isEqualTo("before");
    }

    @Test
    void missingSelectionAndWrongFoldersAreRefused() throws IOException {
        startServer("data");
        Path empty = Files.createDirectory(folder.resolve("empty"));

        assertThat(importFolder(empty, "--replace"))
                .contains("select what to copy")
                .endsWith("[2]");
        assertThat(importFolder(folder.resolve("typo"), "--all"))
                .contains("is not a folder")
                .endsWith("[2]");
        assertThat(importFolder(empty, "--all"))
                .contains("neither a data folder nor a backup")
                .endsWith("[1]");
        assertThat(empty).isEmptyDirectory();
    }
}
