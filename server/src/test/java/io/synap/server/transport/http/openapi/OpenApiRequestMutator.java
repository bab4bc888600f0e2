package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.openapi.OpenApiExample.Content;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives requests from an example and from the schemas of its operation. Each differs from it in one place. Immutable. */
final class OpenApiRequestMutator {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final List<JsonNode> NUMBERS = values("[0,-1,9223372036854775807,-9223372036854775808]");
    private static final List<JsonNode> TEXTS = values("[\"\",\"\\u0000 é/{*%\",\"" + "9".repeat(1100) + "\"]");
    private static final List<JsonNode> OTHERS = values("[null,1e999,[null,-1,[],{}],{\"\":[]}]");

    /** The server connects to these, so only the test's own servers are named. */
    private static final Set<String> ADDRESSES = Set.of("address", "nodes", "url");

    /** The arguments are the variables of the path and the query. */
    record Request(HttpRoute route, Map<String, String> arguments, Content body) {
        Request with(String name, @Nullable String value) {
            Map<String, String> changed = new LinkedHashMap<>(arguments);
            changed.compute(name, (_, _) -> value);
            return new Request(route, changed, body);
        }

        Request with(JsonNode json) {
            return new Request(route, arguments, new Content(OpenApiExample.JSON, json.toString()));
        }
    }

    /** @param change makes the request with another value of the field, or with null without the field */
    private record Field(
            String name,
            JsonNode schema,
            boolean required,
            boolean given,
            Function<@Nullable JsonNode, Request> change) {
        String type() {
            return schema.path("type").asText();
        }
    }

    private final Request example;
    private final boolean refusesUnknown;
    private final JsonNode bodySchema;
    private final List<Field> parameters = new ArrayList<>();
    private final List<Field> fields = new ArrayList<>();

    OpenApiRequestMutator(Request example, OpenApiValidator document) {
        this.example = example;
        JsonNode operation = document.operation(example.route());
        // The public routes and those of shippers ignore unknown parameters.
        refusesUnknown = !operation.path("description").asText().contains("ignores unknown parameters");
        for (JsonNode parameter : operation.path("parameters")) {
            // Those that operations share have no name here. The durability is in invalid().
            String name = parameter.path("name").asText();
            if (!name.isEmpty() && !name.equals("durability")) {
                parameters.add(new Field(
                        name,
                        parameter.get("schema"),
                        parameter.get("required").asBoolean()
                                && parameter.get("in").asText().equals("query"),
                        example.arguments().containsKey(name),
                        value -> example.with(name, value == null ? null : value.asText())));
            }
        }
        bodySchema = document.resolved(operation.at("/requestBody/content/application~1json/schema"));
        ObjectNode body = body() instanceof ObjectNode given ? given : NODES.objectNode();
        bodySchema
                .path("properties")
                .forEachEntry((name, schema) -> fields.add(new Field(
                        name,
                        document.resolved(schema),
                        bodySchema
                                .path("required")
                                .valueStream()
                                .anyMatch(each -> each.asText().equals(name)),
                        body.has(name),
                        value -> example.with(
                                value == null
                                        ? body.deepCopy().without(name)
                                        : body.deepCopy().set(name, value)))));
    }

    private JsonNode body() {
        return example.body().isJson() ? example.body().value() : NODES.missingNode();
    }

    /** Those that the document forbids; for all fields, or for those of the example. */
    List<Request> invalid(boolean allFields) {
        List<Request> all = new ArrayList<>();
        // A share link takes no durability; SharingTest shows that it ignores one.
        if (!example.route().method().equals(HttpMethod.GET)
                && !example.route().template().startsWith("/shared/")) {
            all.add(example.with("durability", "never"));
        } else if (refusesUnknown) {
            all.add(example.with("unknown", "1"));
        }
        if (!bodySchema.isMissingNode()) {
            all.add(new Request(example.route(), example.arguments(), new Content(OpenApiExample.JSON, "{\"")));
        }
        if (bodySchema.has("additionalProperties")) {
            all.add(example.with(NODES.objectNode().put("unknown", 1)));
        }
        for (Field field :
                all().stream().filter(each -> allFields || each.given()).toList()) {
            if (field.required()) {
                all.add(field.change().apply(null));
            }
            boolean isText = field.type().equals("string");
            if (field.given()
                    && !field.type().isEmpty()
                    && !field.type().equals("number")
                    && (!isText || fields.contains(field))) {
                all.add(field.change().apply(NODES.numberNode(0.5)));
            }
            if (field.schema().has("enum")) {
                all.add(field.change().apply(NODES.textNode("other")));
            }
            limits(field.schema(), 1).map(field.change()).forEach(all::add);
        }
        return all;
    }

    /** Those with the least and the greatest value of a field, and with each value of an enumeration. */
    List<Request> boundaries() {
        return all().stream()
                // The longest wait would take a minute.
                .filter(field -> !field.name().equals("wait_ms"))
                .flatMap(field -> Stream.concat(
                                limits(field.schema(), 0),
                                field.schema().path("enum").valueStream())
                        .map(field.change()))
                .toList();
    }

    private static Stream<JsonNode> limits(JsonNode schema, int beyond) {
        List<JsonNode> values = new ArrayList<>();
        schema.forEachEntry((keyword, limit) -> {
            long value = limit.asLong() + (keyword.startsWith("min") ? -beyond : beyond);
            if (keyword.endsWith("imum")) {
                values.add(NODES.numberNode(value));
            } else if (keyword.endsWith("Length") && value >= 0) {
                values.add(NODES.textNode("a".repeat((int) value)));
            }
        });
        return values.stream();
    }

    /** Those with extreme values, which the server may accept or refuse. */
    List<Request> extremes() {
        List<Request> all = new ArrayList<>();
        for (Field field : all()) {
            List<JsonNode> values = switch (field.type()) {
                case "integer" -> field.name().equals("wait_ms") ? List.of() : NUMBERS;
                case "string" -> ADDRESSES.contains(field.name()) ? List.of() : TEXTS;
                case "boolean" -> List.of(NODES.booleanNode(true));
                default -> OTHERS;
            };
            // An empty variable would make it the path of another operation.
            boolean inPath = example.route().template().contains("{" + field.name() + "}");
            values.stream()
                    .filter(value -> !(inPath && value.asText().isEmpty()))
                    .map(field.change())
                    .forEach(all::add);
            if (inPath && field.type().equals("string")) {
                // A name that no other operation has created.
                all.add(example.with(
                        field.name(),
                        "absent" + (example.route().method() + example.route().template()).hashCode()));
            }
        }
        withInnerChanges(body(), 0).forEach(changed -> all.add(example.with(changed)));
        return all;
    }

    /** Copies in which one value below the fields of the body is extreme. */
    private static List<JsonNode> withInnerChanges(JsonNode node, int depth) {
        List<JsonNode> all = new ArrayList<>();
        if (depth > 1) {
            all.addAll(node.isNumber() ? NUMBERS : node.isTextual() ? TEXTS : OTHERS);
            all.add(NODES.booleanNode(true));
        }
        if (node instanceof ArrayNode array && !array.isEmpty()) {
            for (JsonNode changed : withInnerChanges(array.get(0), depth + 1)) {
                all.add(NODES.arrayNode().add(changed));
            }
        } else if (node instanceof ObjectNode object) {
            object.forEachEntry((name, value) -> withInnerChanges(value, depth + 1)
                    .forEach(changed -> all.add(object.deepCopy().set(name, changed))));
        }
        return all;
    }

    private List<Field> all() {
        return Stream.concat(parameters.stream(), fields.stream()).toList();
    }

    private static List<JsonNode> values(String json) {
        return Content.of(json).value().valueStream().toList();
    }
}
