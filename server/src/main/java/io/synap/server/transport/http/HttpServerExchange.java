package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RequestRoute;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.OperationRequester;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One request and its reply. Confined to its event loop. A handler reads the request, writes the reply into {@link
 * #out}, and sets the status and the headers that differ from 200 and JSON.
 */
public final class HttpServerExchange extends PendingReply {
    final HttpRequestDispatcher dispatcher;
    private final HttpServerRequest request;
    private final String path;
    final HttpConnectionState connection;

    // The request.
    HttpRouter.@Nullable Entry entry;
    /** Which request of its connection it is. */
    long number;

    private String requestId = "";
    /** Whether the request ID is from the body. */
    private boolean idIsEnclosed;

    final RequestBody body = new RequestBody();

    @Nullable
    QueryString query;

    boolean opensSocket;
    /** Whether the client was told to send its body. */
    boolean continued;

    /** Whether it is a numbered write whose first reply was lost. */
    boolean repeated;

    /** Audits a failed login at the end of the request; null if there is none, or if the leader has decided. */
    @Nullable
    Runnable loginAudit;

    public DurabilityRequirement durability = DurabilityRequirement.DEFAULT;
    /** The page that has sent the request and may read the answer; null if no page has. */
    @Nullable
    String origin;

    private ClientIdentity identity;

    // The reply.
    private JsonResultEncoder out;
    private int status = 200;
    private CharSequence contentType = HeaderNames.JSON;
    private long version = -1;
    String form = "";
    private @Nullable List<CharSequence> headers;
    private @Nullable String envelopeId;
    boolean deferred;

    /** The size of the pieces that were sent before the end of the reply; -1 if there are none. */
    long streamedBytes = -1;

    @Nullable
    LargeValueBody largeBody;

    @Nullable
    ResultTransformingCall rewritten;
    /** The body of a reply that had to wait. */
    @Nullable
    Buffer prepared;

    HttpServerExchange(
            HttpRequestDispatcher dispatcher,
            HttpServerRequest request,
            HttpConnectionState connection,
            JsonResultEncoder out) {
        this.dispatcher = dispatcher;
        this.request = request;
        this.path = HttpRouter.versioned(request.path());
        this.connection = connection;
        // Not that of the connection: a proxy or another member sends the requests of many clients on it.
        this.identity = dispatcher.commands().control().authenticator().guest();
        this.out = out;
    }

    // The request.

    public String path() {
        return path;
    }

    /** Decodes a variable part of the path. The result can be any bytes. */
    public void path(int parameter, NativeByteString target) {
        route().path().decode(path, parameter, target);
    }

    /** The number of variable parts in the path. */
    public int pathParameters() {
        return route().path().variables();
    }

    /** The form of the route's errors. */
    public ApiDialect dialect() {
        return route().dialect();
    }

    public QueryString query() {
        if (query == null) {
            query = QueryString.parse(request.query());
        }
        return query;
    }

    /** The value of a header. The values of a repeated header are joined by commas. */
    public @Nullable String header(CharSequence name) {
        return RequestHeaderReader.joined(request, name);
    }

    /** The IP address of the client. Behind a trusted proxy it is the one that the proxy names. */
    public String clientAddress() {
        return connection.client.host();
    }

    @Override
    public boolean allowsStaleReads() {
        // A link that was revoked must not open again.
        return request.query() != null && (entry == null || !route().isPublic()) && query().flag(QueryString.STALE);
    }

    /** Whether the client has asked only for the headers. */
    public boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    public byte[] body() {
        return body.content();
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

    /** The fields of the body. Routes of REST refuse unknown fields, and add the options of the query. */
    public JsonObjectReader fields() {
        JsonObjectReader fields = JsonObjectReader.of(
                body.size() == 0 ? null : route().canonical().body(json()));
        return dialect() == ApiDialect.REST ? route().options().merge(query(), fields) : fields;
    }

    @Override
    public String requestId() {
        return requestId;
    }

    @Override
    protected boolean hasClientId() {
        return idIsEnclosed || requestId.equals(request.getHeader(HeaderNames.REQUEST_ID));
    }

    /**
     * Who sent the request, as its headers say: the client's request id, and {@code X-User-Id}.
     *
     * @throws SynapException INVALID_ARGUMENT if the user id is invalid
     */
    public OperationRequester requester() {
        return RequestHeaderReader.requester(request);
    }

    @Override
    protected @Nullable String sentTraceparent() {
        return RequestHeaderReader.traceparent(request);
    }

    public HttpRoute route() {
        return found().route();
    }

    private HttpRouter.Entry found() {
        return Objects.requireNonNull(entry, "no route");
    }

    // The reply.

    /** Where the reply's body is written. */
    @Override
    public JsonResultEncoder out() {
        return out;
    }

    public HttpServerExchange status(int code) {
        status = code;
        return this;
    }

    /** The version of the value, sent as entity tag and as a header. */
    public HttpServerExchange version(long number) {
        return version(number, "");
    }

    /**
     * As {@link #version(long)}, for one of several representations.
     *
     * @param tagEnding the end of its entity tag
     */
    public HttpServerExchange version(long number, String tagEnding) {
        version = number;
        form = tagEnding;
        return this;
    }

    public HttpServerExchange contentType(CharSequence type) {
        contentType = type;
        return this;
    }

    public HttpServerExchange replyHeader(CharSequence name, CharSequence value) {
        if (headers == null) {
            headers = new ArrayList<>(4);
        }
        headers.add(name);
        headers.add(value);
        return this;
    }

    /** The request is an envelope: errors are sent inside of it, and its id is used in log lines if it is valid. */
    public void enclosed(String id) {
        envelopeId = id;
        if (!id.equals(requestId) && RequestIdGenerator.isValid(id)) {
            requestId = id;
            idIsEnclosed = true;
        }
    }

    /** Sends a large value instead of what was written, see {@link LargeValueBody}. */
    public void stream(LargeValueBody large) {
        largeBody = large;
    }

    /** Answers in parts, one in each turn of the event loop, so that other requests can run. What has been written stays. */
    public void defer(SlicedReplyWriter slice) {
        detach();
        dispatcher.commands().runner().defer(this, slice);
    }

    /**
     * Answers when one of these queues or rooms has something, or when the time is over. What has been written stays.
     *
     * @param waitMillis at least 1; limited by {@code limits.wait_millis_max}
     */
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        detach();
        dispatcher
                .commands()
                .runner()
                .poll(this, kind, names, waitMillis - HttpLeaderForwarder.waitedMillis(this), poll);
    }

    /** Answers when something outside the event loops has completed. */
    public <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        deferred = true;
        out = new JsonResultEncoder(256);
        dispatcher.commands().runner().await(this, stage, reply);
    }

    /** The caller writes a body of unknown length, ends it, and calls {@link #released}. Until then the connection has no time limit. */
    public HttpServerResponse takeOver(CharSequence type) {
        deferred = true;
        contentType = type;
        return dispatcher.replies().begin(this);
    }

    /** A response that was handed over has ended. The connection can be used again. */
    public void released() {
        connection.answered(number, System.nanoTime());
    }

    /** Closes the connection. With HTTP/2, only the stream of this request. */
    public void closeConnection() {
        connection.close();
    }

    // For the dispatcher.

    public HttpServerRequest request() {
        return request;
    }

    @Override
    public ClientIdentity identity() {
        return identity;
    }

    @Override
    public ConnectionAuthState who() {
        return connection.client;
    }

    void identity(ClientIdentity known) {
        identity = known;
    }

    void requestId(String id) {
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

    @Override
    protected void detach() {
        if (!deferred) {
            deferred = true;
            out = out.copy();
        }
    }

    @Override
    protected void addReplicaAcks(int count) {
        replyHeader(HeaderNames.REPLICAS, Integer.toString(count));
        if (envelopeId != null && largeBody == null) {
            CommandEnvelope.addReplicaAcks(out, count);
        }
    }

    @Override
    protected void handle() {
        found().handler().handle(this);
    }

    @Override
    protected String label() {
        // The template, not the path: the variable parts are names that clients have chosen.
        return entry == null ? UNKNOWN : entry.route().template();
    }

    @Override
    protected ConnectionBufferBudget unread() {
        return HttpResponseWriter.UNREAD;
    }

    @Override
    protected boolean isGone() {
        return request.response().closed();
    }

    @Override
    protected boolean isFromMember() {
        return connection.isFromMember();
    }

    @Override
    public void onDisconnect(Runnable action) {
        // With HTTP/2, the stream of a request closes after each reply.
        request.response().closeHandler(closed -> {
            if (!request.response().ended()) {
                action.run();
            }
        });
        HttpMemberRouting.awaitsOthers(this);
    }

    @Override
    protected void send(long position) {
        dispatcher.send(this, position);
    }

    @Override
    protected RequestRoute route(CommandSpec command) {
        return dispatcher.routing.route(this, command);
    }

    @Override
    protected boolean forward(int shard) {
        return dispatcher.forward(this, shard);
    }

    @Override
    protected void abandon() {
        dispatcher.replies().abandon(this);
    }

    /** Switches the connection to another protocol. */
    public ProtocolUpgrade upgrade() {
        return dispatcher.upgrade(this);
    }

    /** Another protocol uses the connection, so no reply is sent. */
    void upgraded() {
        deferred = true;
        uncounted();
        status = 101;
        dispatcher.replies().upgraded(this);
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
    List<CharSequence> headers() {
        return headers;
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
        headers = null;
        resetStatus();
    }

    /** Turns the reply into an error in the form of its route. */
    @Override
    protected void fail(ErrorCode code, String detail) {
        if (HttpMemberRouting.hidesFirstAttempt(this, code)) {
            fail(ErrorCode.LEADER_LOST, ErrorCode.LEADER_LOST.message());
            return;
        }
        reset();
        if (envelopeId == null && code == ErrorCode.KEY_NOT_FOUND) {
            missed();
        } else {
            failed(code);
        }
        if (envelopeId != null) {
            CommandEnvelope.error(out, envelopeId, code, detail);
            return;
        }
        ProblemDetailsWriter.answer(this, code, detail);
    }

    /** Whether a member has sent this numbered request before, and has lost the reply. */
    public boolean isRepeatedByMember() {
        return repeated || (connection.isFromMember() && header(HeaderNames.REPEAT) != null);
    }
}
