package io.synap.server.data.collection.json;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.RestCommandCall;
import io.synap.server.transport.http.RouteHandler;
import java.util.List;
import java.util.Map;

/**
 * Handles one HTTP route of a collection command, by merging the query, the body and the path variables into one
 * payload and executing it as a Redis command. Confined to one event loop.
 */
final class CollectionHttpHandler implements RouteHandler {
    /** By path: the fields whose default differs from that of the command. */
    private static final Map<String, Map<String, String>> DEFAULTS =
            Map.of("/api/v1/bitmaps/{key}", Map.of("unit", "byte"));

    private final RespBridgeHandlers bridge;
    private final RespCommandMapping mapping;
    private final boolean hasBody;
    private final List<String> variables;
    private final Map<String, String> defaults;

    CollectionHttpHandler(RespBridgeHandlers bridge, RespCommandMapping.Endpoint endpoint) {
        this.bridge = bridge;
        this.mapping = endpoint.mapping();
        this.hasBody = endpoint.route().body() != CommandRoute.Body.NONE;
        this.variables = endpoint.route().pathVariableNames();
        this.defaults = DEFAULTS.getOrDefault(endpoint.route().template(), Map.of());
    }

    @Override
    public void handle(HttpServerExchange exchange) {
        boolean isNullReplyNotFound = !hasBody && exchange.dialect() == ApiDialect.REST;
        bridge.execute(mapping, new RestCommandCall(exchange, 0), payload(exchange), isNullReplyNotFound);
    }

    private JsonObjectReader payload(HttpServerExchange exchange) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        defaults.forEach(payload::put);
        exchange.query().forEach(payload::put);
        JsonObjectReader body = hasBody ? exchange.fields() : JsonObjectReader.of(null);
        body.names().forEach(name -> payload.set(name, body.requireNode(name)));
        NativeByteString text = new NativeByteString();
        for (int i = 0; i < variables.size(); i++) {
            exchange.decodePathVariable(i, text);
            payload.put(variables.get(i), text.toArray());
        }
        return JsonObjectReader.of(payload);
    }
}
