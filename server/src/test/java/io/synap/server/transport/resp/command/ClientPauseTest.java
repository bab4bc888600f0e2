package io.synap.server.transport.resp.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** CLIENT PAUSE lets commands wait without losing or reordering any. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class ClientPauseTest {
    /** Waits until this number of clients is blocked; limited by the test's timeout. */
    private static void awaitWaiting(RawRespConnection other, int clients) throws IOException {
        long waiting = -1;
        while (waiting != clients) {
            waiting = other.call("CLIENT", "LIST")
                    .lines()
                    .filter(line -> line.contains(" flags=b "))
                    .count();
        }
    }

    @Test
    void pauseWriteBlocksWritesButNotReads() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection writer = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("CLIENT", "PAUSE", "3600000", "write")).isEqualTo("+OK\r\n");
            writer.send("GET a\r\n" + "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n" + "GET a\r\nINCR a\r\n");
            assertThat(writer.reply()).isEqualTo("$-1\r\n");
            awaitWaiting(other, 1);
            assertThat(other.call("GET", "a")).isEqualTo("$-1\r\n");
            assertThat(other.call("INFO", "clients")).contains("blocked_clients:1\r\n");
            assertThat(other.call("CLIENT", "UNPAUSE")).isEqualTo("+OK\r\n");
            assertThat(writer.reply()).isEqualTo("+OK\r\n");
            assertThat(writer.reply()).isEqualTo("$1\r\n1\r\n");
            assertThat(writer.reply()).isEqualTo(":2\r\n");
        }
    }

    @Test
    void pauseWriteBlocksPublishAndScriptsUnlessTheyDeclareNoWrites() throws IOException {
        String reads = "#!lua flags=allow-oom,no-writes\nreturn 1";
        String library = "#!lua name=l\nlocal function one() return 1 end redis.register_function('writes', one)"
                + " redis.register_function{function_name='reads', callback=one, flags={'no-writes'}}";
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(client.call("FUNCTION", "LOAD", library)).isEqualTo("$1\r\nl\r\n");
            String digest = client.call("SCRIPT", "LOAD", reads).split("\r\n", -1)[1];
            assertThat(other.call("CLIENT", "PAUSE", "3600000", "write")).isEqualTo("+OK\r\n");
            assertThat(client.call("EVAL", reads, "0")).isEqualTo(":1\r\n");
            assertThat(client.call("EVALSHA", digest, "0")).isEqualTo(":1\r\n");
            assertThat(client.call("FCALL", "reads", "0")).isEqualTo(":1\r\n");
            client.call("MULTI");
            client.call("EVAL", reads, "0");
            assertThat(client.call("EXEC")).isEqualTo("*1\r\n:1\r\n");

            for (List<String> paused : List.of(
                    List.of("PUBLISH", "a", "1"),
                    List.of("SPUBLISH", "a", "1"),
                    List.of("PFCOUNT", "a"),
                    List.of("EVAL", "#!lua flags=allow-oom\nreturn 'flags=no-writes'", "0"),
                    List.of("FCALL", "writes", "0"),
                    List.of("FUNCTION", "FLUSH"))) {
                other.call("CLIENT", "PAUSE", "3600000", "WRITE");
                // A pause in force is not made shorter.
                other.call("CLIENT", "PAUSE", "0", "WRITE");
                client.send(RawRespConnection.encode(paused));
                awaitWaiting(other, 1);
                assertThat(other.call("CLIENT", "UNPAUSE")).isEqualTo("+OK\r\n");
                assertThat(client.reply()).as("%s", paused).doesNotStartWith("-");
            }
        }
    }

    @Test
    void pauseAllBlocksEvenPingButStillAllowsClientListAndClientUnpause() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection one = new RawRespConnection(server.port());
                RawRespConnection two = new RawRespConnection(server.port());
                RawRespConnection pausing = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            other.send("CLIENT PAUSE 3600000\r\n");
            assertThat(other.reply()).isEqualTo("+OK\r\n");
            one.send("PING\r\n");
            two.send("*2\r\n$3\r\nGET\r\n$1\r\na\r\n");
            awaitWaiting(other, 2);
            pausing.send("CLIENT PAUSE 0 WRITE\r\n");
            awaitWaiting(other, 3);
            assertThat(other.call("CLIENT", "UNPAUSE")).isEqualTo("+OK\r\n");
            assertThat(pausing.reply()).isEqualTo("+OK\r\n");
            assertThat(one.reply()).isEqualTo("+PONG\r\n");
            assertThat(two.reply()).isEqualTo("$-1\r\n");
        }
    }

    @Test
    void pauseEndsOnlyAfterItsTimeout() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            long before = System.nanoTime();
            client.send("CLIENT PAUSE 100\r\nPING\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("+PONG\r\n");
            assertThat(System.nanoTime() - before).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(95));
        }
    }

    @Test
    void clientDisconnectedDuringPauseIsCleanedUp() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("CLIENT", "PAUSE", "3600000")).isEqualTo("+OK\r\n");
            try (RawRespConnection waiting = new RawRespConnection(server.port());
                    RawRespConnection waitingForReplicas = new RawRespConnection(server.port())) {
                waiting.send("PING\r\n");
                waitingForReplicas.send("WAIT 1 0\r\n");
                awaitWaiting(other, 2);
                // Not read as long as they wait, and before the end of what they send.
                waiting.send("PING\r\n".repeat(1_000));
                waitingForReplicas.send("PING\r\n".repeat(1_000));
            }
            String clients = "";
            while (clients.lines().filter(line -> line.contains("id=")).count() != 1) {
                clients = other.call("CLIENT", "LIST");
            }
            Eventually.until(() -> server.server().connectionCount() == 1);
            assertThat(other.call("CLIENT", "UNPAUSE")).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void noWriteExecutesOnAnyConnectionOnceClientPauseHasReturnedOk() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection other = new RawRespConnection(server.port())) {
            List<RawRespConnection> writers = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                writers.add(new RawRespConnection(server.port()));
            }
            int increments = 4_000;
            for (int round = 1; round <= TestEffort.of(5, 20); round++) {
                for (RawRespConnection writer : writers) {
                    writer.send("INCR n\r\n".repeat(increments));
                }
                assertThat(other.call("CLIENT", "PAUSE", "3600000", "WRITE")).isEqualTo("+OK\r\n");
                String paused = other.call("GET", "n");
                for (int i = 0; i < 20; i++) {
                    assertThat(other.call("GET", "n")).isEqualTo(paused);
                }
                assertThat(other.call("CLIENT", "UNPAUSE")).isEqualTo("+OK\r\n");
                for (RawRespConnection writer : writers) {
                    for (int i = 0; i < increments; i++) {
                        assertThat(writer.reply()).startsWith(":");
                    }
                }
                String all = Integer.toString(round * writers.size() * increments);
                assertThat(other.call("GET", "n")).endsWith("\r\n" + all + "\r\n");
            }
            for (RawRespConnection writer : writers) {
                writer.close();
            }
        }
    }

    @Test
    void blockedClientIsExemptFromIdleTimeout() throws IOException {
        try (RespTestServer server = RespTestServer.onOneLoop();
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection silent = new RawRespConnection(server.port())) {
            client.send("WAIT 1 1\r\nPING\r\n");
            assertThat(client.reply()).isEqualTo(":0\r\n");
            assertThat(client.reply()).isEqualTo("+PONG\r\n");
            client.send("WAIT 1 600000\r\n");
            awaitWaiting(silent, 1);

            server.server().updateSettings(new RespDynamicSettings(100, 1, -1, 0));
            assertThat(silent.untilClosed()).isEmpty();
            server.server().updateSettings(RespDynamicSettings.DEFAULTS);

            try (RawRespConnection other = new RawRespConnection(server.port())) {
                assertThat(other.call("CLIENT", "LIST")).contains(" flags=b ");
            }
        }
    }

    @Test
    void pipelinedRepliesStayInOrderWhenAWaitCommandTimesOut() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("WAIT 1 1\r\nKEYS *\r\nWAIT 2 1\r\nPING\r\n");
            assertThat(client.reply()).isEqualTo(":0\r\n");
            assertThat(client.reply()).isEqualTo("*0\r\n");
            assertThat(client.reply()).isEqualTo(":0\r\n");
            assertThat(client.reply()).isEqualTo("+PONG\r\n");
        }
    }
}
