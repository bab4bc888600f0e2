package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.openapi.OpenApiExample.Content;
import io.vertx.core.http.HttpMethod;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Writes one route as an operation of the OpenAPI document. Confined to one thread. The document has two editions: the
 * complete one includes all aliases of routes and fields, and the canonical one has only the preferred names.
 */
final class OpenApiOperationWriter {
    private static final String PROBLEM_MEDIA_TYPE = "application/problem+json";
    private static final String BINARY_MEDIA_TYPE = "application/octet-stream";
    private static final String FILTERS_DESCRIPTION =
            "Each field is a filter, also with an operator: `FIELD__ne`, `__gt`, `__gte`, `__lt`, `__lte`, `__in`,"
                    + " `__like`, `__ilike`, `__startswith`, `__endswith`, `__isnull`, `__isnotnull`. ";

    private final HttpRoute route;
    private final CommandSpec command;
    private final List<OpenApiExample> examples;
    private final OpenApiSchemaBuilder schemas;
    private final ObjectNode components;
    private final ObjectNode operation = JsonNodeFactory.instance.objectNode();

    /** @param components gets the parameters and responses that operations share */
    OpenApiOperationWriter(
            HttpRoute route, List<OpenApiExample> examples, OpenApiSchemaBuilder schemas, ObjectNode components) {
        this.route = route;
        this.command = CommandCatalogue.get(route.command());
        this.examples = examples;
        this.schemas = schemas;
        this.components = components;
    }

    ObjectNode write(String id, String tag) {
        operation.put("operationId", id);
        operation.put("summary", route.summary()).putArray("tags").add(tag);
        if (command.isCallableByName()) {
            operation.put("x-synap-command", command.name());
        }
        if (route.isPublic()) {
            operation.put("description", "It needs no login: its path is the secret. It ignores unknown parameters.");
        } else if (!command.isForEveryone()) {
            String permission =
                    command.requiredPermissions().stream().map(Permission::text).collect(Collectors.joining("` and `"));
            // Probes the schema with an undeclared name, to find out whether it accepts any parameter.
            String unknownParametersNote = route.query().accepts("unknown") ? "It ignores unknown parameters. " : "";
            operation.put(
                    "description",
                    (hasFilters() ? FILTERS_DESCRIPTION : unknownParametersNote) + "Permission: `" + permission + "`.");
        }
        // An empty security array means that no login is needed. server.call is excluded, because it executes other
        // commands, which may need one.
        if (!needsLogin() && !command.name().equals("server.call")) {
            operation.putArray("security");
        }
        addParameters();
        addRequestBody();
        addResponses();
        return operation;
    }

    private boolean isCanonicalEdition() {
        return schemas.edition() == OpenApiEdition.CANONICAL;
    }

    private FieldSchema responseSchema() {
        return route.canonical().describeResponse(route.response(), isCanonicalEdition());
    }

    private boolean needsLogin() {
        return !command.has(RedisCommandFlag.NO_AUTH);
    }

    private boolean hasFilters() {
        // Probes the schema with a sample filter name. Filterable fields are declared with the type "any".
        return route.query().accepts("field__in")
                && route.query().fields().stream()
                        .anyMatch(field -> field.type().kind().equals("any"));
    }

    private void addParameters() {
        for (String name : route.declared().pathVariableNames()) {
            Field variable = Objects.requireNonNull(command.pathVariable(name), command + " describes no " + name);
            getOrCreateParameters()
                    .add(buildParameter(variable.named(name), "path").put("required", true));
        }
        FieldSchema query = route.canonical().describeQuery(route.query());
        schemas.edition()
                .fields(isCanonicalEdition() ? query.and(route.canonical().timeFilters()) : query)
                .forEach(field -> getOrCreateParameters().add(buildParameter(field, "query")));
        if (route.conditional()) {
            addSharedParameters("header", OpenApiSharedFields.IF_MATCH, OpenApiSharedFields.IF_NONE_MATCH);
        }
        if (command.has(CommandTrait.RESPONDS_ASYNC)) {
            addSharedParameters("header", OpenApiSharedFields.PREFER);
        }
        boolean isGet = route.method().equals(HttpMethod.GET);
        if (route.acceptsDurability()) {
            // Listed inline, as in released versions, so that programs find it without following a reference.
            getOrCreateParameters().add(buildParameter(DurabilityRequirement.DISK.optional(), "query"));
            addSharedParameters("query", DurabilityRequirement.REPLICAS, DurabilityRequirement.TIMEOUT);
        }
        if ((isGet && command.needsData() && !route.isMutating() && !route.isPublic())
                || command.has(CommandTrait.SIGN_IN)) {
            // Authenticated reads and logins can opt in to a follower's possibly stale data.
            addSharedParameters("query", OpenApiSharedFields.STALE);
        }
    }

    private ArrayNode getOrCreateParameters() {
        return operation.withArrayProperty("parameters");
    }

    private void addSharedParameters(String location, Field... shared) {
        for (Field field : shared) {
            components.withObjectProperty("parameters").set(field.name(), buildParameter(field.optional(), location));
            getOrCreateParameters().addObject().put("$ref", "#/components/parameters/" + field.name());
        }
    }

    private ObjectNode buildParameter(Field field, String location) {
        // Path and query values are text, so a field of type "any" needs a concrete type.
        JsonType fallbackType =
                isCanonicalEdition() && field.name().endsWith("_ms") ? JsonType.INTEGER : JsonType.STRING;
        ObjectNode schema = schemas.field(
                field.type().kind().equals("any") ? field.withType(fallbackType) : field, /* inRequest= */ true);
        ObjectNode parameter = operation.objectNode().put("name", field.name()).put("in", location);
        parameter.put("required", field.required());
        parameter.set("description", schema.remove("description"));
        parameter.set("schema", schema);
        String example =
                examples.isEmpty() ? null : examples.getFirst().arguments().get(field.name());
        if (example != null) {
            boolean isText = schema.path("type").asText().equals("string") || !example.matches("\\d+|true|false");
            parameter.set(
                    "example", isText ? TextNode.valueOf(example) : new Content(OpenApiExample.JSON, example).value());
        }
        return parameter;
    }

    private void addRequestBody() {
        if (route.body() == CommandRoute.Body.NONE) {
            return;
        }
        ObjectNode content = operation.objectNode();
        boolean required = route.body() != CommandRoute.Body.JSON;
        if (!route.body().isOpaque()) {
            ObjectNode schema = schemas.body(route.request(), /* inRequest= */ true);
            // A route without request fields documents no body.
            if (route.request().isEmpty() && !schema.has("$ref")) {
                return;
            }
            if (!schema.has("$ref")) {
                schema.put("additionalProperties", false);
            }
            required |= schema.has("required") || schema.has("$ref");
            content.putObject(OpenApiExample.JSON).set("schema", schema);
        }
        examples.stream()
                .filter(example -> example.status() < 400 && usesOnlyEditionFields(example.request()))
                .forEach(example -> addExample(content, example.request().media(), example.request(), example));
        if (route.body() != CommandRoute.Body.JSON) {
            content.putObject(BINARY_MEDIA_TYPE)
                    .putObject("schema")
                    .put("type", "string")
                    .put("format", "binary");
        }
        if (isCanonicalEdition()) {
            // Generators need a schema for each media type.
            content.forEachEntry((media, mediaEntry) -> {
                if (!mediaEntry.has("schema")) {
                    JsonType type = new Content(media, "").isJson() ? JsonType.ANY : JsonType.STRING;
                    ((ObjectNode) mediaEntry)
                            .set(
                                    "schema",
                                    schemas.body(FieldSchema.ofValue(type, "The content."), /* inRequest= */ true));
                }
            });
        }
        operation.putObject("requestBody").put("required", required).set("content", content);
    }

    /** Returns whether an example request uses only fields that this edition documents. */
    private boolean usesOnlyEditionFields(Content request) {
        return !isCanonicalEdition()
                || !request.isJson()
                || schemas.edition().prune(request.value(), route.request()).equals(request.value());
    }

    /** The example of a result, with the members that the edition has. */
    private Content adaptToEdition(Content result) {
        if (!isCanonicalEdition() || !result.isJson()) {
            return result;
        }
        byte[] compact = result.value().toString().getBytes(StandardCharsets.UTF_8);
        JsonNode translated = BoundedJsonParser.read(
                route.canonical().response(ByteBuffer.wrap(compact), null).getBytes());
        return new Content(
                result.media(),
                schemas.edition().prune(translated, responseSchema()).toString());
    }

    /** Adds a numbered example. A request and its response get the same name. */
    private void addExample(ObjectNode content, String media, Content body, OpenApiExample example) {
        if (!body.text().isEmpty()) {
            content.withObjectProperty(media)
                    .withObjectProperty("examples")
                    .putObject("example" + (examples.indexOf(example) + 1))
                    .set("value", body.value());
        }
    }

    private void addResponses() {
        SortedSet<Integer> statuses = new TreeSet<>(List.of(400));
        examples.forEach(example -> statuses.addAll(example.statuses()));
        // Adds the route's success status if no example shows one.
        if (statuses.first() >= 400) {
            statuses.add(route.status());
        }
        if (needsLogin()) {
            statuses.addAll(List.of(401, 403));
        }
        if (route.conditional() && route.method().equals(HttpMethod.GET)) {
            statuses.add(304);
        }
        ObjectNode responses = operation.putObject("responses");
        for (int status : statuses) {
            // The health check's 503 has the normal result schema, not the error schema.
            boolean isResult = status < 400 || (status == 503 && command.name().equals("server.health"));
            List<OpenApiExample> statusExamples = examples.stream()
                    .filter(example -> example.status() == status)
                    .toList();
            String name = Integer.toString(status);
            ObjectNode response = isResult ? resultResponse(status) : errorResponse(name);
            for (OpenApiExample example : statusExamples) {
                String media = isResult || route.dialect() != ApiDialect.REST
                        ? example.response().media()
                        : PROBLEM_MEDIA_TYPE;
                if (!media.isEmpty()) {
                    Content body = isResult ? adaptToEdition(example.response()) : example.response();
                    addExample(response.withObjectProperty("content"), media, body, example);
                }
            }
            responses.set(
                    name, isResult || !statusExamples.isEmpty() ? response : registerSharedResponse(name, response));
        }
        responses.set("default", registerSharedResponse("default", errorResponse("default")));
    }

    private ObjectNode resultResponse(int status) {
        ObjectNode response = operation.objectNode();
        response.put("description", HttpResponseStatus.valueOf(status).reasonPhrase() + ".");
        if (status == 204 || status == 304) {
            return response;
        }
        if (route.conditional()) {
            ObjectNode tag = response.putObject("headers").putObject("ETag");
            tag.put("description", "The version, for If-Match and If-None-Match.");
            tag.putObject("schema").put("type", "string");
        }
        for (String media : route.media()) {
            ObjectNode content = response.withObjectProperty("content").putObject(media);
            if (media.endsWith("json")) {
                content.set("schema", schemas.body(responseSchema(), /* inRequest= */ false));
            } else if (media.startsWith("text/")) {
                content.putObject("schema").put("type", "string");
            }
        }
        return response;
    }

    private ObjectNode errorResponse(String status) {
        ObjectNode response = operation.objectNode();

        ObjectNode content =
                response.put("description", OpenApiSharedFields.meaning(status)).putObject("content");
        if (route.dialect() == ApiDialect.REST) {
            content.putObject(PROBLEM_MEDIA_TYPE)
                    .set("schema", schemas.body(OpenApiSharedFields.PROBLEM_DETAILS, /* inRequest= */ false));
        } else {
            content.putObject(OpenApiExample.JSON)
                    .set("schema", schemas.body(OpenApiSharedFields.SHORT_ERROR, /* inRequest= */ false));
        }
        if (isLogShipperRoute()) {
            // Each log shipper protocol has its own error format.
            List.of(OpenApiExample.JSON, "application/x-protobuf", "text/plain").forEach(content::putObject);
        }
        return response;
    }

    /**
     * Returns whether the route implements a third-party log protocol. Such routes are recognized by producing both
     * JSON and plain text.
     */
    private boolean isLogShipperRoute() {
        return command.family() == CommandFamily.LOGS
                && route.media().containsAll(List.of(OpenApiExample.JSON, "text/plain"));
    }

    /** Stores an error response in the document's components, and returns a {@code $ref} to it. */
    private JsonNode registerSharedResponse(String status, ObjectNode error) {
        String form = route.dialect() == ApiDialect.REST ? "Problem" : "ShortError";
        String name = (isLogShipperRoute() ? "ShipperError" : form) + "_" + status;
        components.withObjectProperty("responses").set(name, error);
        return operation.objectNode().put("$ref", "#/components/responses/" + name);
    }
}
