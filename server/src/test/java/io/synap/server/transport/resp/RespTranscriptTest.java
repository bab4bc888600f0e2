package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.synap.protocol.resp.RespLimits;
import io.synap.server.DelayedQuorum;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends raw RESP bytes and checks the exact reply bytes. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class RespTranscriptTest {
    @Test
    void pipelineSplitAtAnyByteIsAnsweredInOrder() throws IOException {
        String requests = RawRespConnection.encode(List.of("SET", "a", "hello"))
                + RawRespConnection.encode(List.of("get", "a"))
                + "PING\r\n"
                + RawRespConnection.encode(List.of("INCR", "n"))
                + RawRespConnection.encode(List.of("GET", "no"))
                + RawRespConnection.encode(List.of("SeT", "b", ""))
                + "GET b\r\n";
        String replies = "+OK\r\n$5\r\nhello\r\n+PONG\r\n:1\r\n$-1\r\n+OK\r\n$0\r\n\r\n";
        try (RespTestServer server = RespTestServer.start()) {
            for (int cut = 0; cut < requests.length(); cut++) {
                try (RawRespConnection client = new RawRespConnection(server.port())) {
                    client.send(requests.substring(0, cut));
                    client.send(requests.substring(cut));
                    assertThat(client.bytes(replies.length())).as("cut %d", cut).isEqualTo(replies);
                    assertThat(client.call("DEL", "n")).isEqualTo(":1\r\n");
                }
            }
        }
    }

    @Test
    void requestSentByteByByteIsParsed() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (char each :
                    "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$5\r\nhello\r\n*2\r\n$3\r\nGET\r\n$1\r\na\r\n".toCharArray()) {
                client.send(String.valueOf(each));
            }
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("$5\r\nhello\r\n");
        }
    }

    @Test
    void expiryTimesNearLongMaxBehaveAsInRedis() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("SET a b PXAT 9223372036854775807\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            client.send("PEXPIRETIME a\r\n");
            assertThat(client.reply()).isEqualTo(":9223372036854775807\r\n");
            client.send("EXPIRETIME a\r\n");
            assertThat(client.reply()).isEqualTo(":9223372036854776\r\n");
            client.send("EXPIRE a 9223372036854775\r\n");
            assertThat(client.reply()).isEqualTo("-ERR invalid expire time in 'expire' command\r\n");
            client.send("CLIENT PAUSE 9223372036854775807 WRITE\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void protocolErrorIsReportedAndClosesTheConnection() throws IOException {
        try (RespTestServer server = RespTestServer.start()) {
            closes(server, "PING\r\n*1\r\n:1\r\n", "+PONG\r\n-ERR Protocol error: expected '$', got ':'\r\n");
            closes(server, "*2000000\r\n", "-ERR Protocol error: invalid multibulk length (limits.arguments_max)\r\n");
            closes(server, "*1\r\n$99999999999\r\n", "-ERR Protocol error: invalid bulk length\r\n");
            closes(server, "set \"a\r\n", "-ERR Protocol error: unbalanced quotes in request\r\n");
            closes(server, "x".repeat(65_600), "-ERR Protocol error: too big inline request\r\n");
            closes(server, "QUIT\r\nPING\r\n", "+OK\r\n");
        }
    }

    /** A web page can make a browser send these to any port of its machine, with commands in the body. */
    @Test
    void httpOrTlsInputClosesConnectionWithoutRunningLaterCommands() throws IOException {
        String refusal = "-ERR Protocol error: this port speaks the Redis protocol, not HTTP or TLS\r\n";
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection other = new RawRespConnection(server.port())) {
            for (String line : List.of(
                    "POST / HTTP/1.1",
                    "post /",
                    "GET /?a=b HTTP/1.1",
                    "HEAD / HTTP/1.0",
                    "PUT /a b HTTP/1.1",
                    "OPTIONS * HTTP/1.1",
                    "CONNECT localhost:6380 HTTP/1.1",
                    "PRI * HTTP/2.0",
                    "SET /page HTTP/1.1",
                    "set http://localhost:6380/page HTTP/1.1",
                    "Host: localhost:6380",
                    "host:localhost",
                    "\u0016\u0003\u0001")) {
                closes(server, line + "\r\nSET page 1\r\n", refusal);
                closes(server, "PING\r\n" + line + "\n*1\r\n$8\r\nFLUSHALL\r\n", "+PONG\r\n" + refusal);
            }
            assertThat(other.call("DBSIZE")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void inlineCommandsResemblingHttpAreExecuted() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("SET protocol HTTP/1.1\r\nget protocol\nSET /a b\nGET /a\nSET host: POST\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("$8\r\nHTTP/1.1\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("$1\r\nb\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.call("SET", "/page", "HTTP/1.1")).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void clientStillSendingOversizedValueReceivesTheProtocolError() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("*2\r\n$3\r\nGET\r\n$99999999\r\n" + "x".repeat(16 * 1024 * 1024));
            assertThat(client.untilClosed())
                    .isEqualTo("-ERR Protocol error: invalid bulk length (limits.value_bytes_max)\r\n");
        }
    }

    private static void closes(RespTestServer server, String bytes, String answer) throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            client.send(bytes);
            assertThat(client.untilClosed()).isEqualTo(answer);
        }
    }

    /** Whether Redis ignores trailing NUL bytes in a command name depends on the random seed of its hash table. */
    @Test
    void commandNameWithTrailingNulIsUnknown() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("get\0", "a"))
                    .isEqualTo("-ERR unknown command 'get', with args beginning with: 'a' \r\n");
            assertThat(client.call("ping\0\0"))
                    .isEqualTo("-ERR unknown command 'ping', with args beginning with: \r\n");
        }
    }

    @Test
    void clientReplyOffSuppressesAllRepliesAndClientReplySkipOnlyTheNext() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.send("CLIENT REPLY OFF\r\nPING\r\nSET a 1\r\nGET a\r\nfoo\r\nCLIENT REPLY ON\r\nGET a\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("$1\r\n1\r\n");
            client.send("CLIENT REPLY SKIP\r\nPING\r\nECHO x\r\n");
            assertThat(client.reply()).isEqualTo("$1\r\nx\r\n");
            client.send("CLIENT REPLY OFF\r\nKEYS *\r\nCLIENT REPLY ON\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void conditionalSetFailsIfTheKeyDoesNotHaveTheExpectedVersion() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("SET", "a", "1", "IFVERSION", "0")).isEqualTo("+OK\r\n");
            assertThat(client.call("SET", "a", "2", "IFVERSION", "0"))
                    .isEqualTo("-VERSIONMISMATCH the key has another version\r\n");
            assertThat(client.call("GET", "a")).isEqualTo("$1\r\n1\r\n");
        }
    }

    @Test
    void keyOrValueAboveTheMaximumSizeGetsAnErrorAndTheConnectionStaysOpen() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            String longest = "k".repeat(65_535);
            assertThat(client.call("SET", longest, "1")).isEqualTo("+OK\r\n");
            assertThat(client.call("GET", longest)).isEqualTo("$1\r\n1\r\n");
            assertThat(client.call("SET", longest + "k", "1"))
                    .isEqualTo("-ERR key exceeds the maximum allowed size\r\n");
            assertThat(client.call("GET", longest + "k")).isEqualTo("-ERR key exceeds the maximum allowed size\r\n");
            assertThat(client.call("SETRANGE", "r", "16777216", "x")).startsWith("-ERR string exceeds maximum");
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void valuesUpTo10MbRoundTrip() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (int size : new int[] {0, 1, 63, 16_383, 16_384, 16_385, 65_536, 100_000, 1_000_000, 10_000_000}) {
                String value = pattern(size);
                assertThat(client.call("SET", "v", value)).isEqualTo("+OK\r\n");
                String bulk = "$" + size + "\r\n" + value + "\r\n";
                assertThat(client.call("GET", "v").equals(bulk))
                        .as("GET of %d bytes", size)
                        .isTrue();
                assertThat(client.call("MGET", "v", "no", "v").equals("*3\r\n" + bulk + "$-1\r\n" + bulk))
                        .as("MGET of %d bytes", size)
                        .isTrue();
                assertThat(client.call("GETRANGE", "v", "1", "-2").length()).isGreaterThanOrEqualTo(6);
                assertThat(client.call("GETSET", "v", "").equals(bulk))
                        .as("GETSET of %d bytes", size)
                        .isTrue();
                assertThat(client.call("SET", "v", value, "GET")).isEqualTo("$0\r\n\r\n");
                assertThat(client.call("GETEX", "v", "EX", "100").equals(bulk)).isTrue();
                assertThat(client.call("GETDEL", "v").equals(bulk))
                        .as("GETDEL of %d bytes", size)
                        .isTrue();
                assertThat(client.call("GET", "v")).isEqualTo("$-1\r\n");
            }
        }
    }

    private static String pattern(int size) {
        StringBuilder text = new StringBuilder(size);
        for (int i = 0; i < size; i++) {
            text.append((char) ('a' + i % 26 + (i / 1000 % 3)));
        }
        return text.toString();
    }

    @Test
    void setAndCopyFailWithOomIfTheyWouldExceedMaxmemory() throws IOException {
        try (RespTestServer server = RespTestServer.withMemory(300_000);
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("SET", "a", "x".repeat(200_000))).isEqualTo("+OK\r\n");
            String refused = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
            assertThat(client.call("SET", "b", "x".repeat(200_000))).isEqualTo(refused);
            assertThat(client.call("COPY", "a", "b")).isEqualTo(refused);
            assertThat(client.call("DEL", "a")).isEqualTo(":1\r\n");
            assertThat(client.call("SET", "b", "x".repeat(200_000))).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void connectionAboveMaxclientsIsRejected() throws IOException {
        try (RespTestServer server =
                        RespTestServer.start(s -> RespTestServer.withLimits(s, s.limits(), 2, 0, s.outputBytesMax()));
                RawRespConnection one = new RawRespConnection(server.port());
                RawRespConnection two = new RawRespConnection(server.port())) {
            assertThat(one.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(two.call("PING")).isEqualTo("+PONG\r\n");
            try (RawRespConnection three = new RawRespConnection(server.port())) {
                assertThat(three.untilClosed()).isEqualTo("-ERR max number of clients reached\r\n");
            }
            assertThat(one.call("INFO", "stats")).contains("rejected_connections:1\r\n");
        }
    }

    @Test
    void idleConnectionIsClosedAfterTimeout() throws IOException {
        try (RespTestServer server = RespTestServer.start(
                        s -> RespTestServer.withLimits(s, s.limits(), 10, 300, s.outputBytesMax()));
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.untilClosed()).isEmpty();
        }
    }

    @Test
    void mgetWhoseReplyExceedsTheOutputBufferLimitGetsAnErrorWithoutADisconnect() throws IOException {
        try (RespTestServer server =
                        RespTestServer.start(s -> RespTestServer.withLimits(s, s.limits(), 10, 0, 200_000));
                RawRespConnection other = new RawRespConnection(server.port());
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (int i = 0; i < 100; i++) {
                assertThat(client.call("SET", "k" + i, "x".repeat(10_000))).isEqualTo("+OK\r\n");
            }
            StringBuilder all = new StringBuilder("MGET");
            for (int i = 0; i < 100; i++) {
                all.append(" k").append(i);
            }
            client.send(all + "\r\n");
            assertThat(client.reply()).startsWith("-ERR").contains("resp.output_buffer_bytes_max");
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void hugeDeclaredBulkLengthsDoNotBlockOtherClients() throws IOException {
        RespLimits limits = RespTestServer.limits(16 * 1024 * 1024);
        try (RespTestServer server =
                RespTestServer.start(s -> RespTestServer.withLimits(s, limits, 100, 0, s.outputBytesMax()))) {
            RawRespConnection[] clients = new RawRespConnection[50];
            for (int i = 0; i < clients.length; i++) {
                clients[i] = new RawRespConnection(server.port());
                clients[i].send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$16000000\r\nabc");
            }
            try (RawRespConnection other = new RawRespConnection(server.port())) {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
            for (RawRespConnection each : clients) {
                each.close();
            }
        }
    }

    @Test
    void keysCommandReturnsEachOf30000KeysOnce() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            StringBuilder sets = new StringBuilder();
            for (int i = 0; i < 30_000; i++) {
                sets.append(RawRespConnection.encode(List.of("SET", "key:" + i, "v")));
            }
            client.send(sets.toString());
            for (int i = 0; i < 30_000; i++) {
                client.reply();
            }
            client.send("KEYS key:*\r\nPING\r\n");
            String keys = client.reply();
            assertThat(keys).startsWith("*30000\r\n");
            assertThat(keys.lines()
                            .filter(line -> line.startsWith("key:"))
                            .distinct()
                            .count())
                    .isEqualTo(30_000);
            assertThat(client.reply()).isEqualTo("+PONG\r\n");
            assertThat(client.call("DBSIZE")).isEqualTo(":30000\r\n");
        }
    }

    @Test
    void introspectionCommandsLikeConfigGetAndClientListReplyInRedisFormat() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("CONFIG", "GET", "TIME*")).isEqualTo("*2\r\n$7\r\ntimeout\r\n$1\r\n0\r\n");
            assertThat(client.call("CONFIG", "SET", "timeout", "5")).isEqualTo("+OK\r\n");
            assertThat(client.call("SAVE")).isEqualTo("+OK\r\n");
            assertThat(client.call("LASTSAVE")).isEqualTo(":" + RespTestServer.SNAPSHOT_MILLIS / 1000 + "\r\n");
            assertThat(client.call("INFO", "server")).contains("redis_version:7.2.4\r\n");
            assertThat(client.call("INFO")).contains("# Cluster\r\ncluster_enabled:0\r\n");
            assertThat(client.call("COMMAND", "GETKEYS", "MEMORY", "usage", "a", "SAMPLES", "1"))
                    .isEqualTo("*1\r\n$1\r\na\r\n");
            assertThat(client.call("COMMAND", "GETKEYSANDFLAGS", "GET", "a"))
                    .isEqualTo("*1\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n");
            assertThat(client.call("COMMAND", "GETKEYSANDFLAGS", "EVAL", "x", "1", "a"))
                    .isEqualTo("*1\r\n*2\r\n$1\r\na\r\n*3\r\n+RW\r\n+access\r\n+update\r\n");
            assertThat(client.call("MODULE", "LIST")).isEqualTo("*0\r\n");
            assertThat(client.call("MODULE", "LOAD", "json.so")).contains("-ERR ", "does not support modules");
            assertThat(client.call("COMMAND", "INFO", "OBJECT"))
                    .containsPattern("object\\|freq\r\n:3\r\n[^:]*:2\r\n:2\r\n:1\r\n");
            assertThat(client.call("CLIENT", "LIST")).contains(" cmd=client|list ");
            assertThat(client.call("COMMAND", "COUNT")).startsWith(":");
        }
    }

    @Test
    void configSetIsAtomicAndReportsASingleError() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("CONFIG", "SET", "timeout", "5", "loglevel", "shout"))
                    .isEqualTo("-ERR CONFIG SET failed (possibly related to argument 'loglevel') - argument(s) must be"
                            + " one of the following: nothing, warning, notice, verbose, debug\r\n");
            assertThat(client.call("CONFIG", "SET", "port", "5"))
                    .isEqualTo("-ERR CONFIG SET failed (possibly related to argument 'port') - can't set immutable"
                            + " config\r\n");
            assertThat(client.call("CONFIG", "GET", "timeout")).endsWith("$1\r\n0\r\n");
        }
    }

    @Test
    void waitaofFailsWhenPersistenceIsDisabled() throws IOException {
        assumeFalse(DelayedQuorum.EVERYWHERE, "with a late majority every server has a log");
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("WAITAOF", "1", "0", "0"))
                    .isEqualTo("-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.\r\n");
        }
    }
}
