package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code synap import redis} with data from Redis and Valkey, into a server with a write-ahead log. */
final class RedisImportTest extends RedisMigrationFixture {

    /** The import chunk size is half the value size limit. */
    private static final String SMALL_PIECES = "limits.value_bytes_max=256kb";

    private static final int LARGE_ITEMS = 2000;

    @Override
    void startSynap(String... settings) throws IOException {
        super.startSynap(Stream.concat(Stream.of(SMALL_PIECES, "limits.message_bytes_max=64kb"), Stream.of(settings))
                .toArray(String[]::new));
    }

    private Path saved() throws IOException {
        assertThat(theirs.call("SAVE")).isEqualTo("+OK\r\n");
        return folder.resolve("dump.rdb");
    }

    private Path state() {
        return folder.resolve("state.json");
    }

    /** Runs the command and returns its output with collapsed whitespace, followed by the exit code in brackets. */
    private String run(InputStream in, Object... arguments) {
        Stream<Object> words = Stream.concat(Stream.of("import", "redis", "--state", state()), Stream.of(arguments));
        return new Running(in, words.toArray()).result();
    }

    private String run(Object... arguments) {
        return run(InputStream.nullInputStream(), arguments);
    }

    /** A stream with pending entries of deleted events is copied through XPENDING, which shows only idle times. */
    private static Map<String, String> withoutDeliveryTimes(Map<String, String> content) {
        Map<String, String> masked = new HashMap<>(content);
        masked.replaceAll((_, value) -> value.replaceAll("\r\n:\\d{13}\r\n", "\r\n"));
        return masked;
    }

    private void assertSameContent() throws IOException {
        RedisSampleData.assertSame(content(ours), content(theirs));
        assertThat(state()).doesNotExist();
    }

    @Test
    void rdbFileWithAStringAndAListIsImported() throws IOException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no leader is listed");
        // The string a and the list l in database 0. A checksum of zero is not verified.
        String file = "REDIS0009\376\0" + "\0\1a\2hi" + "\1\1l\2\1x\1y" + "\377" + "\0".repeat(8);
        startSynap();

        assertThat(run(Files.writeString(folder.resolve("dump.rdb"), file, StandardCharsets.ISO_8859_1)))
                .endsWith("imported 2 expired 0 libraries 0 skipped 0 [0]");
        assertThat(ours.call("GET", "a")).isEqualTo("$2\r\nhi\r\n");
        assertThat(ours.call("LRANGE", "l", "0", "-1")).isEqualTo("*2\r\n$1\r\nx\r\n$1\r\ny\r\n");
    }

    @Test
    void keysThatSynapEvictsDuringTheImportAreReported() throws IOException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority no leader is listed");
        // Each string has 200,000 bytes, whose number follows the byte 0x80.
        StringBuilder file = new StringBuilder("REDIS0009");
        IntStream.range(100, 200).forEach(key -> file.append("\0\3" + key + "\200\0\3\r@" + "x".repeat(200_000)));
        Path dump = Files.writeString(
                folder.resolve("dump.rdb"), file + "\377" + "\0".repeat(8), StandardCharsets.ISO_8859_1);
        startSynap("memory.max=16mb", "memory.policy=allkeys-lru");

        String printed = run(dump);

        long evicted = 100 - Long.parseLong(ours.call("DBSIZE").substring(1).strip());
        assertThat(printed)
                .contains("Synap has evicted " + evicted + " keys during the import")
                .endsWith("imported 100 expired 0 libraries 0 evicted " + evicted + " skipped 0 [1]");
    }

    @Test
    @Tag("ci")
    void importCopiesAllDataFromARedisRdbFileAndFromARunningRedis() throws IOException {
        copyFileAndServer("redis-server");
    }

    @Test
    @Tag("ci")
    void importCopiesAllDataFromAValkeyRdbFileAndFromARunningValkey() throws IOException {
        copyFileAndServer("valkey-server");
    }

    private void copyFileAndServer(String program) throws IOException {
        RedisSampleData redis = startRedis(program);
        redis.addSmall();
        redis.run("SELECT 15", "CONFIG SET maxmemory-policy allkeys-lfu");
        redis.addLarge(LARGE_ITEMS);
        theirs.call("FUNCTION", "LOAD", LIBRARY);
        String[] deadlines = {"HPEXPIRETIME", "long:hash", "FIELDS", "2", "f1", "f2"};
        if (program.startsWith("valkey")) {
            redis.run("HPEXPIREAT long:hash " + RedisSampleData.DEADLINE + " FIELDS 1 f2");
        }
        startSynap();

        for (Object source : List.of(saved(), url(""))) {
            new RedisSampleData(ours).run("FLUSHALL", "FUNCTION FLUSH", "SELECT 15");
            assertThat(run(source)).endsWith("imported 48 expired 0 libraries 1 skipped 0 [0]");
            assertThat(ours.call(deadlines).contains(RedisSampleData.DEADLINE)).isEqualTo(program.startsWith("valkey"));
            assertThat(ours.call("FCALL", "one", "0")).isEqualTo(":1\r\n");
            assertSameContent();
        }
        assertThat(run(url(""))).endsWith("imported 48 expired 0 libraries 1 skipped 0 [0]");
        stopSynap();
        startSynap();
        assertSameContent();
    }

    @Test
    @Tag("ci")
    void skippedKeysAndImportErrorsAreReported() throws IOException {
        RedisSampleData redis = startRedis("redis-server");
        redis.addLarge(LARGE_ITEMS);
        redis.run("SET same 1", "SET other 1", "SETRANGE huge 300000 x");
        // These events are pending, and stay so.
        redis.run("XTRIM long:stream MINID 2-0", "XDEL long:stream 3-0");
        // Redis removes no expired key between two commands that it reads together.
        theirs.send("SET gone 1 PX 1\r\nSAVE\r\n");
        assertThat(theirs.reply() + theirs.reply()).isEqualTo("+OK\r\n+OK\r\n");
        Path file = folder.resolve("dump.rdb");
        startSynap();
        new RedisSampleData(ours).run("SET same 1", "SET other 2", "RPUSH long:list mine");
        Eventually.holds(() -> theirs.call("EXISTS", "gone").equals(":0\r\n"));

        assertThat(run(file))
                .contains("imported 6 expired 1 libraries 0 skipped 3")
                .containsPattern("2 (other|long:list) it exists with other content")
                .contains("1 huge it has a part of more than 262144 bytes")
                .endsWith("[1]");
        assertThat(ours.call("GET", "other") + ours.call("LLEN", "long:list")).isEqualTo("$1\r\n2\r\n:1\r\n");

        redis.run("DEL huge", "ACL SETUSER ann on >p@ss:+ ~* +@read +select +ping");
        assertThat(run(url("ann:wrong@"))).contains("WRONGPASS Redis at").doesNotContain("wrong@");
        assertThat(run(url("ann:p%40ss:+@"), "--existing", "replace", "-o", "json"))
                .contains("functions, if there are any, are not imported")
                .endsWith("\"skipped\":0,\"reasons\":[]} [0]");
        RedisSampleData.assertSame(withoutDeliveryTimes(content(ours)), withoutDeliveryTimes(content(theirs)));
        assertThat(state()).doesNotExist();
    }

    @Test
    @Tag("ci")
    void corruptRdbFileIsRejectedWithoutImportingAnyKey() throws IOException {
        startRedis("redis-server").addSmall();
        byte[] whole = Files.readAllBytes(saved());
        byte[] changed = whole.clone();
        changed[changed.length - 1]++;
        ByteArrayOutputStream zipped = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(zipped)) {
            out.write(whole);
        }
        startSynap();

        Map<String, byte[]> files = Map.of(
                "the checksum is wrong", changed,
                "ends too early", Arrays.copyOf(whole, whole.length - 20),
                "more data follows", Arrays.copyOf(whole, whole.length + 20),
                "gzip data is incomplete", Arrays.copyOf(zipped.toByteArray(), zipped.size() - 4),
                "version 99 of the RDB format", "REDIS0099".getBytes(StandardCharsets.US_ASCII),
                "append-only file", "*2\r\n$6\r\nSELECT\r\n".getBytes(StandardCharsets.US_ASCII),
                "it is empty", new byte[0]);
        for (var each : files.entrySet()) {
            assertThat(run(Files.write(folder.resolve("bad"), each.getValue())))
                    .contains(each.getKey())
                    .endsWith("[2]");
        }
        assertThat(ours.call("DBSIZE")).isEqualTo(":0\r\n");
        assertThat(run(new ByteArrayInputStream(zipped.toByteArray()), "-")).endsWith("[0]");
        assertSameContent();
    }

    /** Returns an RDB file with several batches of small lists, followed by a list of several chunks. */
    private byte[] fileWithLists() throws IOException {
        RedisSampleData redis = startRedis("redis-server");
        redis.run("CONFIG SET rdbcompression no");
        theirs.call("EVAL", "for i = 1, 1100 do redis.call('RPUSH', 'list:' .. i, 1, 2) end", "0");
        redis.run("SELECT 15");
        theirs.call(Stream.concat(
                        Stream.of("RPUSH", "long"), IntStream.range(0, 900).mapToObj(i -> i + "-".repeat(1000)))
                .toArray(String[]::new));
        return Files.readAllBytes(saved());
    }

    /** A stream that does something when half of it has been read, which is within the long list. */
    private static InputStream interrupted(byte[] file, Runnable halfway) {
        int half = file.length / 2;
        InputStream rest = new ByteArrayInputStream(file, half, file.length - half) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                if (pos == half) {
                    halfway.run();
                }
                return super.read(target, offset, length);
            }
        };
        return new SequenceInputStream(new ByteArrayInputStream(file, 0, half), rest);
    }

    @Test
    @Tag("ci")
    void rerunningImportResumesWhereItWasInterruptedByTargetServerShutdown() throws IOException {
        byte[] file = fileWithLists();
        startSynap();

        assertThat(run(interrupted(file, this::stopSynap), "-"))
                .contains("the same command continues")
                .endsWith("[5]");
        startSynap();
        assertThat(content(ours).keySet())
                .doesNotContain("15 long")
                .anyMatch(key -> key.startsWith("15 long:importing:"));

        assertThat(run(folder.resolve("dump.rdb")))
                .containsPattern("continuing after 1\\d{3} keys")
                .endsWith("imported 1101 expired 0 libraries 0 skipped 0 [0]");
        assertSameContent();
    }

    @Test
    @Tag("ci")
    void checkpointCoversOnlyDurablyStoredKeys() throws IOException {
        byte[] file = fileWithLists();
        byte[] cut = Arrays.copyOf(file, file.length / 2);
        startSynap("persistence.enabled=false");
        assertThat(run(new ByteArrayInputStream(cut), "-")).contains("ends too early");
        assertThat(state()).doesNotExist();
        stopSynap();

        startSynap("persistence.fsync=os");
        String syncs = ours.call("INFO", "persistence").replaceFirst("(?s).*(synap_log_fsyncs:\\d+\r).*", "$1");
        run(new ByteArrayInputStream(cut), "-");
        assertThat(state()).exists();
        assertThat(ours.call("INFO", "persistence")).doesNotContain(syncs);

        ours.call("FLUSHALL");
        assertThat(run(new ByteArrayInputStream(file), "-"))
                .contains("starting again")
                .endsWith("[0]");
        assertSameContent();
    }

    @Test
    @Tag("ci")
    void importResumedAfterOomWarnsIfSourceHasChangedMeanwhile() throws IOException {
        var _ = fileWithLists();
        startSynap("memory.max=16mb");
        theirs.call("EVAL", "for i = 1, 80 do redis.call('SETRANGE', 'text:' .. i, 250000, 'x') end", "0");

        assertThat(run(url(""))).contains("OOM");
        ours.call("CONFIG", "SET", "maxmemory", "100mb");
        new RedisSampleData(theirs).run("SET meanwhile 1", "DEL meanwhile");

        assertThat(run(url("")))
                .contains("continuing after", "the copy is stale: Redis received writes", "--follow")
                .endsWith("imported 1181 expired 0 libraries 0 stale yes skipped 0 [0]");
        assertSameContent();
    }
}
