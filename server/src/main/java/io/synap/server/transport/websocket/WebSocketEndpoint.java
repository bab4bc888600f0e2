package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.socket.ReplyFlushQueue;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ShardGroupConnector;
import io.synap.server.transport.http.SubscriptionPrechecks;
import io.synap.server.transport.http.SubscriptionTransport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The WebSockets of one event loop, and what they share. Confined to that event loop. */
public final class WebSocketEndpoint implements SubscriptionTransport {
    private static final long SWEEP_MILLIS = 1_000;
    /** The timeout of the closing handshake at shutdown. */
    private static final long STOP_MILLIS_MAX = 2_000;

    private static final int SCRATCH_BYTES = 16 * 1024;
    private static final int STAGED_BYTES_MAX = 256 * 1024;

    private static final Field LEADER_LOST =
            Field.string("leader_lost", "With reply, a failover fails single requests instead of the connection.");

    private final Loop loop;
    private final WebSocketCounters metrics;
    private final WebSocketSettings settings;
    private final ConnectionBufferBudget budget;
    /** The first is the default. */
    private final List<SubprotocolCodec> codecs;

    private final Set<WebSocketConnection> connections = new LinkedHashSet<>();
    /** Of closed connections whose commands still wait. */
    private final Set<RunningCommandMemory> retained = new LinkedHashSet<>();

    private final ArrayDeque<WebSocketConnection> touched = new ArrayDeque<>();
    private final ReplyFlushQueue<WebSocketConnection> flushes;
    private final IdentityHashMap<SubprotocolCodec, BufferedResultEncoder> scratch = new IdentityHashMap<>();
    private final IdentityHashMap<SubprotocolCodec, BufferedResultEncoder> largeScratch = new IdentityHashMap<>();
    private ByteBuf staging = Unpooled.buffer(SCRATCH_BYTES);
    private @Nullable WebSocketCompressor deflate;
    private boolean turning;
    private @Nullable Promise<Void> stopped;

    /** @param budget limits the buffers of the connections of all event loops */
    public WebSocketEndpoint(
            Loop loop, WebSocketSettings settings, ConnectionBufferBudget budget, WebSocketCounters metrics) {
        this.loop = loop;
        this.codecs = List.of(new WebSocketJsonCodec(isMember()), new WebSocketProtoCodec());
        this.metrics = metrics;
        this.settings = settings;
        this.budget = budget;
        this.flushes = new ReplyFlushQueue<>(loop.timers(), WebSocketEndpoint::endTurn);
        loop.vertx().setPeriodic(SWEEP_MILLIS, timer -> sweepAll(System.nanoTime()));
        LeaderTracker leadership = loop.node().leadership();
        if (leadership != null) {
            Runnable wake = () -> loop.executor()
                    .execute(() -> connections.forEach(each -> each.commands().leaderChanged()));
            leadership.onChange(wake);
            loop.node().onServingChange(0, wake);
        }
    }

    /** The routes that accept WebSockets: {@code /ws}, and the paths that also open a subscription. */
    @Override
    public List<HttpRoute> upgrades(List<SubscriptionRoute> paths) {
        List<HttpRoute> routes = new ArrayList<>();
        add(
                routes,
                new HttpRoute(
                        "server.connect",
                        CommandRoute.get("/ws").about("Commands and subscriptions."),
                        exchange -> upgrade(exchange, null, FieldSchema.NONE, false)));
        if (settings.echo()) {
            add(
                    routes,
                    new HttpRoute(
                            "server.connect",
                            CommandRoute.get("/ws/echo").about("Sends back each message."),
                            exchange -> upgrade(exchange, null, FieldSchema.NONE, true)));
        }
        for (SubscriptionRoute path : paths) {
            if (path.transport() == SubscriptionRoute.Transport.WEB_SOCKET) {
                FieldSchema query = path.query().and(CommonCommandFields.CREDIT.optional(), LEADER_LOST.optional());
                add(
                        routes,
                        new HttpRoute(path.command(), path.route(), exchange -> upgrade(exchange, path, query, false))
                                .behind(exchange -> isKnown(exchange, path, query)));
            }
        }
        return routes;
    }

    /** Accepts a client before the check of its permissions if the connect hook decides them. A page cannot read a refused handshake. */
    private boolean isKnown(HttpServerExchange exchange, SubscriptionRoute path, FieldSchema query) {
        if (!SubscriptionPrechecks.needsHook(exchange)) {
            return true;
        }
        upgrade(exchange, path, query, false);
        return false;
    }

    private static void add(List<HttpRoute> routes, HttpRoute route) {
        routes.add(route);
        if (!route.template().startsWith(CommandRoute.PREFIX)) {
            routes.add(route.at(CommandRoute.PREFIX + route.template()));
        }
    }

    private void upgrade(
            HttpServerExchange exchange, @Nullable SubscriptionRoute path, FieldSchema query, boolean echo) {
        String accept = WebSocketOpeningHandshake.check(
                exchange.request().version(), exchange.request().headers());
        if (stopped != null) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        if (budget.isExceeded()) {
            throw LimitHitCounter.WEBSOCKET_BUFFERS.refuses(
                    new SynapException(ErrorCode.OVERLOADED, "websocket.buffers_bytes_max is exceeded; retry later"));
        }
        if (path != null) {
            SubscriptionPrechecks.ensureServed(exchange, path);
        }
        SubprotocolCodec chosen =
                WebSocketOpeningHandshake.subprotocol(exchange.request().headers(), codecs);
        PerMessageDeflate deflation = settings.compression()
                ? PerMessageDeflate.accept(
                        exchange.request().headers().getAll("sec-websocket-extensions"), deflate(), budget)
                : null;
        byte[] response = WebSocketOpeningHandshake.response(
                accept, chosen == null ? null : chosen.subprotocol(), deflation == null ? null : deflation.answer());
        SubprotocolCodec codec = chosen == null ? codecs.getFirst() : chosen;
        WebSocketConnection connection = new WebSocketConnection(this, codec, deflation, exchange, echo);
        connections.add(connection);
        metrics().opened();
        connection.open(response, path, query, exchange);
    }

    private WebSocketCompressor deflate() {
        WebSocketCompressor shared = deflate;
        if (shared == null) {
            shared = new WebSocketCompressor();
            deflate = shared;
        }
        return shared;
    }

    WebSocketSettings settings() {
        return settings;
    }

    ConnectionBufferBudget budget() {
        return budget;
    }

    WebSocketCounters metrics() {
        return metrics;
    }

    ShardGroupConnector groupSockets() {
        return loop.groups();
    }

    /** Whether this server is a member of a cluster, which can get further groups at any time. */
    boolean isMember() {
        return loop.node().leadership() != null;
    }

    static boolean acceptsLeaderLost(HttpServerExchange handshake) {
        return "reply".equals(handshake.query().textOrNull(LEADER_LOST));
    }

    /** See {@link LeaderForwardingPolicy#servesOwnClients}. */
    boolean servesOwnClients() {
        return LeaderForwardingPolicy.servesOwnClients(loop.node());
    }

    /** Whether this node forwards single requests to its leader. */
    boolean isFollower() {
        return loop.node().isBehindLeader() && servesOwnClients();
    }

    boolean isMemberRead(CommandSpec command) {
        return LeaderForwardingPolicy.isMemberRead(loop.node(), command);
    }

    /** The leader, which can be this node; null unless it is known to accept writes. */
    @Nullable
    Server readyLeader() {
        LeaderTracker leadership = Objects.requireNonNull(loop.node().leadership());
        Server leader = leadership.leader();
        MemberLink link = leadership.links().toLeader();
        boolean isLinked = link != null && leader != null && link.peer().equals(leader.name());
        return isLinked || !loop.node().isBehindLeader() ? leader : null;
    }

    void count(MemberLinks.Event event) {
        Objects.requireNonNull(loop.node().leadership()).links().counter(event).increment();
    }

    @Override
    public void leadershipEnded() {
        List.copyOf(connections).forEach(each -> each.commands().leadershipEnded());
    }

    @Override
    public void cutOff() {
        for (WebSocketConnection each : List.copyOf(connections)) {
            if (!each.upgrade().allowsStaleReads()) {
                each.commands().failover().closeWithoutLeader();
            }
        }
    }

    CommandExecutor commands() {
        return loop.commands();
    }

    /** The log position up to which replies may be sent. */
    long synced() {
        return loop.node().synced();
    }

    /** Whether this server has stepped down as leader, so that the log will not be synced any further. */
    boolean hasSteppedDown() {
        return loop.node().role() == ReplicationRole.LOADING;
    }

    /** Whether this server has refused a command only because it does not lead its cluster any more. */
    boolean isForNextLeader(ErrorCode refusal) {
        return (refusal == ErrorCode.STARTING || refusal == ErrorCode.READ_ONLY)
                && loop.node().isBehindLeader();
    }

    /** Runs work on a worker thread, and then the callback on the event loop. */
    <T> void runOnWorker(Callable<T> work, BiConsumer<@Nullable T, @Nullable Throwable> end) {
        loop.vertx()
                .executeBlocking(work, false)
                .onComplete(value -> end.accept(value, null), failure -> end.accept(null, failure));
    }

    /** The output for the reply of the current command. */
    BufferedResultEncoder output(SubprotocolCodec codec) {
        return scratch.computeIfAbsent(codec, each -> each.newOutput(SCRATCH_BYTES));
    }

    /** An empty output for a part of a large reply. */
    BufferedResultEncoder largeOutput(SubprotocolCodec codec) {
        BufferedResultEncoder out = largeScratch.computeIfAbsent(codec, each -> each.newOutput(SCRATCH_BYTES));
        out.clear();
        return out;
    }

    /** An empty heap buffer for the next message to compress. */
    ByteBuf staging() {
        if (staging.capacity() > STAGED_BYTES_MAX) {
            staging.release();
            staging = Unpooled.buffer(SCRATCH_BYTES);
        }
        return staging.clear();
    }

    /** Schedules a turn for a connection, after the current work of the event loop. */
    void touch(WebSocketConnection connection) {
        touched.add(connection);
        if (!turning) {
            turning = true;
            loop.executor().execute(this::turn);
        }
    }

    private void turn() {
        turning = false;
        for (int left = touched.size(); left > 0; left--) {
            WebSocketConnection next = touched.remove();
            try {
                next.turn();
            } catch (Throwable fault) {
                // Other connections still get their turn.
                next.failed(fault);
            }
        }
    }

    /** Ends the turn of a connection that was read, together with those of the others that were ready. */
    void readComplete(WebSocketConnection connection) {
        if (connection.isClosing() || connection.isClosed()) {
            // A reset can follow at once, and would close the channel before the close frame is sent.
            connection.endTurn();
        } else {
            flushes.add(connection, System.nanoTime());
        }
    }

    private static void endTurn(WebSocketConnection connection) {
        try {
            connection.endTurn();
        } catch (Throwable fault) {
            connection.failed(fault);
        }
    }

    void closed(WebSocketConnection connection) {
        connections.remove(connection);
        Promise<Void> stopping = stopped;
        if (stopping != null && connections.isEmpty()) {
            stopping.tryComplete();
        }
    }

    /** Returns whether the memory stays counted. It does not after a stop, because a wait may never end then. */
    boolean retain(RunningCommandMemory memory, boolean waits) {
        if (waits && stopped == null) {
            retained.add(memory);
            return true;
        }
        retained.remove(memory);
        return false;
    }

    private void sweepAll(long now) {
        // A copy, because connections that time out leave the set.
        for (WebSocketConnection connection : List.copyOf(connections)) {
            connection.sweep(now);
        }
    }

    /** Closes all connections because the server stops. Completes when they are closed, or after a timeout. */
    @Override
    public Future<Void> stop() {
        Promise<Void> promise = Promise.promise();
        stopped = promise;
        List.copyOf(retained).forEach(RunningCommandMemory::releaseIfUnused);
        if (connections.isEmpty()) {
            promise.complete();
        }
        for (WebSocketConnection connection : List.copyOf(connections)) {
            connection.stop();
        }
        loop.vertx().setTimer(STOP_MILLIS_MAX, timer -> promise.tryComplete());
        return promise.future().onComplete(done -> {
            WebSocketCompressor shared = deflate;
            deflate = null;
            if (shared != null) {
                shared.close();
            }
        });
    }
}
