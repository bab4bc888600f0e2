package io.synap.server.lifecycle;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.LogsConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExtensionMemoryBudget;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.socket.ProxyEnvironment;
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
 * Joins the extensions with the server. Thread-safe. They have an embedded endpoint of their own, so their calls
 * neither count in the metrics of commands nor hold up other clients in the process.
 */
public final class ExtensionWiring implements AutoCloseable {
    private static final int SUBSCRIPTIONS_MAX = LiveTailService.TAILS_MAX + 1024;

    private final List<ExtensionMetrics> metrics = ExtensionRegistry.newMetrics();
    /** Null if the extensions are switched off. */
    private final @Nullable LogSourceSockets network;

    private final ExtensionHost service;

    // Guarded by this.
    private @Nullable HandlerDependencies services;
    private @Nullable EmbeddedEndpoint edge;

    private final class AccountPasswords implements SharePasswordHasher {
        @Override
        public CompletionStage<String> hash(String password) {
            return services().accounts().changes().hashed(password);
        }

        @Override
        public CompletionStage<Boolean> matches(String hash, String password, String address) {
            return services().accounts().matches(hash, password, address);
        }
    }

    /** @param data the data directory; empty without persistence */
    public ExtensionWiring(SynapConfig all, DataNode node, Optional<Path> data) {
        LogsConfig config = all.logs();
        node.budget()
                .logs()
                .limit(new ExtensionMemoryBudget.Limits(
                        config.storedBytesMax(), config.projectBytesMax(), config.projectCeilings()));
        ExtensionContext dependencies = new ExtensionContext(metrics);
        network = config.enabled() ? new LogSourceSockets(node, new ProxyEnvironment(System.getenv())) : null;
        if (network != null) {
            List.of(
                            node.clock(),
                            network,
                            new HttpAndMailSender(network, config),
                            new AccountPasswords(),
                            ExtensionHistoryAdapter.of(node.history(), data),
                            (ExtensionFeatureLevel) level -> node.featureLevel().use(level, node.leadership() != null),
                            (ExtensionStorageBudget)
                                    name -> node.budget().logs().freeBytes(node, name),
                            ExtensionCaller.over((by, subject, result, error) ->
                                    services().reports().ended(by, subject, result, error)))
                    .forEach(dependencies::add);
            ExtensionConfigMapper.of(all, node.budget().familiesMaxBytes(), data)
                    .forEach(dependencies::add);
        }
        service = new ExtensionHost(node, config, dependencies, () -> services().performance(), this::client);
    }

    List<ExtensionMetrics> metrics() {
        return metrics;
    }

    public ExtensionHost service() {
        return service;
    }

    /** Called before clients are served. The services contain {@link #service}. */
    public void open(HandlerDependencies all, AuditLog audit, Vertx vertx, boolean isMember) {
        synchronized (this) {
            services = all;
        }
        service.open(audit);
        if (isMember) {
            var _ = vertx.setPeriodic(1000, timer -> service.standBy());
        }
    }

    private synchronized HandlerDependencies services() {
        HandlerDependencies all = services;
        if (all == null) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return all;
    }

    private synchronized SynapClient client() {
        HandlerDependencies all = services();
        if (edge == null) {
            edge = new EmbeddedEndpoint(all, () -> CommandMetricsRecorder.NONE, SUBSCRIPTIONS_MAX);
        }
        return SynapClient.over(edge.newTransport(ClientIdentity.SERVER), new ClientOptions());
    }

    /** No extension executes a command after this method has returned. */
    @Override
    public void close() {
        service.close();
        if (network != null) {
            network.close();
        }
        synchronized (this) {
            services = null;
            if (edge != null) {
                edge.close();
            }
        }
    }
}
