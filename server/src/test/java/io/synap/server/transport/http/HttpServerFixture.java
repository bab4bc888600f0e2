package io.synap.server.transport.http;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.protocol.HashSlots;
import io.synap.replication.NodePersistence;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.TestEventLoops;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.TestAccounts;
import io.synap.server.control.admin.HttpConnectionRegistry;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.performance.FakePerformanceProbe;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.tls.ListenerTls;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.completion.RedriveStartListener;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.feed.ChangeFeedLimits;
import io.synap.server.data.job.JobRunService;
import io.synap.server.data.job.JobTypeHost;
import io.synap.server.data.presence.PresenceLimits;
import io.synap.server.data.presence.PresenceService;
import io.synap.server.data.pubsub.PubSubLimits;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.SlowSubscriberLimits;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.lifecycle.ExtensionWiring;
import io.synap.server.lifecycle.family.HandlerDependencies;
import io.synap.server.lifecycle.mcp.McpLogTools;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.transport.http.header.CorsOriginGuard;
import io.synap.server.transport.http.header.TrustedProxies;
import io.synap.server.transport.http.openapi.OpenApiRoutes;
import io.synap.server.transport.mcp.McpLongPollRegistry;
import io.synap.server.transport.mcp.McpRoutes;
import io.synap.server.transport.mcp.McpSettings;
import io.synap.server.transport.mcp.McpToolMetrics;
import io.synap.server.transport.resp.RespTestServer;
import io.synap.server.transport.sse.SseLimits;
import io.synap.server.transport.sse.SseRoutes;
import io.synap.server.transport.sse.SseStreamMetrics;
import io.synap.server.transport.websocket.WebSocketEndpoint;
import io.synap.server.transport.websocket.WebSocketMetrics;
import io.synap.server.transport.websocket.WebSocketSettings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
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
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A real server on a real socket, without persistence, and the ways to talk to it. Thread-safe. */
final class HttpServerFixture implements AutoCloseable {
    /** No test reaches this timeout. A test of a timeout starts a server of its own. */
    static final int NEVER_MILLIS = 600_000;

    static final HttpLimits LIMITS = timeouts(NEVER_MILLIS, NEVER_MILLIS);

    static final CommandLimits CALL_LIMITS = new CommandLimits(2_000, 60_000, 1_100, 1_000, 32 * 1024 * 1024);

    /** With these limits, a command never gives up waiting for log capacity or reply memory. */
    static final CommandLimits NO_CAPACITY_TIMEOUT = new CommandLimits(
            NEVER_MILLIS,
            CALL_LIMITS.waitMillisMax(),
            CALL_LIMITS.batchMax(),
            CALL_LIMITS.listMax(),
            CALL_LIMITS.replyBytesMax());

    static final QueueLimits QUEUE_LIMITS = new QueueLimits(64 * 1024, 100);
    static final TopicLimits TOPIC_LIMITS = new TopicLimits(64, 200, 40, 5);

    static final SseLimits EVENTS = new SseLimits(128 * 1024, NEVER_MILLIS, NEVER_MILLIS, 32 << 20);

    final ConnectionBufferBudget unreadResponses = new ConnectionBufferBudget(512 << 20);
    final ConnectionBufferBudget downloads = new ConnectionBufferBudget(256 << 20);

    static final SlowSubscriberLimits CHANNELS = new SlowSubscriberLimits(100, 64 * 1024, false);

    private static final Pattern TIME_WITH_ALIAS = Pattern.compile(
            "(\"(?:timestamp|(?!expire_at)\\w+_at)\":([0-9]+|null)),\"(?:time|created|oldest_event|session_expires|expire_at)_ms\":\\2\\b");
    private static final Pattern GENERATION_AGE = Pattern.compile(",\"generation_age_ms\":(0|[0-9]+000|null)\\b");
    private static final Pattern VERSION = Pattern.compile("\"version\":[0-9]+");
    private static final Pattern REQUEST_ID = Pattern.compile("\"request_id\":\"[0-9a-f]{12}-[0-9a-z]+\"");

    final FakeAdmin admin = new FakeAdmin();
    final PubSubService pubSub = new PubSubService(PubSubLimits.DEFAULTS, Clock.systemUTC(), 0);
    final HandlerDependencies handlerDependencies;
    private final Vertx vertx = TestEventLoops.start();
    private final StorageEngine engine;
    private final DataNode node;
    private final @Nullable NodePersistence kept;
    private final DelayedQuorum.@Nullable OfNode majority;
    private final ChangeFeed feed;
    private final ExtensionWiring logs;
    private final HttpApiServer httpServer;
    private boolean stopped;
    private final TestHttpClient client = new TestHttpClient();

    HttpServerFixture() {
        this(LIMITS);
    }

    HttpServerFixture(HttpLimits limits) {
        this(limits, newEngine(), null, false);
    }

    /**
     * A server whose writes go through a log; with {@code gated} no reply shows what is not synced, or without a log, what a
     * majority has not committed.
     */
    HttpServerFixture(HttpLimits limits, StorageEngine engine, @Nullable NodePersistence kept, boolean gated) {
        this(limits, engine, kept, gated, WebSocketSettings.DEFAULTS);
    }

    /** A member of a cluster with a late majority. */
    static HttpServerFixture ofMajority() {
        return new HttpServerFixture(LIMITS, newEngine(), null, true);
    }

    /** A server for WebSockets. */
    HttpServerFixture(WebSocketSettings webSockets) {
        this(LIMITS, newEngine(), null, false, webSockets);
    }

    /** A server for server-sent events. */
    HttpServerFixture(SseLimits events) {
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
                events,
                CALL_LIMITS);
    }

    /** A server with other limits for commands. */
    HttpServerFixture(CommandLimits commandLimits) {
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
                EVENTS,
                commandLimits);
    }

    /** A server for the pages of these origins. */
    HttpServerFixture(List<String> origins) {
        this(
                LIMITS,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                new CorsOriginGuard(origins, List.of(), false),
                TrustedProxies.NONE,
                AccessControl.OPEN,
                ListenerTls.NONE,
                EVENTS,
                CALL_LIMITS);
    }

    /** A server behind proxies. */
    HttpServerFixture(CorsOriginGuard origins, TrustedProxies proxies) {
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
                EVENTS,
                CALL_LIMITS);
    }

    /** A server that asks this who may execute what. */
    HttpServerFixture(AccessControl accessControl) {
        this(ListenerTls.NONE, accessControl);
    }

    /** The same with TLS. */
    HttpServerFixture(ListenerTls tls, AccessControl accessControl) {
        this(LIMITS, tls, accessControl);
    }

    HttpServerFixture(HttpLimits limits, ListenerTls tls, AccessControl accessControl) {
        this(
                limits,
                newEngine(),
                null,
                false,
                WebSocketSettings.DEFAULTS,
                loopback(),
                TrustedProxies.NONE,
                accessControl,
                tls,
                EVENTS,
                CALL_LIMITS);
    }

    private static CorsOriginGuard loopback() {
        return new CorsOriginGuard(List.of(CorsOriginGuard.LOOPBACK), List.of(), false);
    }

    HttpServerFixture(
            HttpLimits limits,
            StorageEngine engine,
            @Nullable NodePersistence kept,
            boolean gated,
            WebSocketSettings webSockets) {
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
                EVENTS,
                kept == null ? CALL_LIMITS : NO_CAPACITY_TIMEOUT);
    }

    private HttpServerFixture(
            HttpLimits limits,
            StorageEngine engine,
            @Nullable NodePersistence kept,
            boolean gated,
            WebSocketSettings webSockets,
            CorsOriginGuard origins,
            TrustedProxies proxies,
            AccessControl accessControl,
            ListenerTls tls,
            SseLimits events,
            CommandLimits commandLimits) {
        this.engine = engine;
        this.kept = kept;
        majority = kept == null && (gated || DelayedQuorum.EVERYWHERE) ? new DelayedQuorum.OfNode(engine) : null;
        WriteAheadLog own = kept == null ? null : kept.log();
        node = new DataNode(
                engine,
                majority == null ? own : majority.log(),
                new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
                Clock.systemUTC(),
                new SplittableRandom(1));
        node.featureLevel().confirm(FeatureLevel.MAX);
        feed = new ChangeFeed(
                node, gated && majority != null ? majority.persistence() : kept, ChangeFeedLimits.DEFAULTS);
        ConnectionBufferBudget buffers = new ConnectionBufferBudget(webSockets.buffersBytesMax());
        logs = logs(node);
        handlerDependencies = services(node, accessControl, commandLimits, feed, admin, pubSub, logs);
        logs.open(handlerDependencies, AuditLog.NONE, vertx, false);
        McpLongPollRegistry longPolls = new McpLongPollRegistry();
        OpenApiRoutes openApi = new OpenApiRoutes(admin.version());
        HttpApiServer.Setup setup = new HttpApiServer.Setup(
                "127.0.0.1",
                0,
                0,
                tls,
                PeerTls.NONE,
                2,
                origins,
                proxies,
                handlerDependencies,
                limits,
                unreadResponses,
                downloads,
                new HttpMetrics(),
                CommandMetricsRecorder.NONE,
                new RequestIdGenerator(),
                List.of(
                        loop -> new SseRoutes(loop, events, new SseStreamMetrics()),
                        loop -> new McpRoutes(
                                loop,
                                "1.2.3",
                                new McpSettings(true, "", RedactionSettings.DEFAULT, () -> McpLogTools.CATALOGUE),
                                new McpToolMetrics(),
                                longPolls),
                        loop -> new WebSocketEndpoint(loop, webSockets, buffers, new WebSocketMetrics().newCounters()),
                        _ -> openApi),
                Math.max(events.stallMillis(), webSockets.stallMillis()));
        httpServer = join(HttpApiServer.start(vertx, setup));
    }

    static HttpLimits timeouts(long headerMillis, long bodyMillis) {
        return new HttpLimits(
                1 << 20, 8L << 20, 64, 16 << 10, 64 << 10, headerMillis, bodyMillis, NEVER_MILLIS, 32 << 10);
    }

    static ExtensionWiring logs(DataNode node) {
        return new ExtensionWiring(SynapConfig.defaults(), node, OutboundTls.DEFAULT, Optional.empty());
    }

    static HandlerDependencies services(
            DataNode node,
            AccessControl accessControl,
            CommandLimits commandLimits,
            ChangeFeed feed,
            ServerAdmin admin,
            PubSubService pubSub,
            ExtensionWiring logs) {
        return new HandlerDependencies(
                node,
                accessControl,
                commandLimits,
                StreamLimits.DEFAULTS,
                QUEUE_LIMITS,
                TOPIC_LIMITS,
                feed,
                new RoomSubscriptionContext(
                        new RoomSubscriberCounts(),
                        new PresenceService(
                                PresenceLimits.DEFAULTS, Clock.systemUTC(), () -> System.nanoTime() / 1_000_000),
                        name -> RoomSubscriptionContext.UNBOUNDED),
                RedriveStartListener.NONE,
                pubSub,
                CHANNELS,
                admin,
                new PerformanceMonitor(
                        SynapConfig.defaults().performance(),
                        true,
                        new FakePerformanceProbe(),
                        node.records(),
                        Clock.fixed(Instant.EPOCH, ZoneOffset.UTC),
                        _ -> {}),
                new HttpConnectionRegistry(node),
                TestAccounts.of(node),
                AuditLog.NONE,
                logs.host(),
                (requester, subject, data, error) -> {},
                new CollectionHandlerRegistry.Shared(node, RespTestServer.commands(node, accessControl, pubSub)),
                new JobRunService(
                        node,
                        new JobRunService.Settings(/* isEnabled= */ true, /* requestsFsync= */ true),
                        new JobTypeHost(logs.host()::repairJobQueue, logs.host()::onJobCancelled),
                        (requester, subject, data, error) -> {}));
    }

    static StorageEngine newEngine() {
        return new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 16 * 1024 * 1024));
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    DataNode node() {
        return node;
    }

    DelayedQuorum.OfNode majority() {
        return Objects.requireNonNull(majority);
    }

    ChangeFeed feed() {
        return feed;
    }

    /** Takes a snapshot, behind which the log may be trimmed. */
    void snapshot() {
        NodePersistence present = kept;
        if (present == null) {
            throw new IllegalStateException("nothing is kept");
        }
        var _ = present.snapshots().requestSnapshot().join();
    }

    int port() {
        return httpServer.port();
    }

    /** A request as "METHOD /path", headers as name and value in turn. */
    TestRequest request(String line, byte[] body, String... headers) {
        int space = line.indexOf(' ');
        return TestRequest.to(port(), line.substring(space + 1))
                .timeout(Duration.ofSeconds(20))
                .method(line.substring(0, space), body)
                .headers(headers);
    }

    HttpResponse<byte[]> send(String line, byte[] body, String... headers) {
        try {
            return client.send(request(line, body, headers), BodyHandlers.ofByteArray());
        } catch (IOException e) {
            throw new IllegalStateException(line, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(line, e);
        }
    }

    HttpResponse<byte[]> send(String line, String body, String... headers) {
        return send(line, body.getBytes(StandardCharsets.UTF_8), headers);
    }

    /** As {@link #send}, of JSON, without waiting for the answer. */
    <T> CompletableFuture<HttpResponse<T>> sendAsync(String line, String json, HttpResponse.BodyHandler<T> handler) {
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        return client.sendAsync(request(line, body, "content-type", "application/json"), handler);
    }

    /** Asks until so many requests wait for queues or rooms. */
    void awaitWaiters(int count) {
        Eventually.until(() -> IntStream.range(0, HashSlots.SHARDS)
                        .map(node.waiters()::waiterCount)
                        .sum()
                == count);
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
        // Transcripts have the declared name of a time. The canonical one that follows it must have the same value.
        String text = TIME_WITH_ALIAS.matcher(body).replaceAll("$1");
        text = GENERATION_AGE.matcher(text).replaceAll("");
        text = VERSION.matcher(text).replaceAll("\"version\":#");
        text = REQUEST_ID.matcher(text).replaceAll("\"request_id\":#");
        return text.replace('"', '\'');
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
            join(httpServer.stop());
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
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
