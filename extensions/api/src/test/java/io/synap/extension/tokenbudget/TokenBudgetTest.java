package io.synap.extension.tokenbudget;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TokenBudgetTest {
    private static ObjectNode result(int problems, int others) {
        ObjectNode result = SnakeCaseJson.MAPPER.createObjectNode().put("total", 7);
        IntStream.range(0, problems).forEach(result.putArray("problems")::add);
        IntStream.range(0, others).forEach(result.putArray("others")::add);
        return result;
    }

    private static TokenBudget minimal(ObjectNode result) {
        return TokenBudget.of(result, OutputDetailLevel.MINIMAL, 800, "", null);
    }

    private static String text(Random random) {
        int first = List.of(0, 0x20, 0x61, 0x4e00).get(random.nextInt(4));
        return random.ints(random.nextInt(1 << random.nextInt(11)), first, first + 26)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
    }

    private static JsonNode value(Random random, int depth) {
        if (depth == 0 || random.nextBoolean()) {
            return TextNode.valueOf(text(random));
        }
        ObjectNode object = SnakeCaseJson.MAPPER.createObjectNode();
        ArrayNode array = object.putArray(text(random));
        for (int i = random.nextInt(4); i > 0; i--) {
            array.add(value(random, depth - 1));
            object.set(text(random), value(random, depth - 1));
        }
        return object;
    }

    @Test
    void paginationKeepsEachPageWithinTheTokenLimitAndReturnsEveryRowOnce() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        for (int round = 0; round < 20; round++) {
            ObjectNode result = SnakeCaseJson.MAPPER.createObjectNode().put("link", text(random));
            IntStream.range(0, random.nextInt(6)).forEach(i -> result.set("head" + i, value(random, 2)));
            int count = random.nextInt(20);
            IntStream.range(0, count)
                    .forEach(i -> result.withArrayProperty("rows").add(value(random, 3)));
            for (OutputDetailLevel tier : OutputDetailLevel.values()) {
                int rows = 0;
                String cursor = null;
                do {
                    TokenBudget page = TokenBudget.of(result, tier, tier.tokensMax(), "", cursor);
                    assertThat(LlmTokenEstimator.count(page.json().toString()))
                            .as("seed " + seed)
                            .isLessThanOrEqualTo(tier.tokensMax());
                    rows += page.json().at("/data/rows").size();
                    assertThat(page.json().at("/omitted/rows").asInt())
                            .as("seed " + seed)
                            .isEqualTo(count - rows);
                    cursor = page.json().path("cursor").textValue();
                } while (cursor != null);
                assertThat(rows).as("seed " + seed).isEqualTo(count);
            }
        }
    }

    @Test
    void firstListOfATruncatedResultGetsTheLargestShareOfTheTokenBudget() {
        JsonNode data = minimal(result(1000, 1000)).json().path("data");

        assertThat(data.path("total").asInt()).isEqualTo(7);
        assertThat(data.path("others").size())
                .isPositive()
                .isBetween(
                        data.path("problems").size() / 3 - 1,
                        data.path("problems").size() / 3);
    }

    @Test
    void truncatedStringsAndArraysShowOmittedCount() {
        ObjectNode result = SnakeCaseJson.MAPPER.createObjectNode();
        ObjectNode row = result.putArray("rows").addObject().put("text", "word ".repeat(1000));
        IntStream.range(0, 100).forEach(row.putArray("numbers")::add);

        JsonNode shown = minimal(result).json().at("/data/rows/0");

        assertThat(shown.path("text").asText()).matches("word .*\\[\\+4\\d{3} chars]");
        assertThat(shown.at("/numbers/20").asText()).isEqualTo("[+80 items]");
    }

    @Test
    void truncatedPageReturnsCursorOfLastIncludedRow() {
        List<String> cursors = new ArrayList<>();
        IntStream.range(0, 1000).forEach(i -> cursors.add("after " + i));

        TokenBudget part = TokenBudget.ofPage(result(1000, 0), OutputDetailLevel.MINIMAL, cursors, "next");
        TokenBudget whole = TokenBudget.ofPage(result(1000, 0), OutputDetailLevel.FULL, cursors, "next");

        assertThat(part.json().path("cursor").asText())
                .isEqualTo("after " + part.json().at("/data/problems/" + (part.rows() - 1)));
        assertThat(whole.json().path("cursor").asText()).isEqualTo("next");
    }

    @Test
    void staleCursorAndTooSmallBudgetAreRejected() {
        String cursor = minimal(result(1000, 0)).json().path("cursor").asText();

        assertThatThrownBy(() -> TokenBudget.of(result(1001, 0), OutputDetailLevel.MINIMAL, 800, "", cursor))
                .hasMessageContaining("start without a cursor");
        assertThatThrownBy(() -> TokenBudget.of(result(1, 0), OutputDetailLevel.MINIMAL, 50, "", null))
                .hasMessageContaining("give at least 400");
    }
}
