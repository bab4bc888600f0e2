package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code synap export}, and what Redis and Valkey load from its file. */
@Tag("ci")
final class RdbExportTest extends RedisMigrationFixture {

    private static final int LARGE_ROOM_EVENTS = 200;

    private String export() {
        return start("export", folder.resolve("dump.rdb")).result();
    }

    /**
     * Returns the content without delivery times, which the export derives from their age. This test's values have only
     * one 13-digit number.
     */
    private static Map<String, String> withoutDeliveryTimes(RawRespConnection of) throws IOException {
        Map<String, String> content = content(of);
        content.replaceAll((key, value) -> key.endsWith("paged") ? value.replaceAll(":1\\d{12}\r", "") : value);
        return content;
    }

    @Test
    void exportedRdbFileLoadsIntoRedisAndValkeyWithIdenticalData() throws IOException {
        startSynap();
        RedisSampleData synap = new RedisSampleData(ours);
        synap.addSmall();
        synap.run("XDEL stream 11-90");
        synap.run("SELECT 15", "SCREATE cold MEMORYBYTES 1");
        synap.addLarge(2000);
        for (int i = 1; i <= 600; i++) {
            synap.run("XADD paged " + i + "-1 f " + "x".repeat(9000), "XADD cold " + i + "-1 f " + "y".repeat(2000));
        }
        synap.run("XGROUP CREATE paged g 0", "XGROUP CREATE paged idle $", "XGROUP CREATECONSUMER paged g bob");
        synap.run("XREADGROUP GROUP g ann COUNT 5 STREAMS paged >", "XDEL paged 2-1 600-1", "EXPIRE paged 9000");
        ours.call("EVAL", "for i = 1, 2000 do redis.call('SET', 'k' .. i, i) end", "0");
        ours.call("FUNCTION", "LOAD", LIBRARY);

        assertThat(export())
                .contains("needs Redis 7.0 or Valkey", "cannot contain queues")
                .endsWith("skipped 0 [0]");
        startRedis("redis-server", "--sanitize-dump-payload", "yes");
        RedisSampleData.assertSame(withoutDeliveryTimes(theirs), withoutDeliveryTimes(ours));
        assertThat(theirs.call("FCALL", "one", "0")).isEqualTo(":1\r\n");

        // Redis and Valkey 9 disagree about the encoding of a field of this size.
        synap.run("XADD odd 1-1 f " + "z".repeat(16_378) + " g 1");
        assertThat(export()).contains("needs Valkey 9");
        synap.run("HPEXPIREAT hash " + RedisSampleData.DEADLINE + " FIELDS 1 a");
        assertThat(export()).contains("needs Valkey 9").endsWith("skipped 0 [0]");
        startRedis("valkey-server");
        RedisSampleData.assertSame(withoutDeliveryTimes(theirs), withoutDeliveryTimes(ours));
        assertThat(theirs.call("HPEXPIRETIME", "hash", "FIELDS", "1", "a")).contains(RedisSampleData.DEADLINE);
    }

    @Test
    @Tag("nightly")
    void exportAndImportFailIfSomeHashSlotsAreUnavailable() throws IOException {
        ShardGroupCluster groups = startShardGroups();
        assertThat(export()).endsWith("skipped 0 [0]");
        assertThat(groups.post(1, "/backups?name=part", "")).startsWith("200");

        groups.stop(2);
        Eventually.until(() -> groups.node(1).groups().leader(2) == null);
        assertThat(export()).contains("hash slots have no reachable primary").endsWith("[1]");

        groups.start(2, "cluster.enabled=false", "persistence.dir=" + folder.resolve("group1/backups/part"));
        String copy = "redis://127.0.0.1:" + groups.member(2).respPort();
        assertThat(start("import", "redis", copy, "--state", folder.resolve("state"))
                        .result())
                .contains("does not serve all hash slots", "copy of shard group 1")
                .endsWith("[1]");
    }

    /** Exports two rooms with history, of which one is larger than the memory, and one room without. */
    private void exportRoomsWithHistory() throws IOException {
        startSynap("memory.max=16mb");
        RedisSampleData synap = new RedisSampleData(ours);
        synap.run("SCREATE {r}large MEMORYBYTES 1000000", "SCREATE {r}small MEMORYBYTES 5", "XADD {r}plain 1-1 f 1");
        synap.run("XADD {r}small 1-1 f 1");
        for (int i = 1; i <= LARGE_ROOM_EVENTS; i++) {
            synap.run("XADD {r}large " + i + "-1 f " + largeValue(i));
        }
        assertThat(export()).endsWith("skipped 0 [0]");
    }

    private static String largeValue(int number) {
        return "%010d".formatted(number).repeat(10_000);
    }

    private String importExported(String existing) {
        return start(
                        "import",
                        "redis",
                        folder.resolve("dump.rdb"),
                        "--existing",
                        existing,
                        "--state",
                        folder.resolve("state"))
                .result();
    }

    private void assertMemoryBytes(String room, long bytes) throws IOException {
        assertThat(ours.call("XINFO", "RETENTION", room)).endsWith("memorybytes\r\n:" + bytes + "\r\n");
    }

    private void assertLargeRoomIsComplete() throws IOException {
        assertThat(ours.call("XLEN", "{r}large")).isEqualTo(":" + LARGE_ROOM_EVENTS + "\r\n");
        for (int i = 1; i <= LARGE_ROOM_EVENTS; i++) {
            assertThat(ours.call("XRANGE", "{r}large", i + "-1", i + "-1").contains(largeValue(i)))
                    .as("event %d", i)
                    .isTrue();
        }
    }

    @Test
    void exportedRoomThatIsLargerThanTheMemoryIsImportedWithItsMemoryBytes() throws IOException {
        exportRoomsWithHistory();
        ours.call("FLUSHALL");

        assertThat(importExported("keep")).endsWith("skipped 0 [0]");
        assertLargeRoomIsComplete();
        assertMemoryBytes("{r}large", 1_000_000);
        assertMemoryBytes("{r}small", 5);
        assertMemoryBytes("{r}plain", 0);

        new RedisSampleData(ours)
                .run("FLUSHALL", "SCREATE {r}large MEMORYBYTES 2000000", "SCREATE {r}plain MEMORYBYTES 7");
        assertThat(importExported("replace")).endsWith("skipped 0 [0]");
        assertLargeRoomIsComplete();
        assertMemoryBytes("{r}large", 2_000_000);
        assertMemoryBytes("{r}plain", 7);
    }

    @Test
    void serverWithoutPersistenceImportsRoomsWithoutTheirMemoryBytes() throws IOException {
        exportRoomsWithHistory();
        stopSynap();
        startSynap("persistence.enabled=false");

        assertThat(importExported("keep")).contains("refuses memory_bytes").endsWith("skipped 0 [0]");
        assertLargeRoomIsComplete();
        assertMemoryBytes("{r}small", 0);
    }

    @Test
    void valueAndTtlAreExportedAtomically() throws IOException {
        startSynap();
        RedisSampleData synap = new RedisSampleData(ours);
        String large = " x".repeat(4).replace("x", "x".repeat(100_000));
        synap.run("SET persisted old", "SET expiring old", "RPUSH large" + large, "RPUSH paged" + large);
        synap.run("EXPIRE persisted 9000", "EXPIRE large 9000", "EXPIRE paged 9000", "RPUSH busy" + large);
        LockstepRespProxy proxy = keep(new LockstepRespProxy(port));
        RedisSampleData writer = new RedisSampleData(keep(new RawRespConnection(port)));
        Map.of(
                        "DUMP persisted", List.of("SET persisted new"),
                        "DUMP expiring", List.of("SET expiring new PXAT " + RedisSampleData.DEADLINE),
                        "DUMP large", List.of("RPUSH large new", "PERSIST large"),
                        "DUMP busy", List.of("RPUSH busy new"),
                        "LRANGE paged 0 1", List.of("DEL paged", "SADD paged new"))
                .forEach((command, writes) -> proxy.before(command, () -> {
                    writer.run(writes.toArray(String[]::new));
                    return "";
                }));
        proxy.before("DUMP paged", () -> "-ERR too large\r\n");
        port = proxy.port();

        String result = export();
        assertThat(proxy.hasRunAllSteps()).isTrue();
        startRedis("redis-server");
        for (String key : List.of("persisted", "expiring", "large", "busy", "paged")) {
            assertThat(theirs.call("PEXPIRETIME", key)).as(key).isEqualTo(ours.call("PEXPIRETIME", key));
        }
        RedisSampleData.assertSame(content(theirs), content(ours));
        assertThat(result).contains("exported 5").endsWith("skipped 0 [0]");
    }

    @Test
    void exportWritesOriginalTtlsEvenWhileARunningImportHasSuspendedExpiry() throws IOException {
        RedisSampleData source = startRedis("valkey-server");
        String deadline = " PXAT " + RedisSampleData.DEADLINE;
        source.run("SET text 1" + deadline, "HSETEX hash" + deadline + " FIELDS 1 f 1", "HSET hash lasting 1");
        for (int i = 0; i < 600; i++) {
            source.run("XADD paged * f 1");
        }
        source.run("PEXPIREAT paged " + RedisSampleData.DEADLINE);
        startSynap();
        Running follow = start("import", "--follow", url(""), "--spool", folder);
        follow.await("safe to switch");

        String result = export();
        assertThat(follow.stop()).endsWith("[0]");
        startRedis("valkey-server");
        for (String query : List.of("PEXPIRETIME text", "PEXPIRETIME paged", "HPEXPIRETIME hash FIELDS 1 f")) {
            assertThat(theirs.call(query.split(" ", -1))).as(query).contains(RedisSampleData.DEADLINE);
        }
        assertThat(theirs.call("HTTL", "hash", "FIELDS", "1", "lasting")).contains(":-1");
        assertThat(result).contains("has suspended expiry").endsWith("skipped 0 [0]");
    }

    @Test
    void exportFsyncsTheFileAndThenItsDirectory() throws IOException {
        startSynap();
        Path events = folder.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            assertThat(export()).endsWith("[0]");
            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events).stream()
                        .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                        .map(event ->
                                Path.of(String.valueOf(event.getString("path"))).normalize())
                        .filter(path -> path.equals(folder) || path.toString().endsWith(".part"))
                        .map(path -> path.equals(folder) ? "directory" : "file"))
                .endsWith("file", "directory");
    }

    @Test
    void exportToSymlinkWritesItsTargetAndKeepsTheLink() throws IOException {
        startSynap();
        Path target = Files.writeString(folder.resolve("target"), "old");
        Path link = Files.createSymbolicLink(folder.resolve("dump.rdb"), target);

        assertThat(export()).endsWith("[0]");
        assertThat(link).isSymbolicLink();
        assertThat(target).content(StandardCharsets.ISO_8859_1).startsWith("REDIS");
    }

    @Test
    void connectionLossDuringExportLeavesTheExistingRdbFileUnchanged() throws IOException {
        startSynap();
        Path file = Files.writeString(folder.resolve("dump.rdb"), "old");
        new RedisSampleData(ours).addLarge(2000);
        FaultProxy proxy = keep(new FaultProxy(port));
        proxy.cutAfter(400_000);
        port = Integer.parseInt(proxy.endpoint().replace("127.0.0.1:", ""));

        assertThat(export()).endsWith("[5]");
        assertThat(file).hasContent("old");
        assertThat(folder).isDirectoryNotContaining("glob:**.{tmp,part}");
        assertThat(start("export", folder).result()).endsWith("[2]");
    }

    @Test
    @Tag("nightly")
    void collectionsTooLargeForTheDumpCommandAreStillExported() throws IOException {
        startSynap("memory.max=4gb");
        int items = (int) (Runtime.getRuntime().maxMemory() / 5 / 100_000);
        String padding = "x".repeat(100_000);
        RedisSampleData synap = new RedisSampleData(ours);
        for (int i = 0; i < items; i++) {
            synap.run("RPUSH l " + i + padding, "HSET h f" + i + " " + padding);
            synap.run("SADD e " + i + padding, "ZADD z " + i + ".5 " + i + padding);
        }
        synap.run("HPEXPIREAT h " + RedisSampleData.DEADLINE + " FIELDS 1 f7");
        assertThat(ours.call("DUMP", "l")).startsWith("-");

        assertThat(export()).contains("exported 4").endsWith("skipped 0 [0]");
        startRedis("valkey-server");
        for (String query : List.of(
                "LLEN l",
                "LINDEX l -1",
                "SCARD e",
                "ZCARD z",
                "ZRANGE z 9 9 WITHSCORES",
                "HLEN h",
                "HPEXPIRETIME h FIELDS 2 f7 f8")) {
            assertThat(theirs.call(query.split(" ", -1)).equals(ours.call(query.split(" ", -1))))
                    .as(query)
                    .isTrue();
        }
    }

    @Test
    @Tag("nightly")
    void exportedRdbFileContainsTheKeysOfAllShardGroups() throws IOException {
        ShardGroupCluster groups = startShardGroups();
        groups.call(1, "SET", "a", "1");
        groups.call(2, "SET", "b", "2");

        assertThat(export()).contains("exported 2").endsWith("[0]");
        startRedis("valkey-server");
        assertThat(RedisSampleData.strings(theirs.call("MGET", "a", "b"))).containsExactly("1", "2");
    }
}
