package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In a cluster no reply and no notification shows an uncommitted write. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class RepliesAfterCommitTest {
    private static final int RANDOM_COMMANDS = 1_000;
    private static final List<String> READS = List.of(
            "GET key",
            "MGET key other",
            "EXISTS key",
            "TYPE key",
            "TTL key",
            "STRLEN key",
            "GETRANGE key 0 1",
            "DBSIZE",
            "KEYS *",
            "SCAN 0",
            "OBJECT ENCODING key",
            "MEMORY USAGE key",
            "XLEN room",
            "XRANGE room - +",
            "XREAD STREAMS room 0",
            "XINFO STREAM room",
            "QLEN queue",
            "QRECEIVE queue c",
            "QSTATS queue",
            "QLIST",
            "SET key 2 NX",
            "TOUCH key");

    @ParameterizedTest
    @ValueSource(strings = {"comparison", "comparison-streams", "comparison-notifications", "random"})
    void everyReplyWaitsForQuorumCommit(String script) throws IOException {
        List<List<String>> commands = script.equals("random")
                ? RedisComparisonTest.randomSession(new SplittableRandom(TestSeed.get()))
                        .subList(0, RANDOM_COMMANDS)
                : RedisComparisonTest.script("/resp/" + script + ".txt");
        try (RespTestServer server = RespTestServer.ofMajority();
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (List<String> command : commands) {
                String reply = client.call(command.toArray(String[]::new));
                assertThat(server.majority().knowsAll())
                        .as("seed %d, %s was answered with %s", TestSeed.get(), command, reply)
                        .isTrue();
            }
        }
    }

    @Test
    void readReplyWaitsUntilObservedWritesAreCommitted() throws IOException {
        List<String> tooEarly = new ArrayList<>();
        try (RespTestServer server = RespTestServer.ofMajority();
                RawRespConnection writer = new RawRespConnection(server.port());
                RawRespConnection reader = new RawRespConnection(server.port())) {
            writer.call("QCREATE", "queue");
            for (String read : READS) {
                // After this one no proof of leadership is needed for some time.
                writer.call("SET", "key", "before");
                long keys = server.node().engine().keyCount();
                server.majority().hold();
                try {
                    writer.send("SET key 1 EX 100\r\nSET " + read.replace(' ', '-') + " new\r\n"
                            + "XADD room * field value\r\nQPUBLISH queue message\r\n");
                    execute(server, writer, "written", keys + 2);
                    reader.send(read + "\r\n");
                    // Meanwhile it is executed, and would be answered.
                    execute(server, writer, "read", keys + 3);
                    execute(server, writer, "answered", keys + 4);
                    if (reader.hasReply()) {
                        tooEarly.add(read);
                    }
                } finally {
                    server.majority().release();
                }
                for (int i = 0; i < 7; i++) {
                    assertThat(writer.reply()).doesNotStartWith("-");
                }
                assertThat(reader.reply()).as(read).doesNotStartWith("-");
                writer.call("DEL", "written", "read", "answered");
            }
        }
        assertThat(tooEarly).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"SET {a}key 2", "APPEND {a}key 2", "EXPIRE {a}key 100", "DEL {a}key", "RENAME {a}key {a}other"})
    void readWaitsForUncommittedWriteToTheSameKey(String change) throws IOException {
        try (RespTestServer server = RespTestServer.ofMajority()) {
            // An attempt shows nothing if the lease ends before the read.
            assertThat(IntStream.range(0, 3).anyMatch(attempt -> isReadAtOnce(server, change)))
                    .isFalse();
        }
    }

    @Test
    void readDoesNotWaitForUncommittedWritesToOtherKeysInTheSameShard() throws IOException {
        try (RespTestServer server = RespTestServer.ofMajority()) {
            // On a slow machine the lease can end before the read, which then waits for a proof.
            assertThat(IntStream.range(0, 20).anyMatch(attempt -> isReadAtOnce(server, "SET {a}other 2")))
                    .isTrue();
        }
    }

    /** Whether a committed key is read while a later command is uncommitted. */
    private static boolean isReadAtOnce(RespTestServer server, String command) {
        try (RawRespConnection writer = new RawRespConnection(server.port());
                RawRespConnection reader = new RawRespConnection(server.port())) {
            writer.call("FLUSHALL");
            writer.call("SET", "{a}key", "1");
            long keys = command.startsWith("DEL") ? 0 : command.startsWith("SET {a}other") ? 2 : 1;
            server.majority().hold();
            try {
                writer.send(command + "\r\n");
                // Before DEL there are as many keys as after the next write.
                Eventually.until(() -> server.node().engine().keyCount() == keys);
                execute(server, writer, "written", keys + 1);
                reader.send("GET {a}key\r\n");
                execute(server, writer, "read", keys + 2);
                execute(server, writer, "answered", keys + 3);
                return reader.hasReply();
            } finally {
                server.majority().release();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until a connection has executed everything that was sent, by a key that it adds at the end. */
    private static void execute(RespTestServer server, RawRespConnection client, String key, long keys)
            throws IOException {
        client.send("SET " + key + " 1\r\n");
        Eventually.until(() -> server.node().engine().keyCount() == keys);
    }
}
