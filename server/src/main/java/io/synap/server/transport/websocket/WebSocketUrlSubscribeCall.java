package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.ConnectionCommandCall;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.dispatch.RequestRoute;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Opens the subscription that a path denotes. Confined to its event loop. */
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
        protected void members(ResultEncoder out) {
            subscription.describe(out);
        }
    }

    private final SubscriptionRoute path;
    private final FieldSchema shape;
    private final byte[][] parameters;
    private final QueryString query;
    private final MultiMap headers;
    private final String requestId;
    private final String uri;

    /** Whether the handshake has left the check of permissions to this call. */
    private final boolean isUnchecked;

    private @Nullable ConnectionSubscriptionSink outlet;
    private @Nullable SynapException refusal;

    /** Null unless this node opens it as the leader of a cluster. */
    private @Nullable ForwardedPathSubscription onLeader;

    WebSocketUrlSubscribeCall(
            WebSocketConnection connection, SubscriptionRoute path, FieldSchema shape, HttpServerExchange exchange) {
        super(connection);
        this.path = path;
        this.shape = shape;
        this.query = exchange.query();
        this.headers = exchange.request().headers();
        this.requestId = exchange.requestId();
        this.uri = exchange.request().uri();
        runsOnMember(exchange.runsOnMember());
        this.isUnchecked = SubscriptionPrechecks.needsHook(exchange);
        this.parameters = new byte[exchange.pathParameters()][];
        NativeByteString text = new NativeByteString();
        for (int i = 0; i < parameters.length; i++) {
            exchange.path(i, text);
            parameters[i] = text.toArray();
        }
    }

    @Override
    protected void handle() {
        CommandSpec command = CommandCatalogue.get(path.command());
        CommandMetricsRecorder.Counter counter = commandLoop().commands().counter(path.command());
        counted(command, counter);
        if (isUnchecked) {
            connect();
            commandLoop().enter(this, command, counter, null);
        }
        if (path.dialect() == ApiDialect.REST) {
            query.check(shape);
        }
        RetainedHeapLimit.check();
        if (command.has(CommandTrait.LEADER_SUBSCRIPTION) && connection.loop().isMember()) {
            onLeader = dependOnLeader();
            if (connection.loop().isFollower()) {
                throw new LeaderRequiredException();
            }
            var _ = onLeader.confirm();
        }
        ConnectionSubscriptionSink own = new ConnectionSubscriptionSink(
                new WebSocketSubscriber(connection),
                null,
                ConnectionCommandCall.kindOf(path.command()),
                SubscriptionRegistry.credit(query));
        SubscriptionHandle subscription = path.source().open(this, own);
        who().noteSubscriptionOrWait();
        own.opened(subscription);
        outlet = own;
        if (onLeader != null
                && (command.family() == CommandFamily.QUEUE
                        || (subscription.cursor() != null && shape.knows("cursor")))) {
            own.trackCursor();
            onLeader.attach(own);
        }
        whenReady(subscription, () -> {});
    }

    /** The handshake has passed the fence. */
    @Override
    protected RequestRoute route(CommandSpec command) {
        return connection.loop().isFollower() ? RequestRoute.LOCAL : RequestRoute.UNROUTED;
    }

    private ForwardedPathSubscription dependOnLeader() {
        Map<String, String> ofLoki = new HashMap<>();
        for (String name : List.of("x-scope-orgid", "x-loki-response-encoding-flags")) {
            if (headers.contains(name)) {
                ofLoki.put(name, upgradeHeader(name));
            }
        }
        ForwardedPathSubscription subscription =
                new ForwardedPathSubscription(new ShardGroupConnector.Target(uri, ofLoki));
        connection.commands().failover().pathOnLeader(subscription);
        return subscription;
    }

    @Override
    protected boolean forward(int shard) {
        if (shard != ShardGroupTopology.LEADER) {
            return false;
        }
        connection.commands().opened(this);
        ForwardingLinkServer link = connection.commands().link();
        if (link != null) {
            link.resign();
        } else {
            var _ = dependOnLeader();
            connection.commands().failover().forwardPath();
        }
        return true;
    }

    @Override
    public ApiDialect dialect() {
        return path.dialect();
    }

    @Override
    public void name(int place, NativeByteString target, String... names) {
        if (place < parameters.length) {
            target.set(parameters[place]);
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
    public long number(int place, String name) {
        if (place >= parameters.length) {
            return query.integer(name);
        }
        NativeByteString text = new NativeByteString().set(parameters[place]);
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
    public SubscriberSession live() {
        throw new IllegalStateException("the path itself is the subscription");
    }

    @Override
    public String requestId() {
        return requestId;
    }

    @Override
    protected String label() {
        return path.template();
    }

    @Override
    protected void fail(ErrorCode code, String detail) {
        reset();
        failed(code);
        refusal = new SynapException(code, detail);
    }

    @Override
    protected void send(long position) {
        count(System.nanoTime() - startNanos());
        SynapException refused = refusal;
        ConnectionSubscriptionSink opened = outlet;
        SubscriptionHandle subscription = opened == null ? null : opened.subscription();
        if (refused != null || opened == null || subscription == null) {
            if (opened != null) {
                opened.close();
            }
            ErrorCode code = refused == null ? ErrorCode.INTERNAL : refused.code();
            connection.refuse(this, code, refused == null ? code.message() : String.valueOf(refused.getMessage()));
            return;
        }
        ForwardingLinkServer link = connection.commands().link();
        if (link != null && onLeader != null && onLeader.survivesFailover()) {
            link.pathOpened(SubscriptionProgress.of(opened));
        }
        connection.opened(this, opened, new Connected(subscription), position);
        opened.begin();
    }

    @Override
    protected void abandon() {
        super.abandon();
        ConnectionSubscriptionSink opened = outlet;
        if (opened != null) {
            opened.close();
        }
    }
}
