package io.synap.server.data.collection.sorted;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A sorted set above the limit of stored results, on a server with one event loop. Each member is its own score and rank. */
@Tag("ci")
@Timeout(180)
final class LargeSortedSetsTest {
    private static final int BATCH = 10_000;
    private static final int SIZE = Integer.getInteger("synap.members", 1_100_000);

    private static RespTestServer server;
    private static RawRespConnection client;
    private static RawRespConnection other;

    @BeforeAll
    static void fill() throws IOException {
        server = RespTestServer.onOneLoop();
        // A million members.
        server.node().setTransactionLimit(new TransactionSizeLimit(64_000_000));
        client = new RawRespConnection(server.port());
        other = new RawRespConnection(server.port());
        for (int first = 0; first < SIZE; first += BATCH) {
            List<String> command = new ArrayList<>(List.of("ZADD", "z"));
            IntStream.range(first, first + BATCH).forEach(i -> Collections.addAll(command, "" + i, "" + i));
            client.call(command.toArray(String[]::new));
        }
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        other.close();
        server.close();
    }

    private static String call(String line) throws IOException {
        return client.call(line.split(" ", -1));
    }

    private static String members(int from, int to) {
        return RawRespConnection.encode(
                IntStream.range(from, to).mapToObj(Integer::toString).toList());
    }

    @Test
    void rangeQueriesAndRemovalsWorkAtLargeOffsets() throws IOException {
        assertThat(call("ZRANGE z (10 +inf BYSCORE LIMIT 1000000 3")).isEqualTo(members(1_000_011, 1_000_014));
        assertThat(call("COPY z {z}copy REPLACE")).isEqualTo(":1\r\n");
        assertThat(call("ZREMRANGEBYSCORE {z}copy 5 (1000000")).isEqualTo(":999995\r\n");
        assertThat(call("ZRANK {z}copy 1000000")).isEqualTo(":5\r\n");
        assertThat(call("ZCOUNT z 5 (1000000")).isEqualTo(":999995\r\n");
    }

    @Test
    void storingResultAboveTransactionSizeLimitFailsAndLeavesDestinationUnchanged() throws IOException {
        call("SET kept value");
        for (String line : List.of("ZRANGESTORE kept z 0 -1", "SORT z STORE kept")) {
            assertThat(call(line)).startsWith("-LIMITREACHED ").contains("limits.transaction_bytes_max");
        }
        assertThat(call("GET kept")).contains("value");
    }

    @Test
    void sortAndZunionReturnCorrectOrderFor50000Members() throws IOException {
        call("ZRANGESTORE part z 0 49999");
        call("ZUNIONSTORE reversed 1 part WEIGHTS -1");
        assertThat(call("SORT reversed").equals(members(0, 50_000))).isTrue();
        assertThat(call("ZUNION 2 reversed part WEIGHTS 1 2").equals(members(0, 50_000)))
                .isTrue();
    }

    @Test
    void longSortUsesASnapshotAndDoesNotBlockOtherClients() throws IOException {
        call("COPY z {z}changing REPLACE");
        client.send("SORT {z}changing LIMIT 0 1 STORE first\r\n");
        int lowest = 0;
        while (!client.hasReply()) {
            other.call("ZADD", "{z}changing", "0", "" + --lowest);
        }
        assertThat(client.reply()).isEqualTo(":1\r\n");
        assertThat(lowest).isLessThan(-3);
        assertThat(Integer.parseInt(call("LINDEX first 0").split("\r\n", -1)[1]))
                .isGreaterThan(lowest / 2);
    }

    @Test
    void zunionstoreIntoOneOfItsSourcesLosesNoConcurrentZadd() throws IOException {
        call("ZRANGESTORE often z 0 599");
        client.send("ZUNIONSTORE both 2001 both" + " often".repeat(2000) + "\r\n");
        int added = 0;
        while (!client.hasReply()) {
            other.call("ZADD", "both", "0", "added" + added++);
        }
        assertThat(client.reply()).startsWith(":");
        assertThat(call("ZCARD both")).isEqualTo(":" + (600 + added) + "\r\n");
    }
}
