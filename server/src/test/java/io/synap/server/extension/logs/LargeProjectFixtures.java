package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Two analysed projects of the shared server that no test changes the records of, and the checks of budgets. Thread-safe. */
public final class LargeProjectFixtures {
    /** The budgets that the manual promises. */
    public static final Map<String, Integer> BUDGETS = Map.of("minimal", 800, "standard", 4000, "full", 10_000);

    /** Texts of many kinds, of which some have many tokens for their length. */
    public static final List<String> TEXTS =
            List.copyOf(TokenEstimateAccuracyTest.texts(3000).values());

    private static final class Many {
        static final String ID =
                analysed(LogServerFixture.newId(), AnalysisFixture.log(50_000, LargeProjectFixtures::line));
    }

    private static final class Wide {
        static final String ID =
                analysed((LogServerFixture.newId() + "-" + "x7Q".repeat(21)).substring(0, 64), wideLines());
    }

    private LargeProjectFixtures() {}

    /** 50,000 lines with about 2,500 patterns of errors. The pool fails before the payments, and one line is fatal. */
    public static String many() {
        return Many.ID;
    }

    /** With the longest id, lines of {@link #TEXTS} up to 64 KB, and 100 attributes in each. */
    public static String wide() {
        return Wide.ID;
    }

    private static String line(int number) {
        Random random = new Random(number * 0x9E3779B97F4A7C15L);
        if (number == 41_234) {
            return "FATAL the worker has died of java.lang.OutOfMemoryError: Java heap space";
        }
        if (number % 20 == 7) {
            return "ERROR " + word(random) + " " + word(random) + " failed " + word(random);
        }
        // Once in each 1,000 lines, at uneven distances.
        int block = number / 1000;
        int start = block * 1000 + block * block * 7 % 41 * 20;
        return switch (number - start) {
            case 0 -> "ERROR connection pool of the database is exhausted";
            case 1 -> "ERROR payment " + number + " timed out";
            default -> "INFO order " + number + " paid in " + random.nextInt(90) + " ms";
        };
    }

    private static String word(Random random) {
        return random.ints(7, 'g', 'z').mapToObj(Character::toString).collect(Collectors.joining());
    }

    private static String wideLines() {
        return IntStream.range(0, TEXTS.size())
                .mapToObj(kind -> {
                    String text = TEXTS.get(kind);
                    var line = SnakeCaseJson.MAPPER
                            .createObjectNode()
                            .put("level", "error")
                            .put("logger", text.substring(0, 200))
                            .put("message", kind % 6 == 4 ? text.repeat(20) : text);
                    IntStream.range(0, 100).forEach(i -> line.put(i + text.substring(0, 20), text.substring(0, 20)));
                    return line + "\n";
                })
                .collect(Collectors.joining());
    }

    /** Creates a project with this log and its analysis. */
    public static String analysed(String id, String log) {
        LogServerFixture server = LogServerFixture.shared();
        server.store().save(server.store().newProject(id));
        var _ = new AnalysisFixture(server, id).of(log);
        return id;
    }

    /** Checks an answer with real tokenizers. */
    public static JsonNode withinBudget(String tier, String text) {
        assertThat(ReferenceTokenizers.count(text)).as(text).isLessThanOrEqualTo(BUDGETS.get(tier));
        return SnakeCaseJson.read(text.getBytes(StandardCharsets.UTF_8), JsonNode.class);
    }

    /** All answers from the first on. The function gets the cursor, and null at first. */
    public static List<JsonNode> pages(Function<@Nullable String, JsonNode> page) {
        return Stream.iterate(
                        page.apply(null),
                        each -> !each.isMissingNode(),
                        each -> each.has("cursor")
                                ? page.apply(each.path("cursor").asText())
                                : each.path("cursor"))
                .limit(1000)
                .toList();
    }

    /** One field of all rows of one list. */
    public static List<String> column(List<JsonNode> pages, String list, String field) {
        return pages.stream()
                .flatMap(page -> page.path("data").path(list).valueStream())
                .map(row -> row.path(field).asText())
                .toList();
    }
}
