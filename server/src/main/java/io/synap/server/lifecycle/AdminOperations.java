package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.DataDirectory;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.undo.UndoStatus;
import io.synap.server.cluster.backup.BackupCoordinator;
import io.synap.server.cluster.backup.BackupScheduler;
import io.synap.server.cluster.backup.LocalBackups;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
import io.synap.server.core.command.InfoPermissionFilter;
import io.synap.server.core.durability.PersistenceMetrics;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.tiering.HistoryMetrics;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.data.completion.CompletionEventPublisher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin operations that all transports share. Thread-safe. Long operations run on other threads and complete a
 * future.
 */
final class AdminOperations {
    private static final Logger LOG = LoggerFactory.getLogger(AdminOperations.class);
    private static final Pattern BACKUP_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private final NodeStorage storage;
    private final ExpirySweeper expirySweeper;
    private final Runnable shutdown;
    private final CompletionEventPublisher completions;
    private final LiveSettings liveSettings;
    private final Optional<BackupScheduler> scheduledBackups;

    /** Null if persistence is disabled. */
    private final @Nullable BackupCoordinator clusterBackups;

    AdminOperations(
            NodeStorage storage,
            ExpirySweeper expirySweeper,
            Optional<BackupScheduler> scheduledBackups,
            CompletionEventPublisher completions,
            Runnable shutdown,
            LiveSettings liveSettings) {
        this.liveSettings = liveSettings;
        this.completions = completions;
        this.storage = storage;
        this.expirySweeper = expirySweeper;
        this.shutdown = shutdown;
        this.scheduledBackups = scheduledBackups;
        NodePersistence persistence = storage.persistence();
        this.clusterBackups = persistence == null ? null : new BackupCoordinator(storage.node(), persistence);
    }

    /** Takes a snapshot. Fails if persistence is disabled. */
    CompletableFuture<SnapshotInfo> snapshotNow() {
        NodePersistence persistence = storage.persistence();
        return persistence == null
                ? persistenceDisabledFailure()
                : persistence.snapshots().requestSnapshot();
    }

    /** Like {@link #snapshotNow()}, and also notifies the requester of the result. */
    CompletionStage<SnapshotInfo> snapshotNow(OperationRequester requester) {
        return completions.reportCompletionOf(
                requester,
                new CompletionEventPublisher.Subject("snapshot", "server", "data"),
                snapshotNow(),
                info -> Map.of("number", info.number(), "bytes", info.bytes()));
    }

    /**
     * Like {@link #backup(String)}, and also notifies the requester of the result.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    CompletionStage<BackupReport> backup(String name, OperationRequester requester) {
        return completions.reportCompletionOf(
                requester,
                new CompletionEventPublisher.Subject("backup", "backup", name),
                backup(name),
                report -> Map.of(
                        "name", name,
                        "files", report.files(),
                        "bytes", report.bytes(),
                        "complete", report.isComplete(),
                        "scope", report.scope(),
                        "operations", report.sequences().total()));
    }

    /**
     * Writes a backup into a subfolder of the data folder. The name is validated to prevent path traversal.
     *
     * @return a future that fails with KEY_EXISTS if a backup with this name exists
     * @throws SynapException INVALID_ARGUMENT unless the name consists of letters, digits, dots, dashes and underscores
     */
    CompletableFuture<BackupReport> backup(String name) {
        if (!BACKUP_NAME.matcher(name).matches()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the name of a backup may have letters, digits, '.', '-' and '_', at most 100");
        }
        NodePersistence persistence = storage.persistence();
        if (persistence == null) {
            return persistenceDisabledFailure();
        }
        CompletableFuture<BackupReport> result = new CompletableFuture<>();
        Thread.ofVirtual().name("synap-backup").start(() -> {
            try {
                result.complete(writeBackup(
                        persistence,
                        persistence
                                .directory()
                                .resolve(LocalBackups.REQUESTED_FOLDER)
                                .resolve(name)));
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    <T> CompletionStage<T> sendClusterBackup(Function<BackupCoordinator.Writer, T> transport) {
        return clusterBackups == null ? persistenceDisabledFailure() : clusterBackups.start(transport);
    }

    private BackupReport writeBackup(NodePersistence persistence, Path target) throws IOException {
        ensureNoBackupAt(target);
        BackupReport report;
        try {
            report = BackupCreator.create(
                    persistence, persistence.files(), target, BackupCreator.HISTORY_FILE_TIMEOUT, this::isLeaderless);
        } catch (IOException e) {
            // A concurrent request may have completed a backup with the same name.
            ensureNoBackupAt(target);
            throw e;
        }
        // Record which part of a sharded cluster the backup covers.
        return ShardGroupScope.addTo(report);
    }

    private boolean isLeaderless() {
        LeaderTracker leaderTracker = storage.node().leaderTracker();
        return leaderTracker != null
                && storage.node().role() != ReplicationRole.PRIMARY
                && !leaderTracker.hasLeaderContact();
    }

    /** Formats a backup report and its warnings for the user. */
    static String describe(BackupReport report) {
        return report.warnings().stream()
                .map(warning -> "\n" + BackupReport.WARNING + warning)
                .collect(Collectors.joining("", report.describe(), ""));
    }

    /**
     * Throws if a backup exists at this path. An interrupted backup is ignored, because the next backup replaces it.
     */
    private static void ensureNoBackupAt(Path target) {
        if (Files.exists(target) && !Files.exists(target.resolve(DataDirectory.UNFINISHED))) {
            throw new SynapException(
                    ErrorCode.KEY_EXISTS, "a backup named '" + target.getFileName() + "' exists; choose another name");
        }
    }

    /** The time of the last snapshot, in milliseconds since 1970; 0 if there is none. */
    long lastSnapshotMillis() {
        return lastSnapshot().map(SnapshotInfo::takenMillis).orElse(0L);
    }

    private Optional<SnapshotInfo> lastSnapshot() {
        return Optional.ofNullable(storage.persistence())
                .flatMap(persistence ->
                        persistence.manifest().manifest().snapshots().stream().findFirst());
    }

    /** Returns the effective settings. */
    List<LiveSettings.SettingDescription> settings() {
        return liveSettings.describeAll();
    }

    /** @throws SynapException INVALID_ARGUMENT if the value is invalid for this setting */
    CompletionStage<Void> changeSetting(String name, String value) {
        try {
            return liveSettings.commit(Map.of(name, value));
        } catch (ConfigException e) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, String.join("; ", e.problems()));
        }
    }

    /**
     * Reloads the configuration file on another thread and applies the dynamic settings. Fails with INVALID_ARGUMENT if
     * the file is invalid.
     */
    CompletableFuture<List<LiveSettings.ReloadedSetting>> reload() {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return reload(liveSettings);
                    } catch (ConfigException e) {
                        throw new SynapException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
                    }
                },
                task -> Thread.ofVirtual().name("synap-reload").start(task));
    }

    /**
     * Reloads the configuration file and logs the changes.
     *
     * @throws ConfigException if the file is invalid
     */
    static List<LiveSettings.ReloadedSetting> reload(LiveSettings liveSettings) {
        List<LiveSettings.ReloadedSetting> changes = liveSettings.reload();
        int applied = 0;
        for (LiveSettings.ReloadedSetting change : changes) {
            if (change.applied()) {
                applied++;
                LOG.info("{} changed to {}", change.name(), change.value());
            } else {
                LOG.warn("changing {} to {} requires a restart", change.name(), change.value());
            }
        }
        LOG.info(
                "reloaded the configuration; changes applied: {}, pending a restart: {}",
                applied,
                changes.size() - applied);
        return changes;
    }

    /** Starts a graceful shutdown. */
    void shutdown(boolean snapshotFirst) {
        if (!snapshotFirst || storage.persistence() == null) {
            shutdown.run();
            return;
        }
        // If the snapshot fails, nothing is lost: the log has all data.
        CompletableFuture<Void> stopping = snapshotNow().handle((info, failure) -> {
            shutdown.run();
            return null;
        });
        LOG.info("stopping after a snapshot (started: {})", !stopping.isDone());
    }

    /** Returns the server-wide fields of an INFO section. */
    Map<String, Object> info(String section) {
        return switch (section) {
            case "server" -> Map.of("synap_version", ServerVersion.current());
            case "stats" ->
                Map.of(
                        "expired_keys", expirySweeper.expired(),
                        "evicted_keys", storage.node().evictedKeys());
            case "persistence" -> persistenceInfo();
            case "undo" -> undoInfo();
            default -> Map.of();
        };
    }

    private Map<String, Object> undoInfo() {
        NodePersistence persistence = storage.persistence();
        UndoStatus undo = persistence == null
                ? new UndoStatus(OptionalLong.empty(), 0, 0)
                : persistence.undo().status();
        Map<String, Object> fields = new LinkedHashMap<>();
        undo.earliestWallMillis().ifPresent(millis -> fields.put("earliest_ms", millis));
        fields.put("bytes", undo.bytes());
        fields.put("window_ms", undo.windowMillis());
        if (persistence != null) {
            fields.put(
                    InfoPermissionFilter.DATA_FOLDER,
                    persistence.directory().toAbsolutePath().normalize().toString());
        }
        return fields;
    }

    /**
     * Returns the persistence section of INFO under Redis field names: {@code aof_*} describes the operation log, and
     * {@code rdb_*} the snapshots.
     */
    private Map<String, Object> persistenceInfo() {
        Map<String, Object> fields = new LinkedHashMap<>();
        NodePersistence persistence = storage.persistence();
        fields.put("aof_enabled", persistence == null ? 0 : 1);
        ShardSequenceVector saved = lastSnapshot().map(last -> last.sequences()).orElse(ShardSequenceVector.ZERO);
        fields.put("rdb_changes_since_last_save", saved.countUntil(storage.applied()));
        if (persistence == null) {
            return fields;
        }
        fields.put("rdb_bgsave_in_progress", persistence.snapshots().isSnapshotInProgress() ? 1 : 0);
        fields.put("rdb_saves", persistence.snapshots().completedCount());
        long lastNanos = persistence.snapshots().lastDurationNanos();
        fields.put("rdb_last_bgsave_time_sec", lastNanos == 0 ? -1 : TimeUnit.NANOSECONDS.toSeconds(lastNanos));
        fields.put("rdb_last_bgsave_status", persistence.snapshots().lastFailure() == null ? "ok" : "err");
        fields.put(
                "aof_last_write_status",
                persistence.log().failed() || persistence.log().capacity() != LogCapacity.ENOUGH ? "err" : "ok");
        scheduledBackups.ifPresent(backups -> fields.putAll(backups.info()));
        fields.put("aof_current_size", PersistenceMetrics.logBytes(persistence));
        fields.put("synap_history", persistence.history().id());
        fields.put("synap_log_fsyncs", persistence.log().syncCount());
        new HistoryMetrics(storage.node()).addInfo(fields);
        return fields;
    }

    static <T> CompletableFuture<T> persistenceDisabledFailure() {
        return CompletableFuture.failedFuture(
                new SynapException(ErrorCode.NOT_SUPPORTED, "nothing is stored on disk: persistence.enabled is false"));
    }
}
