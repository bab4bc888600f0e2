package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Loki's own client. The test runs if {@code logcli} is on the PATH. */
@Timeout(120)
@Tag("nightly")
class LokiClientTest {
    private static final String TILL = "{app=\"till\"}";
    private static final List<String> LINES =
            IntStream.range(0, 25).mapToObj(i -> "msg=paid order=" + i).toList();
    private static final LokiFixture SHOP = new LokiFixture();

    @BeforeAll
    static void push() {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "logcli"))),
                "logcli is not installed");
        // Lines with one time are at the borders of the batches.
        SHOP.push(
                Map.of("app", "till"),
                IntStream.range(0, 25)
                        .mapToObj(i -> SHOP.entry(i / 3, LINES.get(i)))
                        .toList());
        SHOP.await(25);
    }

    private static Process start(String... arguments) throws IOException {
        Stream<String> options = Stream.of("logcli", "--quiet", "--addr=" + SHOP.server.url(""), "--org-id=" + SHOP.id);
        return new ProcessBuilder(Stream.concat(options, Stream.of(arguments)).toList())
                .redirectErrorStream(true)
                .start();
    }

    private static String run(String... arguments) throws Exception {
        Process logcli = start(arguments);
        String output = new String(logcli.getInputStream().readAllBytes(), UTF_8);
        assertThat(logcli.waitFor()).as(output).isZero();
        return output;
    }

    @Test
    void logcliBatchedQueryReturnsEachLineOnce() throws Exception {
        assertThat(run("query", "-o", "raw", "--batch=7", "--limit=100", TILL).lines())
                .containsExactlyInAnyOrderElementsOf(LINES);
    }

    @Test
    void logcliCommandsForMetadataAndInstantQueriesReturnExpectedResults() throws Exception {
        assertThat(run("series", TILL)).contains("{app=\"till\", service_name=\"till\"}");
        assertThat(run("stats", TILL)).contains("entries: 25");
        assertThat(run("instant-query", "sum(count_over_time(" + TILL + "[1h]))"))
                .contains("\"25\"");
        assertThat(run("detected-fields", TILL)).containsPattern("order\\s+type: int\\s+cardinality: 25");
    }

    @Test
    void logcliTailPrintsTheMostRecentLogLinesUpToItsLimit() throws Exception {
        Process logcli = start("query", "--tail", "-o", "raw", "--limit=2", TILL);
        try (BufferedReader output = logcli.inputReader(UTF_8)) {
            assertThat(output.lines().limit(2)).containsExactlyElementsOf(LINES.subList(23, 25));
        } finally {
            logcli.destroyForcibly();
        }
    }
}
