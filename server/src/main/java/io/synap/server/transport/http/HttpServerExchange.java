package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.header.ContentTypes;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.QueryString;
import io.synap.server.transport.http.header.RequestHeaderReader;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response. Confined to its event loop. A handler reads the request, writes the body into
 * {@link #out}, and sets the status and the headers that differ from 200 and JSON.
 *
 * <p>The output buffer is shared by all requests of the event loop. A response that is not complete when the handler
 * returns is "deferred", and gets its own buffer. A command envelope is the JSON wrapper of {@code POST
 * /api/v1/command}, which reports errors in its body with status 200.
 */
public final class HttpServerExchange extends PendingReply {
    final HttpRequestDispatcher dispatcher;
    private final HttpServerRequest request;
    private final String path;
    final HttpConnectionState connection;

    // The matched route; null before routing, or if no route matches.
    HttpRouter.@Nullable Entry entry;
    /** The sequence number of this request on its connection. */
    long requestNumber;

    private String requestId = "";
    /** Whether the request ID came from the command envelope. */
    private boolean idFromEnvelope;

    final RequestBody body = new RequestBody();

    @Nullable
    QueryString query;

    /** Null until a member has parsed the request in order to route it, and again once its handler runs. */
    HttpMemberRouting.@Nullable ParsedCommand parsedCommand;

    boolean isWebSocketUpgrade;
    /** Whether {@code 100 Continue} was sent. */
    boolean continueSent;

    /** Whether this is the retry of a deduplicated write whose first response was lost. */
    boolean isRetry;

    /**
     * Audits a failed login at the end of the request; null if there is none, or if the request was forwarded and the
     * leader audits it.
     */
    @Nullable
    Runnable loginAudit;

    public DurabilityRequirement durability = DurabilityRequirement.DEFAULT;
    /** The CORS origin that may read the response; null if there is none. */
    @Nullable
    String origin;

    private ClientIdentity identity;

    // The encoder of the response body: the loop's shared one, or a private one after {@link #detachOutput}.
    private JsonResultEncoder out;
    private int status = 200;

    private CharSequence contentType = HeaderNames.JSON;

    /** The version from which the ETag is built; -1 if the response has no ETag. */
    private long version = -1;

    String etagSuffix = "";

    /** Additional response headers as alternating names and values; null if there are none. */
    private @Nullable List<CharSequence> responseHeaders;

    /** The request ID to echo in the command envelope; null if the request is not an envelope. */
    private @Nullable String envelopeId;

    /**
     * Set once the response must not be sent when the handler returns, because it completes later or the connection was
     * taken over.
     */
    boolean deferred;

    /** The total size of the chunks sent so far; -1 if the response is not streamed. */
    long streamedBytes = -1;

    @Nullable
    LargeValueBody largeBody;

    /** The call of the command, which has its arguments; null if the route's handler needs none. */
    @Nullable
    HttpCommandCall call;

    /** The result of {@link #fields}; null before its first call. */
    private @Nullable JsonObjectReader fields;

    /** Rewrites the command's result before it is sent, as for an MCP tool; null for other requests. */
    @Nullable
    ResultTransformingCall transformingCall;
    /** The response body, if it was translated or copied out of the shared buffer. */
    @Nullable
    Buffer preparedBody;

    HttpServerExchange(
            HttpRequestDispatcher dispatcher,
            HttpServerRequest request,
            HttpConnectionState connection,
            JsonResultEncoder out) {
        super(new RequestEffects());
        this.dispatcher = dispatcher;
        this.request = request;
        this.path = HttpRouter.normalizePath(request.path());
        this.connection = connection;
        // Starts as a guest, not with the connection's identity: a proxy or another member sends many clients' requests
        // on one connection.
        this.identity = dispatcher.commands().accessControl().authenticator().guest();
        this.out = out;
    }

    // Returns the request's normalized path, still percent-encoded.

    public String path() {
        return path;
    }

    /**
     * Decodes a path variable into {@code target}. The result can be any bytes.
     *
     * @param parameter the index of the variable in the path template
     */
    public void decodePathVariable(int parameter, NativeByteString target) {
        route().path().decode(path, parameter, target);
    }

    /** The number of variable parts in the path. */
    public int pathVariableCount() {
        return route().path().variables();
    }

    /** Returns the route's API dialect, which determines the error format. */
    public ApiDialect dialect() {
        return route().dialect();
    }

    public QueryString query() {
        if (query == null) {
            query = QueryString.parse(request.query());
        }
        return query;
    }

    /** A wait in the body is not seen here, because a member forwards the body unread. */
    @Override
    protected boolean requestsWait() {
        return query().has(CommonCommandFields.WAIT_MS.name());
    }

    /** The value of a header. The values of a repeated header are joined by commas. */
    public @Nullable String header(CharSequence name) {
        return RequestHeaderReader.joined(request, name);
    }

    /** The IP address of the client. Behind a trusted proxy it is the one that the proxy names. */
    public String clientAddress() {
        return connection.authState.host();
    }

    @Override
    public boolean allowsStaleReads() {
        // Public routes never allow stale reads, because a revoked share link must not work again.
        return request.query() != null && (entry == null || !route().isPublic()) && query().flag(QueryString.STALE);
    }

    /** Whether the client has asked only for the headers. */
    public boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    public byte[] body() {
        return body.content();
    }

    /** Whether the handler needs a body that is not in memory: one that it streams, or one that is yet to be read. */
    boolean hasUnreadBody() {
        return !body.isBuffered() && (route().body() != CommandRoute.Body.NONE || isDeleteWithBody());
    }

    /** Such a body is read even if the route takes none, because it can hold a condition that must not be dropped. */
    private boolean isDeleteWithBody() {
        if (!request.method().equals(HttpMethod.DELETE)) {
            return false;
        }
        String length = header(HeaderNames.CONTENT_LENGTH);
        if (length != null) {
            return !length.equals("0");
        }
        // HTTP/2 announces a body of unknown length with no header.
        return header(HeaderNames.TRANSFER_ENCODING) != null || request.version() == HttpVersion.HTTP_2;
    }

    /** Releases the body's memory reservation, and drops everything that references the parsed body. */
    void releaseBody() {
        body.release();
        call = null;
        fields = null;
        transformingCall = null;
    }

    /** Whether the content type of the body is JSON. */
    public boolean bodyIsJson() {
        String type = header(HeaderNames.CONTENT_TYPE);
        return type != null && ContentTypes.isJson(type);
    }

    /**
     * The body as JSON.
     *
     * @throws SynapException MALFORMED
     */
    public JsonNode json() {
        return body.json();
    }

    /**
     * Returns the fields of the JSON body, under the names that the handler uses, with the options from the query.
     *
     * @throws SynapException INVALID_ARGUMENT if the body has an unknown field
     */
    public JsonObjectReader fields() {
        if (fields == null) {
            JsonNode object = body.size() == 0 ? null : route().canonical().body(json());
            fields = route().options().merge(query(), JsonObjectReader.of(object));
        }
        return fields;
    }

    @Override
    protected List<String> pathVariableNames() {
        return entry == null ? List.of() : route().declared().pathVariableNames();
    }

    @Override
    protected List<String> argumentTexts(String name) {
        return fields().displayTexts(name);
    }

    @Override
    protected @Nullable String argumentText(String name) {
        int index = pathVariableNames().indexOf(name);
        try {
            if (index < 0) {
                return call == null ? null : call.arguments().fields().displayText(name);
            }
            NativeByteString value = new NativeByteString();
            decodePathVariable(index, value);
            return new String(value.toArray(), StandardCharsets.UTF_8);
        } catch (SynapException _) {
            // The handler has failed before it read this invalid argument. Its error is the one to report.
            return null;
        }
    }

    @Override
    public String requestId() {
        return requestId;
    }

    @Override
    protected boolean hasClientRequestId() {
        return idFromEnvelope || requestId.equals(RequestHeaderReader.clientRequestId(request));
    }

    /**
     * Returns the sender's request ID and {@code X-User-Id} from the headers.
     *
     * @throws SynapException INVALID_ARGUMENT if the user id is invalid
     */
    public OperationRequester requester() {
        return RequestHeaderReader.requester(request);
    }

    @Override
    protected @Nullable String clientTraceparent() {
        return RequestHeaderReader.traceparent(request);
    }

    public HttpRoute route() {
        return routeEntry().route();
    }

    private HttpRouter.Entry routeEntry() {
        return Objects.requireNonNull(entry, "no route");
    }

    /** Returns the encoder for the response body. */
    @Override
    public JsonResultEncoder out() {
        return out;
    }

    public HttpServerExchange setStatus(int code) {
        status = code;
        return this;
    }

    /** Sets the value's version, which is sent as the ETag and as {@code X-Synap-Version}. */
    public HttpServerExchange setVersion(long number) {
        return setVersion(number, "");
    }

    /**
     * Like {@link #setVersion(long)}, for one of several representations.
     *
     * @param suffix appended to the ETag to identify the representation
     */
    public HttpServerExchange setVersion(long number, String suffix) {
        version = number;
        etagSuffix = suffix;
        return this;
    }

    public HttpServerExchange setContentType(CharSequence type) {
        contentType = type;
        return this;
    }

    public HttpServerExchange addResponseHeader(CharSequence name, CharSequence value) {
        if (responseHeaders == null) {
            responseHeaders = new ArrayList<>(4);
        }
        responseHeaders.add(name);
        responseHeaders.add(value);
        return this;
    }

    /**
     * Marks the request as a command envelope: errors are sent inside an envelope, and a valid id becomes the request
     * ID, unless the client has generated it.
     */
    public void setEnvelopeId(String id, boolean isGenerated) {
        envelopeId = id;
        if (!isGenerated && !id.equals(requestId) && RequestIdGenerator.isValid(id)) {
            requestId = id;
            idFromEnvelope = true;
        }
    }

    /** Streams a large stored value as the response body, instead of the content of {@link #out}. */
    public void stream(LargeValueBody large) {
        largeBody = large;
    }

    /**
     * Writes the response in slices, one per event loop iteration, so that other requests can run. Output written so
     * far is kept.
     */
    public void defer(SlicedReplyWriter slice) {
        detachOutput();
        dispatcher.commands().replyScheduler().respondInSlices(this, slice);
    }

    /**
     * Long-polls until one of these queues or rooms has data, or until the timeout. Output written so far is kept.
     *
     * @param waitMillis at least 1; limited by {@code limits.wait_millis_max}
     */
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        detachOutput();
        // Time that the request has already waited, here or on other nodes, counts towards its timeout.
        dispatcher
                .commands()
                .replyScheduler()
                .startLongPoll(this, kind, names, waitMillis - HttpLeaderForwarder.totalElapsedMillis(this), poll);
    }

    /** Responds when an asynchronous operation outside the event loops has completed. */
    public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        deferred = true;
        out = new JsonResultEncoder(256);
        dispatcher.commands().replyScheduler().respondWhenComplete(this, stage, reply);
    }

    /**
     * Hands the response to the caller, which writes a body of unknown length, ends it, and calls
     * {@link #endEventStream}. Until then the connection has no timeout.
     */
    public HttpServerResponse beginEventStream(CharSequence type) {
        deferred = true;
        contentType = type;
        return dispatcher.responseWriter().beginEventStream(this);
    }

    /** Called when a response from {@link #beginEventStream} has ended, so that the connection can be reused. */
    public void endEventStream() {
        connection.onResponse(requestNumber, System.nanoTime());
    }

    /** Closes the connection. With HTTP/2, only the stream of this request. */
    public void closeConnection() {
        connection.close();
    }

    // Returns the underlying Vert.x request.

    public HttpServerRequest request() {
        return request;
    }

    @Override
    public ClientIdentity identity() {
        return identity;
    }

    @Override
    public ConnectionAuthState authState() {
        return connection.authState;
    }

    void setIdentity(ClientIdentity authenticated) {
        identity = authenticated;
    }

    void setRequestId(String id) {
        requestId = id;
    }

    @Override
    public long clientId() {
        return connection.id();
    }

    @Override
    protected boolean isDeferred() {
        return deferred;
    }

    @Override
    protected DurabilityRequirement durability() {
        return durability;
    }

    /** Defers the response, and copies its output from the shared buffer into a private one. */
    @Override
    protected void detachOutput() {
        if (!deferred) {
            deferred = true;
            out = out.copy();
        }
    }

    /** Reports to the client how many replicas have acknowledged its write. */
    @Override
    protected void addReplicaAcks(int count) {
        addResponseHeader(HeaderNames.REPLICAS, Integer.toString(count));
        if (envelopeId != null && largeBody == null) {
            CommandEnvelope.addReplicaAcks(out, count);
        }
    }

    @Override
    protected void handle() {
        routeEntry().handler().handle(this);
    }

    @Override
    protected String label() {
        // The template, not the path: the variable parts are names that clients have chosen.
        return entry == null ? UNKNOWN_COMMAND_LABEL : entry.route().template();
    }

    @Override
    protected ConnectionBufferBudget unreadReplyBudget() {
        return dispatcher.responseWriter().unreadResponses;
    }

    /** A write cannot be repeated, so its value counts in the budget that has admitted it. */
    @Override
    protected ConnectionBufferBudget downloadBudget() {
        return isRecomputable() ? dispatcher.responseWriter().downloads : unreadReplyBudget();
    }

    @Override
    protected boolean streamsLargeValue() {
        return largeBody != null;
    }

    @Override
    protected boolean isClientDisconnected() {
        return request.response().closed();
    }

    /** Returns whether another cluster member has forwarded this request. */
    @Override
    protected boolean isForwardedByMember() {
        return connection.isFromMember();
    }

    /**
     * Runs an action if the client disconnects. Also marks the request as a long poll, so that a half-close counts as a
     * disconnect.
     */
    @Override
    public void onDisconnect(Runnable action) {
        // With HTTP/2, this handler also runs after each complete response, which is not a disconnect.
        request.response().closeHandler(closed -> {
            if (!request.response().ended()) {
                action.run();
            }
        });
        HttpMemberRouting.markLongPoll(this);
    }

    /** Sends the response once the write-ahead log is durable up to this position; 0 sends it immediately. */
    @Override
    protected void send(long position) {
        dispatcher.convertAndSendWhenDurable(this, position);
    }

    @Override
    public RequestRoute route(CommandSpec command) {
        return dispatcher.routing.route(this, command);
    }

    /** Forwards the request to the leader that serves the shard. Returns false if it cannot be forwarded. */
    @Override
    protected boolean forward(int shard) {
        return dispatcher.forward(this, shard);
    }

    @Override
    protected void abandon() {
        dispatcher.responseWriter().abandon(this);
    }

    /** Creates the handle with which the caller switches the connection to another protocol. */
    public ProtocolUpgrade createProtocolUpgrade() {
        return dispatcher.createProtocolUpgrade(this);
    }

    /** Called when another protocol has taken over the connection; no HTTP response follows. */
    void onUpgraded() {
        deferred = true;
        skipMetrics();
        status = 101;
        dispatcher.responseWriter().onUpgraded(this);
    }

    int status() {
        return status;
    }

    long version() {
        return version;
    }

    CharSequence contentType() {
        return contentType;
    }

    @Nullable
    List<CharSequence> responseHeaders() {
        return responseHeaders;
    }

    /** Discards what was written, to write an error or to start again. */
    @Override
    protected void reset() {
        if (largeBody != null) {
            largeBody.close();
            largeBody = null;
        }
        if (!deferred) {
            out.clear();
        } else {
            out = new JsonResultEncoder(256);
        }
        status = 200;
        contentType = HeaderNames.JSON;
        version = -1;
        responseHeaders = null;
        resetStatus();
    }

    /** Replaces the response with an error, in the format of the command envelope or of the route. */
    @Override
    protected void writeError(ErrorCode code, String detail) {
        reset();
        // The metrics count a missing key as a miss, not as a failure.
        if (envelopeId == null && code == ErrorCode.KEY_NOT_FOUND) {
            markMiss();
        } else {
            markFailed(code);
        }
        if (code == ErrorCode.LEADER_LOST && connection.isFromMember()) {
            addResponseHeader(HeaderNames.REQUEST_LOST, HeaderNames.TRUE);
        }
        if (envelopeId != null) {
            CommandEnvelope.error(out, envelopeId, code, detail);
            return;
        }
        ProblemDetailsWriter.write(this, code, detail);
    }

    @Override
    protected boolean isResentWrite() {
        return isRetriedByMember();
    }

    /** Returns whether a member is retrying this deduplicated write after losing the response. */
    public boolean isRetriedByMember() {
        return isRetry || memberHeader(HeaderNames.MEMBER_RETRY) != null;
    }

    /** Returns an internal header of a forwarded request; null if it is absent, or if a client has set it. */
    @Nullable
    String memberHeader(CharSequence name) {
        return connection.isFromMember() ? header(name) : null;
    }
}
