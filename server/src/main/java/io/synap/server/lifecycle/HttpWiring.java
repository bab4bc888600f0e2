package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.replication.NodePersistence;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.OperationLog;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.backup.BackupCoordinator;
import io.synap.server.cluster.discovery.PendingGroupRule;
import io.synap.server.cluster.erasure.ErasureReport;
import io.synap.server.cluster.membership.ClusterAdmin;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.config.DirectMemory;
import io.synap.server.config.HttpConfig;
import io.synap.server.config.SseConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.config.WebSocketConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.admin.HttpConnectionRegistry;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvOperationLabel;
import io.synap.server.core.commandstats.KvStatusLabel;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.metrics.ExpositionFormat;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.tls.ListenerTls;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.job.JobRunService;
import io.synap.server.data.job.JobTypeHost;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.lifecycle.extension.ExtensionConfigMapper;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.lifecycle.family.HandlerDependencies;
import io.synap.server.lifecycle.mcp.McpLogTools;
import io.synap.server.transport.http.HttpApiServer;
import io.synap.server.transport.http.HttpLimits;
import io.synap.server.transport.http.HttpMetrics;
import io.synap.server.transport.http.SubscriptionTransport;
import io.synap.server.transport.http.header.CorsOriginGuard;
import io.synap.server.transport.http.header.TrustedProxies;
import io.synap.server.transport.http.openapi.OpenApiRoutes;
import io.synap.server.transport.mcp.McpLongPollRegistry;
import io.synap.server.transport.mcp.McpRoutes;
import io.synap.server.transport.mcp.McpSettings;
import io.synap.server.transport.mcp.McpToolMetrics;
import io.synap.server.transport.resp.RespClientListEntry;
import io.synap.server.transport.resp.RespServer;
import io.synap.server.transport.sse.SseLimits;
import io.synap.server.transport.sse.SseRoutes;
import io.synap.server.transport.sse.SseStreamMetrics;
import io.synap.server.transport.websocket.WebSocketEndpoint;
import io.synap.server.transport.websocket.WebSocketMetrics;
import io.synap.server.transport.websocket.WebSocketSettings;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the settings of the HTTP server, and provides what its routes need from the rest of the server. Thread-safe.
 */
final class HttpWiring implements ServerAdmin {
    private static final List<String> INFO_SECTIONS =
            List.of("server", "memory", "persistence", "undo", "stats", "keyspace");

    private final SynapConfig config;
    private final NodeStorage storage;
    private final AdminOperations operations;
    private final ErasureWiring erasure;
    private final MetricSourceRegistry telemetry;
    private final CommandMetrics commandMetrics;
    private final HttpMetrics httpMetrics = new HttpMetrics();
    private final WebSocketMetrics webSocketMetrics = new WebSocketMetrics();
    private final SseStreamMetrics sseMetrics = new SseStreamMetrics();
    private final McpToolMetrics mcpMetrics = new McpToolMetrics();
    private final ChangeFeed changeFeed;
    private final PubSubService pubSub;
    private final RespServer resp;
    private final ReplicationAdmin replication;
    private final ReplicaPromotion promotion;

    /** Null outside a cluster. */
    private final @Nullable ClusterAdmin cluster;

    private final GridWiring grid;
    private final @Nullable ClusterReadiness clusterReadiness;

    HttpWiring(
            SynapConfig config,
            NodeStorage storage,
            AdminOperations operations,
            ErasureWiring erasure,
            MetricSourceRegistry telemetry,
            CommandMetrics commandMetrics,
            ChangeFeed changeFeed,
            PubSubService pubSub,
            RespServer resp,
            ReplicationAdmin replication,
            ReplicaPromotion promotion,
            @Nullable RaftGroupClient group,
            GridWiring grid) {
        this.grid = grid;
        this.replication = replication;
        this.promotion = promotion;
        this.cluster =
                group == null ? null : new ClusterAdmin(group, config.cluster().node(), storage.node());
        this.clusterReadiness =
                group == null ? null : new ClusterReadiness(storage.node(), storage.replicatedLog(), System::nanoTime);
        this.changeFeed = changeFeed;
        this.config = config;
        this.storage = storage;
        this.operations = operations;
        this.erasure = erasure;
        this.telemetry = telemetry;
        this.pubSub = pubSub;
        this.resp = resp;
        this.commandMetrics = commandMetrics;
        List.of(httpMetrics, webSocketMetrics, sseMetrics, mcpMetrics).forEach(telemetry::add);
    }

    /** The dependencies of all handlers. */
    HandlerDependencies createHandlerDependencies(
            AccessControl control,
            AccountAuthenticator accounts,
            AuditLog audit,
            RoomSubscriptionContext rooms,
            CompletionEventPublisher completions,
            ExtensionHost extensionHost,
            PerformanceMonitor performance) {
        JobRunService jobs = new JobRunService(
                storage.node(),
                new JobRunService.Settings(
                        config.jobs().enabled(), config.persistence().fsync() != FsyncPolicy.ALWAYS),
                new JobTypeHost(extensionHost::repairJobQueue, extensionHost::onJobCancelled),
                completions::onCompleted);
        telemetry.add(jobs.metrics());
        return new HandlerDependencies(
                storage.node(),
                control,
                new CommandLimits(
                        CommandLimits.DEFAULTS.logCapacityTimeoutMillis(),
                        config.limits().waitMillisMax(),
                        config.limits().commandBatchMax(),
                        config.limits().scanCountMax(),
                        CommandLimits.DEFAULTS.replyBytesMax()),
                RespWiring.streamLimits(config),
                RespWiring.queueLimits(config),
                topicLimits(config),
                changeFeed,
                rooms,
                completions,
                pubSub,
                PubSubWiring.subscriberLimits(config.pubsub()),
                this,
                performance,
                new HttpConnectionRegistry(storage.node()),
                accounts,
                audit,
                extensionHost,
                completions::onCompleted,
                new CollectionHandlerRegistry.Shared(storage.node(), resp.commandBridge()),
                jobs);
    }

    HttpApiServer.Setup createServerSetup(
            HandlerDependencies handlerDependencies,
            ListenerTls tls,
            PeerTls peers,
            OutboundTls outbound,
            RequestTracer tracing)
            throws IOException {
        HttpConfig http = config.http();
        return new HttpApiServer.Setup(
                http.host(),
                http.port(),
                http.grpcPort(),
                tls,
                peers,
                config.server().eventLoopCount(),
                new CorsOriginGuard(http.origins(), http.serverNames(), http.isExposed()),
                new TrustedProxies(http.trustedProxies()),
                handlerDependencies,
                httpLimits(http),
                new ConnectionBufferBudget(DirectMemory.of(config).httpBytes()),
                new ConnectionBufferBudget(DirectMemory.of(config).httpDownloadBytes()),
                httpMetrics,
                new CommandMetricsRecorder(commandMetrics, tracing, resp::logIfSlow),
                new RequestIdGenerator(),
                Stream.concat(endpointFactories().stream(), HookWiring.of(config, outbound, telemetry).stream())
                        .toList(),
                stallTimeoutMillis());
    }

    /** Returns the factories of the per-event-loop endpoints: SSE, MCP, WebSocket and the OpenAPI document. */
    private List<SubscriptionTransport.Factory> endpointFactories() {
        SseLimits sseLimits = sseLimits(config.sse());
        WebSocketSettings socketSettings = webSocketSettings(config.websocket());
        ConnectionBufferBudget buffers = new ConnectionBufferBudget(socketSettings.buffersBytesMax());
        McpSettings mcpSettings = new McpSettings(
                config.logs().enabled(),
                ExtensionConfigMapper.publicUrl(config),
                ExtensionConfigMapper.redaction(config.logs()),
                () -> McpLogTools.CATALOGUE);
        McpLongPollRegistry longPolls = new McpLongPollRegistry();
        OpenApiRoutes openApi = new OpenApiRoutes(ServerVersion.current());
        return List.of(
                loop -> new SseRoutes(loop, sseLimits, sseMetrics),
                loop -> new McpRoutes(loop, ServerVersion.current(), mcpSettings, mcpMetrics, longPolls),
                loop -> new WebSocketEndpoint(loop, socketSettings, buffers, webSocketMetrics.newCounters()),
                _ -> openApi);
    }

    /**
     * Returns the longer of the SSE and WebSocket timeouts for clients that stop reading; 0 (no timeout) if either is
     * 0.
     */
    private long stallTimeoutMillis() {
        int sseSeconds = config.sse().stallSeconds();
        int webSocketSeconds = config.websocket().stallSeconds();
        return sseSeconds == 0 || webSocketSeconds == 0
                ? 0
                : TimeUnit.SECONDS.toMillis(Math.max(sseSeconds, webSocketSeconds));
    }

    private WebSocketSettings webSocketSettings(WebSocketConfig webSocketConfig) {
        return new WebSocketSettings(
                webSocketConfig.compression(),
                Math.toIntExact(webSocketConfig.messageBytesMax()),
                webSocketConfig.outputBytesMax(),
                DirectMemory.of(config).webSocketBytes(),
                webSocketConfig.subscriptionsMax(),
                webSocketConfig.commandsMax(),
                TimeUnit.SECONDS.toMillis(webSocketConfig.pingSeconds()),
                TimeUnit.SECONDS.toMillis(webSocketConfig.idleTimeoutSeconds()),
                TimeUnit.SECONDS.toMillis(webSocketConfig.stallSeconds()),
                // A system property rather than a setting, because only conformance tests use it.
                Boolean.getBoolean("synap.test.websocket.echo"));
    }

    private static HttpLimits httpLimits(HttpConfig http) {
        HttpLimits defaults = HttpLimits.DEFAULTS;
        return new HttpLimits(
                Math.toIntExact(http.bodyBytesMax()),
                Math.max(defaults.pendingBodyBytesMax(), http.bodyBytesMax()),
                http.connectionsMax(),
                Math.toIntExact(http.headerBytesMax()),
                defaults.uriBytesMax(),
                defaults.headerTimeoutMillis(),
                defaults.bodyTimeoutMillis(),
                TimeUnit.SECONDS.toMillis(http.idleTimeoutSeconds()),
                Math.toIntExact(http.gzipBytesMin()));
    }

    private SseLimits sseLimits(SseConfig sse) {
        return new SseLimits(
                Math.toIntExact(sse.outputBytesMax()),
                TimeUnit.SECONDS.toMillis(sse.stallSeconds()),
                TimeUnit.SECONDS.toMillis(sse.pingSeconds()),
                DirectMemory.of(config).sseLoopBytes());
    }

    static TopicLimits topicLimits(SynapConfig config) {
        return new TopicLimits(
                config.limits().partitionsMax(),
                config.limits().roomsMax(),
                config.limits().groupsMax(),
                config.limits().groupMembersMax());
    }

    @Override
    public String version() {
        return ServerVersion.current();
    }

    @Override
    public long uptimeMillis() {
        return ManagementFactory.getRuntimeMXBean().getUptime();
    }

    /**
     * Evaluates a cluster node's readiness periodically, which keeps its grace periods up to date even without probes.
     */
    void scheduleReadinessChecks(Vertx vertx) {
        ClusterReadiness watched = clusterReadiness;
        if (watched != null) {
            vertx.setPeriodic(ClusterReadiness.CHECK_MILLIS, _ -> watched.notReadyReason());
        }
    }

    /** Returns the result of the readiness probe. A node that is ready but degraded also reports a reason. */
    @Override
    public Readiness readiness() {
        Throwable failure = storage.node().failure();
        if (failure != null) {
            return new Readiness(false, "the operation log has failed");
        }
        String notReadyReason = clusterReadiness == null ? null : clusterReadiness.notReadyReason();
        // A leader also has the role LOADING during a leadership transfer, while its requests wait for the next leader.
        boolean mayBeTransferringLeadership =
                clusterReadiness != null && storage.replicatedLog() != null && notReadyReason == null;
        if (storage.node().role() == ReplicationRole.LOADING && !mayBeTransferringLeadership) {
            return new Readiness(false, "loading");
        }
        if (notReadyReason != null) {
            return new Readiness(false, notReadyReason);
        }
        // The node's shard group has not been added to the cluster yet.
        if (grid.isGroupPending()) {
            return new Readiness(false, PendingGroupRule.REASON);
        }
        ShardGroupTopology groups = storage.node().groups();
        // The node runs on a copy of another shard group's data, such as a restored backup.
        if (groups.recognition().isCopy()) {
            return new Readiness(groups.servesAny(), groups.describeRestoredCopy());
        }
        NodePersistence persistence = storage.persistence();
        if (persistence == null) {
            return Readiness.READY;
        }
        long waitedSeconds = TimeUnit.NANOSECONDS.toSeconds(persistence.log().diskWaitNanos());
        if (waitedSeconds >= OperationLog.STALLED_SECONDS) {
            return new Readiness(true, "the log has been waiting for the disk for " + waitedSeconds + " seconds");
        }
        LeaderTracker leaderTracker = storage.node().leaderTracker();
        if (leaderTracker != null && leaderTracker.isLeaderUnreachable()) {
            // Still ready: its requests wait for the next leader.
            return new Readiness(true, "this member does not hear the leader" + ClusterReadiness.RUNBOOK);
        }
        LogCapacity capacity = persistence.log().capacity();
        if (capacity != LogCapacity.ENOUGH) {
            // Still ready: reads work, and clients must be able to remove data.
            return new Readiness(true, capacity.describe());
        }
        return persistence.snapshots().isFailing()
                ? new Readiness(true, "snapshots keep failing; until one succeeds the log grows")
                : new Readiness(true, grid.healthFailureMessage());
    }

    @Override
    public Map<String, Object> info(String section) {
        if (!section.isEmpty()) {
            return infoSection(section);
        }
        Map<String, Object> sections = new LinkedHashMap<>();
        INFO_SECTIONS.forEach(name -> sections.put(name, infoSection(name)));
        return sections;
    }

    private Map<String, Object> infoSection(String section) {
        Map<String, Object> fields = new LinkedHashMap<>(operations.info(section));
        if (section.equals("memory")) {
            fields.put("used_memory", storage.engine().usedBytes());
            fields.put("used_memory_messages", storage.engine().nonKeyBytes());
            fields.put("reserved_memory", storage.engine().reservedBytes());
            fields.put("maxmemory", storage.node().budget().maxBytes());
            fields.put("maxmemory_messages", storage.node().budget().messagingMaxBytes());
            fields.put("maxmemory_policy", storage.node().budget().policy().text());
        }
        if (section.equals("persistence") && config.persistence().enabled()) {
            fields.put("rdb_last_save_time", operations.lastSnapshotMillis() / 1000);
        }
        if (section.equals("keyspace")) {
            fields.put("keys", storage.engine().keyCount());
            fields.put("expires", storage.engine().expiringKeyCount());
        }
        return fields;
    }

    @Override
    public KvCounts kvCounts() {
        long hits = commandMetrics.kvOperations(KvOperationLabel.GET, KvStatusLabel.SUCCESS);
        long misses = commandMetrics.kvOperations(KvOperationLabel.GET, KvStatusLabel.MISS);
        return new KvCounts(
                hits + misses,
                commandMetrics.kvOperations(KvOperationLabel.SET, KvStatusLabel.SUCCESS),
                commandMetrics.kvOperations(KvOperationLabel.DELETE, KvStatusLabel.SUCCESS),
                hits,
                misses);
    }

    @Override
    public CompletionStage<Page> scrape(String accept) {
        if (!config.metrics().enabled()) {
            return CompletableFuture.failedFuture(
                    new SynapException(ErrorCode.NOT_SUPPORTED, "metrics.enabled is false"));
        }
        ExpositionFormat format = ExpositionFormat.preferred(accept);
        return CompletableFuture.supplyAsync(
                () -> new Page(format.contentType(), telemetry.scrape(format)), ScrapeExecutorHolder.EXECUTOR);
    }

    @Override
    public CompletionStage<Void> snapshotNow(OperationRequester requester) {
        return operations.snapshotNow(requester).thenAccept(info -> {});
    }

    @Override
    public CompletionStage<String> backup(String name, OperationRequester requester) {
        return operations.backup(name, requester).thenApply(AdminOperations::describe);
    }

    @Override
    public <T> CompletionStage<T> sendClusterBackup(Function<BackupCoordinator.Writer, T> transport) {
        return operations.sendClusterBackup(transport);
    }

    @Override
    public CompletionStage<ErasureReport> erase(OperationRequester requester) {
        return erasure.erase(requester);
    }

    @Override
    public List<Map<String, Object>> settings() {
        return operations.settings().stream()
                .map(setting -> orderedMap(
                        "name",
                        setting.name(),
                        "value",
                        setting.value(),
                        "source",
                        setting.source(),
                        "live",
                        setting.live(),
                        "default",
                        setting.byDefault(),
                        "allowed",
                        setting.allowed(),
                        "description",
                        setting.about()))
                .toList();
    }

    @Override
    public CompletionStage<List<Map<String, Object>>> reloadSettings() {
        return operations
                .reload()
                .thenApply(changes -> changes.stream()
                        .map(change ->
                                orderedMap("name", change.name(), "value", change.value(), "applied", change.applied()))
                        .toList());
    }

    @Override
    public CompletionStage<Void> changeSetting(String name, String value) {
        return operations.changeSetting(name, value);
    }

    @Override
    public List<Map<String, Object>> slowLog() {
        return resp.slowLog().latest(Long.MAX_VALUE).stream()
                .map(entry -> orderedMap(
                        "id", entry.id(),
                        "timestamp", TimeUnit.SECONDS.toMillis(entry.seconds()),
                        "duration_micros", entry.micros(),
                        "arguments",
                                entry.arguments().stream()
                                        .map(BinaryNameEscaper::escape)
                                        .toList(),
                        "addr", entry.address(),
                        "name", entry.clientName()))
                .toList();
    }

    @Override
    public void resetSlowLog() {
        resp.slowLog().clear();
    }

    private static Map<String, Object> orderedMap(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return fields;
    }

    @Override
    public ReplicationAdmin replication() {
        return replication;
    }

    @Override
    public ReplicaPromotion promotion() {
        return promotion;
    }

    @Override
    public ClusterAdmin cluster() {
        ClusterAdmin admin = cluster;
        if (admin == null) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "this server is not a member of a cluster");
        }
        return admin;
    }

    @Override
    public List<String> memberAddresses() {
        return cluster == null ? List.of() : cluster.httpAddresses();
    }

    @Override
    public List<Map<String, Object>> clients() {
        List<Map<String, Object>> clients = new ArrayList<>();
        for (RespClientListEntry client : resp.clients(System.currentTimeMillis())) {
            clients.add(orderedMap(
                    "protocol", "resp",
                    "id", client.id(),
                    "addr", client.address(),
                    "user", client.user(),
                    "age", client.ageSeconds(),
                    "idle", client.idleSeconds(),
                    "name", client.name(),
                    "cmd", client.lastCommand()));
        }
        return clients;
    }

    /** Scrapes read files, so they have their own thread. It is started by the first scrape. */
    private static final class ScrapeExecutorHolder {
        static final Executor EXECUTOR = Executors.newSingleThreadExecutor(
                Thread.ofPlatform().name("synap-metrics").daemon().factory());
    }
}
