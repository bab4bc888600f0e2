package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.transport.http.HttpRoute;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Writes the OpenAPI 3.1 document of a list of routes. The routes and the catalogue say which operations and fields exist,
 * {@link OpenApiSchemaBuilder} describes the fields, and the {@link OpenApiExample examples} give the tags and the order. Stateless.
 */
final class OpenApiGenerator {
    /** The tag of routes that repeat others, or have no example. The reference does not show them. */
    static final String OTHER_PATHS = "Other paths";

    private static final String ABOUT = """
        Keys, queues, event streams, pub/sub and logs over HTTP.

        - A server without accounts needs no login. Otherwise send an API key or a token, or a user and its password.
        - An error has a stable `code`. `retry_is_safe` says whether the same request can be sent again.
        - A list has its items in `data`. For the next page send `metadata.cursor`, which is `null` on the last one.
        - A time is in milliseconds since 1970, unless its description names another form.
        - Bytes that are not UTF-8 are returned as base64, in a field whose name ends with `_base64`.
        - Any byte of a name in a path can be percent-encoded.
            - A later version can add fields to a response. A client should ignore those that it does not know.\
        """;

    private OpenApiGenerator() {}

    static byte[] document(List<HttpRoute> routes, String version) {
        ObjectNode document = JsonNodeFactory.instance.objectNode().put("openapi", "3.1.0");
        ObjectNode info = document.putObject("info").put("title", "Synap").put("version", version);
        info.put("description", ABOUT)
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
        OpenApiSchemaBuilder fields = new OpenApiSchemaBuilder();
        components.set("schemas", fields.named());
        addLogins(document.putArray("security"), components.putObject("securitySchemes"));
        inOrder(routes, examples).forEach((route, own) -> {
            List<OpenApiExample> shown = own.isEmpty()
                    ? examples.stream().filter(each -> each.hasAlias(route)).toList()
                    : own;
            String tag = own.isEmpty() ? OTHER_PATHS : own.getFirst().tag();
            paths.withObjectProperty(route.template())
                    .set(
                            route.method().name().toLowerCase(Locale.ROOT),
                            new OpenApiOperationWriter(route, shown, fields, components).write(tag));
        });
        return document.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Each route with its own examples. Those without any come last. */
    private static Map<HttpRoute, List<OpenApiExample>> inOrder(List<HttpRoute> routes, List<OpenApiExample> examples) {
        Map<HttpRoute, List<OpenApiExample>> ordered = new LinkedHashMap<>();
        examples.forEach(example ->
                ordered.computeIfAbsent(example.route(), _ -> new ArrayList<>()).add(example));
        routes.forEach(route -> ordered.putIfAbsent(route, List.of()));
        return ordered;
    }

    private static void addLogins(ArrayNode security, ObjectNode schemes) {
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
