package io.synap.protocol.command;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP method and path at which a command is served. Immutable: each builder method returns a copy. A route inherits
 * the summary, arguments and result of its command, unless it declares its own. A path variable such as {@code {queue}}
 * is the argument with that name.
 *
 * <p>The <em>canonical API</em> consists of the routes under {@link #PREFIX} that are not {@link #superseded()}; it
 * uses snake-case names and times in milliseconds. Superseded routes are still served, for example to clients of the
 * hivellm/synap server.
 */
public final class CommandRoute {
    public static final String PREFIX = "/api/v1";

    /** The kind of body that a request has. */
    public enum Body {
        NONE,
        /** A JSON document. */
        JSON,
        /** Any bytes, or JSON if the content type says so. */
        RAW,
        /** Any bytes with any Content-Encoding, as log shippers send them. */
        BYTES,
        /** Like {@link #BYTES}, but without a size limit. The handler reads the body as it arrives. */
        STREAM;

        /** Whether the server leaves the content to the handler. */
        public boolean isOpaque() {
            return this == BYTES || this == STREAM;
        }
    }

    private final String method;
    private String template;
    private Body body;
    private ApiDialect dialect = ApiDialect.REST;
    private @Nullable String summary;
    private @Nullable FieldSchema query;
    private @Nullable FieldSchema request;
    private @Nullable FieldSchema response;
    private List<String> mediaTypes = List.of("application/json");
    private int status = 200;
    private boolean hasPrefixAlias;
    private boolean supportsPreconditions;
    private boolean mutating;
    private boolean allowsCrossSite;
    private boolean isOfForeignProtocol;
    private boolean superseded;
    private String listField = "";
    private ListOrder listOrder = ListOrder.INDEX;

    private CommandRoute(String method, String template, Body body) {
        this.method = method;
        this.template = template;
        this.body = body;
    }

    private CommandRoute copyWith(Consumer<CommandRoute> change) {
        CommandRoute copy = new CommandRoute(method, template, body);
        copy.dialect = dialect;
        copy.summary = summary;
        copy.query = query;
        copy.request = request;
        copy.response = response;
        copy.mediaTypes = mediaTypes;
        copy.status = status;
        copy.hasPrefixAlias = hasPrefixAlias;
        copy.supportsPreconditions = supportsPreconditions;
        copy.mutating = mutating;
        copy.allowsCrossSite = allowsCrossSite;
        copy.isOfForeignProtocol = isOfForeignProtocol;
        copy.superseded = superseded;
        copy.listField = listField;
        copy.listOrder = listOrder;
        change.accept(copy);
        return copy;
    }

    public static CommandRoute get(String template) {
        return new CommandRoute("GET", template, Body.NONE);
    }

    public static CommandRoute delete(String template) {
        return new CommandRoute("DELETE", template, Body.NONE);
    }

    public static CommandRoute post(String template) {
        return new CommandRoute("POST", template, Body.JSON);
    }

    public static CommandRoute put(String template) {
        return new CommandRoute("PUT", template, Body.JSON);
    }

    public static CommandRoute patch(String template) {
        return new CommandRoute("PATCH", template, Body.JSON);
    }

    public CommandRoute withSummary(String sentence) {
        return copyWith(route -> route.summary = sentence);
    }

    public CommandRoute withPath(String otherTemplate) {
        return copyWith(route -> route.template = otherTemplate);
    }

    public CommandRoute withBody(Body kind) {
        return copyWith(route -> route.body = kind);
    }

    public CommandRoute inDialect(ApiDialect other) {
        return copyWith(route -> route.dialect = other);
    }

    /** Also serves the route below {@link #PREFIX}, unless a REST route has that path. */
    public CommandRoute withPrefixAlias() {
        return copyWith(route -> route.hasPrefixAlias = true);
    }

    /** Marks the route as part of the hivellm/synap-compatible API. */
    public CommandRoute compatible() {
        return inDialect(ApiDialect.SHORT).withPrefixAlias().superseded();
    }

    /**
     * Omits the route from the canonical API, because another route replaces it, or it serves another protocol or a
     * browser.
     */
    public CommandRoute superseded() {
        return copyWith(route -> route.superseded = true);
    }

    /**
     * Declares that this response field is an unpaginated list, which the HTTP transport paginates by adding
     * {@code limit}, {@code cursor}, {@code data} and {@code metadata}. If the route takes {@code offset} and
     * {@code count}, they select the page.
     */
    public CommandRoute paginating(String responseField) {
        return paginating(responseField, ListOrder.INDEX);
    }

    /** Like {@link #paginating(String)}, with pages in this order. */
    public CommandRoute paginating(String responseField, ListOrder order) {
        return copyWith(route -> {
            route.listField = responseField;
            route.listOrder = order;
        });
    }

    /** Declares the query parameters. */
    public CommandRoute query(FieldSchemaPart... fields) {
        return copyWith(route -> route.query = FieldSchema.of(fields));
    }

    /** Declares the fields of the JSON request body. */
    public CommandRoute requestBody(FieldSchemaPart... fields) {
        return copyWith(route -> route.request = FieldSchema.of(fields));
    }

    /** Declares the fields of the JSON response. */
    public CommandRoute returns(FieldSchemaPart... fields) {
        return copyWith(route -> route.response = FieldSchema.of(fields));
    }

    /** Declares the media types of a response that is not always JSON. The first is the default. */
    public CommandRoute produces(String... types) {
        return copyWith(route -> route.mediaTypes = List.of(types));
    }

    /** The status of a success, unless the handler sets another. With 204 the result is not sent. */
    public CommandRoute withStatus(int code) {
        return copyWith(route -> route.status = code);
    }

    /** Declares support for If-Match and If-None-Match. Other routes refuse writes with these headers. */
    public CommandRoute withPreconditions() {
        return copyWith(route -> route.supportsPreconditions = true);
    }

    /**
     * Marks a GET route that changes data, so that neither an image on a web page nor a HEAD request can trigger it.
     */
    public CommandRoute mutating() {
        return copyWith(route -> route.mutating = true);
    }

    /** Allows links and forms of any site to reach the route. Such requests may have undeclared query parameters. */
    public CommandRoute allowCrossSite() {
        return copyWith(route -> route.allowsCrossSite = true);
    }

    /** Marks a route of another product's protocol, whose clients send query parameters that are not declared here. */
    public CommandRoute ofForeignProtocol() {
        return copyWith(route -> route.isOfForeignProtocol = true);
    }

    public String method() {
        return method;
    }

    public String template() {
        return template;
    }

    public Body body() {
        return body;
    }

    public ApiDialect dialect() {
        return dialect;
    }

    public List<String> mediaTypes() {
        return mediaTypes;
    }

    public int status() {
        return status;
    }

    public boolean hasPrefixAlias() {
        return hasPrefixAlias;
    }

    public boolean supportsPreconditions() {
        return supportsPreconditions;
    }

    public boolean allowsCrossSite() {
        return allowsCrossSite;
    }

    /** Whether the route is part of the canonical API, whose paths all start with {@link #PREFIX}. */
    public boolean isCanonical() {
        return !superseded && template.startsWith(PREFIX + "/");
    }

    /** Whether it takes and returns the canonical forms of its fields. The hivellm/synap-compatible API does not. */
    public boolean hasCanonicalFields() {
        return dialect == ApiDialect.REST || !superseded;
    }

    /** Returns the response field that {@link #paginating} names, or an empty string. */
    public String listField() {
        return listField;
    }

    public ListOrder listOrder() {
        return listOrder;
    }

    /** Whether it changes data, with any method. */
    public boolean mutatesData() {
        return mutating || !method.equals("GET");
    }

    /** The names of the path's variables, in their order. */
    public List<String> pathVariableNames() {
        return Stream.of(template.split("/", -1))
                .filter(segment -> segment.startsWith("{"))
                .map(segment -> segment.substring(1, segment.length() - 1))
                .toList();
    }

    public String summaryOf(CommandSpec command) {
        return summary == null ? command.summary() : summary;
    }

    /**
     * Returns the query schema. Routes of foreign protocols and cross-site links accept undeclared parameters, because
     * such clients add their own.
     */
    public FieldSchema queryOf(CommandSpec command) {
        FieldSchema fields = query;
        if (fields == null) {
            fields = body == Body.NONE || body.isOpaque() ? command.argumentsNotInPath(template) : FieldSchema.NONE;
        }
        return allowsCrossSite || isOfForeignProtocol ? fields.allowingUndeclared() : fields;
    }

    public FieldSchema requestOf(CommandSpec command) {
        if (request != null) {
            return request;
        }
        return body == Body.JSON ? command.argumentsNotInPath(template) : FieldSchema.NONE;
    }

    public FieldSchema responseOf(CommandSpec command) {
        if (response != null) {
            return response;
        }
        return status == 204 ? FieldSchema.NONE : command.resultSchema();
    }
}
