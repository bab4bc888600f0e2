package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.DataDirectory;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of an administrator, on every transport. Thread-safe. Long ones run on other threads and complete a
 * future.
 */
final class AdminOperations {
    private static final Logger LOG = LoggerFactory.getLogger(AdminOperations.class);
    private static final String BACKUPS = "backups";
    private static final Pattern BACKUP_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private final NodeStorage storage;
    private final ExpirySweeper expiry;
    private final Runnable shutdown;
    private final CompletionEventPublisher completions;
    private final LiveSettings live;

    AdminOperations(
            NodeStorage storage,
            ExpirySweeper expiry,
            CompletionEventPublisher completions,
            Runnable shutdown,
            LiveSettings live) {
        this.live = live;
        this.completions = completions;
        this.storage = storage;
        this.expiry = expiry;
        this.shutdown = shutdown;
    }

    /** Takes a snapshot. Fails if persistence is disabled. */
    CompletableFuture<SnapshotInfo> snapshotNow() {
        NodePersistence persistence = storage.persistence();
        return persistence == null ? notKept() : persistence.snapshots().snapshotNow();
    }

    /** As {@link #snapshotNow()}, and notifies the requester of the result. */
    CompletionStage<SnapshotInfo> snapshotNow(OperationRequester by) {
        return completions.follow(
                by,
                new CompletionEventPublisher.Subject("snapshot", "server", "data"),
                snapshotNow(),
                info -> Map.of("number", info.number(), "bytes", info.bytes()));
    }

    /**
     * As {@link #backup(String)}, and notifies the requester of the result.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    CompletionStage<BackupReport> backup(String name, OperationRequester by) {
        return completions.follow(
                by,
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
     * Backs the server up into a folder of its data directory: a name from the network never leads
     * anywhere else.
     *
     * @return fails with KEY_EXISTS if there is a backup with this name
     * @throws SynapException INVALID_ARGUMENT if the name is not letters, digits, dots, dashes, underscores
     */
    CompletableFuture<BackupReport> backup(String name) {
        if (!BACKUP_NAME.matcher(name).matches()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the name of a backup may have letters, digits, '.', '-' and '_', at most 100");
        }
        NodePersistence persistence = storage.persistence();
        if (persistence == null) {
            return notKept();
        }
        CompletableFuture<BackupReport> done = new CompletableFuture<>();
        Thread.ofVirtual().name("synap-backup").start(() -> {
            try {
                done.complete(backup(
                        persistence, persistence.directory().resolve(BACKUPS).resolve(name)));
            } catch (IOException | RuntimeException failed) {
                done.completeExceptionally(failed);
            }
        });
        return done;
    }

    private BackupReport backup(NodePersistence persistence, Path target) throws IOException {
        ensureAbsent(target);
        BackupReport report;
        try {
            report = BackupCreator.create(
                    persistence, new DiskFileStore(), target, BackupCreator.HISTORY_FILE_TIMEOUT, this::isLeaderless);
        } catch (IOException failed) {
            // A concurrent request may have completed a backup with the same name.
            ensureAbsent(target);
            throw failed;
        }
        return ShardGroupScope.addTo(report);
    }

    private boolean isLeaderless() {
        LeaderTracker cluster = storage.node().leadership();
        return cluster != null && storage.node().role() != ReplicationRole.PRIMARY && !cluster.hasLeaderContact();
    }

    /** The message about a backup. */
    static String describe(BackupReport report) {
        return report.warnings().stream()
                .map(each -> "\n" + BackupReport.WARNING + each)
                .collect(Collectors.joining("", report.describe(), ""));
    }

    /** An interrupted backup does not count: the next one with its name replaces it. */
    private static void ensureAbsent(Path target) {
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
                .flatMap(kept -> kept.manifest().manifest().snapshots().stream().findFirst());
    }

    /** The settings in force. */
    List<LiveSettings.Shown> settings() {
        return live.shown();
    }

    /** @throws SynapException INVALID_ARGUMENT if the setting cannot get this value */
    CompletionStage<Void> changeSetting(String name, String value) {
        try {
            return live.commit(Map.of(name, value));
        } catch (ConfigException wrong) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, String.join("; ", wrong.problems()));
        }
    }

    /** As {@link SynapServer#reload}. Fails with INVALID_ARGUMENT if the file is wrong. */
    CompletableFuture<List<LiveSettings.Reloaded>> reload() {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return reload(live);
                    } catch (ConfigException wrong) {
                        throw new SynapException(ErrorCode.INVALID_ARGUMENT, String.valueOf(wrong.getMessage()));
                    }
                },
                task -> Thread.ofVirtual().name("synap-reload").start(task));
    }

    /** @throws ConfigException if the file is wrong */
    static List<LiveSettings.Reloaded> reload(LiveSettings live) {
        List<LiveSettings.Reloaded> changes = live.reload();
        int applied = 0;
        for (LiveSettings.Reloaded each : changes) {
            if (each.applied()) {
                applied++;
                LOG.info("{} is {} from now on", each.name(), each.value());
            } else {
                LOG.warn("{} can only become {} with a restart", each.name(), each.value());
            }
        }
        LOG.info(
                "the configuration was read again: {} settings have changed, {} need a restart",
                applied,
                changes.size() - applied);
        return changes;
    }

    /** Starts a clean stop. */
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

    /** The fields of a section of INFO that only the whole server knows. */
    Map<String, Object> info(String section) {
        return switch (section) {
            case "server" -> Map.of("synap_version", ServerVersion.current());
            case "stats" ->
                Map.of(
                        "expired_keys", expiry.expired(),
                        "evicted_keys", storage.node().evictedKeys());
            case "persistence" -> persistenceInfo();
            default -> Map.of();
        };
    }

    private Map<String, Object> persistenceInfo() {
        Map<String, Object> facts = new LinkedHashMap<>();
        NodePersistence persistence = storage.persistence();
        facts.put("aof_enabled", persistence == null ? 0 : 1);
        ShardSequenceVector saved = lastSnapshot().map(last -> last.sequences()).orElse(ShardSequenceVector.ZERO);
        facts.put("rdb_changes_since_last_save", saved.countUntil(storage.applied()));
        if (persistence == null) {
            return facts;
        }
        facts.put("rdb_bgsave_in_progress", persistence.snapshots().isRunning() ? 1 : 0);
        facts.put("rdb_saves", persistence.snapshots().taken());
        long lastNanos = persistence.snapshots().lastDurationNanos();
        facts.put("rdb_last_bgsave_time_sec", lastNanos == 0 ? -1 : TimeUnit.NANOSECONDS.toSeconds(lastNanos));
        facts.put("rdb_last_bgsave_status", persistence.snapshots().lastFailure() == null ? "ok" : "err");
        facts.put(
                "aof_last_write_status",
                persistence.log().failed() || persistence.log().capacity() != LogCapacity.ENOUGH ? "err" : "ok");
        facts.put("aof_current_size", PersistenceMetrics.logBytes(persistence));
        facts.put("synap_history", persistence.history().id());
        facts.put("synap_log_fsyncs", persistence.log().syncs());
        new HistoryMetrics(storage.node()).addInfo(facts);
        return facts;
    }

    private static <T> CompletableFuture<T> notKept() {
        return CompletableFuture.failedFuture(
                new SynapException(ErrorCode.NOT_SUPPORTED, "nothing is stored on disk: persistence.enabled is false"));
    }
}
