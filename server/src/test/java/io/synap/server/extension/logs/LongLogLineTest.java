package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A line or an attribute that exceeds one record is stored in parts, or its sender gets an error. */
class LongLogLineTest {
    private static final String LINE = "ERROR import failed: " + "row 7 €, ".repeat(10_000) + "caused by Quixote";
    private static final String[] JSON = {"Content-Type", "application/json"};

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();

    private Answer post(String route, String body) {
        return server.post(path(project) + route, body, JSON);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /logs             | ["LINE"]
        /logs             | LINE
        /files            | LINE
        /gelf             | {"short_message":"LINE"}
        /loki/api/v1/push | {"streams":[{"stream":{"app":"till"},"values":[["0","LINE"]]}]}
        /v1/logs          | {"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"LINE"}}]}]}]}
        """)
    void longLineIsStoredInPartsAndCountsOnce(String route, String body) {
        assertThat(post(route, body.replace("LINE", LINE)).status()).isBetween(200, 204);

        List<JsonNode> records = records(project, 2);
        assertThat(String.join("", bodies(project, 2))).isEqualTo(LINE);
        assertThat(records)
                .map(each -> at(each, "/level /lines /attributes/log.continued"))
                .containsExactly(List.of("error", "1", ""), List.of("error", "0", "true"));
        assertThat(server.store()
                        .rooms(project)
                        .awaitCheckpoint(checkpoint -> checkpoint.lines() > 0, Duration.ofSeconds(30)))
                .satisfies(checkpoint -> assertThat(checkpoint.lines()).isOne())
                .satisfies(checkpoint -> assertThat(checkpoint.entries()).isOne());
    }

    @Test
    void longAttributeNamesWithTheSameStartStayDistinct() {
        String body = """
            {"streams":[{"stream":{"app":"till"},"values":[["0","paid",{"NAMEx":"one","NAMEy":"two"}]]}]}\
            """;

        assertThat(post("/loki/api/v1/push", body.replace("NAME", "n".repeat(300)))
                        .status())
                .isEqualTo(204);

        assertThat(records(project, 1).getFirst().path("attributes").properties())
                .filteredOn(attribute -> attribute.getKey().matches("n+…[0-9a-f]{16}"))
                .map(attribute -> attribute.getValue().asText())
                .containsExactlyInAnyOrder("one", "two");
    }

    @Test
    void longElasticsearchDocumentIsStoredInParts() {
        String document = "{\"message\":\"" + LINE + "\"}";

        post("/_bulk", "{\"create\":{\"_id\":\"a\"}}\n" + document).ok();

        assertThat(String.join("", bodies(project, 2))).isEqualTo(document);
    }

    @Test
    void longEntryOfAnExportKeepsItsLevelAndItsText() {
        post("/files", "msg,level\n" + LINE.replace(",", "").replace("ERROR ", "") + ",warn\n")
                .ok();

        assertThat(records(project, 3)).map(each -> each.path("level").asText()).containsOnly("warn");
        assertThat(bodies(project, 3).getLast()).contains("caused by Quixote");
    }

    @Test
    void attributeBeyondTheLimitsFollowsItsLineAsText() {
        String trace = "at a.B.c ".repeat(5000) + "Quixote";

        post("/v1/logs", otlpRequestOf("""
            {"body":{"stringValue":"failed"},"attributes":[{"key":"exception.stacktrace","value":{"stringValue":"%s"}}]}
            """.formatted(trace))).ok();

        assertThat(bodies(project, 2)).containsExactly("failed", "exception.stacktrace=" + trace);
    }

    @Test
    void senderIsToldOfALineThatIsTooLargeAndItsOtherLinesAreStored() {
        String huge = "x".repeat((1 << 20) + 1);
        String attributes = IntStream.range(0, 600)
                .mapToObj(i -> "\"k" + i + "\":\"v\"")
                .collect(Collectors.joining(",", "{", "}"));

        Answer loki = post(
                "/loki/api/v1/push",
                "{\"streams\":[{\"values\":[[\"0\",\"%s\"],[\"0\",\"a\",%s],[\"0\",\"b\"]]}]}"
                        .formatted(huge, attributes));
        Answer own = post("/logs", "[\"" + huge + "\",\"c\"]");

        assertThat(loki.toString()).startsWith("400").contains("2 of 3 lines were rejected", "1048576 bytes");
        assertThat(at(own.ok(), "/accepted /rejected /cut")).containsExactly("1", "1", "0");
        assertThat(bodies(project, 2)).containsExactly("b", "c");
    }

    private static String otlpRequestOf(String records) {
        return "{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[%s]}]}]}".formatted(records);
    }
}
