package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.openapi.OpenApiExample.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** An OpenAPI document, and what it says about requests and responses. Confined to one thread. */
final class OpenApiValidator {
    /** Limits, overload, and conflicts that depend on the time. Each other status must be listed. */
    private static final Set<Integer> BY_DEFAULT = Set.of(409, 413, 414, 429, 503, 507);

    /** Compiles only those parts of a schema that a value reaches. */
    private static final SchemaRegistryConfig LAZY =
            SchemaRegistryConfig.builder().preloadSchema(false).build();

    /** The schema of the specification is in a library. The registry caches tens of megabytes of it, so it is not static. */
    private final SchemaRegistry registry = SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12,
            builder -> builder.schemaRegistryConfig(LAZY)
                    .schemaIdResolvers(resolvers ->
                            resolvers.mapPrefix("https://spec.openapis.org/", "classpath:spec.openapis.org/")));

    private final JsonNode document;
    private final boolean allowsOtherFields;
    private final Map<JsonNode, Schema> schemas = new HashMap<>();

    OpenApiValidator(JsonNode document) {
        this(document, false);
    }

    OpenApiValidator(JsonNode document, boolean allowsOtherFields) {
        this.document = document;
        this.allowsOtherFields = allowsOtherFields;
    }

    /** What is not valid OpenAPI 3.1, also within the schemas. */
    List<String> faults() {
        return faults(
                registry.getSchema(SchemaLocation.of("https://spec.openapis.org/oas/3.1/schema-base/2022-10-07")),
                document);
    }

    /** The fields and parameters that nothing describes. */
    Set<String> withoutDescription() {
        Set<String> names = new TreeSet<>();
        for (JsonNode fields : document.findValues("properties")) {
            fields.forEachEntry((name, schema) -> {
                if (!schema.has("description")) {
                    names.add(name);
                }
            });
        }
        document.findParents("in").stream()
                .filter(parameter -> !parameter.has("description"))
                .forEach(parameter -> names.add(parameter.get("name").asText()));
        return names;
    }

    /** The operations, as far as examples need to know them. */
    List<HttpRoute> routes() {
        List<HttpRoute> routes = new ArrayList<>();
        document.get("paths")
                .forEachEntry((path, item) -> item.forEachEntry((method, operation) -> {
                    CommandRoute route = switch (method) {
                        case "get" -> CommandRoute.get(path);
                        case "put" -> CommandRoute.put(path);
                        case "post" -> CommandRoute.post(path);
                        case "patch" -> CommandRoute.patch(path);
                        default -> CommandRoute.delete(path);
                    };
                    boolean isShort =
                            operation.at("/responses/default/$ref").asText().contains("ShortError");
                    routes.add(new HttpRoute(
                            "server.page", route.inDialect(isShort ? ApiDialect.SHORT : ApiDialect.REST), _ -> {}));
                }));
        return routes;
    }

    boolean has(HttpRoute route) {
        return document.get("paths")
                .path(route.template())
                .has(route.method().name().toLowerCase(Locale.ROOT));
    }

    JsonNode operation(HttpRoute route) {
        return document.get("paths")
                .get(route.template())
                .get(route.method().name().toLowerCase(Locale.ROOT));
    }

    JsonNode resolved(JsonNode node) {
        return node.has("$ref") ? document.at(node.get("$ref").asText().substring(1)) : node;
    }

    /** How a response differs from the document. */
    List<String> differences(HttpRoute route, int status, Content body) {
        JsonNode responses = operation(route).get("responses");
        JsonNode response = responses.get(Integer.toString(status));
        if (response == null && !BY_DEFAULT.contains(status)) {
            return List.of("the status " + status + " is not documented");
        }
        JsonNode content =
                resolved(response == null ? responses.get("default") : response).path("content");
        if (body.media().isEmpty() ? !content.isEmpty() : !content.has(body.media())) {
            return List.of("the media type '" + body.media() + "' is not documented for " + status);
        }
        return body.isJson() ? differences(content.get(body.media()).path("schema"), body.value()) : List.of();
    }

    /** How a value differs from a schema. By default it may have no field that the schema does not name. */
    List<String> differences(JsonNode schema, JsonNode value) {
        if (schema.isMissingNode()) {
            return List.of();
        }
        return faults(schemas.computeIfAbsent(schema, _ -> registry.getSchema(closed(schema))), value);
    }

    private JsonNode closed(JsonNode schema) {
        ObjectNode whole = schema.deepCopy();
        close(whole, whole.putObject("$defs"));
        return whole;
    }

    /** Forbids further fields, and copies the schemas to which this one refers. */
    private void close(JsonNode node, ObjectNode named) {
        if (node instanceof ObjectNode schema && schema.has("$ref")) {
            String name = schema.get("$ref").asText().replaceAll(".*/", "");
            if (!named.has(name)) {
                named.set(name, resolved(schema).deepCopy());
                close(named.get(name), named);
            }
            schema.put("$ref", "#/$defs/" + name);
        } else if (node instanceof ObjectNode schema) {
            for (String inner : List.of("properties", "anyOf")) {
                schema.path(inner).forEach(each -> close(each, named));
            }
            close(schema.path("items"), named);
            close(schema.path("additionalProperties"), named);
            if (schema.has("properties") && !allowsOtherFields) {
                schema.put("additionalProperties", false);
            }
        }
    }

    private static List<String> faults(Schema schema, JsonNode value) {
        return schema.validate(value).stream().map(Object::toString).toList();
    }
}
