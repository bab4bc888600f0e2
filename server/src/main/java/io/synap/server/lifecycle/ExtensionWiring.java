package io.synap.server.lifecycle;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.LogsConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExtensionMemoryBudget;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.socket.ProxyEnvironment;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.lifecycle.extension.ExtensionCaller;
import io.synap.server.lifecycle.extension.ExtensionConfigMapper;
import io.synap.server.lifecycle.extension.ExtensionHistoryAdapter;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.lifecycle.family.HandlerDependencies;
import io.synap.server.lifecycle.network.HttpAndMailSender;
import io.synap.server.lifecycle.network.LogSourceSockets;
import io.synap.server.transport.embedded.EmbeddedEndpoint;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Connects the extensions to the server. Thread-safe. Extensions use their own embedded endpoint, so their calls
 * neither count in the command metrics nor delay other in-process clients.
 */
public final class ExtensionWiring implements AutoCloseable {
    /** How often a cluster member checks whether it should maintain the search index as a follower. */
    private static final int STANDBY_CHECK_MILLIS = 1000;

    /** The subscription limit of the extensions' client: one for each live tail, plus headroom for other uses. */
    private static final int SUBSCRIPTIONS_MAX = LiveTailService.TAILS_MAX + 1024;

    private final List<ExtensionMetrics> metrics = ExtensionRegistry.newMetrics();
    /** Null if the extensions are switched off. */
    private final @Nullable LogSourceSockets sourceSockets;

    private final ExtensionHost host;

    // Guarded by this.
    private @Nullable HandlerDependencies handlerDependencies;
    private @Nullable EmbeddedEndpoint endpoint;

    private final class AccountPasswords implements SharePasswordHasher {
        @Override
        public CompletionStage<String> hash(String password) {
            return handlerDependencies().accounts().writer().hashPassword(password);
        }

        @Override
        public CompletionStage<Boolean> matches(String hash, String password, String address) {
            return handlerDependencies().accounts().matchesPasswordHash(hash, password, address);
        }
    }

    /** @param dataFolder empty without persistence */
    public ExtensionWiring(SynapConfig serverConfig, DataNode node, OutboundTls tls, Optional<Path> dataFolder) {
        LogsConfig config = serverConfig.logs();
        node.budget()
                .extensions()
                .setLimits(new ExtensionMemoryBudget.Limits(
                        config.storedBytesMax(), config.projectBytesMax(), config.projectCeilings()));
        ExtensionContext dependencies = new ExtensionContext(metrics);
        boolean hasJobs = serverConfig.jobs().enabled();
        sourceSockets = config.enabled() || hasJobs
                ? new LogSourceSockets(node, new ProxyEnvironment(System.getenv()), tls)
                : null;
        // Extensions look up these services by type, so each lambda is cast to its interface.
        if (sourceSockets != null) {
            List.of(
                            node.wallClock(),
                            sourceSockets,
                            new HttpAndMailSender(sourceSockets, config),
                            (ExtensionFeatureLevel) node.featureLevel()::use)
                    .forEach(dependencies::add);
        }
        if (hasJobs) {
            dependencies.add(ExtensionConfigMapper.jobs(serverConfig, dependencies.get(LogAnalysisCounters.class)));
        }
        if (config.enabled()) {
            List.of(
                            new AccountPasswords(),
                            (GrantorCheck) (grantor, domain, name) ->
                                    handlerDependencies().accounts().mayRead(grantor, domain, name),
                            ExtensionHistoryAdapter.of(node.history(), dataFolder),
                            (ExtensionStorageBudget)
                                    name -> node.budget().extensions().freeBytes(node, name),
                            ExtensionCaller.completionNotifier((requester, subject, result, error) ->
                                    handlerDependencies().reports().onCompleted(requester, subject, result, error)))
                    .forEach(dependencies::add);
            ExtensionConfigMapper.of(serverConfig, node.budget().messagingMaxBytes(), dataFolder)
                    .forEach(dependencies::add);
        }
        host = new ExtensionHost(
                node, serverConfig, dependencies, () -> handlerDependencies().performance(), this::client);
    }

    List<ExtensionMetrics> metrics() {
        return metrics;
    }

    public ExtensionHost host() {
        return host;
    }

    /** Starts the extensions, before clients are served. The handler dependencies contain {@link #host}. */
    public void open(HandlerDependencies handlerDependencies, AuditLog audit, Vertx vertx, boolean isMember) {
        synchronized (this) {
            this.handlerDependencies = handlerDependencies;
        }
        host.open(audit);
        if (isMember) {
            var _ = vertx.setPeriodic(STANDBY_CHECK_MILLIS, timer -> host.enterStandbyIfFollower());
        }
    }

    private synchronized HandlerDependencies handlerDependencies() {
        HandlerDependencies current = handlerDependencies;
        if (current == null) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return current;
    }

    /** Creates a client with the server's own identity. */
    synchronized SynapClient client() {
        HandlerDependencies handlerDependencies = handlerDependencies();
        if (endpoint == null) {
            endpoint = new EmbeddedEndpoint(handlerDependencies, () -> CommandMetricsRecorder.NONE, SUBSCRIPTIONS_MAX);
        }
        return SynapClient.over(endpoint.newServerTransport(ExtensionHost.EXTENSION_SHARD), new ClientOptions());
    }

    /** No extension executes a command after this method has returned. */
    @Override
    public void close() {
        host.close();
        if (sourceSockets != null) {
            sourceSockets.close();
        }
        synchronized (this) {
            handlerDependencies = null;
            if (endpoint != null) {
                endpoint.close();
            }
        }
    }
}
