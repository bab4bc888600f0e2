package io.synap.server.http;

import io.synap.analysis.store.RedactionSettings;
import io.synap.engine.Engine;
import io.synap.engine.EngineOptions;
import io.synap.engine.kv.AccessTracking;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.Slots;
import io.synap.replication.Persistence;
import io.synap.replication.log.Journal;
import io.synap.server.Eventually;
import io.synap.server.LateMajority;
import io.synap.server.TestLoops;
import io.synap.server.account.TestAccounts;
import io.synap.server.call.CallLimits;
import io.synap.server.call.CallMetrics;
import io.synap.server.call.collection.CollectionFamily;
import io.synap.server.call.pubsub.ChannelLimits;
import io.synap.server.call.stream.LiveRooms;
import io.synap.server.call.system.Admin;
import io.synap.server.call.system.HttpClients;
import io.synap.server.command.AccessControl;
import io.synap.server.completion.RedriveObserver;
import io.synap.server.config.SynapConfig;
import io.synap.server.family.Services;
import io.synap.server.feed.ChangeFeed;
import io.synap.server.feed.FeedLimits;
import io.synap.server.lifecycle.LogWiring;
import io.synap.server.logging.RequestIds;
import io.synap.server.mcp.McpRoutes;
import io.synap.server.mcp.ToolSettings;
import io.synap.server.mcp.ToolWaits;
import io.synap.server.node.BufferBudget;
import io.synap.server.node.MemoryBudget;
import io.synap.server.node.Node;
import io.synap.server.performance.FakeProbe;
import io.synap.server.performance.PerformanceMonitor;
import io.synap.server.presence.Presence;
import io.synap.server.presence.PresenceLimits;
import io.synap.server.pubsub.PubSub;
import io.synap.server.pubsub.PubSubLimits;
import io.synap.server.pubsub.PubSubMeter;
import io.synap.server.queue.QueueLimits;
import io.synap.server.resp.RespTestServer;
import io.synap.server.security.AuditLog;
import io.synap.server.sse.SseLimits;
import io.synap.server.sse.SseMetrics;
import io.synap.server.sse.SseRoutes;
import io.synap.server.stream.RoomAudience;
import io.synap.server.stream.StreamLimits;
import io.synap.server.tls.ListenerTls;
import io.synap.server.tls.PeerTls;
import io.synap.server.topic.TopicLimits;
import io.synap.server.websocket.WebSocketMetrics;
import io.synap.server.websocket.WebSocketSettings;
import io.synap.server.websocket.WebSockets;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A real server on a real socket, without persistence, and the ways to talk to it. Thread-safe. */
final class RunningServer implements AutoCloseable {
    /** No test reaches this timeout. A test of a timeout starts a server of its own. */
    static final int NEVER_MILLIS = 600_000;

    static final HttpLimits LIMITS = timeouts(NEVER_MILLIS, NEVER_MILLIS);

    static final CallLimits CALL_LIMITS = new CallLimits(2_000, 60_000, 1_000, 1_000, 32 * 1024 * 1024);

    static final QueueLimits QUEUE_LIMITS = new QueueLimits(64 * 1024, 100);
    static final TopicLimits TOPIC_LIMITS = new TopicLimits(64, 200, 40, 5);

    static final SseLimits EVENTS = new SseLimits(128 * 1024, NEVER_MILLIS, NEVER_MILLIS, 32 << 20);

    static final ChannelLimits CHANNELS = new ChannelLimits(100, 64 * 1024, false);

    final FakeAdmin admin = new FakeAdmin();
    final PubSub pubSub = new PubSub(PubSubLimits.DEFAULTS, Clock.systemUTC(), () -> PubSubMeter.NONE);
    private final Vertx vertx = TestLoops.start();
    private final Engine engine;
    private final Node node;
    private final @Nullable Persistence kept;
    private final LateMajority.@Nullable OfNode majority;
    private final ChangeFeed feed;
    private final LogWiring logs;
    private final HttpEdge edge;
    private boolean stopped;
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    RunningServer() {
        this(LIMITS);
    }

    RunningServer(HttpLimits limits) {
        this(limits, newEngine(), null, false);
    }

    /**
     * A server whose writes go through a log; with {@code gated} no reply shows what is not synced, or without a log, what a
     * majority has not committed.
     */
    RunningServer(HttpLimits limits, Engine engine, @Nullable Persistence kept, boolean gated) {
        this(limits, engine, kept, gated, WebSocketSettings.DEFAULTS);
    }

    /** A member of a cluster with a late majority. */
    static RunningServer ofMajority() {
        return new RunningServer(LIMITS, newEngine(), null, true);
    }

    /** A server for WebSockets. */
    RunningServer(WebSocketSettings webSockets) {
        this(LIMITS, newEngine(), null, false, webSockets);
    }

    /** A server for server-sent events. */
    RunningServer(SseLimits events) {
        this(
                LIMITS,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                loopback(),
                TrustedProxies.NONE,
                AccessControl.OPEN,
                ListenerTls.NONE,
                events);
    }

    /** A server for the pages of these origins. */
    RunningServer(List<String> origins) {
        this(
                LIMITS,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                new OriginGuard(origins),
                TrustedProxies.NONE,
                AccessControl.OPEN,
                ListenerTls.NONE,
                EVENTS);
    }

    /** A server behind proxies. */
    RunningServer(OriginGuard origins, TrustedProxies proxies) {
        this(
                LIMITS,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                origins,
                proxies,
                AccessControl.OPEN,
                ListenerTls.NONE,
                EVENTS);
    }

    /** A server that asks this who may execute what. */
    RunningServer(AccessControl control) {
        this(ListenerTls.NONE, control);
    }

    /** The same with TLS. */
    RunningServer(ListenerTls tls, AccessControl control) {
        this(LIMITS, tls, control);
    }

    RunningServer(HttpLimits limits, ListenerTls tls, AccessControl control) {
        this(
                limits,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                loopback(),
                TrustedProxies.NONE,
                control,
                tls,
                EVENTS);
    }

    private static OriginGuard loopback() {
        return new OriginGuard(List.of(OriginGuard.LOOPBACK));
    }

    RunningServer(
            HttpLimits limits, Engine engine, @Nullable Persistence kept, boolean gated, WebSocketSettings webSockets) {
        this(
                limits,
                engine,
                kept,
                gated,
                webSockets,
                loopback(),
                TrustedProxies.NONE,
                AccessControl.OPEN,
                ListenerTls.NONE,
                EVENTS);
    }

    private RunningServer(
            HttpLimits limits,
            Engine engine,
            @Nullable Persistence kept,
            boolean gated,
            WebSocketSettings webSockets,
            OriginGuard origins,
            TrustedProxies proxies,
            AccessControl control,
            ListenerTls tls,
            SseLimits events) {
        this.engine = engine;
        this.kept = kept;
        majority = kept == null && (gated || LateMajority.EVERYWHERE) ? new LateMajority.OfNode(engine) : null;
        Journal own = kept == null ? null : kept.log();
        node = new Node(
                engine,
                majority == null ? own : majority.log(),
                gated || majority != null,
                new MemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
                Clock.systemUTC(),
                new SplittableRandom(1));
        feed = new ChangeFeed(node, gated && majority != null ? majority.persistence() : kept, FeedLimits.DEFAULTS);
        BufferBudget buffers = new BufferBudget(webSockets.buffersBytesMax());
        logs = logs(node);
        Services services = services(node, control, feed, admin, pubSub, logs);
        logs.open(services, AuditLog.NONE, vertx, false);
        ToolWaits waits = new ToolWaits();
        HttpEdge.Setup setup = new HttpEdge.Setup(
                "127.0.0.1",
                0,
                tls,
                PeerTls.NONE,
                2,
                origins,
                proxies,
                services,
                limits,
                HttpMetrics.NONE,
                CallMetrics.NONE,
                new RequestIds(),
                List.of(
                        loop -> new SseRoutes(loop, events, SseMetrics.NONE),
                        loop -> new McpRoutes(
                                loop,
                                "1.2.3",
                                new ToolSettings(true, "", RedactionSettings.DEFAULT),
                                (_, _, _, _) -> {},
                                waits),
                        loop -> new WebSockets(loop, webSockets, buffers, WebSocketMetrics.NONE)),
                Math.max(events.stallMillis(), webSockets.stallMillis()));
        edge = join(HttpEdge.start(vertx, setup));
    }

    static HttpLimits timeouts(long headerMillis, long bodyMillis) {
        return new HttpLimits(
                1 << 20, 8L << 20, 64, 16 << 10, 64 << 10, headerMillis, bodyMillis, NEVER_MILLIS, 32 << 10);
    }

    static LogWiring logs(Node node) {
        return new LogWiring(SynapConfig.defaults(), node, Optional.empty());
    }

    static Services services(
            Node node, AccessControl control, ChangeFeed feed, Admin admin, PubSub pubSub, LogWiring logs) {
        return new Services(
                node,
                control,
                CALL_LIMITS,
                StreamLimits.DEFAULTS,
                QUEUE_LIMITS,
                TOPIC_LIMITS,
                feed,
                new LiveRooms(
                        new RoomAudience(),
                        new Presence(PresenceLimits.DEFAULTS, Clock.systemUTC(), () -> System.nanoTime() / 1_000_000),
                        name -> LiveRooms.UNBOUNDED),
                RedriveObserver.NONE,
                pubSub,
                CHANNELS,
                admin,
                new PerformanceMonitor(
                        SynapConfig.defaults().performance(),
                        true,
                        new FakeProbe(),
                        node.records(),
                        Clock.fixed(Instant.EPOCH, ZoneOffset.UTC),
                        _ -> {}),
                new HttpClients(node),
                TestAccounts.of(node),
                logs.service(),
                (by, subject, data, error) -> {},
                new CollectionFamily.Shared(RespTestServer.commands(node, control, pubSub)));
    }

    static Engine newEngine() {
        return new Engine(new EngineOptions(42, AccessTracking.NONE, 16 * 1024 * 1024));
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    Node node() {
        return node;
    }

    LateMajority.OfNode majority() {
        return Objects.requireNonNull(majority);
    }

    ChangeFeed feed() {
        return feed;
    }

    /** Takes a snapshot, behind which the log may be trimmed. */
    void snapshot() {
        Persistence present = kept;
        if (present == null) {
            throw new IllegalStateException("nothing is kept");
        }
        var _ = present.snapshots().snapshotNow().join();
    }

    int port() {
        return edge.port();
    }

    /** A request as "METHOD /path", headers as name and value in turn. */
    HttpRequest.Builder request(String line, byte[] body, String... headers) {
        int space = line.indexOf(' ');
        HttpRequest.Builder builder = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + port() + line.substring(space + 1)))
                .timeout(Duration.ofSeconds(20))
                .method(
                        line.substring(0, space),
                        body.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body));
        return headers.length == 0 ? builder : builder.headers(headers);
    }

    HttpResponse<byte[]> send(String line, byte[] body, String... headers) {
        try {
            return client.send(request(line, body, headers).build(), BodyHandlers.ofByteArray());
        } catch (IOException failed) {
            throw new IllegalStateException(line, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(line, interrupted);
        }
    }

    HttpResponse<byte[]> send(String line, String body, String... headers) {
        return send(line, body.getBytes(StandardCharsets.UTF_8), headers);
    }

    /** As {@link #send}, of JSON, without waiting for the answer. */
    <T> CompletableFuture<HttpResponse<T>> sendAsync(String line, String json, HttpResponse.BodyHandler<T> handler) {
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        return client.sendAsync(
                request(line, body, "content-type", "application/json").build(), handler);
    }

    /** Asks until so many requests wait for queues or rooms. */
    void awaitWaiters(int count) {
        Eventually.until(() ->
                IntStream.range(0, Slots.SHARDS).map(node.waiters()::count).sum() == count);
    }

    /** The status and the body, with what varies from run to run blotted out. */
    String ask(String line, String json) {
        HttpResponse<byte[]> response = json.isEmpty()
                ? send(line, "")
                : send(line, json.replace('\'', '"'), "content-type", "application/json");
        return response.statusCode() + " " + shown(text(response));
    }

    static String text(HttpResponse<byte[]> response) {
        return new String(response.body(), StandardCharsets.UTF_8);
    }

    static String shown(String body) {
        return body.replaceAll("\"version\":[0-9]+", "\"version\":#")
                .replaceAll("\"request_id\":\"[0-9a-f]{12}-[0-9a-z]+\"", "\"request_id\":#")
                .replace('"', '\'');
    }

    /** A bare connection, for what a proper client would not send. */
    Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port());
        socket.setSoTimeout(15_000);
        return socket;
    }

    /** Sends bytes as they are and reads until the server closes. */
    String exchange(String bytes) throws IOException {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    /** Stops as a server does; closing it afterwards is well. */
    void stopServing() {
        if (!stopped) {
            stopped = true;
            join(edge.stop());
        }
    }

    @Override
    public void close() {
        client.close();
        logs.close();
        feed.close();
        stopServing();
        join(vertx.close());
        try (engine) {
            if (kept != null) {
                kept.close();
            }
            if (majority != null) {
                majority.close();
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
