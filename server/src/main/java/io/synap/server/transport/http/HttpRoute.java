package io.synap.server.transport.http;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;
import io.synap.protocol.command.Route.Body;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One method of one path: how it is matched, read, answered, counted and documented. Immutable.
 *
 * <p>A route without a handler executes the command that it names.
 */
public final class HttpRoute {

    private final HttpMethod method;
    private String template;
    private String command = "";
    private String summary = "";
    private Body body;
    private ApiDialect dialect = ApiDialect.REST;
    private @Nullable FieldSchema query;
    private @Nullable FieldSchema request;
    private @Nullable FieldSchema response;
    private List<String> media = List.of("application/json");
    private int status = 200;
    private boolean conditional;
    private boolean changing;
    private boolean isPublic;
    private @Nullable RouteHandler handler;
    private @Nullable Predicate<HttpServerExchange> gate;
    private @Nullable HttpRoute other;
    private Predicate<HttpServerExchange> others = exchange -> false;

    private HttpRoute(HttpMethod method, String template, Body body, @Nullable RouteHandler handler) {
        this.method = method;
        this.template = template;
        this.body = body;
        this.handler = handler;
    }

    private HttpRoute with(Consumer<HttpRoute> change) {
        HttpRoute copy = new HttpRoute(method, template, body, handler);
        copy.command = command;
        copy.summary = summary;
        copy.dialect = dialect;
        copy.query = query;
        copy.request = request;
        copy.response = response;
        copy.media = media;
        copy.status = status;
        copy.conditional = conditional;
        copy.changing = changing;
        copy.isPublic = isPublic;
        copy.gate = gate;
        copy.other = other;
        copy.others = others;
        change.accept(copy);
        return copy;
    }

    /** @param template the path with {names} for its variable parts; also the label of its metrics */
    public static HttpRoute get(String template) {
        return new HttpRoute(HttpMethod.GET, template, Body.NONE, null);
    }

    public static HttpRoute get(String template, RouteHandler handler) {
        return get(template).by(handler);
    }

    public static HttpRoute delete(String template) {
        return new HttpRoute(HttpMethod.DELETE, template, Body.NONE, null);
    }

    public static HttpRoute delete(String template, RouteHandler handler) {
        return delete(template).by(handler);
    }

    public static HttpRoute post(String template) {
        return new HttpRoute(HttpMethod.POST, template, Body.JSON, null);
    }

    public static HttpRoute post(String template, RouteHandler handler) {
        return post(template).by(handler);
    }

    public static HttpRoute put(String template) {
        return new HttpRoute(HttpMethod.PUT, template, Body.RAW, null);
    }

    public static HttpRoute put(String template, RouteHandler handler) {
        return put(template).by(handler);
    }

    public static HttpRoute patch(String template) {
        return new HttpRoute(HttpMethod.PATCH, template, Body.JSON, null);
    }

    /** The command that this route executes, summarized as in the catalogue. */
    public HttpRoute command(String name) {
        return command(name, CommandCatalogue.get(name).summary());
    }

    /** Documents the arguments and the result of the command although a handler will be set. */
    HttpRoute describedAsCommand() {
        return with(route -> {
            route.query = query();
            route.request = request();
            route.response = response();
        });
    }

    /** The command in the catalogue, and a sentence for the documentation. */
    public HttpRoute command(String name, String about) {
        return with(route -> {
            route.command = name;
            route.summary = about;
        });
    }

    public HttpRoute about(String about) {
        return command(command, about);
    }

    /** Uses this handler. */
    public HttpRoute by(RouteHandler answer) {
        return with(route -> route.handler = answer);
    }

    /** Uses this handler of a command. Its arguments are in the path, the query or the body. */
    public HttpRoute to(CommandHandler execute) {
        return by(RouteHandler.to(execute));
    }

    public HttpRoute taking(Body kind) {
        return with(route -> route.body = kind);
    }

    public HttpRoute inDialect(ApiDialect otherDialect) {
        return with(route -> route.dialect = otherDialect);
    }

    public HttpRoute at(String otherTemplate) {
        return with(route -> route.template = otherTemplate);
    }

    /** The fields of the query. */
    public HttpRoute query(String fields) {
        return query(FieldSchema.of(fields));
    }

    public HttpRoute query(FieldSchema fields) {
        return with(route -> route.query = fields);
    }

    /** The fields of the JSON body. Without them, there is no body or it has any content. */
    public HttpRoute reads(String fields) {
        return reads(FieldSchema.of(fields));
    }

    HttpRoute reads(FieldSchema fields) {
        return with(route -> route.request = fields);
    }

    /** The fields of the JSON answer. Without them, it is no object. */
    public HttpRoute answers(String fields) {
        return answers(FieldSchema.of(fields));
    }

    HttpRoute answers(FieldSchema fields) {
        return with(route -> route.response = fields);
    }

    /** The media types of the answer, if it is not always JSON. */
    public HttpRoute answersAs(String... types) {
        return with(route -> route.media = List.of(types));
    }

    /** Answers 201, because it creates something. */
    public HttpRoute creating() {
        return with(route -> route.status = 201);
    }

    /** Answers 204 without a body, because it removes something. */
    public HttpRoute removing() {
        return with(route -> route.status = 204);
    }

    /**
     * Supports If-Match and If-None-Match. Other routes refuse writes with these headers, because ignoring a condition
     * would violate it.
     */
    public HttpRoute withPreconditions() {
        return with(route -> route.conditional = true);
    }

    /** Changes data although the method is GET. An image on a page cannot cause it, nor can a HEAD request. */
    public HttpRoute changing() {
        return with(route -> route.changing = true);
    }

    /** Links and forms of every site may lead to it. Such links can have any further parameters. */
    HttpRoute forEverySite() {
        return with(route -> route.isPublic = true).query(query().withOthers());
    }

    boolean isPublic() {
        return isPublic;
    }

    /** Requests pass this test before the check of permissions. It returns false if it has answered the request itself. */
    public HttpRoute behind(Predicate<HttpServerExchange> test) {
        return with(route -> route.gate = test);
    }

    /** Requests that fulfil the condition are answered by the other route. */
    public HttpRoute orElse(HttpRoute second, Predicate<HttpServerExchange> condition) {
        List<String> all = new ArrayList<>(media);
        all.addAll(second.media);
        return with(route -> {
            route.summary = summary + " " + second.summary;
            route.query = query().and(second.query());
            route.media = List.copyOf(all);
            route.other = second;
            route.others = condition;
        });
    }

    public HttpMethod method() {
        return method;
    }

    public String template() {
        return template;
    }

    /** Empty when it is no command. */
    public String command() {
        return command;
    }

    public String summary() {
        return summary;
    }

    public Body body() {
        return body;
    }

    public ApiDialect dialect() {
        return dialect;
    }

    public FieldSchema query() {
        FieldSchema own = query;
        return own == null ? arguments(body == Body.NONE || body.isOpaque()) : own;
    }

    public FieldSchema request() {
        FieldSchema own = request;
        return own == null ? arguments(body == Body.JSON) : own;
    }

    public FieldSchema response() {
        FieldSchema own = response;
        if (own != null) {
            return own;
        }
        return leadsToCommand() && status != 204 ? CommandCatalogue.get(command).answers() : FieldSchema.NONE;
    }

    /** The arguments of the command that are not in the path. */
    private FieldSchema arguments(boolean here) {
        boolean asCommand = here && leadsToCommand();
        return asCommand ? CommandCatalogue.get(command).arguments(template) : FieldSchema.NONE;
    }

    private boolean leadsToCommand() {
        return handler == null && !command.isEmpty();
    }

    public List<String> media() {
        return media;
    }

    /** The status of a success, unless the handler sets another. */
    int status() {
        return status;
    }

    public boolean conditional() {
        return conditional;
    }

    /** Whether it changes data, with any method. */
    public boolean changes() {
        return !method.equals(HttpMethod.GET) || changing;
    }

    /** The handler of the route on an event loop. It first checks whether the client may execute the command. */
    RouteHandler handler(CommandExecutor commands) {
        RouteHandler own = handler == null ? RouteHandler.to(commands.commands().handler(command)) : handler;
        RouteHandler result = status == 200 ? own : withStatus(own, status);
        CommandSpec spec = CommandCatalogue.get(command);
        CommandMetricsRecorder.Counter counter = commands.commands().counter(command);
        RouteHandler checked = exchange -> {
            commands.enter(exchange, spec, counter, null);
            result.handle(exchange);
        };
        Predicate<HttpServerExchange> first = gate;
        RouteHandler answer = first == null
                ? checked
                : exchange -> {
                    if (first.test(exchange)) {
                        checked.handle(exchange);
                    }
                };
        HttpRoute second = other;
        if (second == null) {
            return answer;
        }
        RouteHandler instead = second.handler(commands);
        return exchange -> (others.test(exchange) ? instead : answer).handle(exchange);
    }

    /** An error sets its own status. */
    private static RouteHandler withStatus(RouteHandler handler, int status) {
        return exchange -> {
            exchange.status(status);
            handler.handle(exchange);
            if (status == 204) {
                exchange.out().clear();
            }
        };
    }

    /** Whether this route matches every request that the other one matches. */
    public boolean covers(HttpRoute second) {
        return method.equals(second.method) && matches(second.template);
    }

    boolean matches(String path) {
        String[] own = template.split("/", -1);
        String[] parts = path.split("/", -1);
        if (own.length != parts.length) {
            return false;
        }
        for (int i = 0; i < own.length; i++) {
            if (!own[i].startsWith("{") && !own[i].equals(parts[i])) {
                return false;
            }
        }
        return true;
    }

    /** Binds a declared route to its handler. */
    public HttpRoute(CommandSpec spec, Route declared, RouteHandler handler) {
        this(HttpMethod.valueOf(declared.method()), declared.template(), declared.body(), handler);
        command = spec.name();
        summary = declared.summaryOf(spec);
        dialect = declared.dialect();
        query = declared.queryOf(spec);
        request = declared.requestOf(spec);
        response = declared.responseOf(spec);
        media = declared.media();
        status = declared.status();
        conditional = declared.conditional();
        changing = declared.changes();
        isPublic = declared.isPublic();
    }
}
