package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** While the disk stalls, a read waits for the writes that it shows, and for no others. All keys share a shard. */
@Timeout(60)
final class ReadsDuringFsyncTest {
    private static final List<String> STORED = List.of(
            "SET {s}string v",
            "SET {s}other w",
            "HSET {s}hash f v",
            "RPUSH {s}list v",
            "SADD {s}set v",
            "ZADD {s}sorted 1 v",
            "SELECT 1",
            "SET {s}string swapped",
            "SELECT 0");

    @TempDir
    Path folder;

    private final BlockingFileStore disk = new BlockingFileStore();
    private @Nullable NodePersistence persistence;

    @AfterEach
    void closeLog() throws IOException {
        Objects.requireNonNull(persistence).close();
    }

    @Test
    void readsOfSyncedKeysAreAnsweredBesideAnUnsyncedWriteOfTheirShard() throws IOException {
        try (RespTestServer server = start();
                RawRespConnection writer = connectAndStore(server);
                RawRespConnection reader = new RawRespConnection(server.port())) {
            disk.hold();
            try {
                sendUnsynced(writer, "SET {s}unsynced v");
                assertThat(reader.call("GET", "{s}string")).isEqualTo("$1\r\nv\r\n");
                assertThat(reader.call("MGET", "{s}string", "{s}other")).isEqualTo("*2\r\n$1\r\nv\r\n$1\r\nw\r\n");
                assertThat(reader.call("EXISTS", "{s}string", "{s}hash")).isEqualTo(":2\r\n");
                assertThat(reader.call("TTL", "{s}string")).isEqualTo(":-1\r\n");
                assertThat(reader.call("HGET", "{s}hash", "f")).isEqualTo("$1\r\nv\r\n");
                assertThat(reader.call("LRANGE", "{s}list", "0", "-1")).isEqualTo("*1\r\n$1\r\nv\r\n");
                assertThat(reader.call("SISMEMBER", "{s}set", "v")).isEqualTo(":1\r\n");
                assertThat(reader.call("ZCARD", "{s}sorted")).isEqualTo(":1\r\n");
            } finally {
                disk.release();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SET {s}string new, GET {s}string",
        "APPEND {s}string x, MGET {s}other {s}string",
        "DEL {s}string, GET {s}string",
        "DEL {s}string, EXISTS {s}other {s}string",
        "EXPIRE {s}string 100, TTL {s}string",
        "EXPIRE {s}hash 100, TTL {s}hash",
        "RENAME {s}other {s}string, GET {s}string",
        "RENAME {s}hash {s}string, HGET {s}string f",
        "SWAPDB 0 1, GET {s}string",
        "HSET {s}hash f new, HGET {s}hash f",
        "HEXPIRE {s}hash 100 FIELDS 1 f, HTTL {s}hash FIELDS 1 f",
        "RPUSH {s}list x, LLEN {s}list",
        "SREM {s}set v, SISMEMBER {s}set v",
        "ZINCRBY {s}sorted 1 v, ZSCORE {s}sorted v"
    })
    void readWaitsForTheUnsyncedWriteThatItShows(String write, String read) throws IOException {
        try (RespTestServer server = start();
                RawRespConnection writer = connectAndStore(server);
                RawRespConnection reader = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            String before = reader.call(read.split(" "));
            reader.call("CLIENT", "SETNAME", "reader");
            disk.hold();
            try {
                sendUnsynced(writer, write);
                reader.send(read + "\r\n");
                while (other.call("CLIENT", "LIST").matches("(?s).*name=reader [^\n]*cmd=client.*")) {
                    // The read is not executed yet.
                }
                // The loop has flushed the replies of its earlier turns before it sends this one.
                other.call("PING");
                assertThat(reader.hasReply()).isFalse();
            } finally {
                disk.release();
            }
            assertThat(reader.reply()).isNotEqualTo(before).doesNotStartWith("-");
        }
    }

    private RespTestServer start() {
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 20, 32 << 10, 8, 64L << 20, 1L << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        return RespTestServer.gated(engine -> {
            try {
                NodePersistence opened =
                        NodePersistence.open(folder, options, disk.store(), engine, Clock.systemUTC(), new Random(1));
                persistence = opened;
                return opened.log();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static RawRespConnection connectAndStore(RespTestServer server) throws IOException {
        RawRespConnection connection = new RawRespConnection(server.port());
        for (String command : STORED) {
            assertThat(connection.call(command.split(" "))).doesNotStartWith("-");
        }
        return connection;
    }

    private void sendUnsynced(RawRespConnection writer, String command) throws IOException {
        NodePersistence opened = Objects.requireNonNull(persistence);
        long before = opened.log().appended();
        writer.send(command + "\r\n");
        Eventually.until(() -> opened.log().appended() > before);
    }
}
