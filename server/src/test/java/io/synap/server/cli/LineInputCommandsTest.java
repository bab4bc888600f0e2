package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands that write the lines of their input in batches. */
final class LineInputCommandsTest {
    private static final int LINES = 3000;
    private static final int BAD_LINE = 1731;

    private static TestServer server;
    private static CommandLineDriver synap;

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start(
                "persistence.enabled=false",
                "memory.max=16mb",
                "memory.policy=allkeys-lru",
                TestServer.NO_AUDIT_EVENTS);
        synap = new CommandLineDriver(server.httpPort());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String lines(int count, IntFunction<String> line) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> line.apply(number).replace('\'', '"') + "\n")
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        queue create q1                  | queue publish q1      | {'payload':1} | {'body':1}          | QLEN q1
        queue create q2                  | queue publish q2      | {'payload':1} | nonsense            | QLEN q2
        queue create q3 --max-depth 1730 | queue publish q3      | {'payload':1} | {'payload':1}       | QLEN q3
        stream create r                  | stream publish r -e a | {'data':1}    | {'data_base64':'?'} | XLEN r
        """)
    void publishStopsExactlyAtTheBadLine(String create, String publish, String good, String bad, String count) {
        assertThat(synap.printed(create, "")).doesNotContain("error");

        assertThat(synap.printed(publish + " --batch -q", lines(LINES, number -> number == BAD_LINE ? bad : good)))
                .containsPattern("^error: \\w+ line 1731\\b.*; the lines before it were published\n");

        assertThat(server.redis(count.split(" ", -1))).isEqualTo(BAD_LINE - 1L);
    }

    @Test
    void topicPublishStopsExactlyAtTheBadLine() {
        assertThat(synap.printed("topic create t --partitions 1", "")).doesNotContain("error");
        String input = lines(LINES, number -> "{'data':1,'partition_id':" + (number == BAD_LINE ? 5 : 0) + "}");

        assertThat(synap.printed("topic publish t -e a --batch -q", input))
                .startsWith("error: PARTITION_NOT_FOUND line 1731: ");

        assertThat(synap.printed("topic publish t -e a next", "")).isEqualTo("partition 0, offset 1730\n");
    }

    @Test
    void linesAboveTheRequestLimitsArePublishedInSmallerBatches() {
        assertThat(synap.printed("queue create large", "")).doesNotContain("error");

        assertThat(synap.printed("queue publish large --lines --batch-size 2000", lines(LINES, _ -> "x")))
                .endsWith("3000 messages\n");
        assertThat(synap.printed("queue publish large --lines", lines(10, _ -> "x".repeat(500_000))))
                .endsWith("10 messages\n");

        assertThat(synap.printed("queue delete large --yes", "")).isEqualTo("deleted, with 3010 messages\n");
    }

    @Test
    void keyImportNamesTheRefusedLine() {
        String input = lines(
                LINES, number -> "{'key':'k" + (number == BAD_LINE ? "x".repeat(100_000) : number) + "','value':'v'}");
        String error = "^error: KEY_TOO_LARGE line 1731: .*; the lines before it were imported\n";

        assertThat(synap.printed("kv import -q", input)).containsPattern(error);
        assertThat(server.redis("EXISTS", "k1", "k1730")).isEqualTo(2L);
        assertThat(server.redis("EXISTS", "k1732", "k2001", "k3000")).isEqualTo(0L);

        assertThat(synap.printed("kv import --nx -q", input)).containsPattern(error);
        assertThat(server.redis("EXISTS", "k2001", "k3000")).isEqualTo(0L);
    }

    @Test
    void keyImportReportsEvictions() {
        String input = lines(40, number -> "{'key':'large" + number + "','value':'" + "x".repeat(500_000) + "'}");

        assertThat(synap.printed("kv import", input))
                .containsPattern("Synap has evicted \\d+ keys during the import")
                .endsWith("exit 1\n");
        assertThat(server.redis("FLUSHALL")).isEqualTo("OK");
    }
}
