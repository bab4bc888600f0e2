package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Compares the anomalies with the alerts that the first column of Loghub's BGL marks. The server does not see that column.
 * {@code -Dsynap.loghub} names the folder of Loghub.
 */
class AnomalyAccuracyTest {
    private static final long HOUR_MILLIS = 3_600_000;

    private record Score(double precision, double recall) {
        static Score of(List<Found> marked, List<Found> alerts, Function<Found, Object> unit) {
            Set<Object> found = marked.stream().map(unit).collect(Collectors.toSet());
            Set<Object> wanted = alerts.stream().map(unit).collect(Collectors.toSet());
            double right = (double) found.stream().filter(wanted::contains).count();
            return new Score(right / Math.max(1, found.size()), right / wanted.size());
        }

        double f1() {
            return precision == 0 ? 0 : 2 * precision * recall / (precision + recall);
        }

        String text() {
            return "precision %.2f recall %.2f F1 %.2f".formatted(precision, recall, f1());
        }
    }

    private final List<Found> records = new ArrayList<>();
    private List<Found> alerts = List.of();
    private String path = "";

    @Test
    void anomalyDetectorHasHigherF1ScoreThanNaivelyFlaggingEveryNewLogPattern() throws IOException {
        List<String> lines = Files.readAllLines(Loghub.folder().resolve("BGL/BGL_2k.log"));
        LogServerFixture server = LogServerFixture.shared();
        String project = server.newProject();
        path = "/api/v1/projects/" + project;
        server.post(
                        path + "/files?name=bgl&wait=true",
                        lines.stream().map(line -> line.split(" ", 2)[1]).collect(Collectors.joining("\n")))
                .ok();
        new FilteredLogScan(server.store(), project, SnakeCaseJson.MAPPER.createObjectNode())
                .forEach(records::add, share -> true);
        assertThat(records).hasSameSizeAs(lines);
        alerts = IntStream.range(0, lines.size())
                .filter(i -> !lines.get(i).startsWith("- "))
                .mapToObj(records::get)
                .toList();

        Set<String> seen = new HashSet<>();
        List<Score> firsts = measure("the first line of each pattern", each -> seen.add(each.patternId()));
        List<Score> fresh = measure("findings of new patterns", inFindings("\"kinds\":[\"new_pattern\"]"));
        measure("level >= error", AnomalyAccuracyTest::isError);
        Predicate<Found> isFound = inFindings("\"sensitivity\":\"medium\"");
        List<Score> all = measure("all findings", isFound);
        measure("all findings, level >= error", isFound.and(AnomalyAccuracyTest::isError));
        measure("all findings, low", inFindings("\"sensitivity\":\"low\""));
        measure("all findings, high", inFindings("\"sensitivity\":\"high\""));

        for (int unit = 0; unit < all.size(); unit++) {
            assertThat(all.get(unit).f1()).isGreaterThan(firsts.get(unit).f1());
            assertThat(fresh.get(unit).f1()).isGreaterThan(firsts.get(unit).f1());
        }
    }

    private static boolean isError(Found record) {
        return record.entry().level().compareTo(LogEntryLevel.ERROR) >= 0;
    }

    /** A finding marks the lines of its patterns in its range, or all lines there if it is about a source. */
    private Predicate<Found> inFindings(String argument) {
        JsonNode findings = LogServerFixture.shared()
                .post(path + "/anomalies", "{\"limit\":1000,\"timeout_ms\":60000," + argument + "}")
                .ok()
                .path("findings");
        return record -> findings.valueStream()
                .anyMatch(each ->
                        (each.path("pattern_id").asText(record.patternId()).equals(record.patternId())
                                        || each.path("related_pattern_ids")
                                                .valueStream()
                                                .anyMatch(id -> id.asText().equals(record.patternId())))
                                && record.timeMillis() >= each.path("from_ms").asLong()
                                && record.timeMillis() < each.path("to_ms").asLong());
    }

    private List<Score> measure(String name, Predicate<Found> isMarked) {
        List<Found> marked = records.stream().filter(isMarked).toList();
        Score lines = Score.of(marked, alerts, Found::id);
        Score hours = Score.of(marked, alerts, each -> each.timeMillis() / HOUR_MILLIS);
        System.out.printf("BGL, %-31s lines: %s; hours: %s%n", name, lines.text(), hours.text());
        return List.of(lines, hours);
    }
}
