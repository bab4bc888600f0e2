package io.synap.server.transport.http.openapi;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The conventions of the canonical API, over the document that a server returns. */
final class CanonicalDocumentTest {
    private static final Pattern SNAKE_CASE = Pattern.compile("[a-z][a-z0-9]*(_[a-z0-9]+)*(__[a-z]+)?");
    private static final Pattern MILLIS = Pattern.compile(".*_ms(_min|__[a-z]+)?");
    private static final Pattern TIME_NAME = Pattern.compile(
            "(.*_)?(at|timestamp|date|time|since|until|deadline|ttl|age|idle|duration|latency|timeout|delay|interval|expiry"
                    + "|in|secs?|seconds|millis|micros|nanos|us|ns|minutes|hours|days)");
    private static final Pattern TIME_DESCRIPTION = Pattern.compile(
            "^(When |The time (of|at|since|until|after) |The (milli|micro)?seconds )|ISO 8601|since 1970|in"
                    + " (milli|micro)?seconds|2026-01-31T");

    /** Field names that look like times but hold a count and a position. */
    private static final Set<String> NO_TIMES = Set.of("without_time", "from");

    private static final Set<String> OTHER_PAGING =
            Set.of("offset", "from_offset", "page", "page_size", "per_page", "after", "before", "next", "skip");

    private static OpenApiValidator validator;
    private static JsonNode document;
    private static final Map<String, JsonNode> OPERATIONS = new LinkedHashMap<>();

    private record Member(String name, JsonNode schema, String description) {
        boolean is(String type) {
            return schema.path("type").toString().contains('"' + type + '"');
        }

        boolean isListOf(String type) {
            return new Member(name, schema.path("items"), description).is(type);
        }

        @Override
        public String toString() {
            return name + ": " + description;
        }
    }

    @BeforeAll
    static void readTheDocument() {
        document = LogServerFixture.shared().get("/openapi/canonical.json").ok();
        validator = new OpenApiValidator(document);
        document.get("paths")
                .forEachEntry(
                        (path, item) -> item.forEachEntry((method, each) -> OPERATIONS.put(method + " " + path, each)));
    }

    @Test
    void noSchemaHasTheNameOfTheGoConstructorOfAnother() {
        JsonNode schemas = document.at("/components/schemas");

        assertThat(schemas.fieldNames()).toIterable().isNotEmpty().noneMatch(name -> schemas.has("New" + name));
    }

    /** Every member of an object, and every parameter of a path or a query. */
    private static List<Member> members() {
        List<Member> members = new ArrayList<>();
        collect(document, members);
        return members;
    }

    private static void collect(JsonNode node, List<Member> members) {
        if (node.path("in").asText().matches("path|query")) {
            members.add(new Member(
                    node.get("name").asText(),
                    node.get("schema"),
                    node.get("description").asText()));
        }
        node.path("properties")
                .forEachEntry((name, schema) -> members.add(
                        new Member(name, schema, schema.path("description").asText())));
        node.forEach(child -> {
            if (!child.equals(node.get("examples")) || child.has("type")) {
                collect(child, members);
            }
        });
    }

    @Test
    void openApiDocumentIsValidAndExamplesMatchSchemas() {
        assertThat(validator.faults()).isEmpty();
        List<String> wrong = new ArrayList<>();
        OPERATIONS.forEach((route, operation) -> {
            for (JsonNode media : operation.findParents("examples")) {
                media.get("examples")
                        .forEach(example -> validator
                                .differences(media.path("schema"), example.path("value"))
                                .forEach(fault -> wrong.add(route + " " + fault)));
            }
        });
        assertThat(wrong).isEmpty();
    }

    @Test
    void canonicalOpenApiDocumentOmitsAliasAndCompatibilityRoutes() {
        assertThat(OPERATIONS.keySet()).allMatch(route -> route.matches("\\w+ /api/v1(/([a-z][a-z.-]*|\\{[a-z_]+}))+"));
        assertThat(document.get("tags").findValuesAsText("name"))
                .doesNotContain(OpenApiGenerator.OTHER_PATHS, "Published protocol", "Loki queries");
        assertThat(OPERATIONS.values().stream()
                        .map(each -> each.get("operationId").asText()))
                .contains("queuePublish", "queueReceive", "queueAck", "postQueuesQueueAck", "kvGet", "apikeyList")
                .doesNotHaveDuplicates();
    }

    @Test
    void fullOpenApiDocumentContainsAllCanonicalOperations() {
        JsonNode paths = LogServerFixture.shared().get("/openapi.json").ok().get("paths");

        assertThat(OPERATIONS.keySet())
                .allMatch(route -> paths.path(route.split(" ", 2)[1]).has(route.split(" ", 2)[0]));
    }

    @Test
    void allApiFieldAndParameterNamesAreInSnakeCase() {
        assertThat(members().stream().map(Member::name).distinct())
                .hasSizeGreaterThan(500)
                .allMatch(name -> SNAKE_CASE.matcher(name).matches());
    }

    @Test
    void everyTimeFieldIsANumberAndHasANameEndingInMs() {
        assertThat(members().stream()
                        .filter(member -> !MILLIS.matcher(member.name()).matches() && !NO_TIMES.contains(member.name()))
                        .filter(member -> member.is("integer") || member.is("number") || member.is("string"))
                        .filter(member -> TIME_NAME.matcher(member.name()).matches()
                                || TIME_DESCRIPTION
                                        .matcher(member.description())
                                        .find())
                        .map(Member::toString)
                        .distinct())
                .as("times that need Field.canonically or Field.superseded")
                .isEmpty();
        assertThat(members().stream()
                        .filter(member -> MILLIS.matcher(member.name()).matches())
                        .filter(member -> !member.is("integer") && !member.is("number") && !member.isListOf("integer"))
                        .map(Member::toString)
                        .distinct())
                .as("times that are no numbers")
                .isEmpty();
        assertThat(members().stream()
                        .filter(member -> member.name().equals("from")
                                && member.description().contains("milliseconds"))
                        .map(Member::toString))
                .as("from is a position, and from_ms a time")
                .isEmpty();
    }

    @Test
    void everyListEndpointUsesTheSameCursorPaginationFormat() {
        List<String> lists = new ArrayList<>();
        OPERATIONS.forEach((route, operation) -> {
            List<String> query = operation
                    .path("parameters")
                    .valueStream()
                    .filter(parameter -> parameter.path("in").asText().equals("query"))
                    .filter(parameter -> !parameter.get("description").asText().startsWith("For server-sent events"))
                    .map(parameter -> parameter.get("name").asText())
                    .toList();
            JsonNode result = validator
                    .resolved(operation.at("/responses/200/content/application~1json/schema"))
                    .path("properties");
            if (!route.startsWith("get ") || result.isEmpty()) {
                return;
            }
            assertThat(query).as(route).doesNotContainAnyElementsOf(OTHER_PAGING);
            boolean isList = query.contains("cursor")
                    || result.at("/data/type").asText().equals("array")
                    || operation.path("x-synap-command").asText().matches(".*[.]list(_[a-z_]+)?");
            // The series of a chart belongs to one range, as its total does. A context is a text for a language model.
            if (isList && !route.endsWith("/metrics/aggregate") && !route.endsWith("/mcp/context")) {
                lists.add(route);
                assertThat(query).as(route).contains("limit", "cursor");
                assertThat(result.at("/data/type").asText()).as(route).isEqualTo("array");
                assertThat(validator
                                .resolved(result.path("metadata"))
                                .path("properties")
                                .has("cursor"))
                        .as(route)
                        .isTrue();
                assertThat(Stream.of("cursor", "next", "next_offset").filter(result::has))
                        .as(route)
                        .isEmpty();
            }
        });
        assertThat(lists).hasSizeGreaterThan(50);
    }
}
