package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ResponseBodyStream;
import io.synap.server.transport.http.RestCommandCall;
import io.synap.server.transport.http.header.QueryString;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The routes that the commands of extensions declare. Confined to one event loop. */
public final class ExtensionRoutes {
    private static final Set<String> CREDENTIAL_HEADERS =
            Set.of("authorization", "proxy-authorization", "cookie", "x-synap-member");

    private final ExtensionDispatcher dispatcher;
    private final NativeByteString pathSegment = new NativeByteString();

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Response(int status, Map<String, String> headers, byte[] body) {
        void writeTo(HttpServerExchange exchange) {
            // Status 0 selects the route's default.
            exchange.setStatus(status == 0 ? exchange.route().status() : status)
                    .out()
                    .raw(body);
            headers.forEach(exchange::addResponseHeader);
        }
    }

    /** A fully buffered body whose {@code readAllBytes} avoids a copy. */
    private static final class BufferedBody extends ByteArrayInputStream {
        BufferedBody(byte[] body) {
            super(body);
        }

        @Override
        public synchronized byte[] readAllBytes() {
            if (pos > 0) {
                return super.readAllBytes();
            }
            pos = count;
            return buf;
        }
    }

    public ExtensionRoutes(ExtensionDispatcher dispatcher) {
        this.dispatcher = dispatcher;
    }

    public void addTo(HttpRouteBinder routes) {
        for (CommandSpec command : ExtensionRegistry.commands()) {
            for (CommandRoute route : command.routes()) {
                List<String> variables = route.pathVariableNames();
                routes.add(route, exchange -> execute(command, variables, exchange));
            }
        }
    }

    private void execute(CommandSpec command, List<String> variables, HttpServerExchange exchange) {
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        exchange.query().forEach(arguments::put);
        // These query parameters are handled by the transport, and are not arguments of the command.
        arguments.remove(DurabilityRequirement.NAMES).remove(QueryString.STALE);
        if (exchange.route().body() == CommandRoute.Body.JSON) {
            arguments.setAll(
                    ExtensionDispatcher.copy(exchange.fields(), exchange.route().request()));
        }
        for (int i = 0; i < variables.size(); i++) {
            exchange.decodePathVariable(i, pathSegment);
            arguments.put(variables.get(i), new String(pathSegment.toArray(), StandardCharsets.UTF_8));
        }
        RestCommandCall call = new RestCommandCall(exchange, 0);
        dispatcher.execute(
                command,
                call,
                arguments,
                new ExtensionDispatcher.Content(headers(exchange, call.serverUrl()), () -> body(exchange, call)),
                reply -> encode(command, reply, exchange),
                response -> response.writeTo(exchange));
    }

    private static InputStream body(HttpServerExchange exchange, RestCommandCall call) {
        if (exchange.route().body() == CommandRoute.Body.STREAM) {
            return call.bodyStream();
        }
        return exchange.route().body() == CommandRoute.Body.BYTES
                ? new BufferedBody(exchange.body())
                : InputStream.nullInputStream();
    }

    private static Map<String, String> headers(HttpServerExchange exchange, String serverUrl) {
        Map<String, String> headers = new HashMap<>();
        exchange.request()
                .headers()
                .forEach((name, value) ->
                        headers.merge(name.toLowerCase(Locale.ROOT), value, (first, next) -> first + ", " + next));
        headers.keySet().removeAll(CREDENTIAL_HEADERS);
        headers.put(ExtensionRequest.ORIGIN, serverUrl);
        headers.put(ExtensionRequest.METHOD, exchange.request().method().name());
        return headers;
    }

    /** Converts a reply to an HTTP response. Runs on the handler's thread. */
    private Response encode(CommandSpec command, ExtensionReply reply, HttpServerExchange exchange) {
        return switch (reply) {
            case ExtensionReply.Value value -> new Response(value.status(), Map.of(), dispatcher.encodeJson(value));
            case ExtensionReply.Bytes bytes -> {
                byte[] body = new byte[bytes.body().remaining()];
                bytes.body().duplicate().get(body);
                yield new Response(bytes.status(), bytes.headers(), body);
            }
            case ExtensionReply.Stream stream -> {
                Response head = new Response(stream.status(), stream.headers(), new byte[0]);
                if (exchange.isHead()) {
                    yield head;
                }
                // Streams the body, and returns the unsent remainder.
                byte[] rest = new ResponseBodyStream(
                                exchange, () -> head.writeTo(exchange), () -> dispatcher.isStarving(command))
                        .fill(stream.writer());
                yield new Response(stream.status(), stream.headers(), rest);
            }
        };
    }
}
