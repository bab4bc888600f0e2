package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.ConnectionCommandCall;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.dispatch.SubscriberSession;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ShardGroupConnector;
import io.synap.server.transport.http.SubscriptionPrechecks;
import io.synap.server.transport.http.header.QueryString;
import io.vertx.core.MultiMap;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Opens the path subscription of a WebSocket: the subscription that the URL of the handshake specifies. Confined to its
 * event loop.
 */
final class WebSocketUrlSubscribeCall extends WebSocketCall {
    /** The first message, which describes the subscription. */
    private static final class Connected extends SubscriptionEvent {
        private final SubscriptionHandle subscription;

        Connected(SubscriptionHandle subscription) {
            super("connected", null);
            this.subscription = subscription;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            subscription.describe(out);
        }
    }

    private final SubscriptionRoute subscriptionRoute;
    private final FieldSchema querySchema;
    private final byte[][] pathVariables;
    private final QueryString query;
    private final MultiMap headers;
    private final String requestId;
    private final String uri;

    /**
     * Whether this call must check the permissions. The handshake skips that if the connect hook (a callback to the
     * application's backend) decides them.
     */
    private final boolean needsPermissionCheck;

    private @Nullable ConnectionSubscriptionSink sink;
    private @Nullable SynapException refusal;

    /** The failover state of the subscription; null unless this node opens it as the leader of a cluster. */
    private @Nullable ForwardedPathSubscription leaderSubscription;

    WebSocketUrlSubscribeCall(
            WebSocketConnection connection,
            SubscriptionRoute subscriptionRoute,
            FieldSchema querySchema,
            HttpServerExchange exchange) {
        super(connection);
        this.subscriptionRoute = subscriptionRoute;
        this.querySchema = querySchema;
        this.query = exchange.query();
        this.headers = exchange.request().headers();
        this.requestId = exchange.requestId();
        this.uri = exchange.request().uri();
        setRunsOnNonLeader(exchange.runsOnNonLeader());
        this.needsPermissionCheck = SubscriptionPrechecks.needsHook(exchange);
        this.pathVariables = new byte[exchange.pathVariableCount()][];
        NativeByteString text = new NativeByteString();
        for (int i = 0; i < pathVariables.length; i++) {
            exchange.decodePathVariable(i, text);
            pathVariables[i] = text.toArray();
        }
    }

    @Override
    protected void handle() {
        CommandSpec command = CommandCatalogue.get(subscriptionRoute.command());
        CommandMetricsRecorder.Counter counter = executor().registry().counter(subscriptionRoute.command());
        setCommand(command, counter);
        if (needsPermissionCheck) {
            callConnectHook();
            // The handshake has already waited for a read fence.
            RequestRoute route = connection.endpoint().isFollower() ? RequestRoute.LOCAL : RequestRoute.UNROUTED;
            executor().admit(this, command, counter, route, null);
        }
        query.check(querySchema);
        RetainedHeapLimit.check();
        if (command.has(CommandTrait.LEADER_SUBSCRIPTION)
                && connection.endpoint().isClusterMember()) {
            leaderSubscription = registerForFailover();
            if (connection.endpoint().isFollower()) {
                throw new LeaderRequiredException();
            }
            // This call sends the confirmation, so a later leader's confirmation must not reach the client.
            var _ = leaderSubscription.confirm();
        }
        ConnectionSubscriptionSink newSink = new ConnectionSubscriptionSink(
                new WebSocketSubscriber(connection),
                null,
                ConnectionCommandCall.kindOf(subscriptionRoute.command()),
                SubscriptionRegistry.credit(query));
        SubscriptionHandle subscription = openSubscription(subscriptionRoute.source(), newSink);
        sink = newSink;
        // Only a queue consumer, or a subscription whose URL accepts a cursor, can resume on another leader.
        if (leaderSubscription != null
                && (command.family() == CommandFamily.QUEUE
                        || (subscription.cursor() != null && querySchema.accepts("cursor")))) {
            newSink.trackCursor();
            leaderSubscription.attach(newSink);
        }
        // Delay the confirmation until the subscription is ready.
        whenReady(subscription, () -> {});
    }

    /** Saves the URL and the Loki tail headers, with which the subscription can be opened on another leader. */
    private ForwardedPathSubscription registerForFailover() {
        Map<String, String> lokiHeaders = new HashMap<>();
        for (String name : List.of("x-scope-orgid", "x-loki-response-encoding-flags")) {
            if (headers.contains(name)) {
                lokiHeaders.put(name, upgradeHeader(name));
            }
        }
        ForwardedPathSubscription subscription =
                new ForwardedPathSubscription(new ShardGroupConnector.Target(uri, lokiHeaders));
        connection.pipeline().getOrCreateFailover().setPathSubscription(subscription);
        return subscription;
    }

    /**
     * Hands the subscription to the leader. Returns false for any other destination. On another node's forwarding link,
     * tells that node to find the leader instead.
     */
    @Override
    protected boolean forward(int shard) {
        if (shard != ShardGroupTopology.LEADER) {
            return false;
        }
        connection.pipeline().onOpeningCallDone(this);
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (link != null) {
            link.startDraining();
        } else {
            var _ = registerForFailover();
            connection.pipeline().getOrCreateFailover().forwardPathSubscription();
        }
        return true;
    }

    @Override
    public ApiDialect dialect() {
        return subscriptionRoute.dialect();
    }

    @Override
    public void name(int index, NativeByteString target, String... names) {
        if (index < pathVariables.length) {
            target.set(pathVariables[index]);
            return;
        }
        for (String name : names) {
            String value = query.textOrNull(name);
            if (value != null) {
                target.set(value);
                return;
            }
        }
        throw JsonObjectReader.invalid("'" + names[0] + "' is missing");
    }

    @Override
    protected @Nullable String argumentText(String name) {
        int index = subscriptionRoute.route().pathVariableNames().indexOf(name);
        return index < 0 ? super.argumentText(name) : new String(pathVariables[index], StandardCharsets.UTF_8);
    }

    @Override
    public long number(int index, String name) {
        if (index >= pathVariables.length) {
            return query.integer(name);
        }
        NativeByteString text = new NativeByteString().set(pathVariables[index]);
        return text.integer(name);
    }

    @Override
    public String upgradeHeader(String name) {
        return String.join(", ", headers.getAll(name));
    }

    @Override
    public JsonObjectReader payload() {
        return JsonObjectReader.of(null);
    }

    @Override
    public RequestParameters arguments() {
        return query;
    }

    @Override
    public SubscriberSession subscriberSession() {
        throw new IllegalStateException("the path itself is the subscription");
    }

    @Override
    public String requestId() {
        return requestId;
    }

    @Override
    protected String label() {
        return subscriptionRoute.template();
    }

    @Override
    protected void writeError(ErrorCode code, String detail) {
        reset();
        markFailed(code);
        refusal = new SynapException(code, detail);
    }

    /**
     * Confirms the subscription once the log is synced to this position, or closes the connection if opening it has
     * failed.
     */
    @Override
    protected void send(long position) {
        recordCompletion(System.nanoTime() - startNanos());
        SynapException error = refusal;
        ConnectionSubscriptionSink openedSink = sink;
        SubscriptionHandle subscription = openedSink == null ? null : openedSink.subscription();
        if (error != null || openedSink == null || subscription == null) {
            if (openedSink != null) {
                openedSink.close();
            }
            ErrorCode code = error == null ? ErrorCode.INTERNAL : error.code();
            connection.closeAfterFailedOpeningCall(
                    this, code, error == null ? code.message() : String.valueOf(error.getMessage()));
            return;
        }
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (link != null && leaderSubscription != null && leaderSubscription.survivesFailover()) {
            link.pathOpened(SubscriptionProgress.of(openedSink));
        }
        connection.onPathSubscriptionOpened(this, openedSink, new Connected(subscription), position);
        openedSink.begin();
    }

    @Override
    protected void abandon() {
        super.abandon();
        ConnectionSubscriptionSink openedSink = sink;
        if (openedSink != null) {
            openedSink.close();
        }
    }
}
