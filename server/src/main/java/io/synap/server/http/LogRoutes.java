package io.synap.server.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.server.call.Durability;
import io.synap.server.call.logs.LogCalls;
import io.synap.server.command.LogCatalogue;
import io.synap.server.value.NativeText;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The routes that the commands of log analysis declare. Confined to one event loop. */
final class LogRoutes {
    private static final Set<String> CREDENTIALS =
            Set.of("authorization", "proxy-authorization", "cookie", "x-synap-member");

    private final LogCalls calls;
    private final NativeText part = new NativeText();

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Answer(int status, Map<String, String> headers, byte[] body) {
        void put(LogCommand command, Exchange exchange) {
            exchange.status(status == 0 ? command.status() : status).out().raw(body);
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

    LogRoutes(LogCalls calls) {
        this.calls = calls;
    }

    List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        for (LogCommand command : LogCatalogue.DECLARED) {
            command.routes().forEach(declared -> routes.add(route(command, declared)));
        }
        return routes;
    }

    private Route route(LogCommand command, LogCommand.Route declared) {
        String path = declared.path();
        Route route = switch (declared.method()) {
            case "GET" -> Route.get(path);
            case "DELETE" -> Route.delete(path);
            case "POST" -> Route.post(path).taking(body(command));
            case "PUT" -> Route.put(path).taking(body(command));
            case "PATCH" -> Route.patch(path).taking(body(command));
            default -> throw new IllegalArgumentException("no such method: " + declared);
        };
        route = route.command(command.name());
        if (command.body() != LogCommand.Body.ARGUMENTS) {
            route = route.query(route.query().withOthers());
        }
        if (!command.media().isEmpty()) {
            route = route.answersAs(command.media().toArray(String[]::new));
        }
        if (command.has(LogCommand.Trait.PUBLIC)) {
            route = route.forEverySite();
        }
        List<String> variables = Stream.of(path.split("/", -1))
                .filter(segment -> segment.startsWith("{"))
                .map(segment -> segment.substring(1, segment.length() - 1))
                .toList();
        return route.describedAsCommand().by(exchange -> execute(command, variables, exchange));
    }

    private static Route.Body body(LogCommand command) {
        return switch (command.body()) {
            case ARGUMENTS -> Route.Body.JSON;
            case BYTES -> Route.Body.BYTES;
            case STREAM -> Route.Body.STREAM;
        };
    }

    private void execute(LogCommand command, List<String> variables, Exchange exchange) {
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        exchange.query().forEach(arguments::put);
        arguments.remove(Durability.NAMES).remove(QueryString.STALE);
        if (exchange.takes(Route.Body.JSON)) {
            LogCalls.copy(exchange.fields(), exchange.route().request(), arguments);
        }
        for (int i = 0; i < variables.size(); i++) {
            exchange.path(i, part);
            arguments.put(variables.get(i), new String(part.toArray(), StandardCharsets.UTF_8));
        }
        calls.execute(
                command,
                new RouteCall(exchange, 0),
                arguments,
                new LogCalls.Content(headers(exchange), () -> body(exchange)),
                reply -> encode(command, reply, exchange),
                answer -> answer.put(command, exchange));
    }

    private static InputStream body(Exchange exchange) {
        if (exchange.takes(Route.Body.STREAM)) {
            return exchange.body.stream();
        }
        return exchange.takes(Route.Body.BYTES) ? new WholeBody(exchange.body()) : InputStream.nullInputStream();
    }

    private static Map<String, String> headers(Exchange exchange) {
        Map<String, String> headers = new HashMap<>();
        exchange.request()
                .headers()
                .forEach((name, value) ->
                        headers.merge(name.toLowerCase(Locale.ROOT), value, (first, next) -> first + ", " + next));
        headers.keySet().removeAll(CREDENTIALS);
        headers.put(Request.ORIGIN, origin(exchange));
        headers.put(Request.METHOD, exchange.request().method().name());
        return headers;
    }

    /** As the client has named the server; empty if it has not. */
    static String origin(Exchange exchange) {
        TrustedProxies.Sender sender = exchange.connection.sender();
        Object host =
                sender == null || sender.host() == null ? exchange.request().authority() : sender.host();
        return host == null ? "" : LeaderRequests.scheme(exchange) + "://" + host;
    }

    /** On the thread of the handler. */
    private Answer encode(LogCommand command, Reply reply, Exchange exchange) {
        return switch (reply) {
            case Reply.Value value -> new Answer(value.status(), Map.of(), calls.text(value));
            case Reply.Bytes bytes -> {
                byte[] body = new byte[bytes.body().remaining()];
                bytes.body().duplicate().get(body);
                yield new Answer(bytes.status(), bytes.headers(), body);
            }
            case Reply.Stream stream -> {
                Answer head = new Answer(stream.status(), stream.headers(), new byte[0]);
                if (exchange.isHead()) {
                    yield head;
                }
                byte[] rest = new ReplyStream(
                                exchange, () -> head.put(command, exchange), () -> calls.isStarving(command))
                        .fill(stream.writer());
                yield new Answer(stream.status(), stream.headers(), rest);
            }
        };
    }
}
