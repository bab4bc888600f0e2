package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * An MCP resource: the result of a read-only tool under a URI. Immutable.
 *
 * @param template a URI in which whole segments such as {@code {project}} are arguments of the tool. A client can add
 *     the tool's other arguments as a query
 */
public record McpResource(String template, String name, String description, McpTool tool) {
    static final int URI_CHARS_MAX = 8192;

    boolean isTemplate() {
        return template.contains("{");
    }

    ObjectNode definition() {
        return JsonNodeFactory.instance
                .objectNode()
                .put(isTemplate() ? "uriTemplate" : "uri", isTemplate() ? template + "{?tier}" : template)
                .put("name", name)
                .put("description", description);
    }

    /** The arguments in a URI; null if it is the URI of another resource. */
    @Nullable
    ObjectNode arguments(String uri) {
        String[] pathAndQuery = uri.split("\\?", 2);
        String[] uriSegments = pathAndQuery[0].split("/", -1);
        String[] templateSegments = template.split("/", -1);
        if (uriSegments.length != templateSegments.length) {
            return null;
        }
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        for (String pair : pathAndQuery.length == 1 ? new String[0] : pathAndQuery[1].split("&", -1)) {
            String[] parts = pair.split("=", 2);
            if (parts.length == 2) {
                arguments.put(decode(parts[0]), decode(parts[1]));
            }
        }
        for (int i = 0; i < templateSegments.length; i++) {
            if (templateSegments[i].startsWith("{")) {
                arguments.put(
                        templateSegments[i].substring(1, templateSegments[i].length() - 1), decode(uriSegments[i]));
            } else if (!templateSegments[i].equals(uriSegments[i])) {
                return null;
            }
        }
        return arguments;
    }

    private static String decode(String part) {
        try {
            return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw JsonRpcRequest.invalid("the URI has a % without two hexadecimal digits after it");
        }
    }
}
