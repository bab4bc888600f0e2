package io.synap.server.lifecycle;

import io.synap.client.transport.Transport;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.backup.BackupScheduler;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.membership.ClockCorrectionStore;
import io.synap.server.cluster.membership.ReplicatedSettingsStore;
import io.synap.server.cluster.promotion.CommittedPromotion;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.cluster.replica.ReplicationMetrics;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.metrics.ExtensionMetricSource;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.DeadLetterLimitUpgrade;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.MemoryPrefaulter;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.data.audit.RoomAuditLog;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.feed.ChangeFeedLimits;
import io.synap.server.data.job.migration.JobMigration;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.lifecycle.family.HandlerDependencies;
import io.synap.server.lifecycle.family.RespCommandServices;
import io.synap.server.transport.embedded.EmbeddedEndpoint;
import io.synap.server.transport.embedded.RemoteCommandServer;
import io.synap.server.transport.http.HttpApiServer;
import io.synap.server.transport.resp.RespServer;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.synap.server.transport.resp.stats.RespMetrics;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A complete server: data, operation log and transports. It creates the components and owns their lifecycle.
 * Thread-safe.
 *
 * <p>{@link #start(SynapConfig)} blocks the calling thread for these steps:
 *
 * <ol>
 *   <li>Load the TLS certificate, start the grid if it is configured, and recover the data.
 *   <li>Start the event loops, the accounts, access control and the metrics.
 *   <li>Open the RESP port, the HTTP port, and then replication.
 *   <li>Join the cluster, if one is configured. After a full sync, first fetch what it has written meanwhile.
 * </ol>
 *
 * <p>If a step fails, the components that have started are closed. {@link #close} stops them in roughly the reverse
 * order. Everything that writes stops before replication and the log, so that the log contains every acknowledged
 * write.
 *
 * <p>The server does not stop itself. A shutdown command, a storage failure or a required restart only makes
 * {@link #awaitEnd} return. The owner then calls {@link #close}, and {@link #startAgain} if {@link #wantsRestart} is
 * true.
 */
public final class SynapServer {
    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);

    private final ServerPlatform platform;
    private final SynapConfig config;
    private final NodeStorage storage;
    private final ExpirySweeper expirySweeper;
    private final DeadLetterLimitUpgrade deadLetterLimits;
    private final JobMigration jobMigration;
    private final Optional<BackupScheduler> backups;
    private final MemoryPrefaulter prefaulter;
    private final ChangeFeed changeFeed;
    private final Vertx vertx;
    private final LiveSettings liveSettings;
    private final TlsWiring tls;
    private final TracingWiring tracing;

    /** The Hazelcast directory and message bus, through which nodes discover each other. */
    private final GridWiring grid;

    private final MetricSourceRegistry telemetry;
    private final CommandMetrics commandMetrics;
    private final RespMetrics respMetrics = new RespMetrics();
    private final PubSubService pubSub;
    private final AccessControlWiring accessControlWiring;
    private final RoomWiring rooms;
    private final ExtensionWiring extensions;
    private final PerformanceWiring performance = new PerformanceWiring();
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final ShutdownTask shutdown = new ShutdownTask(this::stopAll);
    private @Nullable RespServer resp;
    private @Nullable HttpApiServer http;
    private @Nullable RoomAuditLog audit;
    private @Nullable AccountAuthenticator accounts;
    private @Nullable ReplicationService replication;

    private @Nullable ErasureWiring erasure;

    /** The handle that stops the cluster components; null outside a cluster. */
    private @Nullable AutoCloseable clusterComponents;

    private int respPort;
    private volatile boolean restartRequested;

    /** The endpoint for in-process clients, created on first use. Written while this is locked. */
    private volatile @Nullable EmbeddedEndpoint embedded;

    /** Null outside a cluster. */
    private volatile @Nullable RemoteCommandServer remoteCommands;

    private boolean closed;

    /** Null until the server has started. */
    private @Nullable HandlerDependencies handlerDependencies;

    private SynapServer(
            LoadedConfig loaded,
            TlsWiring tls,
            TracingWiring tracing,
            GridWiring grid,
            NodeStorage storage,
            ServerPlatform platform) {
        this.grid = grid;
        this.platform = platform;
        this.liveSettings = new LiveSettings(loaded);
        this.tracing = tracing;
        SynapConfig config = loaded.config();
        this.config = config;
        this.tls = tls;
        this.storage = storage;
        this.changeFeed = new ChangeFeed(
                storage.node(),
                storage.persistence(),
                new ChangeFeedLimits(
                        config.feed().subscribersMax(),
                        config.feed().catchUpsMax(),
                        config.feed().pendingBytesMax()));
        this.telemetry =
                new MetricSourceRegistry(config.metrics(), config.persistence().dir());
        this.commandMetrics = new CommandMetrics(config.metrics().namesMax(), OperationRequester.requestRoom(""));
        this.pubSub = PubSubWiring.start(config, storage.node(), telemetry);
        this.accessControlWiring = new AccessControlWiring(config, grid, telemetry);
        this.extensions = new ExtensionWiring(
                config,
                storage.node(),
                tls.outbound(),
                config.persistence().enabled()
                        ? Optional.of(config.persistence().dir())
                        : Optional.empty());
        this.vertx = EventLoopFactory.start(config.server(), platform);
        // These start threads that read the data. They come last, because a failure above frees the data's memory.
        this.rooms = RoomWiring.of(config, storage, telemetry, commandMetrics);
        this.expirySweeper = new ExpirySweeper(
                storage.node(),
                config.expiry().intervalMillis(),
                config.expiry().batch());
        this.deadLetterLimits = new DeadLetterLimitUpgrade(storage.node());
        this.jobMigration = new JobMigration(storage.node(), config.jobs());
        this.backups = BackupWiring.scheduler(config, storage, grid);
        this.prefaulter = new MemoryPrefaulter(storage.node());
    }

    /**
     * Recovers the data and opens the ports. After a failure, nothing is left running.
     *
     * @throws IOException if the data is unreadable or damaged, or if a port is not available; InterruptedIOException
     *     if the thread is interrupted, in which case its interrupt status stays set
     */
    public static SynapServer start(SynapConfig config) throws IOException {
        return start(config, Clock.systemUTC());
    }

    static SynapServer start(SynapConfig config, Clock clock) throws IOException {
        return start(LoadedConfig.of(config), clock, List.of(), TracingWiring.start(System.getenv(), config.tls()));
    }

    /** Like {@link #start(SynapConfig)}, with settings that {@link #reload} can read again. */
    public static SynapServer start(LoadedConfig loaded) throws IOException {
        return startQuarantiningDamagedData(loaded, ServerPlatform.ofMachine());
    }

    /** Starts the server. A member or replica with damaged data quarantines it, and starts again for a full sync. */
    static SynapServer startQuarantiningDamagedData(LoadedConfig loaded, ServerPlatform platform) throws IOException {
        return startQuarantiningDamagedData(loaded, platform, /* followsFullSync= */ false);
    }

    /** @param followsFullSync whether the previous instance in this process was a member in a full sync, or a spare */
    private static SynapServer startQuarantiningDamagedData(
            LoadedConfig configured, ServerPlatform platform, boolean followsFullSync) throws IOException {
        LoadedConfig loaded = CommittedPromotion.settingsFor(configured, platform.files());
        try {
            return start(loaded, List.of(), startTracing(loaded), platform, followsFullSync);
        } catch (IOException | CompletionException e) {
            if (!ClusterWiring.quarantineDamagedData(loaded.config(), e, platform)
                    && !ReplicationWiring.quarantineDamagedData(loaded.config(), e, platform)) {
                throw e;
            }
        }
        return start(loaded, List.of(), startTracing(loaded), platform);
    }

    private static TracingWiring startTracing(LoadedConfig loaded) throws IOException {
        return TracingWiring.start(System.getenv(), loaded.config().tls());
    }

    static SynapServer start(LoadedConfig loaded, Clock clock, List<AccessControl.Rule> rules, TracingWiring tracing)
            throws IOException {
        return start(loaded, rules, tracing, ServerPlatform.ofMachine(clock));
    }

    static SynapServer start(
            LoadedConfig loaded, List<AccessControl.Rule> rules, TracingWiring tracing, ServerPlatform platform)
            throws IOException {
        return start(loaded, rules, tracing, platform, /* followsFullSync= */ false);
    }

    private static SynapServer start(
            LoadedConfig loaded,
            List<AccessControl.Rule> rules,
            TracingWiring tracing,
            ServerPlatform platform,
            boolean followsFullSync)
            throws IOException {
        SynapServer server;
        try {
            server = create(CommittedPromotion.settingsFor(loaded, platform.files()), tracing, platform);
        } catch (Throwable e) {
            tracing.close();
            throw e;
        }
        try {
            server.startComponents(rules, followsFullSync);
            server.deadLetterLimits.start();
            server.jobMigration.start();
            server.backups.ifPresent(BackupScheduler::start);
            return server;
        } catch (Throwable e) {
            server.close();
            throw e;
        }
    }

    private static SynapServer create(LoadedConfig loaded, TracingWiring tracing, ServerPlatform platform)
            throws IOException {
        EventLoopFactory.ensureCapacity(loaded.config());
        TlsWiring tls = TlsWiring.load(loaded.config(), platform);
        GridWiring grid = GridWiring.start(loaded.config(), platform, tls.raft());
        NodeStorage storage = null;
        try {
            // A node with a wrong certificate waits for its discovery until the files are corrected.
            tls.watch();
            storage = grid.openStorage();
            return new SynapServer(loaded, tls, tracing, grid, storage, platform);
        } catch (Throwable e) {
            tls.close();
            grid.close();
            if (storage != null) {
                storage.close();
            }
            throw e;
        }
    }

    /**
     * Validates a configuration without starting a server: the certificate, the secret files and the member list.
     *
     * @throws IOException if a server could not start with them
     */
    public static void check(SynapConfig config) throws IOException {
        TlsWiring.load(config, ServerPlatform.ofMachine()).close();
        AccountWiring.check(config);
        LoggingSetup.check(config.logging());
        var _ = ReplicationWiring.secret(config.replication());
        GridWiring.validateSecret(config);
        var _ = ClusterWiring.group(config, ServerPlatform.ofMachine(), ClusterScheduler.system());
        var _ = PerformanceWiring.dsn(config.performance(), System.getenv());
    }

    private void startComponents(List<AccessControl.Rule> rules, boolean followsFullSync) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the start was interrupted");
        }
        registerListeners();
        RoomAuditLog auditLog = AccountWiring.audit(config.auth(), storage.node(), telemetry);
        audit = auditLog;
        AccountAuthenticator authenticator =
                AccountWiring.open(config, storage.node(), tls.outbound(), auditLog, telemetry, platform.wallClock());
        accounts = authenticator;
        AccessControl control = accessControlWiring.start(storage.node(), authenticator, rules);
        AdminOperations operations = new AdminOperations(
                storage, expirySweeper, backups, rooms.completions(), stopRequested::countDown, liveSettings);
        registerMetrics();
        PerformanceMonitor monitor = performance.start(config, storage, tls.outbound(), telemetry, vertx);
        ReplicationService replicationService = createReplicationService(authenticator);
        ErasureWiring erasureWiring = createErasure(replicationService);
        RespCommandServices respServices = new RespWiring(
                        liveSettings, operations, commandMetrics, authenticator, replicationService)
                .commandServices(config, storage.node(), pubSub);
        RespServer respServer = createRespServer(control, respServices);
        ReplicatedSettingsStore settings = new ReplicatedSettingsStore(storage.node(), liveSettings);
        resp = respServer;
        openResp(respServer);
        RaftGroupClient group = grid.createRaftGroupClient(storage.node().scheduler());
        HttpWiring wiring = new HttpWiring(
                config,
                storage,
                operations,
                erasureWiring,
                telemetry,
                commandMetrics,
                changeFeed,
                pubSub,
                respServer,
                replicationService,
                createPromotion(replicationService, authenticator),
                group,
                grid);
        wiring.scheduleReadinessChecks(vertx);
        handlerDependencies = wiring.createHandlerDependencies(
                control,
                authenticator,
                auditLog,
                rooms.subscriptions(),
                rooms.completions(),
                extensions.host(),
                monitor);
        extensions.open(handlerDependencies, auditLog, vertx, group != null);
        if (config.http().enabled()) {
            openHttp(wiring, handlerDependencies);
        }
        // Replication starts after the client ports are open, because it announces them to replicas.
        replicationService.start();
        if (followsFullSync) {
            ClusterWiring.catchUpAfterLoad(config, platform, storage, replicationService);
        }
        if (group != null) {
            joinCluster(group, replicationService, authenticator, auditLog, settings, respServices);
        }
    }

    private void registerListeners() {
        liveSettings.onChange(storage::applySettings);
        liveSettings.onChange(changed -> LoggingSetup.setLevels(changed.logging()));
        storage.node().onFailure(this::onStorageFailure);
        ClockCorrectionStore.watch(storage.node());
    }

    private void onStorageFailure(Throwable reason) {
        stopRequested.countDown();
        EmbeddedEndpoint endpoint = embedded;
        if (endpoint != null) {
            endpoint.onStorageFailure(reason);
        }
    }

    private ReplicationService createReplicationService(AccountAuthenticator authenticator) throws IOException {
        ReplicationService service = ReplicationWiring.create(
                config,
                platform,
                liveSettings,
                storage,
                authenticator,
                tls.peers(),
                this::clientPorts,
                this::requestRestart);
        replication = service;
        telemetry.add(new ReplicationMetrics(service));
        return service;
    }

    private ErasureWiring createErasure(ReplicationService service) {
        ErasureWiring wiring = new ErasureWiring(config, storage, service, extensions.host(), rooms.completions());
        erasure = wiring;
        return wiring;
    }

    private ReplicaPromotion createPromotion(ReplicationService service, AccountAuthenticator accounts) {
        return new ReplicaPromotion(
                config, storage.node(), storage.persistence(), service, platform.raft(), accounts::hasAccounts);
    }

    /** The RESP server is created even if its port is disabled, because other transports use its handlers. */
    private RespServer createRespServer(AccessControl control, RespCommandServices respServices) throws IOException {
        RespServer respServer = new RespServer(
                vertx,
                RespWiring.settings(config),
                tls.resp(),
                config.tls().resp() ? tls.peers() : PeerTls.NONE,
                storage.node(),
                control,
                respServices,
                () -> new RespCommandMetrics(respMetrics, commandMetrics, tracing.tracing()));
        liveSettings.onChange(changed -> respServer.updateSettings(RespWiring.dynamicSettings(changed.resp())));
        return respServer;
    }

    private void openResp(RespServer respServer) throws IOException {
        if (config.resp().enabled()) {
            respPort = TransportLifecycle.await(
                    respServer.start(),
                    "resp",
                    config.resp().host(),
                    config.resp().port());
        }
    }

    private void joinCluster(
            RaftGroupClient group,
            ReplicationService replicationService,
            AccountAuthenticator authenticator,
            RoomAuditLog auditLog,
            ReplicatedSettingsStore settings,
            RespCommandServices respServices)
            throws IOException {
        var libraries = respServices.scripts().libraries();
        remoteCommands = new RemoteCommandServer(Objects.requireNonNull(handlerDependencies));
        var shardGroupWiring = new ShardGroupWiring(
                config,
                remoteCommands,
                extensions.host(),
                authenticator,
                pubSub,
                changeFeed,
                auditLog,
                rooms.completions(),
                settings,
                libraries,
                Objects.requireNonNull(erasure),
                grid());
        clusterComponents = platform.joinStrategy()
                .join(
                        config,
                        group,
                        storage,
                        replicationService,
                        telemetry,
                        this::clientPorts,
                        this::requestRestart,
                        shardGroupWiring);
    }

    private void openHttp(HttpWiring wiring, HandlerDependencies dependencies) throws IOException {
        PeerTls peers = config.tls().http() ? tls.peers() : PeerTls.NONE;
        http = TransportLifecycle.await(
                HttpApiServer.start(
                        vertx,
                        wiring.createServerSetup(dependencies, tls.http(), peers, tls.outbound(), tracing.tracing())),
                "http",
                config.http().host(),
                config.http().port());
    }

    /** Registers the metrics of the components that are created before the transports. */
    private void registerMetrics() {
        telemetry.add(commandMetrics);
        telemetry.add(respMetrics);
        NodeMetricsWiring.register(telemetry, storage, expirySweeper, changeFeed, commandMetrics, vertx);
        KeyspaceNotificationWiring.start(storage.node(), pubSub, vertx, telemetry);
        rooms.registerMetrics(
                storage, telemetry, commandMetrics, config.metrics().namesMax());
        telemetry.add(new ExtensionMetricSource(extensions.metrics()));
        grid.addMetrics(telemetry);
        backups.ifPresent(telemetry::add);
        telemetry.add(tls);
        telemetry.add(tracing);
    }

    private ClientPorts clientPorts() {
        HttpApiServer httpServer = http;
        return new ClientPorts(httpServer == null ? 0 : httpServer.port(), respPort);
    }

    private void requestRestart() {
        restartRequested = true;
        stopRequested.countDown();
    }

    /**
     * Restarts in the same process, with the effective settings and on the same ports. This server must be closed.
     *
     * @throws IOException see {@link #start(SynapConfig)}
     */
    public SynapServer startAgain() throws IOException {
        ClientPorts ports = clientPorts();
        Map<String, Integer> boundPorts = new HashMap<>(Map.of(
                "http.port",
                ports.http(),
                "resp.port",
                ports.resp(),
                "replication.port",
                Objects.requireNonNull(replication).port()));
        boundPorts.values().removeIf(port -> port == 0);
        boolean followsFullSync = config.cluster().enabled() && storage.replicatedLog() == null;
        try (ClusterScheduler heartbeats = platform.schedulers().get()) {
            ClusterWiring.reportLoadingIfInFullSync(config, platform, heartbeats, storage, replication);
            return startQuarantiningDamagedData(liveSettings.localConfigWith(boundPorts), platform, followsFullSync);
        }
    }

    /**
     * Returns whether the server has requested an in-process restart, because its data was replaced or its role has
     * changed.
     */
    public boolean wantsRestart() {
        return restartRequested;
    }

    /**
     * A transport for a client in this process: {@code SynapClient.over(server.transport(), new ClientOptions())}. It
     * is closed with its client, or with the server.
     *
     * @throws IllegalStateException if the server is closed
     */
    public synchronized Transport transport() {
        if (closed) {
            throw new IllegalStateException("the server is closed");
        }
        EmbeddedEndpoint endpoint = embedded;
        if (endpoint == null) {
            RespServer respServer = Objects.requireNonNull(resp);
            endpoint = new EmbeddedEndpoint(
                    Objects.requireNonNull(handlerDependencies),
                    () -> new CommandMetricsRecorder(commandMetrics, RequestTracer.OFF, respServer::logIfSlow),
                    config.websocket().subscriptionsMax());
            embedded = endpoint;
        }
        return endpoint.newTransport();
    }

    private synchronized void markClosedAndCloseEmbedded() {
        closed = true;
        if (remoteCommands != null) {
            remoteCommands.close();
        }
        EmbeddedEndpoint endpoint = embedded;
        if (endpoint != null) {
            endpoint.close();
        }
    }

    /** The line that the program prints after its start: {@code ready http=… resp=… data=…}. */
    public String describe() {
        StringBuilder line = new StringBuilder("ready");
        HttpApiServer httpServer = http;
        if (httpServer != null) {
            line.append(" http=").append(config.http().host()).append(':').append(httpServer.port());
        }
        if (respPort != 0) {
            line.append(" resp=").append(config.resp().host()).append(':').append(respPort);
        }
        return line.append(" data=")
                .append(config.persistence().enabled() ? config.persistence().dir() : "memory")
                .toString();
    }

    /** Whether the server is a cluster member, by its settings or after a promotion. */
    public boolean isClusterMember() {
        return config.cluster().enabled();
    }

    /** The port of HTTP and WebSocket; 0 if it is disabled. */
    public int httpPort() {
        return clientPorts().http();
    }

    /** The port of the Redis protocol; 0 if it is disabled. */
    public int respPort() {
        return respPort;
    }

    /** The memory that buffers of the Redis protocol may still take. */
    public long freeRespBufferBytes() {
        RespServer current = resp;
        return current == null ? 0 : current.buffers().freeBytes();
    }

    public DataNode dataNode() {
        return storage.node();
    }

    AccountAuthenticator accounts() {
        return Objects.requireNonNull(accounts);
    }

    ExtensionWiring extensions() {
        return extensions;
    }

    ClusterGrid grid() {
        return grid.grid();
    }

    NodeStorage storage() {
        return storage;
    }

    /**
     * Reloads the configuration file, applies the dynamic settings, and logs the changes that need a restart.
     *
     * @throws ConfigException if the file is invalid, in which case nothing changes
     */
    public void reload() {
        var _ = AdminOperations.reload(liveSettings);
    }

    /** Waits until the server is asked to stop, or fails. */
    public void awaitEnd() throws InterruptedException {
        stopRequested.await();
    }

    /** Whether the log has failed, so that the server cannot store anything. */
    public boolean failed() {
        return storage.node().failure() != null;
    }

    /**
     * Stops the server. Further calls, from any thread, wait for the same shutdown. A call on one of the server's own
     * threads, such as in a callback of an embedded client, does not wait.
     *
     * <p>For try-with-resources, use {@code Closeable _ = server::close}.
     *
     * @return whether all acknowledged writes are stored and the log is complete; false if the call did not wait
     */
    public boolean close() {
        return shutdown.run(vertx);
    }

    /** Stops all components. Returns whether the shutdown was clean. */
    private boolean stopAll() {
        boolean clean = !failed();
        if (resp != null) {
            // A running script must finish first, because it needs its event loop and, in a cluster, the leadership.
            resp.finishScript();
        }
        backups.ifPresent(BackupScheduler::close);
        performance.stopCharts();
        extensions.close();
        if (erasure != null) {
            erasure.close();
        }
        if (replication != null) {
            replication.closePrimaryLinkAndRepair();
        }
        clean &= ClusterWiring.leave(clusterComponents);
        changeFeed.close();

        boolean transportsStopped = TransportLifecycle.stop("resp", resp == null ? null : resp.stop());
        markClosedAndCloseEmbedded();
        transportsStopped &= TransportLifecycle.stop("http", http == null ? null : http.stop());
        tls.close();
        accessControlWiring.close();
        performance.stopMonitor();
        rooms.completions().close();
        if (accounts != null) {
            accounts.close();
        }
        if (audit != null) {
            audit.close();
        }
        deadLetterLimits.close();
        jobMigration.close();
        expirySweeper.close();
        prefaulter.close();
        storage.stopSealing();
        // Replication stops after all writers, so that replicas receive every acknowledged write.
        transportsStopped &= TransportLifecycle.stop("replication", replication == null ? null : replication.stop());
        clean &= transportsStopped;
        try {
            // Free native memory only if all transports have stopped, because a running thread could still read it.
            if (transportsStopped) {
                storage.close();
            } else {
                storage.closeFiles();
            }
        } catch (IOException e) {
            LOG.error("the log could not be closed: {}", e.getMessage(), e);
            clean = false;
        }
        grid.close();
        performance.stopReports();
        telemetry.close();
        tracing.close();
        TransportLifecycle.stop("vertx", vertx.close());
        stopRequested.countDown();
        return clean;
    }
}
