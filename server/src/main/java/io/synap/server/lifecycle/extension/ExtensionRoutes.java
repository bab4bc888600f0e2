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
    private static final Set<String> CREDENTIALS =
            Set.of("authorization", "proxy-authorization", "cookie", "x-synap-member");

    private final ExtensionDispatcher calls;
    private final NativeByteString part = new NativeByteString();

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Answer(int status, Map<String, String> headers, byte[] body) {
        void put(HttpServerExchange exchange) {
            exchange.status(status == 0 ? exchange.route().status() : status)
                    .out()
                    .raw(body);
            headers.forEach(exchange::replyHeader);
        }
    }

    private static final class WholeBody extends ByteArrayInputStream {
        WholeBody(byte[] body) {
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

    public ExtensionRoutes(ExtensionDispatcher calls) {
        this.calls = calls;
    }

    public void addTo(HttpRouteBinder routes) {
        for (CommandSpec command : ExtensionRegistry.commands()) {
            for (CommandRoute route : command.routes()) {
                List<String> variables = route.variables();
                routes.add(route, exchange -> execute(command, variables, exchange));
            }
        }
    }

    private void execute(CommandSpec command, List<String> variables, HttpServerExchange exchange) {
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        exchange.query().forEach(arguments::put);
        arguments.remove(DurabilityRequirement.NAMES).remove(QueryString.STALE);
        if (exchange.route().body() == CommandRoute.Body.JSON) {
            arguments.setAll(
                    ExtensionDispatcher.copy(exchange.fields(), exchange.route().request()));
        }
        for (int i = 0; i < variables.size(); i++) {
            exchange.path(i, part);
            arguments.put(variables.get(i), new String(part.toArray(), StandardCharsets.UTF_8));
        }
        RestCommandCall call = new RestCommandCall(exchange, 0);
        calls.execute(
                command,
                call,
                arguments,
                new ExtensionDispatcher.Content(headers(exchange, call.serverUrl()), () -> body(exchange, call)),
                reply -> encode(command, reply, exchange),
                answer -> answer.put(exchange));
    }

    private static InputStream body(HttpServerExchange exchange, RestCommandCall call) {
        if (exchange.route().body() == CommandRoute.Body.STREAM) {
            return call.bodyStream();
        }
        return exchange.route().body() == CommandRoute.Body.BYTES
                ? new WholeBody(exchange.body())
                : InputStream.nullInputStream();
    }

    private static Map<String, String> headers(HttpServerExchange exchange, String serverUrl) {
        Map<String, String> headers = new HashMap<>();
        exchange.request()
                .headers()
                .forEach((name, value) ->
                        headers.merge(name.toLowerCase(Locale.ROOT), value, (first, next) -> first + ", " + next));
        headers.keySet().removeAll(CREDENTIALS);
        headers.put(ExtensionRequest.ORIGIN, serverUrl);
        headers.put(ExtensionRequest.METHOD, exchange.request().method().name());
        return headers;
    }

    /** On the thread of the handler. */
    private Answer encode(CommandSpec command, ExtensionReply reply, HttpServerExchange exchange) {
        return switch (reply) {
            case ExtensionReply.Value value -> new Answer(value.status(), Map.of(), calls.text(value));
            case ExtensionReply.Bytes bytes -> {
                byte[] body = new byte[bytes.body().remaining()];
                bytes.body().duplicate().get(body);
                yield new Answer(bytes.status(), bytes.headers(), body);
            }
            case ExtensionReply.Stream stream -> {
                Answer head = new Answer(stream.status(), stream.headers(), new byte[0]);
                if (exchange.isHead()) {
                    yield head;
                }
                byte[] rest = new ResponseBodyStream(
                                exchange, () -> head.put(exchange), () -> calls.isStarving(command))
                        .fill(stream.writer());
                yield new Answer(stream.status(), stream.headers(), rest);
            }
        };
    }
}
