package io.synap.server.lifecycle;

import io.synap.client.transport.Transport;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.membership.ReplicatedSettingsStore;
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
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.performance.PerformanceMonitor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.data.audit.RoomAuditLog;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.feed.ChangeFeedLimits;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.lifecycle.family.HandlerDependencies;
import io.synap.server.lifecycle.family.RespCommandServices;
import io.synap.server.transport.embedded.EmbeddedEndpoint;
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
 * A complete server: data, log and transports. Thread-safe.
 *
 * <p>It starts with recovery, then opens the ports. It stops in the opposite order, so that everything that was
 * acknowledged is in the log at the end.
 */
public final class SynapServer {
    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);

    private final ClusterStrategy strategy;
    private final SynapConfig config;
    private final NodeStorage storage;
    private final ExpirySweeper expiry;
    private final ChangeFeed changes;
    private final Vertx vertx;
    private final LiveSettings live;
    private final TlsWiring tls;
    private final TracingWiring tracing;
    private final GridWiring grid;
    private final MetricSourceRegistry telemetry;
    private final CommandMetrics commandMetrics;
    private final RespMetrics respMetrics = new RespMetrics();
    private final PubSubService pubSub;
    private final AccessControlWiring access;
    private final RoomWiring rooms;
    private final ExtensionWiring logs;
    private final PerformanceWiring performance = new PerformanceWiring();
    private final CountDownLatch end = new CountDownLatch(1);
    private final ShutdownTask shutdown = new ShutdownTask(this::stopAll);
    private @Nullable RespServer resp;
    private @Nullable HttpApiServer http;
    private @Nullable RoomAuditLog audit;
    private @Nullable AccountAuthenticator accounts;
    private @Nullable ReplicationService replication;
    private @Nullable AutoCloseable membership;
    private int respPort;
    private volatile boolean restartWanted;

    /** Guarded by this. */
    private @Nullable EmbeddedEndpoint embedded;

    private boolean closed;

    /** Null until the server has started. */
    private @Nullable HandlerDependencies services;

    private SynapServer(
            LoadedConfig loaded,
            TlsWiring tls,
            TracingWiring tracing,
            GridWiring grid,
            NodeStorage storage,
            ClusterStrategy strategy) {
        this.grid = grid;
        this.strategy = strategy;
        this.live = new LiveSettings(loaded);
        this.tracing = tracing;
        SynapConfig config = loaded.config();
        this.config = config;
        this.tls = tls;
        this.storage = storage;
        this.expiry = new ExpirySweeper(
                storage.node(),
                config.expiry().intervalMillis(),
                config.expiry().batch());
        this.changes = new ChangeFeed(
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
        this.access = new AccessControlWiring(config, grid, telemetry);
        this.rooms = RoomWiring.of(config, storage, telemetry, commandMetrics);
        this.logs = new ExtensionWiring(
                config,
                storage.node(),
                config.persistence().enabled()
                        ? Optional.of(config.persistence().dir())
                        : Optional.empty());
        this.vertx = EventLoopFactory.start(config.server());
    }

    /**
     * Recovers the data and opens the ports.
     *
     * @throws IOException if the data cannot be read or is damaged, or if a port is not available;
     *     InterruptedIOException if the thread is interrupted, whose interrupt status stays set. Then nothing is left
     *     running.
     */
    public static SynapServer start(SynapConfig config) throws IOException {
        return start(config, Clock.systemUTC());
    }

    static SynapServer start(SynapConfig config, Clock clock) throws IOException {
        return start(LoadedConfig.of(config), clock, List.of(), TracingWiring.start(System.getenv()));
    }

    /** As {@link #start(SynapConfig)}, with settings that {@link #reload} can read again. */
    public static SynapServer start(LoadedConfig loaded) throws IOException {
        return startOrRepair(loaded, ClusterStrategy.DEFAULT);
    }

    /** The other members of a cluster, or the primary of a replica, replace what is damaged here. */
    static SynapServer startOrRepair(LoadedConfig loaded, ClusterStrategy strategy) throws IOException {
        Clock clock = Clock.systemUTC();
        try {
            return start(loaded, clock, List.of(), TracingWiring.start(System.getenv()), strategy);
        } catch (IOException | CompletionException failed) {
            if (!ClusterWiring.repair(loaded.config(), failed, clock)
                    && !ReplicationWiring.repair(loaded.config(), failed, clock)) {
                throw failed;
            }
        }
        return start(loaded, clock, List.of(), TracingWiring.start(System.getenv()), strategy);
    }

    static SynapServer start(LoadedConfig loaded, Clock clock, List<AccessControl.Rule> rules, TracingWiring tracing)
            throws IOException {
        return start(loaded, clock, rules, tracing, ClusterStrategy.DEFAULT);
    }

    /** As above, in a cluster that is joined in another way. */
    static SynapServer start(
            LoadedConfig loaded,
            Clock clock,
            List<AccessControl.Rule> rules,
            TracingWiring tracing,
            ClusterStrategy strategy)
            throws IOException {
        SynapServer server;
        try {
            server = create(loaded, clock, tracing, strategy);
        } catch (Throwable failed) {
            tracing.close();
            throw failed;
        }
        try {
            server.open(clock, rules);
            return server;
        } catch (Throwable failed) {
            server.close();
            throw failed;
        }
    }

    private static SynapServer create(LoadedConfig loaded, Clock clock, TracingWiring tracing, ClusterStrategy strategy)
            throws IOException {
        EventLoopFactory.ensureCapacity(loaded.config());
        TlsWiring tls = TlsWiring.load(loaded.config().tls());
        GridWiring grid = GridWiring.start(loaded.config(), strategy.transports());
        NodeStorage storage = null;
        try {
            storage = grid.openStorage(clock);
            return new SynapServer(loaded, tls, tracing, grid, storage, strategy);
        } catch (Throwable failed) {
            grid.close();
            if (storage != null) {
                storage.close();
            }
            throw failed;
        }
    }

    /**
     * Reads the files that a configuration names, the certificate and those with secrets, and its list of members.
     *
     * @throws IOException if a server could not start with them
     */
    public static void check(SynapConfig config) throws IOException {
        TlsWiring.load(config.tls()).close();
        AccountWiring.check(config);
        LoggingSetup.check(config.logging());
        var _ = ReplicationWiring.secret(config.replication());
        GridWiring.check(config);
        var _ = ClusterWiring.group(config);
        var _ = PerformanceWiring.dsn(config.performance(), System.getenv());
    }

    private void open(Clock clock, List<AccessControl.Rule> rules) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the start was interrupted");
        }
        live.onChange(storage::change);
        live.onChange(changed -> LoggingSetup.setLevels(changed.logging()));
        storage.node().onFailure(reason -> end.countDown());
        RoomAuditLog events = AccountWiring.audit(config.auth(), storage.node(), telemetry);
        audit = events;
        AccountAuthenticator opened = AccountWiring.open(config, storage.node(), events, clock);
        accounts = opened;
        AccessControl control = access.start(storage.node(), opened, rules);
        AdminOperations operations = new AdminOperations(storage, expiry, rooms.completions(), end::countDown, live);
        watch();
        PerformanceMonitor monitor = performance.start(config, storage.node(), telemetry, vertx);
        ReplicationService copies =
                ReplicationWiring.create(config, live, storage, opened, tls.peers(), this::clientPorts, this::restart);
        replication = copies;
        telemetry.add(new ReplicationMetrics(copies));
        RespCommandServices families = new RespWiring(live, operations, commandMetrics, opened, copies)
                .families(config, storage.node(), pubSub);
        // Other transports use its handlers, also if its port is off.
        RespServer edge = new RespServer(
                vertx,
                RespWiring.settings(config),
                tls.resp(),
                config.tls().resp() ? tls.peers() : PeerTls.NONE,
                storage.node(),
                control,
                families,
                () -> new RespCommandMetrics(respMetrics, commandMetrics, tracing.tracing()));
        live.onChange(changed -> edge.change(RespWiring.tuning(changed.resp())));
        ReplicatedSettingsStore settings = new ReplicatedSettingsStore(storage.node(), live);
        resp = edge;
        if (config.resp().enabled()) {
            respPort = TransportLifecycle.await(
                    edge.start(), "resp", config.resp().host(), config.resp().port());
        }
        RaftGroupClient group = grid.group();
        HttpWiring wiring = new HttpWiring(
                config, storage, operations, telemetry, commandMetrics, changes, pubSub, edge, copies, group, grid);
        wiring.watchReadiness(vertx);
        services = wiring.services(control, opened, rooms.live(), rooms.completions(), logs.service(), monitor);
        logs.open(services, events, vertx, group != null);
        if (config.http().enabled()) {
            openHttp(wiring, services);
        }
        // Replicas are told where clients connect.
        copies.start();
        if (group != null) {
            var libraries = families.scripts().libraries();
            var all = new ShardGroupWiring(
                    config, opened, pubSub, events, rooms.completions(), settings, libraries, grid());
            membership = strategy.joining()
                    .join(config, group, storage, copies, telemetry, this::clientPorts, this::restart, all);
        }
        tls.watch();
    }

    private void openHttp(HttpWiring wiring, HandlerDependencies commands) throws IOException {
        PeerTls peers = config.tls().http() ? tls.peers() : PeerTls.NONE;
        http = TransportLifecycle.await(
                HttpApiServer.start(vertx, wiring.setup(commands, tls.http(), peers, tracing.tracing())),
                "http",
                config.http().host(),
                config.http().port());
    }

    /** Registers the metrics of what exists before the transports. */
    private void watch() {
        telemetry.add(commandMetrics);
        telemetry.add(respMetrics);
        NodeMetricsWiring.register(telemetry, storage, expiry, changes, commandMetrics, vertx);
        KeyspaceNotificationWiring.start(storage.node(), pubSub, vertx, telemetry);
        rooms.watch(storage, telemetry, commandMetrics, config.metrics().namesMax());
        telemetry.add(new ExtensionMetricSource(logs.metrics()));
        grid.addMetrics(telemetry);
        telemetry.add(tls);
        telemetry.add(tracing);
    }

    private ClientPorts clientPorts() {
        HttpApiServer edge = http;
        return new ClientPorts(edge == null ? 0 : edge.port(), respPort);
    }

    private void restart() {
        restartWanted = true;
        end.countDown();
    }

    /**
     * Starts again in the same process, with the settings in force and on the same ports. This server must be closed.
     *
     * @throws IOException as {@link #start(SynapConfig)}
     */
    public SynapServer startAgain() throws IOException {
        ClientPorts ports = clientPorts();
        Map<String, Integer> open = new HashMap<>(Map.of(
                "http.port",
                ports.http(),
                "resp.port",
                ports.resp(),
                "replication.port",
                Objects.requireNonNull(replication).port()));
        open.values().removeIf(port -> port == 0);
        return startOrRepair(live.with(open), strategy);
    }

    /** Whether the server ends to start again in the same process, because its data was replaced or its role has changed. */
    public boolean wantsRestart() {
        return restartWanted;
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
        EmbeddedEndpoint edge = embedded;
        if (edge == null) {
            edge = new EmbeddedEndpoint(
                    Objects.requireNonNull(services),
                    () -> new CommandMetricsRecorder(commandMetrics, RequestTracer.OFF),
                    config.websocket().subscriptionsMax());
            embedded = edge;
        }
        return edge.newTransport();
    }

    private synchronized void closeEmbedded() {
        closed = true;
        EmbeddedEndpoint edge = embedded;
        if (edge != null) {
            edge.close();
        }
    }

    /** The line that the program prints after its start: {@code ready http=… resp=… data=…}. */
    public String describe() {
        StringBuilder line = new StringBuilder("ready");
        HttpApiServer edge = http;
        if (edge != null) {
            line.append(" http=").append(config.http().host()).append(':').append(edge.port());
        }
        if (respPort != 0) {
            line.append(" resp=").append(config.resp().host()).append(':').append(respPort);
        }
        return line.append(" data=")
                .append(config.persistence().enabled() ? config.persistence().dir() : "memory")
                .toString();
    }

    /** The port of the Redis protocol; 0 if it is disabled. */
    public int respPort() {
        return respPort;
    }

    AccountAuthenticator accounts() {
        return Objects.requireNonNull(accounts);
    }

    ExtensionWiring logs() {
        return logs;
    }

    ClusterGrid grid() {
        return grid.grid();
    }

    NodeStorage storage() {
        return storage;
    }

    /**
     * Reads the configuration file again, applies what can change while the server runs, and logs what needs a restart.
     *
     * @throws ConfigException if the file is wrong; nothing changes then
     */
    public void reload() {
        var _ = AdminOperations.reload(live);
    }

    /** Waits until the server is asked to stop, or fails. */
    public void awaitEnd() throws InterruptedException {
        end.await();
    }

    /** Whether the log has failed, so that the server cannot store anything. */
    public boolean failed() {
        return storage.node().failure() != null;
    }

    /**
     * Stops the server. Further calls, also of other threads, wait for the same stop. On a thread of the server itself,
     * such as in a callback of an embedded client, it does not wait.
     *
     * <p>A block of {@code try} closes it with {@code Closeable _ = server::close}.
     *
     * @return whether everything that was acknowledged is stored and the log is complete; false if the call did not
     *     wait
     */
    public boolean close() {
        return shutdown.run(vertx);
    }

    private boolean stopAll() {
        boolean clean = !failed();
        if (resp != null) {
            // First, because it needs its event loop, and in a cluster the leadership.
            resp.finishScript();
        }
        logs.close();
        if (replication != null) {
            replication.stopFollowing();
        }
        clean &= ClusterWiring.leave(membership);
        changes.close();

        boolean stopped = TransportLifecycle.stop("resp", resp == null ? null : resp.stop());
        closeEmbedded();
        stopped &= TransportLifecycle.stop("http", http == null ? null : http.stop());
        tls.close();
        access.close();
        performance.stopMonitor();
        rooms.completions().close();
        if (accounts != null) {
            accounts.close();
        }
        if (audit != null) {
            audit.close();
        }
        expiry.close();
        storage.stopSealing();
        // After everything that writes, so that replicas have all that was acknowledged.
        stopped &= TransportLifecycle.stop("replication", replication == null ? null : replication.stop());
        clean &= stopped;
        try {
            if (stopped) {
                storage.close();
            } else {
                storage.closeFiles();
            }
        } catch (IOException failed) {
            LOG.error("the log could not be closed: {}", failed.getMessage(), failed);
            clean = false;
        }
        grid.close();
        performance.stopReports();
        telemetry.close();
        tracing.close();
        TransportLifecycle.stop("vertx", vertx.close());
        end.countDown();
        return clean;
    }
}
