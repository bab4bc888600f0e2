package io.synap.server.data.collection;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that commands on large collections do not block other clients, and that each reply is a point-in-time snapshot.
 */
@Timeout(120)
class LargeCollectionsTest {
    private static final int SIZE = 100_000;
    private static final int OUTPUT_BYTES_MAX = 512 * 1024;

    private static RespTestServer server;

    private RespClient client;
    private RespClient other;

    @BeforeAll
    static void start() {
        server = RespTestServer.start(usual -> RespTestServer.withLimits(
                RespTestServer.defaultSettings(usual.host(), 0, 1, 1 << 20), usual.limits(), 100, 0, OUTPUT_BYTES_MAX));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = new RespClient(server.port());
        other = new RespClient(server.port());
        client.call("FLUSHALL");
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
        other.close();
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    private void add(String command, String key, List<String> items) throws IOException {
        client.call(Stream.concat(Stream.of(command, key), items.stream()).toArray(String[]::new));
    }

    private static List<?> list(@Nullable Object reply) {
        return (List<?>) Objects.requireNonNull(reply);
    }

    @Test
    void largeLrangeReplyIsUnaffectedByWritesMadeWhileItIsBeingSent() throws IOException {
        List<String> elements =
                numbers(0, 10_000).stream().map(each -> each + "x".repeat(1000)).toList();
        add("RPUSH", "l", elements);
        try (RawRespConnection slow = new RawRespConnection(server.port(), 4096)) {
            slow.send("LRANGE l 0 -1\r\nPING\r\n");
            String header = slow.bytes("*10000\r\n".length());

            other.call("LSET", "l", "-1", "changed");
            assertThat(other.call("RPOP", "l", "9999"))
                    .isEqualTo(Stream.concat(Stream.of("changed"), elements.subList(1, 9999).reversed().stream())
                            .toList());
            other.call("DEL", "l");

            String expected = RawRespConnection.encode(elements) + "+PONG\r\n";
            assertThat(expected.equals(header + slow.bytes(expected.length() - header.length())))
                    .isTrue();
        }
    }

    @Test
    void intersectionDifferenceAndUnionOfLargeSetsAreCorrect() throws IOException {
        add("SADD", "a", numbers(0, SIZE));
        add("SADD", "b", numbers(SIZE / 2, SIZE + 10));

        assertThat(new HashSet<>(list(client.call("SINTER", "a", "b")))).isEqualTo(Set.copyOf(numbers(SIZE / 2, SIZE)));
        assertThat(new HashSet<>(list(client.call("SDIFF", "b", "a")))).isEqualTo(Set.copyOf(numbers(SIZE, SIZE + 10)));
        assertThat(list(client.call("SUNION", "a", "b")).size()).isEqualTo(SIZE + 10);
        assertThat(client.call("SINTERCARD", "2", "a", "b")).isEqualTo(SIZE / 2L);
        assertThat(client.call("SUNIONSTORE", "a", "a", "b")).isEqualTo(SIZE + 10L);
    }

    @Test
    void lremRemovesOnlyMatchingElementsDuringConcurrentPushes() throws IOException {
        List<String> elements = IntStream.range(0, 4 * SIZE)
                .mapToObj(i -> i % 4 == 0 ? "kept" : "gone")
                .toList();
        add("RPUSH", "l", elements);
        try (RawRespConnection removing = new RawRespConnection(server.port())) {
            removing.send("LREM l 0 gone\r\n");
            long pushed = 0;
            while (!removing.hasReply()) {
                other.call("LPUSH", "l", "kept");
                pushed++;
            }

            assertThat(removing.reply()).isEqualTo(":" + 3 * SIZE + "\r\n");
            assertThat(other.call("LPOS", "l", "gone")).isNull();
            assertThat(other.call("LLEN", "l")).isEqualTo(SIZE + pushed);
        }
    }

    @Test
    void srandmemberReturnsDistinctMembersUnlessTheCountIsNegative() throws IOException {
        add("SADD", "s", numbers(0, 5000));

        assertThat(new HashSet<>(list(client.call("SRANDMEMBER", "s", "4999"))).size())
                .isEqualTo(4999);
        assertThat(list(client.call("SRANDMEMBER", "s", "-" + SIZE)).size()).isEqualTo(SIZE);
        assertThat(client.call("SRANDMEMBER", "s", "-10000001")).asString().contains("out of range");

        Set<Object> all = new HashSet<>(list(client.call("SPOP", "s", "3000")));
        assertThat(all.size()).isEqualTo(3000);
        assertThat(client.call("SCARD", "s")).isEqualTo(2000L);
        all.addAll(list(client.call("SPOP", "s", "3000")));
        assertThat(all.size()).isEqualTo(5000);
    }

    @Test
    void largeSpopSamplesTheWholeSetUniformly() throws IOException {
        add("SADD", "s", numbers(0, SIZE / 2));
        List<?> inOrder = list(client.call("SMEMBERS", "s"));
        Set<Object> popped = new HashSet<>(list(client.call("SPOP", "s", "10000")));

        assertThat(popped.size()).isEqualTo(10_000);
        assertThat(client.call("SCARD", "s")).isEqualTo(SIZE / 2 - 10_000L);
        assertThat(list(client.call("SMEMBERS", "s")).stream().noneMatch(popped::contains))
                .isTrue();
        // Eleven standard deviations around 5,000.
        assertThat(inOrder.subList(0, SIZE / 4).stream()
                        .filter(popped::contains)
                        .count())
                .isBetween(4_500L, 5_500L);
    }

    @Test
    void srandmemberPairsAreUniformlyDistributed() throws IOException {
        add("SADD", "s", numbers(0, 5));
        Map<List<?>, Integer> counts = new HashMap<>();
        for (int i = 0; i < 4000; i++) {
            client.send("SRANDMEMBER", "s", "2");
        }
        client.flush();
        for (int i = 0; i < 4000; i++) {
            counts.merge(list(client.receive()), 1, Integer::sum);
        }

        // Seven standard deviations around 200.
        assertThat(counts.values()).hasSize(20).allMatch(count -> count > 100 && count < 300);
    }

    @Test
    void expiredHashFieldsAreOmittedFromReplies() throws IOException {
        add("HSET", "h", numbers(0, 8000));
        List<String> expiring =
                IntStream.range(2000, 4000).mapToObj(i -> "" + 2 * i).toList();
        add(
                "HPEXPIRE",
                "h",
                Stream.concat(Stream.of("1", "FIELDS", "2000"), expiring.stream())
                        .toList());
        while (client.call("HGET", "h", "4000") != null) {
            LockSupport.parkNanos(1_000_000);
        }

        Set<String> left = IntStream.range(0, 2000).mapToObj(i -> "" + 2 * i).collect(Collectors.toSet());
        assertThat(client.call("HLEN", "h")).isEqualTo(2000L);
        assertThat(new HashSet<>(list(client.call("HKEYS", "h")))).isEqualTo(left);
        assertThat(left.containsAll(list(client.call("HRANDFIELD", "h", "-3000"))))
                .isTrue();
        Set<?> distinct = new HashSet<>(list(client.call("HRANDFIELD", "h", "1999")));
        assertThat(distinct.size()).isEqualTo(1999);
        assertThat(left.containsAll(distinct)).isTrue();
    }

    @Test
    void sscanOfALargeSetReturnsEveryMemberThatMatchesThePattern() throws IOException {
        add("SADD", "s", numbers(0, 5000));
        Set<Object> found = new HashSet<>();
        String cursor = "0";
        do {
            List<?> page = list(client.call("SSCAN", "s", cursor, "MATCH", "1???", "COUNT", "100"));
            cursor = (String) page.getFirst();
            found.addAll(list(page.getLast()));
        } while (!cursor.equals("0"));

        assertThat(found).isEqualTo(Set.copyOf(numbers(1000, 2000)));
    }
}
