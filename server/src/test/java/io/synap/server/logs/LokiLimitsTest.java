package io.synap.server.logs;

import static io.synap.server.logs.LokiProject.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Loki's query API at its limits. */
class LokiLimitsTest {
    private static final String TILL = "{app=\"till\"}";
    private static final LokiProject SHOP = new LokiProject();

    @BeforeAll
    static void push() {
        SHOP.push(
                Map.of("app", "till"),
                IntStream.range(0, 50).mapToObj(i -> SHOP.entry(i, "paid")).toList());
        SHOP.await(50);
    }

    @Test
    void linesThatTakeTooMuchMemoryGiveAPartialResult() {
        JsonNode answer = SHOP.get("query_range", "query", TILL + " | line_format `{{repeat 60000 __line__}}`");

        assertThat(answer.at("/data/result/0/values").size()).isBetween(30, 40);
        assertThat(answer.path("warnings").toString()).contains("partial");
    }

    @Test
    void anAnswerThatIsTooLargeIsRefusedWithItsReason() {
        // JSON has six bytes for this character.
        String query = TILL + " | line_format `{{repeat 200000 \"\\x01\"}}`";

        assertThat(SHOP.server.get(SHOP.path("query_range", "query", query)).text())
                .startsWith("the answer has more than 16 MB");
    }

    @Test
    void theMostPointsAreAllowedBetweenAnyTimes() {
        JsonNode answer = SHOP.get(
                "query_range",
                "query",
                "vector(1)",
                "start",
                SHOP.at(1),
                "end",
                SHOP.at(11_000 * SECOND + 1),
                "step",
                "1");

        assertThat(answer.at("/data/result/0/values").size()).isEqualTo(11_001);
    }
}
