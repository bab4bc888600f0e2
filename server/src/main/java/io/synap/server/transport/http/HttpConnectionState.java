package io.synap.server.transport.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ClientListEntry;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.core.socket.Http1ResponseEncoder;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The state of one HTTP connection. Written by its event loop; other threads may read it for reports and see slightly
 * old values.
 */
class HttpConnectionState extends HalfCloseHandler implements ClientListEntry {
    enum Phase {
        /** Open, without a request yet. */
        FRESH,
        /** Between requests. */
        IDLE,
        /** The headers of a request were read, its body is arriving. */
        BODY,
        /** A request is executed. */
        BUSY,
        /** A large reply is being sent. */
        SENDING,
        /** Events are sent until the client disconnects. */
        LIVE
    }

    private final Executor loop;
    private final long id;
    private final long openedNanos;
    final HttpConnection connection;
    /** There are too many connections: this one gets an error and is closed. */
    final boolean refused;
    /** Whether the connection uses TLS. */
    final boolean secure;
    /** The proxies that are trusted, if the connection comes from one of them; else null. */
    private final @Nullable TrustedProxies proxies;

    /** Who the client is, by the credentials of its last request. */
    final ConnectionAuthState client;

    /** Null with HTTP/2. */
    @Nullable
    Http1ResponseEncoder encoder;

    private Phase phase = Phase.FRESH;
    private long sinceNanos;
    private long requests;
    private @Nullable Runnable bodyOverdue;
    private @Nullable String events;
    private @Nullable HttpServerRequest watched;
    private long watchedBytes;
    private boolean awaitsOthers;
    private boolean inputEnded;
    private boolean closing;
    private boolean fromMember;
    private boolean isForwarded;
    private boolean changesAccounts;
    /** For whom the proxy has sent the last request. */
    private TrustedProxies.@Nullable Sender sender;

    HttpConnectionState(
            Executor loop,
            long id,
            HttpConnection connection,
            TrustedProxies trusted,
            boolean refused,
            long now,
            ClientIdentity guest) {
        this.client = new ConnectionAuthState(guest, connection.remoteAddress().hostAddress());
        this.loop = loop;
        this.id = id;
        this.openedNanos = now;
        this.connection = connection;
        this.refused = refused;
        this.secure = connection.isSsl();
        this.proxies = trusted.include(connection.remoteAddress()) ? trusted : null;
        this.sinceNanos = now;
    }

    /** The same connection, or a part of it with a client of its own. */
    HttpConnectionState(HttpConnectionState whole, ClientIdentity guest) {
        this.client = new ConnectionAuthState(guest, whole.client.host());
        this.loop = whole.loop;
        this.id = whole.id;
        this.openedNanos = whole.openedNanos;
        this.connection = whole.connection;
        this.refused = whole.refused;
        this.secure = whole.secure;
        this.proxies = whole.proxies;
        this.sinceNanos = whole.sinceNanos;
    }

    /**
     * The state for the next request.
     *
     * @param guest who the client is without credentials
     */
    HttpConnectionState of(HttpServerResponse response, ClientIdentity guest) {
        return this;
    }

    @Override
    public final long id() {
        return id;
    }

    @Override
    public String address() {
        TrustedProxies.Sender last = sender;
        return last == null ? String.valueOf(connection.remoteAddress()) : last.address();
    }

    /**
     * Reads for whom a trusted proxy, or another member of the cluster, sends a request.
     *
     * @throws SynapException MALFORMED if the headers of the proxy are unclear
     */
    void readSender(MultiMap headers) {
        TrustedProxies trusted = fromMember ? TrustedProxies.NONE : proxies;
        if (trusted != null) {
            TrustedProxies.Sender named =
                    trusted.sender(headers, connection.remoteAddress().hostAddress());
            client.host(named.address());
            sender = named;
        }
    }

    /** For whom a proxy has sent the last request; null if the client has connected itself. */
    TrustedProxies.@Nullable Sender sender() {
        return sender;
    }

    /** Sets whether another member of the cluster forwards the next request. */
    void fromMember(boolean passesOn) {
        fromMember = passesOn;
    }

    /** Whether another member of the cluster executes the present request. */
    boolean isForwarded() {
        return isForwarded;
    }

    /** Whether another member of the cluster has forwarded the last request. */
    boolean isFromMember() {
        return fromMember;
    }

    @Override
    public void disconnect() {
        // A client that disconnects itself gets the answer first.
        loop.execute(this::close);
    }

    void close() {
        connection.close();
    }

    /** Ends a reply so that its client sees that it is incomplete. Unlike {@link #close}, it does not wait for the client to read. */
    void abort(HttpVersion version) {
        closing();
        Channel channel = VertxInternals.handlerContext(connection).channel();
        if (encoder != null) {
            // The replies to earlier requests of a pipeline are complete.
            encoder.flushQueued();
        }
        if (channel.isOpen()) {
            if (version == HttpVersion.HTTP_1_0) {
                // Without chunks, the usual end of a connection is the end of a complete body.
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            var _ = channel.pipeline().firstContext().close();
        }
    }

    /** Lists the connection as that of the client that has sent this request. */
    final void listAs(HttpConnectionState request) {
        sender = request.sender;
        client.identity(request.client.identity());
        events = request.events;
    }

    /** The client sends nothing more. The connection closes after the reply in progress. */
    @Override
    protected void inputEnded() {
        inputEnded = true;
        boolean atWork = phase == Phase.BUSY || phase == Phase.SENDING;
        if (!atWork || awaitsOthers) {
            close();
        }
    }

    /**
     * A reply has ended.
     *
     * @param sent completes when the client has taken it
     */
    void replied(Future<Void> sent) {}

    /** Sets whether another server of the cluster answers the current request. */
    void setForwarded(boolean toAnother) {
        isForwarded = toAnother;
    }

    /** The current request can change the permissions of its own client, who must still get the answer. */
    void changesAccounts() {
        changesAccounts = true;
    }

    /** The connection closes after the current reply. Requests that have arrived already must not be executed. */
    void closing() {
        closing = true;
    }

    boolean isClosing() {
        return closing;
    }

    boolean isInputEnded() {
        return inputEnded;
    }

    /** The reply waits for a message or an event, which must not go to a client that may be gone. */
    void awaitsOthers() {
        awaitsOthers = true;
        client.noteSubscriptionOrWait();
        if (inputEnded) {
            close();
        }
    }

    /** The headers of a request were read. */
    void requested(long now) {
        requests++;
        enter(Phase.BUSY, now);
    }

    final long requests() {
        return requests;
    }

    /** The request with this number has its reply. The next one can have arrived already. */
    final void answered(long number, long now) {
        if (number == requests) {
            enter(Phase.IDLE, now);
        }
    }

    /** Forgets what was true for the last request only. */
    final void forgetRequest() {
        bodyOverdue = null;
        events = null;
        watched = null;
        awaitsOthers = false;
        isForwarded = false;
        changesAccounts = false;
    }

    /** Runs something in a later turn of the event loop. */
    final void later(Runnable task) {
        loop.execute(task);
    }

    @Override
    public String user() {
        return client.identity().user();
    }

    @Override
    public Map<String, Object> describe(long now) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("protocol", "http");
        facts.put("id", id);
        facts.put("addr", address());
        facts.put("user", user());
        facts.put("age", (now - openedNanos) / 1_000_000_000);
        facts.put("idle", Math.max(0, now - sinceNanos) / 1_000_000_000);
        facts.put("requests", requests);
        String live = events;
        if (live != null) {
            facts.put("events", live);
        }
        return facts;
    }

    /**
     * Starts to send events.
     *
     * @param template the route to which they belong
     */
    void live(String template) {
        events = template;
        enter(Phase.LIVE, System.nanoTime());
    }

    /**
     * Starts to wait for a body.
     *
     * @param whenOverdue called if it does not arrive in time
     */
    void receiving(long now, Runnable whenOverdue) {
        bodyOverdue = whenOverdue;
        enter(Phase.BODY, now);
    }

    /** The answer of another server to this request is forwarded. It is aborted if the client stops reading. */
    final void watch(HttpServerRequest request) {
        watched = request;
        sinceNanos = System.nanoTime();
    }

    /** Whether a watched answer is still being sent. Notes its progress. */
    private boolean isWatched(long now) {
        HttpServerResponse response = watched == null ? null : watched.response();
        if (response == null || response.ended() || response.closed()) {
            return false;
        }
        if (response.bytesWritten() != watchedBytes || !response.writeQueueFull()) {
            watchedBytes = response.bytesWritten();
            sinceNanos = now;
        }
        return true;
    }

    /** Closes a connection whose time is over. */
    void end() {
        Runnable ofBody = bodyOverdue;
        if (phase == Phase.BODY && ofBody != null) {
            ofBody.run();
        } else if (watched != null) {
            abort(watched.version());
        } else {
            close();
        }
    }

    final boolean isIn(Phase other) {
        return phase == other;
    }

    /** Enters a phase, or records progress in it. */
    void enter(Phase next, long now) {
        phase = next;
        if (next == Phase.IDLE) {
            forgetRequest();
            if (inputEnded) {
                // If another request has arrived with this one, it is next.
                loop.execute(() -> {
                    if (phase == Phase.IDLE) {
                        close();
                    }
                });
            }
        }
        sinceNanos = now;
    }

    /** Adds this if its time is over, or if the permissions of its client have changed since the request. */
    void addOverdue(HttpLimits limits, long now, Collection<HttpConnectionState> overdue) {
        // The leader of the cluster knows earlier when permissions have changed.
        boolean changed = !isForwarded && !changesAccounts && client.hasChanged();
        if (isOverdue(limits, now) || (changed && (phase == Phase.LIVE || phase == Phase.BUSY))) {
            overdue.add(this);
        }
    }

    final boolean isOverdue(HttpLimits limits, long now) {
        Phase timed = isWatched(now) ? Phase.SENDING : phase;
        long millis = (now - sinceNanos) / 1_000_000;
        return switch (timed) {
            case FRESH -> millis > limits.headerTimeoutMillis();
            case IDLE, SENDING -> limits.idleTimeoutMillis() > 0 && millis > limits.idleTimeoutMillis();
            case BODY -> millis > limits.bodyTimeoutMillis();
            case BUSY, LIVE -> false;
        };
    }
}
