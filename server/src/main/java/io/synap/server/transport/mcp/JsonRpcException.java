package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** A protocol error, with its JSON-RPC code and its HTTP status. Confined to its request. */
final class JsonRpcException extends RuntimeException {
    static final int PARSE_ERROR = -32700;
    static final int INVALID_REQUEST = -32600;
    static final int METHOD_NOT_FOUND = -32601;
    static final int INVALID_PARAMS = -32602;
    static final int INTERNAL_ERROR = -32603;
    static final int HEADER_MISMATCH = -32020;
    static final int UNSUPPORTED_VERSION = -32022;

    /** Used only in the MCP revisions that have a handshake. */
    static final int RESOURCE_NOT_FOUND = -32002;

    private static final long serialVersionUID = 1L;

    private final int status;
    private final ObjectNode error = JsonNodeFactory.instance.objectNode();

    JsonRpcException(int status, int code, String message) {
        super(message, null, false, false);
        this.status = status;
        error.put("code", code).put("message", message);
    }

    /** Adds a member to the error's {@code data}. */
    JsonRpcException with(String name, Object value) {
        error.withObjectProperty("data").putPOJO(name, value);
        return this;
    }

    int status() {
        return status;
    }

    /**
     * Builds the error response.
     *
     * @param id the request's id; a missing node if it is unknown
     */
    ObjectNode response(JsonNode id) {
        ObjectNode response = JsonNodeFactory.instance.objectNode().put("jsonrpc", "2.0");
        if (!id.isMissingNode()) {
            response.set("id", id);
        }
        return response.set("error", error);
    }
}
