package io.synap.extension.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListQuerySchemaTest {
    record Row(String id, String name, long size, long millis, String level, String status) {}

    private static final ListQuerySchema<Row> FIELDS = ListQuerySchema.of("id", Row::id)
            .text("name", Row::name)
            .integer("size", Row::size)
            .time("time_ms", Row::millis)
            .orderedEnum("level", List.of("info", "warn", "error"), Row::level)
            .flag("large", row -> row.size() > 9)
            .attributes((row, name) -> name.equals("status") ? row.status() : "")
            .searching("id", "name");

    private static final List<Row> ROWS = List.of(
            new Row("c", "Disk 50% full", 100, 0, "error", "1000"),
            new Row("a", "disk_a is slow", 9, 1000, "info", "200"),
            new Row("b", "", 10, 2000, "warn", "503"),
            new Row("d", "Net is slow", 9, 3000, "info", "none"));

    private static final ExtensionRequest.Caller NOBODY = new ExtensionRequest.Caller() {
        @Override
        public boolean hasPermission(Permission permission, String project) {
            throw new AssertionError();
        }

        @Override
        public void require(Permission permission, String project) {
            throw new AssertionError();
        }

        @Override
        public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {
            throw new AssertionError();
        }
    };

    private static JsonNode answer(String query, List<Row> rows) {
        ObjectNode arguments = SnakeCaseJson.MAPPER.createObjectNode();
        for (String each : query.split("&", -1)) {
            arguments.put(each.substring(0, each.indexOf('=')), each.substring(each.indexOf('=') + 1));
        }
        ExtensionRequest request =
                new ExtensionRequest(arguments, Map.of(), InputStream.nullInputStream(), NOBODY, new ExhaustedHeap());
        return FIELDS.query(request, rows.stream(), row -> row).json();
    }

    private static String ids(JsonNode answer) {
        return String.join("", answer.get("data").findValuesAsText("id"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        size=9 | ad
        size__ne=9 | bc
        size__gt=9 | bc
        size__gte=10&size__lt=100 | b
        size__lte=10 | abd
        size__in=10,100 | bc
        name__like=%is slow | ad
        name__like=disk\\_% | a
        name__like=%0\\%% | c
        name__ilike=DISK_% | ac
        name__startswith=Disk | c
        name__endswith=full | c
        name__isnull=true | b
        name__isnull=false | acd
        time_ms__isnotnull= | abd
        time_ms__lt=1970-01-01T01:00:02+01:00 | a
        level__gte=WARN | bc
        large=true | bc
        attributes.status__gte=500 | bc
        attributes.status=none | d
        search=SLOW disk | a
        order_by=size&order=desc | cbad
        order_by=level | adbc
        order_by=time_ms&offset=1&limit=2 | ab
        """)
    void queryReturnsMatchingRowsInRequestedOrder(String query, String expected) {
        assertThat(ids(answer(query, ROWS))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        colour__eq=red | 'colour' is not a field
        order_by=colour | 'colour' is not a field
        size__near=1 | 'near' is not an operator
        size=big | size must be an integer
        size__like=1% | like requires a string field
        time_ms__gt=yesterday | time_ms must be milliseconds
        level=loud | one of info, warn, error
        name__like=a\\ | must not end with a backslash
        order=up | asc or desc
        limit=0 | from 1 to 1000
        offset=10001 | from 0 to 10000
        cursor=bnVsbA | the cursor does not belong
        cursor=? | the cursor does not belong
        """, quoteCharacter = '"')
    void invalidQueryParameterFailsWithDescriptiveMessage(String query, String message) {
        assertThatThrownBy(() -> answer(query, List.of()))
                .isInstanceOf(SynapException.class)
                .hasMessageContaining(message);
    }

    @Test
    void paginationContinuesAfterCursorRowIsDeleted() {
        JsonNode first = answer("order_by=size&limit=1", ROWS);
        String cursor = "&cursor=" + first.at("/metadata/cursor").asText();
        JsonNode rest = answer("order_by=size" + cursor, List.of(ROWS.get(0), ROWS.get(2), ROWS.get(3)));

        assertThat(ids(first) + ids(rest)).isEqualTo("adbc");
        assertThat(first.at("/metadata/total").asInt()).isEqualTo(4);
        assertThat(rest.at("/metadata/cursor").isNull()).isTrue();
        assertThatThrownBy(() -> answer("order_by=name" + cursor, ROWS)).hasMessageContaining("in this order");
    }

    @Test
    void onlyTheLastOfSeveralRowsWithTheSameIdIsListed() {
        List<Row> rows = new ArrayList<>(ROWS);
        rows.add(new Row("a", "", 50, 0, "info", ""));
        rows.add(new Row("d", "", 500, 0, "info", ""));

        JsonNode answer = answer("order_by=size&size__lt=200", rows);

        assertThat(ids(answer)).isEqualTo("bac");
        assertThat(answer.at("/metadata/total").asInt()).isEqualTo(3);
    }

    @Test
    void sqlLikePatternMatchesTheSameStringsAsTheEquivalentRegex() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        for (int round = 0; round < 2000; round++) {
            // The common start moves the rest across the words of the state.
            String start = "x".repeat(random.nextInt(140));
            String pattern = start + text(random, "a", "é", "😀", "%", "_");
            String text = start + text(random, "a", "é", "😀");
            assertThat(new SqlLikePattern(pattern).test(text))
                    .as("%s like %s, seed %d", text, pattern, seed)
                    .isEqualTo(text.matches(pattern.replace("%", ".*").replace('_', '.')));
        }
    }

    private static String text(Random random, String... symbols) {
        return random.ints(random.nextInt(6), 0, symbols.length)
                .mapToObj(each -> symbols[each])
                .collect(Collectors.joining());
    }

    @Test
    void likePatternWithManyWildcardsAvoidsCatastrophicBacktracking() {
        assertThat(new SqlLikePattern("%a".repeat(100) + "%b").test("a".repeat(65_536)))
                .isFalse();
    }

    private static final class ExhaustedHeap implements ExtensionRequest.Heap {
        @Override
        public boolean tryReserve(long bytes) {
            return false;
        }

        @Override
        public void refund(long bytes) {
            throw new AssertionError("nothing was taken");
        }
    }
}
