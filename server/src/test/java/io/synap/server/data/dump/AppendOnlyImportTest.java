package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code synap import redis} with append-only directories. */
@Tag("ci")
final class AppendOnlyImportTest extends RedisMigrationFixture {

    /** The string a with the value 1, which expired in 1970. A checksum of zero is not verified. */
    private static final String BASE =
            "REDIS0010\372\10aof-base\300\1\376\0\374\1" + "\0".repeat(7) + "\0\1a\0011\377" + "\0".repeat(8);

    private static final String MANIFEST = """
        file appendonly.aof.1.base.rdb seq 1 type b
        file appendonly.aof.1.incr.aof seq 1 type i
        """;

    @BeforeEach
    void requireListedLeader() {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no leader is listed");
    }

    private Path directory() {
        return folder.resolve("appendonlydir");
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(
                Files.createDirectories(directory()).resolve(name), content, StandardCharsets.ISO_8859_1);
    }

    private void writeDirectory(String incrementalFile) throws IOException {
        write("appendonly.aof.manifest", MANIFEST);
        write("appendonly.aof.1.base.rdb", BASE);
        write("appendonly.aof.1.incr.aof", incrementalFile);
    }

    /** Encodes commands, which are separated by semicolons. */
    private static String commands(String lines) {
        StringBuilder encoded = new StringBuilder();
        for (String line : lines.split("; ", -1)) {
            String[] words = line.split(" ", -1);
            encoded.append("*" + words.length + "\r\n");
            Stream.of(words).forEach(word -> encoded.append("$" + word.length() + "\r\n" + word + "\r\n"));
        }
        return encoded.toString();
    }

    private String run(Object... arguments) {
        return start(Stream.concat(Stream.of("import", "redis"), Stream.of(arguments))
                        .toArray())
                .result();
    }

    @ParameterizedTest
    @CsvSource({"redis-server, yes", "redis-server, no", "valkey-server, yes", "valkey-server, no", REDIS_8 + ", no"})
    void baseAndLaterWritesGiveTheDataOfRedis(String program, String preamble) throws IOException {
        RedisSampleData redis = startRedis(
                program,
                "--appendonly",
                "yes",
                "--aof-use-rdb-preamble",
                preamble,
                "--aof-timestamp-enabled",
                "yes",
                "--appendfilename",
                "my \"data\".aof");
        // A blocking command times out at the next tick.
        redis.run("CONFIG SET hz 500");
        redis.addSmall();
        // Without a preamble, Redis itself loses the pending entries of deleted events.
        redis.run("XACK stream:groups billing 1-1 2-1 7-1", "XACK stream:groups late 150-1");
        theirs.call("FUNCTION", "LOAD", LIBRARY);
        redis.run("BGREWRITEAOF");
        Eventually.holds(() -> theirs.call("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
        new RandomRedisWrites(program).run(theirs, 1000);
        redis.run("SELECT 0", "APPEND text:1 later");
        startSynap();

        assertThat(run(directory())).contains("skipped 0").endsWith("[0]");

        // The random writes have TTLs that pass during the test.
        Eventually.holds(() -> replicated(ours).equals(replicated(theirs)));
        assertThat(ours.call("GET", "text:1")).isEqualTo("$8\r\n007later\r\n");
        assertThat(ours.call("FCALL", "one", "0")).isEqualTo(":1\r\n");
    }

    @Test
    void keysExpireOnlyAfterTheReplay() throws IOException {
        writeDirectory(commands("INCR a; PERSIST a; SET b 1 PXAT 5; INCR b; PEXPIREAT b 4000000000123"
                + "; SET gone 1 PXAT 5; INCR gone"));
        startSynap();

        assertThat(run(directory())).endsWith("imported 1 expired 0 libraries 0 writes 7 skipped 0 [0]");

        assertThat(ours.call("MGET", "a", "b", "gone")).isEqualTo("*3\r\n$1\r\n2\r\n$1\r\n2\r\n$-1\r\n");
        assertThat(ours.call("PEXPIRETIME", "b")).isEqualTo(":4000000000123\r\n");
    }

    @Test
    void filesAreReplayedInTheOrderOfTheManifestAndEachStartsInDatabaseZero() throws IOException {
        // An upgrade from Redis 6 adopts its file, which has commands after the preamble, as the base.
        write("old name.aof", BASE + commands("PERSIST a; APPEND a 2; SELECT 3; SET other 1"));
        write("9.aof", "#TS:1795303459\r\n" + commands("APPEND a 3"));
        write("10.aof", commands("MULTI; APPEND a 4; EXEC") + "#TS:1795303460\r\n");
        write("temp-appendonly.aof.manifest", "");
        Path manifest = write("appendonly.aof.manifest", """
            # A comment\r
            file deleted.aof seq 8 type h\r
            file 9.aof seq 9 type i startoffset 5\r
            type b seq 1 file "old\\x20name.aof"\r
            file 10.aof seq 10 type i\r
            """);
        startSynap();

        for (Path source : new Path[] {directory(), manifest}) {
            ours.call("FLUSHALL");
            assertThat(run(source)).endsWith("skipped 0 [0]");
            assertThat(ours.call("GET", "a")).isEqualTo("$4\r\n1234\r\n");
            assertThat(ours.call("INFO", "keyspace")).contains("db0:keys=1,", "db3:keys=1,");
        }
    }

    @Test
    void incompleteEndOfTheLastFileIsLeftOutAndReported() throws IOException {
        startSynap();
        String complete = commands("SET kept 1");
        String transaction = commands("MULTI; SET lost 1; EXEC");

        for (int length : new int[] {1, 15, 30, transaction.indexOf("*1\r\n$4"), transaction.length() - 1}) {
            ours.call("FLUSHALL");
            writeDirectory(complete + transaction.substring(0, length));

            assertThat(run(directory()))
                    .contains("skipped 1", "appendonly.aof.1.incr.aof the file ends with " + length + " byte")
                    .endsWith("[1]");
            assertThat(ours.call("KEYS", "*")).isEqualTo("*1\r\n$4\r\nkept\r\n");
        }
    }

    @Test
    void damagedDirectoryIsRefusedBeforeAnyChange() throws IOException {
        startSynap();
        String first = commands("SET first 1");
        Map<String, String> incrementalFiles = Map.of(
                "at byte 31, a command is not in the Redis protocol",
                first + "\0".repeat(9) + first,
                "it has EVAL in the form of Redis 6",
                first + commands("EVAL return 0"),
                "it has RESTORE in the form of Redis 6",
                first + commands("RESTORE b 5000 payload"),
                "the TTL of EXPIRE",
                first + commands("EXPIRE first 5"));
        for (var each : incrementalFiles.entrySet()) {
            writeDirectory(each.getValue());
            assertThat(run(directory())).contains(each.getKey()).endsWith("[2]");
        }

        writeDirectory(first + "*3\r\n");
        write("2.aof", first);
        Map<String, String> manifests = Map.of(
                "it ends within a command", MANIFEST + "file 2.aof seq 2 type i",
                "3.aof', which is missing", MANIFEST + "file 3.aof seq 2 type i",
                "line 3 is not of the form", MANIFEST + "file 2.aof seq 2 type b",
                "line 1 is not of the form", "file ../appendonlydir/2.aof seq 1 type i",
                "it lists no file", "");
        for (var each : manifests.entrySet()) {
            write("appendonly.aof.manifest", each.getValue());
            assertThat(run(directory())).contains(each.getKey()).endsWith("[2]");
        }

        writeDirectory(first);
        write("appendonly.aof.1.base.rdb", BASE.substring(0, BASE.length() - 1));
        assertThat(run(directory())).contains("ends too early").endsWith("[2]");
        assertThat(run(folder)).contains("without a file *.manifest").endsWith("[2]");
        assertThat(ours.call("DBSIZE")).isEqualTo(":0\r\n");
    }

    @Test
    void replayNeverChangesDataThatSynapHad() throws IOException {
        writeDirectory(commands("FLUSHALL; FUNCTION FLUSH"));
        startSynap();

        ours.call("FUNCTION", "LOAD", LIBRARY);
        assertThat(run(directory())).contains("but it has functions").endsWith("[2]");
        ours.call("SET", "mine", "1");
        assertThat(run(directory())).contains("but it has the key mine").endsWith("[2]");
        assertThat(run(directory(), "--existing", "replace"))
                .contains("do not apply")
                .endsWith("[2]");

        assertThat(ours.call("EXISTS", "mine") + ours.call("FCALL", "one", "0")).isEqualTo(":1\r\n:1\r\n");
    }

    @Test
    void refusedCommandEndsTheImportAsIncomplete() throws IOException {
        writeDirectory(commands("PEXPIREAT a 4000000000123; JSON.SET document $ 1"));
        startSynap();

        assertThat(run(directory()))
                .contains("the import is incomplete", "problem Synap refuses JSON.SET document")
                .endsWith("[1]");
        assertThat(ours.call("PEXPIRETIME", "a")).isEqualTo(":4000000000123\r\n");
    }

    @Test
    void evictionDuringTheReplayIsReported() throws IOException {
        writeDirectory(commands("DEL a; SETRANGE b 9000000 x; SETRANGE c 9000000 x"));
        startSynap("memory.max=16mb", "memory.policy=allkeys-lru");

        assertThat(run(directory()))
                .contains("Synap has evicted 1 key during the import")
                .endsWith("evicted 1 skipped 0 [1]");
    }

    @Test
    void onePartOfADirectoryIsNotTakenForAllOfItsData() throws IOException {
        writeDirectory(commands("SET later 1"));
        startSynap();

        for (String part : new String[] {"appendonly.aof.1.base.rdb", "appendonly.aof.1.incr.aof"}) {
            assertThat(run(directory().resolve(part)))
                    .contains("has only a part of the data", "appendonly.aof.manifest")
                    .endsWith("[2]");
        }
        Path state = folder.resolve("state.json");
        var base = new ByteArrayInputStream(BASE.getBytes(StandardCharsets.ISO_8859_1));
        assertThat(new Running(base, "import", "redis", "-", "--state", state).result())
                .contains("1 all later writes this is only the base of an append-only directory")
                .endsWith("[1]");

        Path dump = Files.writeString(
                folder.resolve("dump.rdb"), BASE.replace("\300\1", "\300\0"), StandardCharsets.ISO_8859_1);
        Files.setLastModifiedTime(dump, FileTime.fromMillis(4_000_000_000_000L));
        assertThat(run(dump, "--state", state)).doesNotContain("append-only").endsWith("[0]");
        Files.setLastModifiedTime(dump, FileTime.fromMillis(0));
        assertThat(run(dump, "--state", state)).contains("is newer than this file");
    }

    @Test
    void directoryIsImportedIntoTwoShardGroups() throws IOException {
        writeDirectory(commands("PERSIST a; MSET {a}1 1 {b}1 1; MULTI; INCR a; SET b 7 PXAT 4000000000123; EXEC"));
        ShardGroupCluster groups = startShardGroups();

        assertThat(run(directory())).endsWith("skipped 0 [0]");

        assertThat(groups.call(1, "MGET", "a", "{a}1")).hasToString("[2, 1]");
        assertThat(groups.call(2, "MGET", "b", "{b}1")).hasToString("[7, 1]");
        assertThat(groups.call(2, "PEXPIRETIME", "b")).isEqualTo(4_000_000_000_123L);
    }
}
