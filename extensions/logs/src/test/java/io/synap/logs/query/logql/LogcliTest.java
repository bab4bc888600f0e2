package io.synap.logs.query.logql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the corpus against Loki's own parser and engine, if {@code logcli} is on the PATH. With {@code --stdin} it needs no server.
 * {@link LogQlCorpusTest} checks Synap against the same corpus.
 */
@Tag("nightly")
final class LogcliTest {
    @TempDir
    Path folder;

    private record Answer(boolean isAccepted, String output) {}

    @BeforeAll
    static void needsLogcli() {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .anyMatch(place -> Files.isExecutable(Path.of(place, "logcli"))),
                "logcli is not on the PATH");
    }

    @Test
    void lokiAcceptsAndRejectsTheSameLogQlQueriesAsSynap() {
        assertSoftly(softly -> LogQlCorpus.queries().forEach(query -> {
            Answer answer = logcli(query.text(), "fmt");
            // Loki finds the mistakes inside of stages only when it builds the pipeline.
            if (answer.isAccepted() && query.text().startsWith("{")) {
                answer = logcli("line\n", "--stdin", "query", "--quiet", query.text());
            }
            softly.assertThat(answer.isAccepted())
                    .as("%s: %s", query.text(), answer.output())
                    .isEqualTo(query.error().isEmpty() != query.differs());
        }));
    }

    @Test
    void lokiPipelinesReturnTheSameLinesAndLabelsAsSynap() {
        assertSoftly(softly -> LogQlCorpus.runs().forEach(run -> {
            Answer answer = logcli(
                    String.join("\n", run.lines()) + "\n",
                    "--stdin",
                    "query",
                    "--quiet",
                    "--output=jsonl",
                    "--include-common-labels",
                    run.query());
            assertThat(answer.isAccepted()).as(answer.output()).isTrue();
            List<String> results = answer.output()
                    .lines()
                    .map(LogcliTest::json)
                    .map(line -> run.show(
                            labels(line.path("labels")), line.path("line").asText()))
                    .sorted()
                    .toList();
            softly.assertThat(results.equals(run.results()))
                    .as("%s: %s", run.query(), results)
                    .isEqualTo(!run.differs());
        }));
    }

    @Test
    void lokiEvaluatesLogQlOperatorsToTheSameValuesAsSynap() {
        assertSoftly(softly -> LogQlCorpus.calculations().forEach((query, value) -> {
            Answer answer = logcli("", "--stdin", "instant-query", "--quiet", "--", query);
            String result = !answer.isAccepted()
                    ? answer.output()
                    : json(answer.output())
                            .valueStream()
                            .map(series -> LabelSets.text(labels(series.path("metric"))) + " "
                                    + series.at("/value/1").asText())
                            .collect(Collectors.joining("; "));
            softly.assertThat(result).as(query).isEqualTo(value);
        }));
    }

    private static JsonNode json(String text) {
        return SnakeCaseJson.read(text.getBytes(StandardCharsets.UTF_8), JsonNode.class);
    }

    private static Map<String, String> labels(JsonNode object) {
        return object.propertyStream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, label -> label.getValue().asText()));
    }

    private Answer logcli(String input, String... arguments) {
        try {
            Path output = folder.resolve("output");
            ProcessBuilder builder = new ProcessBuilder(Stream.concat(Stream.of("logcli"), Stream.of(arguments))
                            .toList())
                    .redirectInput(
                            Files.writeString(folder.resolve("input"), input).toFile())
                    .redirectOutput(output.toFile())
                    .redirectErrorStream(true);
            builder.environment().put("TZ", "UTC");
            Process process = builder.start();
            process.onExit()
                    .orTimeout(1, TimeUnit.MINUTES)
                    .whenComplete((_, _) -> process.destroyForcibly())
                    .join();
            return new Answer(process.exitValue() == 0, Files.readString(output));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
