package io.synap.server.transport.http;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.transport.http.canonical.CanonicalMapping;
import io.synap.server.transport.http.header.QueryOptions;
import io.synap.server.transport.http.header.QueryString;
import io.vertx.core.http.HttpMethod;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A declared {@link CommandRoute} with its command and its handler. Immutable; the handler is confined to one event loop. */
public final class HttpRoute {
    /**
     * The order in which routes are matched; the first match wins. A literal segment precedes a variable. REST precedes
     * the hivellm/synap-compatible API: {@code GET /api/v1/kv/stats} reads the key named "stats", so every key can be
     * read.
     */
    public static final Comparator<HttpRoute> PRECEDENCE = Comparator.comparing(
                    (HttpRoute route) -> route.dialect() != ApiDialect.REST)
            .thenComparing(route -> route.path.shape())
            .thenComparing(route -> route.method.name());

    /** Another route with the same path, which answers the requests that fulfil a condition. */
    private record Alternative(HttpRoute route, Predicate<HttpServerExchange> condition) {}

    private record Schemas(FieldSchema query, FieldSchema request, QueryOptions options) {}

    private final CommandSpec spec;
    private final CommandRoute declared;
    private final RouteHandler handler;
    private final @Nullable Predicate<HttpServerExchange> gate;
    private final @Nullable Alternative alternative;

    // This field and the following ones are derived from the declaration once, because each request needs them.
    private final HttpMethod method;
    private final PathTemplate path;

    /** Computed lazily like {@link #canonical}, because most routes of an event loop never get a request. */
    private @Nullable Schemas schemas;

    /**
     * The mapping between the canonical field names and the declared ones. It is computed lazily; a race is harmless,
     * because every thread computes the same value.
     */
    private @Nullable CanonicalMapping canonical;

    public HttpRoute(String command, CommandRoute declared, RouteHandler handler) {
        this(CommandCatalogue.get(command), declared, handler);
    }

    public HttpRoute(CommandSpec spec, CommandRoute declared, RouteHandler handler) {
        this(spec, declared, handler, null, null);
    }

    private HttpRoute(
            CommandSpec spec,
            CommandRoute declared,
            RouteHandler handler,
            @Nullable Predicate<HttpServerExchange> gate,
            @Nullable Alternative alternative) {
        this.spec = spec;
        this.declared = declared;
        this.handler = handler;
        this.gate = gate;
        this.alternative = alternative;
        this.method = HttpMethod.valueOf(declared.method());
        this.path = new PathTemplate(declared.template());
    }

    private Schemas schemas() {
        Schemas current = schemas;
        if (current == null) {
            FieldSchema query = declared.queryOf(spec);
            FieldSchema request = declared.requestOf(spec);
            current = new Schemas(query, request, new QueryOptions(query, request, body() == CommandRoute.Body.JSON));
            schemas = current;
        }
        return current;
    }

    /** Returns a copy of this route with another path template. */
    public HttpRoute at(String template) {
        return new HttpRoute(spec, declared.withPath(template), handler, gate, alternative);
    }

    /**
     * Returns a copy with a gate that runs before the permission check. The gate returns false if it has responded
     * itself.
     */
    public HttpRoute withGate(Predicate<HttpServerExchange> test) {
        return new HttpRoute(spec, declared, handler, test, alternative);
    }

    /** Requests that fulfil the condition are answered by the other route. */
    public HttpRoute orElse(HttpRoute other, Predicate<HttpServerExchange> condition) {
        CommandRoute combined = declared.withSummary(summary() + " " + other.summary())
                .query(query(), other.query())
                .produces(
                        Stream.concat(media().stream(), other.media().stream()).toArray(String[]::new));
        return new HttpRoute(spec, combined, handler, gate, new Alternative(other, condition));
    }

    public CommandRoute declared() {
        return declared;
    }

    public String command() {
        return spec.name();
    }

    public HttpMethod method() {
        return method;
    }

    PathTemplate path() {
        return path;
    }

    public String summary() {
        return declared.summaryOf(spec);
    }

    public FieldSchema query() {
        return schemas().query();
    }

    QueryOptions options() {
        return schemas().options();
    }

    public CanonicalMapping canonical() {
        CanonicalMapping mapping = canonical;
        if (mapping == null) {
            mapping = CanonicalMapping.of(declared, query(), request(), response());
            canonical = mapping;
        }
        return mapping;
    }

    public FieldSchema request() {
        return schemas().request();
    }

    public FieldSchema response() {
        return declared.responseOf(spec);
    }

    public String template() {
        return declared.template();
    }

    public CommandRoute.Body body() {
        return declared.body();
    }

    /** Returns the API that the route belongs to, such as REST or the hivellm/synap-compatible API. */
    public ApiDialect dialect() {
        return declared.dialect();
    }

    /** Returns the media types that the route produces. */
    public List<String> media() {
        return declared.mediaTypes();
    }

    public int status() {
        return declared.status();
    }

    /** Returns whether the route supports conditional requests, such as {@code If-Match}. */
    public boolean conditional() {
        return declared.supportsPreconditions();
    }

    public boolean isMutating() {
        return declared.mutatesData();
    }

    /**
     * Whether the response can wait for the disk and for replicas. A GET can consume a message, but a subscription has
     * no single response that could wait.
     */
    public boolean acceptsDurability() {
        return isMutating()
                && !isPublic()
                && !(method().equals(HttpMethod.GET) && media().contains("text/event-stream"));
    }

    public boolean isPublic() {
        return declared.allowsCrossSite();
    }

    /** The handler of the route on an event loop. It first checks whether the client may execute the command. */
    RouteHandler handler(CommandExecutor commands) {
        RouteHandler statusHandler = status() == 200 ? handler : withStatus(handler, status());
        CommandMetricsRecorder.Counter counter = commands.registry().counter(command());
        RouteHandler checked = exchange -> {
            if (gate == null || gate.test(exchange)) {
                commands.admit(exchange, spec, counter, exchange.route(spec), null);
                refuseUnknownFields(exchange);
                statusHandler.handle(exchange);
            }
        };
        if (alternative == null) {
            return checked;
        }
        Predicate<HttpServerExchange> condition = alternative.condition();
        RouteHandler alternativeHandler = alternative.route().handler(commands);
        return exchange -> (condition.test(exchange) ? alternativeHandler : checked).handle(exchange);
    }

    /**
     * Checks the body before the handler runs, which may not read it at all. A body that is one value, such as a command
     * envelope, is checked by its handler.
     */
    private void refuseUnknownFields(HttpServerExchange exchange) {
        boolean hasFields = body() == CommandRoute.Body.JSON || body() == CommandRoute.Body.NONE;
        if (hasFields && exchange.body().length > 0 && request().singleValue() == null) {
            var _ = exchange.fields();
        }
    }

    /** Wraps a handler to set the route's success status. An error overrides it. */
    private static RouteHandler withStatus(RouteHandler handler, int status) {
        return exchange -> {
            exchange.setStatus(status);
            handler.handle(exchange);
            if (status == 204) {
                exchange.out().clear();
            }
        };
    }

    /** Whether this route matches every request that the other one matches. */
    public boolean covers(HttpRoute other) {
        return method.equals(other.method) && matches(other.template());
    }

    public boolean matches(String requestPath) {
        return path.matches(requestPath);
    }

    /** Returns the request's query, translated for the handler. Refuses unknown parameters. */
    QueryString validateQuery(HttpServerExchange exchange) {
        QueryString translated = select(exchange).canonical().query(exchange.query());
        options().check(translated);
        return translated;
    }

    /** The route that answers this request: this one or its alternative. */
    HttpRoute select(HttpServerExchange exchange) {
        return alternative != null && alternative.condition().test(exchange) ? alternative.route() : this;
    }

    CommandSpec spec() {
        return spec;
    }
}
