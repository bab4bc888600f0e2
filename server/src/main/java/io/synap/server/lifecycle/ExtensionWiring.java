package io.synap.server.lifecycle;

import io.synap.extension.redaction.TextRedactor;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.store.AnalysisSettings;
import io.synap.logs.store.IndexSettings;
import io.synap.extension.settings.LinkSettings;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.alerting.notification.NotificationSettings;
import io.synap.logs.store.SemanticSearchSettings;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.LogsConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.LogsMemoryBudget;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.lifecycle.family.CommandServices;
import io.synap.server.lifecycle.network.HttpAndMailSender;
import io.synap.server.lifecycle.network.LogSourceSockets;
import io.synap.server.transport.embedded.EmbeddedEndpoint;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Joins log analysis with the server. Thread-safe. The analysis has an embedded endpoint of its own, so its calls
 * neither count in the metrics of commands nor hold up other clients in the process.
 */
public final class ExtensionWiring implements AutoCloseable {
    private static final int SUBSCRIPTIONS_MAX = LiveTailService.TAILS_MAX + 1024;

    private final LogSourceSockets network;
    private final ExtensionHost service;

    // Guarded by this.
    private @Nullable CommandServices services;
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
                .limit(new LogsMemoryBudget.Limits(
                        config.storedBytesMax(), config.projectBytesMax(), config.projectCeilings()));
        network = new LogSourceSockets(node);
        service = new ExtensionHost(
                node,
                config.enabled(),
                settings(all, node.budget().familiesMaxBytes(), data),
                network,
                new HttpAndMailSender(network, config),
                (by, subject, result, error) -> services().reports().ended(by, subject, result, error),
                new AccountPasswords(),
                () -> services().performance(),
                config.uploadsMax(),
                this::client);
    }

    /**
     * The settings in force in this process.
     *
     * @param roomsBytesMax the memory for rooms; 0 for no limit
     */
    public static LogAnalysisSettings settings(SynapConfig all, long roomsBytesMax, Optional<Path> data) {
        LogsConfig config = all.logs();
        return new LogAnalysisSettings(
                config.workerThreads(),
                new SemanticSearchSettings(
                        config.modelFolder().orElse(""),
                        Math.min(config.vectorBytesMax(), config.heapBytes() / 3),
                        config.knowledgeEntriesMax()),
                TextRedactor.settings(config.redaction().equals("personal"), config.redactionPatterns()),
                new NotificationSettings(
                        config.webhookHosts(),
                        config.mailRecipients(),
                        config.smtpHost().isPresent()),
                config.ai().settings(System.getenv()),
                Math.min(config.memoryBytesMax(), config.heapBytes() / 8 * 5),
                config.heapBytes(),
                new IndexSettings(
                        data.map(folder -> folder.resolve("log-index")),
                        config.indexFreeBytesMin(),
                        Duration.ofMillis(config.searchTimeoutMillis())),
                Duration.ofDays(config.retentionDays()),
                roomsBytesMax == 0 ? config.retentionBytes() : Math.min(config.retentionBytes(), roomsBytesMax / 4),
                config.backlogBytesMax(),
                config.requestBytesMax(),
                config.uploadBytesMax(),
                new AnalysisSettings(
                        config.analysesMax(),
                        Math.min(config.analysesBytesMax(), roomsBytesMax == 0 ? Long.MAX_VALUE : roomsBytesMax / 4)),
                new LinkSettings(
                        all.http().publicUrl().orElse("").replaceFirst("/$", ""),
                        config.sharing(),
                        Duration.ofDays(config.shareDaysMax())),
                config.scanCommand().orElse(""),
                config.scanIcap().orElse(""),
                config.listenHost(),
                config.allowedPorts(),
                config.allowedFolders().stream().map(Path::of).toList(),
                config.commands(),
                config.allowedHosts(),
                all.monitor().settings(),
                all.replay().settings(roomsBytesMax),
                all.jobs().settings());
    }

    public ExtensionHost service() {
        return service;
    }

    /** Called before clients are served. The services contain {@link #service}. */
    public void open(CommandServices all, AuditLog audit, Vertx vertx, boolean isMember) {
        synchronized (this) {
            services = all;
        }
        service.open(audit);
        if (isMember) {
            var _ = vertx.setPeriodic(1000, timer -> service.standBy());
        }
    }

    private synchronized CommandServices services() {
        CommandServices all = services;
        if (all == null) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        return all;
    }

    private synchronized SynapClient client() {
        CommandServices all = services();
        if (edge == null) {
            edge = new EmbeddedEndpoint(all, () -> CommandMetricsRecorder.NONE, SUBSCRIPTIONS_MAX);
        }
        return SynapClient.over(edge.newTransport(ClientIdentity.SERVER), new ClientOptions());
    }

    /** The analysis executes no command after this method has returned. */
    @Override
    public void close() {
        service.close();
        network.close();
        synchronized (this) {
            services = null;
            if (edge != null) {
                edge.close();
            }
        }
    }
}
