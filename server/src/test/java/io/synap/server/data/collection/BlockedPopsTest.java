package io.synap.server.data.collection;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.process.ServerProcess;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that wait for the elements of lists. */
@Timeout(120)
class BlockedPopsTest {
    private static RespTestServer server;

    private final List<RawRespConnection> clients = new ArrayList<>();
    private RawRespConnection other;

    @BeforeAll
    static void start() {
        server = RespTestServer.start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void flush() throws IOException {
        other = connect();
        other.call("FLUSHALL");
    }

    @AfterEach
    void disconnect() throws IOException {
        for (RawRespConnection client : clients) {
            client.close();
        }
        Eventually.until(() -> waiters() == 0 && !server.node().waiters().isServingKeyWaiters());
    }

    private RawRespConnection connect() throws IOException {
        clients.add(new RawRespConnection(server.port()));
        return clients.getLast();
    }

    private static int waiters() {
        return IntStream.range(0, HashSlots.SHARDS)
                .map(server.node().waiters()::waiterCount)
                .sum();
    }

    private static void send(RawRespConnection client, String commands) throws IOException {
        client.send(commands.replace(";", "\r\n") + "\r\n");
    }

    private RawRespConnection blocked(String commands) throws IOException {
        int before = waiters();
        RawRespConnection client = connect();
        send(client, commands);
        Eventually.until(() -> waiters() > before);
        return client;
    }

    /** The words and numbers of the next replies. */
    private static String replies(RawRespConnection client, int count) throws IOException {
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < count; i++) {
            all.append(client.reply());
        }
        return all.toString()
                .replaceAll("[$*]-1", "null")
                .replaceAll("[$*]\\d+\r\n|[:+]", "")
                .replace("\r\n", " ")
                .strip();
    }

    private String execute(String commands) throws IOException {
        send(other, commands);
        return replies(other, commands.split(";", -1).length);
    }

    @Test
    void pushServesBlockedClientsInFifoOrderBeforeTheNextCommandRuns() throws IOException {
        List<RawRespConnection> line = List.of(
                blocked("BLPOP l 0"),
                blocked("BRPOP l 0"),
                blocked("BLMPOP 0 1 l LEFT COUNT 2"),
                blocked("BLPOP l l 0"));

        assertThat(execute("LPUSH l a;LPOP l;RPUSH l b c d e f;LRANGE l 0 -1")).isEqualTo("1 null 5 e");

        assertThat(replies(line.get(0), 1)).isEqualTo("l a");
        assertThat(replies(line.get(1), 1)).isEqualTo("l f");
        assertThat(replies(line.get(2), 1)).isEqualTo("l b c");
        assertThat(replies(line.get(3), 1)).isEqualTo("l d");
    }

    @Test
    void clientBlockedOnTwoKeysRespectsFifoOrderOnBoth() throws IOException {
        RawRespConnection first = blocked("BLPOP a 0");
        RawRespConnection second = blocked("BLPOP a 0");
        RawRespConnection both = blocked("BLPOP a b 0");
        Eventually.holds(() -> other.call("INFO", "clients").contains("blocked_clients:3\r\ntotal_blocking_keys:2\r"));

        execute("MULTI;RPUSH b 3;RPUSH a 1 2;EXEC");

        assertThat(replies(both, 1)).isEqualTo("b 3");
        assertThat(replies(first, 1)).isEqualTo("a 1");
        assertThat(replies(second, 1)).isEqualTo("a 2");
        Eventually.holds(() -> other.call("INFO", "clients").contains("total_blocking_keys:0"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RPUSH s x;RENAME s l",
                "RPUSH s x;COPY s l",
                "RPUSH s x;RPOPLPUSH s l",
                "SELECT 1;RPUSH l x;MOVE l 0",
                "SELECT 1;RPUSH l x;SWAPDB 0 1",
                "SELECT 1;RPUSH l other;SELECT 0;RPUSH l x",
                "MULTI;RPUSH l gone;DEL l;EXEC;RPUSH l x",
                "SET l string;SADD s x;SORT s ALPHA STORE l",
                "ZADD l 1 member;DEL l;RPUSH l x",
                "FLUSHALL;EVAL \"redis.call('RPUSH', 'l', 'x')\" 0"
            })
    void everyCommandThatCreatesAListWakesBlockedClients(String commands) throws IOException {
        RawRespConnection waiting = blocked("BLPOP l 0");

        assertThat(execute(commands)).doesNotContain("-");

        assertThat(replies(waiting, 1)).isEqualTo("l x");
    }

    @Test
    void blockedBzpopminDoesNotDelayBlpopOnTheSameKey() throws IOException {
        RawRespConnection sorted = blocked("BZPOPMIN k 0");
        RawRespConnection list = blocked("BLPOP k 0");

        execute("RPUSH k x;ZADD k 1 y");

        assertThat(replies(list, 1)).isEqualTo("k x");
        assertThat(replies(sorted, 1)).isEqualTo("k y 1");
    }

    @Test
    void blockingMoveWakesDestinationWaitersAndLosesNoElementOnError() throws IOException {
        RawRespConnection failing = blocked("BLMOVE a string LEFT LEFT 0");
        RawRespConnection moving = blocked("BRPOPLPUSH a b 0");
        RawRespConnection last = blocked("BLPOP b 0;PING");

        execute("SET string s;RPUSH a x");

        assertThat(failing.reply()).startsWith("-WRONGTYPE");
        assertThat(replies(moving, 1)).isEqualTo("x");
        assertThat(replies(last, 2)).isEqualTo("b x PONG");
        assertThat(execute("EXISTS a b")).isEqualTo("0");
    }

    @Test
    void disconnectedOrUnblockedClientsPopNoElements() throws IOException {
        blocked("BLPOP l 0").close();
        Eventually.until(() -> waiters() == 0);
        blocked("BLMOVE l m LEFT LEFT 0").reset();
        Eventually.until(() -> waiters() == 0);
        RawRespConnection unblocked = blocked("CLIENT ID;BLPOP l 0");
        RawRespConnection patient = blocked("BLPOP l 0");
        assertThat(execute("CLIENT UNBLOCK " + replies(unblocked, 1))).isEqualTo("1");
        assertThat(replies(unblocked, 1)).isEqualTo("null");

        assertThat(execute("RPUSH l a b;LRANGE l 0 -1")).isEqualTo("2 b");
        assertThat(replies(patient, 1)).isEqualTo("l a");
    }

    @Test
    void blockingPopsReturnImmediatelyInATransaction() throws IOException {
        execute("MULTI;BLPOP l 0;BLMOVE l m LEFT LEFT 0;BLMPOP 0 1 l LEFT");

        assertThat(other.call("EXEC")).isEqualTo("*3\r\n*-1\r\n$-1\r\n*-1\r\n");
    }

    @Test
    void losingThePrimaryRoleUnblocksClientsWithAnError() throws IOException {
        try (RespTestServer own = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(own.port())) {
            send(client, "BLPOP l 0");
            Eventually.until(() -> own.node().waiters().waiterCount(HashSlots.shardOf(new byte[] {'l'})) == 1);

            own.node().changeRole(ReplicationRole.LOADING);

            assertThat(client.reply()).startsWith("-LOADING");
        }
    }

    /** The server runs in its own process, because each side needs a file descriptor per connection. */
    @Test
    @Tag("nightly")
    void tenThousandClientsBlockedOnOneListEachPopADifferentElement(@TempDir Path data) throws IOException {
        int count = 10_000;
        List<Socket> waiting = new ArrayList<>();
        try (ServerProcess process = ServerProcess.start(data, "resp.connections_max=10100")) {
            other = new RawRespConnection(process.respPort());
            clients.add(other);
            for (int i = 0; i < count; i++) {
                waiting.add(new Socket(InetAddress.getLoopbackAddress(), process.respPort()));
                waiting.getLast().setSoTimeout(60_000);
                waiting.getLast().getOutputStream().write("BLPOP l 0\r\n".getBytes(StandardCharsets.US_ASCII));
                // In groups, so that the backlog of the port does not overflow.
                while (waiting.size() % 500 == 0
                        && !other.call("INFO", "clients").contains("blocked_clients:" + waiting.size())) {
                    LockSupport.parkNanos(1_000_000);
                }
            }

            List<String> elements = IntStream.range(count, 2 * count)
                    .mapToObj(Integer::toString)
                    .toList();
            execute("RPUSH l " + String.join(";RPUSH l ", elements.subList(0, count / 2)));
            execute("RPUSH l " + String.join(" ", elements.subList(count / 2, count)) + " left");

            List<String> expected = elements.stream()
                    .map(each -> RawRespConnection.encode(List.of("l", each)))
                    .toList();
            List<String> received = new ArrayList<>();
            for (Socket client : waiting) {
                received.add(new String(
                        client.getInputStream().readNBytes(expected.getFirst().length()), StandardCharsets.US_ASCII));
            }
            assertThat(received.stream().sorted().toList()).isEqualTo(expected);
            assertThat(execute("LRANGE l 0 -1")).isEqualTo("left");
        } finally {
            for (Socket client : waiting) {
                client.close();
            }
        }
    }
}
