package io.synap.server.lifecycle.extension;

import io.synap.alerting.notification.NotificationSettings;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.settings.PublicLinkSettings;
import io.synap.jobs.JobSettings;
import io.synap.logs.store.AnalysisRetention;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogHistorySettings;
import io.synap.logs.store.LogIndexSettings;
import io.synap.logs.store.SemanticSearchSettings;
import io.synap.monitoring.ApiMonitorSettings;
import io.synap.monitoring.replay.HttpReplaySettings;
import io.synap.monitoring.window.RollupSettings;
import io.synap.server.config.AiConfig;
import io.synap.server.config.JobsConfig;
import io.synap.server.config.LogsConfig;
import io.synap.server.config.MonitorConfig;
import io.synap.server.config.ReplayConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.config.WindowsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Converts the server's configuration to the settings of the extensions. Stateless. */
public final class ExtensionConfigMapper {
    // The default size limit of a project's log records if they are kept only in memory.
    private static final long RECORD_MEMORY_BYTES = 256L << 20;

    /** The default size limit of a project's HTTP request records if they are kept only in memory. */
    private static final long REQUEST_MEMORY_BYTES = 64L << 20;

    private ExtensionConfigMapper() {}

    /**
     * Returns the settings of the extensions that {@code logs.enabled} enables; they look them up by type.
     *
     * @param roomsBytesMax the memory limit for rooms (streams); 0 for no limit
     */
    public static List<Object> of(SynapConfig serverConfig, long roomsBytesMax, Optional<Path> dataFolder) {
        return List.of(
                logs(serverConfig, roomsBytesMax, dataFolder),
                notifications(serverConfig.logs()),
                monitor(serverConfig.monitor()),
                replay(serverConfig.replay(), roomsBytesMax));
    }

    /**
     * Returns the settings of log analysis, with the configured sizes capped to shares of the available memory. Search
     * vectors get at most 1/3 of the extensions' heap, and {@code memoryBytesMax} is at most 5/8 of it. Retained
     * records and stored analyses each get at most 1/4 of the memory for rooms (streams).
     *
     * @param roomsBytesMax the memory for rooms; 0 for no limit
     */
    public static LogAnalysisSettings logs(SynapConfig serverConfig, long roomsBytesMax, Optional<Path> dataFolder) {
        LogsConfig config = serverConfig.logs();
        long retentionBytes = config.retentionBytes().orElse(RECORD_MEMORY_BYTES);
        return new LogAnalysisSettings(
                config.workerThreads(),
                new SemanticSearchSettings(
                        config.modelFolder().orElse(""),
                        Math.min(config.vectorBytesMax(), config.heapBytes() / 3),
                        config.knowledgeEntriesMax()),
                redaction(config),
                ai(config.ai(), System.getenv()),
                Math.min(config.memoryBytesMax(), config.heapBytes() / 8 * 5),
                config.heapBytes(),
                new LogIndexSettings(
                        dataFolder.map(folder -> folder.resolve(ExtensionHost.INDEX_FOLDER)),
                        config.indexFreeBytesMin(),
                        Duration.ofMillis(config.searchTimeoutMillis())),
                Duration.ofDays(config.retentionDays()),
                roomsBytesMax == 0 ? retentionBytes : Math.min(retentionBytes, roomsBytesMax / 4),
                config.backlogBytesMax(),
                config.requestBytesMax(),
                config.uploadBytesMax(),
                new AnalysisRetention(
                        config.analysesMax(),
                        Math.min(config.analysesBytesMax(), roomsBytesMax == 0 ? Long.MAX_VALUE : roomsBytesMax / 4)),
                new PublicLinkSettings(
                        publicUrl(serverConfig), config.sharing(), Duration.ofDays(config.shareDaysMax())),
                config.scanCommand().orElse(""),
                config.scanIcap().orElse(""),
                config.listenHost(),
                config.allowedPorts(),
                config.allowedFolders().stream().map(Path::of).toList(),
                config.commands(),
                config.allowedHosts(),
                serverConfig.monitor().retentionBytes().orElse(REQUEST_MEMORY_BYTES),
                new LogHistorySettings(
                        config.historyMemoryBytes(),
                        config.historyBytesMax(),
                        config.retentionBytes().orElse(0),
                        serverConfig.monitor().retentionBytes().orElse(0)));
    }

    public static RedactionSettings redaction(LogsConfig config) {
        return TextRedactor.settings(config.redaction().equals("personal"), config.redactionPatterns());
    }

    /** Returns the public URL without a trailing slash; empty if it is not set. */
    public static String publicUrl(SynapConfig serverConfig) {
        return serverConfig.http().publicUrl().orElse("").replaceFirst("/$", "");
    }

    public static AiSettings ai(AiConfig config, Map<String, String> environment) {
        return new AiSettings(
                config.resolveProviders(environment),
                config.defaultProviders(),
                config.specialAddresses(),
                config.answerTokens(),
                config.reasoningEffort(),
                Duration.ofMillis(config.timeoutMillis()),
                config.attempts(),
                Duration.ofMillis(config.retryDelayMillis()),
                config.breakerFailures(),
                Duration.ofSeconds(config.breakerSeconds()),
                Duration.ofSeconds(config.cacheSeconds()),
                config.cacheEntriesMax(),
                config.cacheBytesMax());
    }

    private static NotificationSettings notifications(LogsConfig config) {
        return new NotificationSettings(
                config.webhookHosts(),
                config.mailRecipients(),
                config.smtpHost().isPresent());
    }

    private static ApiMonitorSettings monitor(MonitorConfig config) {
        return new ApiMonitorSettings(
                config.paths(),
                config.project(),
                config.geoHeader().orElse("").toLowerCase(Locale.ROOT),
                config.geoFile().orElse(""),
                rollups(config.windows()));
    }

    private static RollupSettings rollups(WindowsConfig config) {
        return new RollupSettings(
                Duration.ofMinutes(config.graceMinutes()),
                config.endpointsMax(),
                new RollupSettings.WindowRetention(Duration.ofDays(config.minuteDays()), config.minuteBytes()),
                new RollupSettings.WindowRetention(Duration.ofDays(config.hourDays()), config.hourBytes()),
                new RollupSettings.WindowRetention(Duration.ofDays(config.dayDays()), config.dayBytes()));
    }

    /**
     * Returns the settings of HTTP replay, whose retention is capped at 1/8 of the memory for rooms.
     *
     * @param roomsBytesMax the memory for rooms; 0 for no limit
     */
    private static HttpReplaySettings replay(ReplayConfig config, long roomsBytesMax) {
        return new HttpReplaySettings(
                config.allowedHosts(),
                config.blockedPaths(),
                Duration.ofMillis(config.timeoutMillis()),
                config.concurrentMax(),
                config.redaction().equals("personal"),
                (int) config.bodyBytesMax(),
                config.snapshotsPerSecond(),
                Duration.ofHours(config.retentionHours()),
                roomsBytesMax == 0 ? config.retentionBytes() : Math.min(config.retentionBytes(), roomsBytesMax / 8));
    }

    /** Returns the settings of jobs. The jobs that the server executes may use an eighth of the extensions' heap. */
    public static JobSettings jobs(SynapConfig serverConfig, LogAnalysisCounters counters) {
        JobsConfig config = serverConfig.jobs();
        return new JobSettings(
                config.webhookHosts(),
                config.waitingMax(),
                config.historyMax(),
                config.defaultsPaused(),
                serverConfig.logs().heapBytes() / 8,
                counters.jobHeapBytes);
    }
}
