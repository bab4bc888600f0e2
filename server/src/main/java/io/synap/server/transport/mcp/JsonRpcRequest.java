package io.synap.server.transport.mcp;

import static io.synap.server.transport.mcp.JsonRpcException.HEADER_MISMATCH;
import static io.synap.server.transport.mcp.JsonRpcException.INVALID_PARAMS;
import static io.synap.server.transport.mcp.JsonRpcException.INVALID_REQUEST;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.value.JsonObjectReader;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A JSON-RPC request, validated according to its MCP revision. Thread-safe, because its nodes are never modified.
 *
 * <p>In the stateless revision every request names the revision in {@code _meta}, and repeats its method and name in
 * headers. The earlier revisions start with {@code initialize}. The server keeps no session for them either.
 *
 * @param id a missing node for a notification
 * @param server the server's name and version
 */
record JsonRpcRequest(JsonNode id, String method, JsonNode params, boolean stateless, JsonNode server) {
    static final String STATELESS_REVISION = "2026-07-28";

    /** The supported MCP revisions, newest first. */
    static final List<String> REVISIONS = List.of(STATELESS_REVISION, "2025-11-25", "2025-06-18", "2025-03-26");

    static final List<String> HANDSHAKE_REVISIONS = REVISIONS.subList(1, REVISIONS.size());

    private static final String META_KEY_PREFIX = "io.modelcontextprotocol/";
    private static final String VERSION_HEADER = "MCP-Protocol-Version";
    private static final String ENCODED_START = "=?base64?";
    private static final String ENCODED_END = "?=";
    private static final int ID_CHARS_MAX = 256;

    /** The id of a message; missing if it has no valid one. */
    static JsonNode idOf(JsonNode message) {
        JsonNode id = message.path("id");
        boolean valid =
                id.isIntegralNumber() || (id.isTextual() && id.textValue().length() <= ID_CHARS_MAX);
        return valid ? id : MissingNode.getInstance();
    }

    /**
     * Returns whether a value is an object or stands for an empty one. Clients send null for no parameters, and PHP
     * encodes an empty object as an empty array.
     */
    static boolean isObjectOrNothing(JsonNode value) {
        return value.isObject() || value.isMissingNode() || value.isNull() || (value.isArray() && value.isEmpty());
    }

    /** @throws JsonRpcException if the message or its headers are invalid */
    static JsonRpcRequest read(JsonNode message, Function<String, @Nullable String> headers, JsonNode server) {
        JsonNode params = message.path("params");
        if (!message.path("jsonrpc").asText().equals("2.0")
                || !message.path("method").isTextual()
                || (message.has("id") && idOf(message).isMissingNode())
                || !isObjectOrNothing(params)) {
            throw new JsonRpcException(
                    400,
                    INVALID_REQUEST,
                    "send one request of JSON-RPC 2.0, not a batch: an object with jsonrpc, method, params as an"
                            + " object, and an id that is an integer or a short string");
        }
        String method = message.path("method").textValue();
        String headerVersion = headers.apply(VERSION_HEADER);
        JsonNode meta = params.path("_meta");
        JsonNode metaVersion = meta.path(META_KEY_PREFIX + "protocolVersion");
        // An unknown revision in _meta also counts as stateless, so that checkStateless rejects it.
        boolean stateless = STATELESS_REVISION.equals(headerVersion)
                || method.equals("server/discover")
                || !(metaVersion.isMissingNode() || HANDSHAKE_REVISIONS.contains(metaVersion.asText()));
        JsonRpcRequest request = new JsonRpcRequest(idOf(message), method, params, stateless, server);
        if (stateless && !request.isNotification()) {
            request.checkStateless(meta, headers);
        } else if (headerVersion != null && !REVISIONS.contains(headerVersion) && !method.equals("initialize")) {
            throw unsupported(headerVersion);
        }
        return request;
    }

    private void checkStateless(JsonNode meta, Function<String, @Nullable String> headers) {
        JsonNode version = meta.path(META_KEY_PREFIX + "protocolVersion");
        if (!version.isTextual()
                || !meta.path(META_KEY_PREFIX + "clientCapabilities").isObject()) {
            throw new JsonRpcException(
                    400,
                    INVALID_PARAMS,
                    "params._meta needs " + META_KEY_PREFIX + "protocolVersion and " + META_KEY_PREFIX
                            + "clientCapabilities");
        }
        requireHeader(VERSION_HEADER, headers.apply(VERSION_HEADER), version.textValue());
        if (!REVISIONS.contains(version.textValue())) {
            throw unsupported(version.textValue());
        }
        requireHeader("Mcp-Method", headers.apply("Mcp-Method"), method);
        if (method.equals("tools/call") || method.equals("resources/read")) {
            requireHeader(
                    "Mcp-Name",
                    decodeHeader(headers.apply("Mcp-Name")),
                    text(method.equals("tools/call") ? "name" : "uri"));
        }
    }

    private static void requireHeader(String name, @Nullable String actual, String expected) {
        if (!expected.equals(actual)) {
            throw new JsonRpcException(
                    400,
                    HEADER_MISMATCH,
                    "the header " + name + " must be '" + JsonObjectReader.shorten(expected) + "', as in the body");
        }
    }

    /** Decodes a header value. A name that is not valid in a header is sent as base64. */
    private static @Nullable String decodeHeader(@Nullable String header) {
        int end = header == null ? 0 : header.length() - ENCODED_END.length();
        if (header == null
                || end < ENCODED_START.length()
                || !header.startsWith(ENCODED_START)
                || !header.endsWith(ENCODED_END)) {
            return header;
        }
        try {
            return new String(Base64.getDecoder().decode(header.substring(ENCODED_START.length(), end)), UTF_8);
        } catch (IllegalArgumentException e) {
            throw new JsonRpcException(400, HEADER_MISMATCH, "the header Mcp-Name has invalid base64");
        }
    }

    private static JsonRpcException unsupported(String requested) {
        return new JsonRpcException(400, JsonRpcException.UNSUPPORTED_VERSION, "Unsupported protocol version")
                .with("supported", REVISIONS)
                .with("requested", JsonObjectReader.shorten(requested));
    }

    boolean isNotification() {
        return id.isMissingNode();
    }

    /** @throws JsonRpcException if the parameter is not a string */
    String text(String name) {
        if (!params.path(name).isTextual()) {
            throw invalid("params." + name + " must be a string");
        }
        return params.path(name).textValue();
    }

    static JsonRpcException invalid(String message) {
        return new JsonRpcException(200, INVALID_PARAMS, message);
    }

    JsonRpcException unknownMethod() {
        // In the earlier revisions, 404 tells a client that its session has ended.
        return new JsonRpcException(
                stateless ? 404 : 200,
                JsonRpcException.METHOD_NOT_FOUND,
                "no method '" + JsonObjectReader.shorten(method) + "'");
    }

    JsonRpcException unknownResource(String uri, String message) {
        return new JsonRpcException(200, stateless ? INVALID_PARAMS : JsonRpcException.RESOURCE_NOT_FOUND, message)
                .with("uri", uri);
    }

    /** Adds how long the caller may cache a result. It is private, because it depends on the caller's grants. */
    ObjectNode cacheable(ObjectNode result, long millis) {
        return stateless ? result.put("ttlMs", millis).put("cacheScope", "private") : result;
    }

    byte[] response(ObjectNode result) {
        if (stateless) {
            result.put("resultType", "complete")
                    .withObjectProperty("_meta")
                    .set(META_KEY_PREFIX + "serverInfo", server);
        }
        ObjectNode response = JsonNodeFactory.instance.objectNode().put("jsonrpc", "2.0");
        response.set("id", id);
        return response.set("result", result).toString().getBytes(UTF_8);
    }
}
