package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.transport.http.HttpRoute;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes the OpenAPI 3.1 document of a list of routes. The routes and the catalogue say which operations and fields exist,
 * {@link OpenApiSchemaBuilder} describes the fields, and the {@link OpenApiExample examples} give the tags and the order. Stateless.
 */
final class OpenApiGenerator {
    /** The tag of routes that repeat others, or have no example. */
    static final String OTHER_PATHS = "Other paths";

    private static final String COMPLETE_EDITION_DESCRIPTION = """
        Keys, queues, event streams, pub/sub and logs over HTTP. [/openapi/canonical.json](/openapi/canonical.json) omits the aliases.

        - A time is in milliseconds since 1970, unless its description names another form.
        """;

    private static final String COMMON_DESCRIPTION = """
        - A server without accounts needs no login. Otherwise send an API key or a token, or a user and its password.
        - An error has a stable `code`. `retry_is_safe` says whether the same request can be sent again.
        - A list has its items in `data`. For the next page send `metadata.cursor`, which is `null` on the last one.
        - Bytes that are not UTF-8 are returned as base64, in a field whose name ends with `_base64`.
        - Any byte of a name in a path can be percent-encoded.
        - A later version can add fields to a response. A client should ignore those that it does not know.\
        """;

    private static final String CANONICAL_EDITION_DESCRIPTION = """
        The canonical API. [/openapi.json](/openapi.json) also has its aliases, and the protocols of other programs.

        - Names are in snake case. Times and durations are milliseconds, and their names end with `_ms`.
        - A list can be filtered by each time of its items, with `__gt`, `__gte`, `__lt` and `__lte`. A page can be empty before the last.
        """;

    private OpenApiGenerator() {}

    /**
     * Returns the document as JSON.
     *
     * @param edition the complete API with all aliases, or only its canonical (preferred) routes and fields
     */
    static byte[] document(OpenApiEdition edition, List<HttpRoute> routes, String version) {
        ObjectNode document = JsonNodeFactory.instance.objectNode().put("openapi", "3.1.0");
        ObjectNode info = document.putObject("info").put("title", "Synap").put("version", version);
        info.put(
                        "description",
                        edition == OpenApiEdition.CANONICAL
                                ? CANONICAL_EDITION_DESCRIPTION + COMMON_DESCRIPTION
                                : COMPLETE_EDITION_DESCRIPTION + COMMON_DESCRIPTION)
                .putObject("license")
                .put("name", "Apache-2.0")
                .put("identifier", "Apache-2.0");
        document.putArray("servers").addObject().put("url", "/");
        ArrayNode tags = document.putArray("tags");
        List<OpenApiExample> examples = new ArrayList<>();
        OpenApiExample.FILES.stream()
                .flatMap(file -> OpenApiTextSection.read(file).stream())
                .forEach(section -> {
                    if (!section.text().isEmpty()) {
                        tags.addObject().put("name", section.heading()).put("description", section.text());
                    }
                    examples.addAll(OpenApiExample.of(section, routes));
                });
        ObjectNode paths = document.putObject("paths");
        ObjectNode components = document.putObject("components");
        OpenApiSchemaBuilder schemas = new OpenApiSchemaBuilder(edition);
        components.set("schemas", schemas.namedSchemas());
        addSecuritySchemes(document.putArray("security"), components.putObject("securitySchemes"));
        Map<HttpRoute, String> ids = OpenApiOperationIds.of(
                edition, routes.stream().filter(edition::has).toList());
        Set<String> usedTags = new HashSet<>();
        examplesByRoute(edition, routes, examples).forEach((route, routeExamples) -> {
            // A route without examples borrows those of the route that it is an alias of.
            List<OpenApiExample> shown = routeExamples.isEmpty()
                    ? examples.stream()
                            .filter(example -> example.hasAlias(route))
                            .toList()
                    : routeExamples;
            String tag = routeExamples.isEmpty()
                    ? OTHER_PATHS
                    : routeExamples.getFirst().tag();
            usedTags.add(tag);
            paths.withObjectProperty(route.template())
                    .set(
                            route.method().name().toLowerCase(Locale.ROOT),
                            new OpenApiOperationWriter(route, shown, schemas, components)
                                    .write(Objects.requireNonNull(ids.get(route)), tag));
        });
        tags.removeIf(tag -> !usedTags.contains(tag.get("name").asText()));
        return document.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Groups the examples by route, in document order; routes without examples come last. The examples of a route that
     * the edition omits go to its alias.
     */
    private static Map<HttpRoute, List<OpenApiExample>> examplesByRoute(
            OpenApiEdition edition, List<HttpRoute> routes, List<OpenApiExample> examples) {
        List<HttpRoute> editionRoutes = routes.stream().filter(edition::has).toList();
        Map<HttpRoute, List<OpenApiExample>> ordered = new LinkedHashMap<>();
        for (OpenApiExample example : examples) {
            Stream<HttpRoute> owner = edition.has(example.route())
                    ? Stream.of(example.route())
                    : editionRoutes.stream().filter(example::hasAlias);
            owner.forEach(route ->
                    ordered.computeIfAbsent(route, _ -> new ArrayList<>()).add(example));
        }
        editionRoutes.forEach(route -> ordered.putIfAbsent(route, List.of()));
        return ordered;
    }

    private static void addSecuritySchemes(ArrayNode security, ObjectNode schemes) {
        schemes.putObject("key")
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "An API key or a token.");
        schemes.putObject("user")
                .put("type", "http")
                .put("scheme", "basic")
                .put("description", "A user and its password.");
        schemes.fieldNames().forEachRemaining(name -> security.addObject().putArray(name));
        // The empty requirement stands for a server without accounts.
        security.addObject();
    }
}
