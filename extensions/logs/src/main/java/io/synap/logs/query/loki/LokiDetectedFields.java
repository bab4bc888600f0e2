package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.logql.LabelSets;
import io.synap.logs.query.logql.LabeledLogLine;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.logql.LogQlPipeline;
import io.synap.logs.query.logql.LogQlQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The metadata of the latest lines of a query, and what {@code json} or {@code logfmt} finds in them. Confined to one thread. */
final class LokiDetectedFields {
    private static final LogQlPipeline JSON =
            LogQlQuery.parse("{any=\"stream\"} | json").pipeline();
    private static final LogQlPipeline LOGFMT =
            LogQlQuery.parse("{any=\"stream\"} | logfmt").pipeline();
    private static final int LIMIT = 1000;
    private static final long HELD_BYTES_MAX = 16 << 20;
    private static final int VALUE_BYTES = 96;
    private static final int PATH_CHARS_MAX = 1 << 20;

    /** A field has the first type that all its values have. */
    private enum Type {
        INT("-?\\d{1,18}"),
        FLOAT("-?\\d++(\\.\\d++)?([eE][+-]?\\d++)?"),
        BOOLEAN("true|false"),
        DURATION("-?(?:\\d++(?:\\.\\d++)?(?:ns|us|µs|ms|s|m|h))++"),
        BYTES("(?i)\\d++(\\.\\d++)? ?([kmgtp]i?)?b"),
        STRING("(?s).*");

        private final Pattern form;

        Type(String form) {
            this.form = Pattern.compile(form);
        }

        static Type of(SortedSet<String> values) {
            return Stream.of(values())
                    .filter(type -> values.stream().allMatch(type.form.asMatchPredicate()))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** @param parsers none for metadata */
    private record Field(SortedSet<String> values, SortedSet<String> parsers, List<String> jsonPath) {}

    private final LokiRequest call;
    private final int limit;
    private final SortedMap<String, Field> fields = new TreeMap<>();
    private long heldBytes;
    private int linesLeft;

    LokiDetectedFields(LokiRequest call) {
        this.call = call;
        LokiParameters parameters = call.parameters();
        limit = parameters.count(
                "limit", parameters.count("field_limit", LIMIT, LokiParameters.LINES_MAX), LokiParameters.LINES_MAX);
        linesLeft = parameters.count("line_limit", LIMIT, LokiParameters.LINES_MAX);
    }

    void names() throws IOException {
        read();
        List<ObjectNode> shown = fields.entrySet().stream()
                .limit(limit)
                .map(each -> json(each.getKey(), each.getValue()))
                .toList();
        call.out().writeObjectField("fields", shown);
        call.out().writeNumberField("limit", limit);
    }

    void values() throws IOException {
        read();
        Field field = fields.get(call.parameters().text("name"));
        call.out()
                .writeObjectField(
                        "values",
                        field == null
                                ? List.of()
                                : field.values().stream().limit(limit).toList());
        call.out().writeNumberField("limit", limit);
    }

    private static ObjectNode json(String name, Field field) {
        ObjectNode json = SnakeCaseJson.object()
                .put("label", name)
                .put("type", Type.of(field.values()).name().toLowerCase(Locale.ROOT))
                .put("cardinality", field.values().size())
                .putPOJO("parsers", field.parsers().isEmpty() ? null : field.parsers());
        return field.jsonPath().isEmpty() ? json : json.putPOJO("jsonPath", field.jsonPath());
    }

    private void read() {
        LokiParameters parameters = call.parameters();
        LogQlPipeline pipeline = LogQlQuery.parse(parameters.required("query")).pipeline();
        call.lines()
                .read(
                        pipeline.scan(parameters.start(), parameters.end()),
                        LogQlLineSource.Order.NEWEST_FIRST,
                        stored -> {
                            LabeledLogLine line = pipeline.apply(stored);
                            if (line != null) {
                                linesLeft--;
                                add(line);
                            }
                            return linesLeft > 0 && heldBytes < HELD_BYTES_MAX;
                        });
        if (heldBytes >= HELD_BYTES_MAX) {
            call.lines().markPartial();
        }
    }

    private void add(LabeledLogLine line) {
        line.metadata().forEach(this::add);
        boolean isJson = line.text().stripLeading().startsWith("{");
        LabeledLogLine bare = new LabeledLogLine(line.nanos(), line.text(), line.stream(), line.metadata());
        Map<String, String> parsed =
                Objects.requireNonNull((isJson ? JSON : LOGFMT).apply(bare)).parsed();
        Map<String, List<String>> paths =
                isJson && !fields.keySet().containsAll(parsed.keySet()) ? paths(line.text()) : Map.of();
        parsed.forEach((name, value) -> {
            if (!name.startsWith("__error") && !value.isEmpty()) {
                Field field = add(name, value);
                field.parsers().add(isJson ? "json" : "logfmt");
                if (field.jsonPath().isEmpty()) {
                    field.jsonPath()
                            .addAll(paths.getOrDefault(
                                    name, paths.getOrDefault(name.replaceFirst("_extracted$", ""), List.of())));
                }
            }
        });
    }

    private Field add(String name, String value) {
        Field field = fields.computeIfAbsent(name, _ -> {
            hold(4L * VALUE_BYTES + 4L * name.length());
            return new Field(new TreeSet<>(), new TreeSet<>(), new ArrayList<>());
        });
        if (field.values().add(value)) {
            hold(VALUE_BYTES + 2L * value.length());
        }
        return field;
    }

    private void hold(long bytes) {
        call.lines().reserve(bytes);
        heldBytes += bytes;
    }

    /** The keys that lead to each label of a line. Grafana needs them to extract one field. */
    private static Map<String, List<String>> paths(String text) {
        Map<String, List<String>> paths = new HashMap<>();
        try (JsonParser json = SnakeCaseJson.MAPPER.createParser(text)) {
            long chars = 0;
            for (JsonToken token = json.nextToken();
                    token != null && chars < PATH_CHARS_MAX;
                    token = json.nextToken()) {
                if (token == JsonToken.START_ARRAY) {
                    json.skipChildren();
                } else if (token.isScalarValue()) {
                    List<String> path = new ArrayList<>();
                    for (JsonStreamContext at = json.getParsingContext(); at.inObject(); at = at.getParent()) {
                        path.add(at.getCurrentName());
                    }
                    String name = LabelSets.name(String.join("_", path.reversed()));
                    chars += name.length();
                    paths.putIfAbsent(name, path.reversed());
                }
            }
        } catch (IOException cut) {
            // As in the stage json, what was found before the mistake stays.
            return paths;
        }
        return paths;
    }
}
