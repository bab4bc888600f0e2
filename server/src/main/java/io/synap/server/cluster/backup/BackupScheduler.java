package io.synap.server.cluster.backup;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.FilePaths;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.ScheduledBackupFolder;
import io.synap.replication.backup.ScheduledBackupName;
import io.synap.replication.scheduler.Backoff;
import io.synap.replication.scheduler.Deadline;
import io.synap.replication.scheduler.Task;
import io.synap.server.cluster.backup.BackupScheduleStore.State;
import io.synap.server.config.BackupConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the backups of {@code backup.folder}, on a standalone primary or on the leader of group 1. Thread-safe; the
 * backups run in one task.
 *
 * <p>A backup is due one interval after the start of the last verified one. That start is replicated, and is in engine
 * time. So a restart, a failover or a step of the wall clock neither skips nor repeats a backup, and the followers and
 * replicas report the same last backup as their leader. A backup is also due if this node's last one is missing.
 */
public final class BackupScheduler implements MetricSource, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration RETRY_STEP = Duration.ofMinutes(1);
    private static final Duration RETRY_MAX = Duration.ofHours(1);
    private static final long CLOSE_SECONDS_MAX = 5;

    private final DataNode node;
    private final BackupConfig config;
    private final String member;
    private final BackupScheduleStore store;
    private final ScheduledBackupWriter writer;
    private final BooleanSupplier hasClusterData;
    private final Backoff backoff;
    private final LongAdder failures = new LongAdder();
    private final AtomicInteger consecutiveFailures = new AtomicInteger();

    /** Held during an attempt. */
    private final ReentrantLock running = new ReentrantLock();

    /** Guarded by {@link #running}. */
    private Deadline nextAttempt;

    private volatile @Nullable Task task;

    /**
     * Creates a scheduler, which touches no file before its first attempt.
     *
     * @param hasClusterData false on a spare, and on a member whose group has yet to join its cluster
     */
    public BackupScheduler(
            DataNode node,
            NodePersistence persistence,
            SynapConfig settings,
            Path folder,
            BooleanSupplier hasClusterData) {
        this.node = node;
        this.config = settings.backup();
        this.member = settings.cluster().enabled() ? settings.cluster().node() : "";
        this.store = new BackupScheduleStore(node, persistence);
        // With a coordinator of its own, downloads of clients cannot prevent a scheduled backup.
        this.writer = new ScheduledBackupWriter(
                new BackupCoordinator(node, persistence), persistence, settings.persistence(), folder);
        this.hasClusterData = hasClusterData;
        this.backoff = new Backoff(atMostInterval(RETRY_STEP), atMostInterval(RETRY_MAX));
        this.nextAttempt = node.scheduler().deadline(Duration.ZERO);
    }

    private Duration atMostInterval(Duration delay) {
        return Collections.min(List.of(delay, config.interval()));
    }

    public void start() {
        task = node.scheduler().repeatOnPlatformThread("synap-backup-schedule", CHECK_INTERVAL, this::runIfDue);
    }

    /** Whether this node has the state of the schedule, and so takes the backups whenever it is the primary. */
    private boolean isResponsible() {
        ShardGroupTopology groups = node.groups();
        return member.isEmpty()
                ? groups.servesAll()
                : groups.ownGroup() == ShardGroupTopology.FIRST && hasClusterData.getAsBoolean();
    }

    /** Takes a backup if one is due, and blocks meanwhile. A failure is logged and counted. */
    void runIfDue() throws InterruptedException {
        running.lockInterruptibly();
        try {
            if (node.role() == ReplicationRole.PRIMARY && isResponsible() && nextAttempt.isExpired()) {
                forgetMissingBackup();
                if (isDue()) {
                    backUp();
                    consecutiveFailures.set(0);
                }
            }
        } catch (IOException e) {
            onFailure(FilePaths.explain(e));
        } catch (SynapException e) {
            onFailure(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            onFailure(e.toString());
            throw e;
        } finally {
            running.unlock();
        }
    }

    /** Only the member that has taken a backup can miss it, because each member may have a folder of its own. */
    private void forgetMissingBackup() throws IOException, InterruptedException {
        State last = lastBackup().orElse(null);
        if (last != null && last.location().startsWith(locationPrefix())) {
            Path backup = writer.folder()
                    .resolve(last.location().substring(locationPrefix().length()));
            if (Files.notExists(backup)) {
                store.write(last.withoutBackup());
                LOG.warn("the last backup {} is missing, so another one is due", backup);
            }
        }
    }

    private String locationPrefix() {
        return member.isEmpty() ? "" : member + ":";
    }

    private boolean isDue() {
        return lastBackup().filter(last -> isCurrent(last.startedMillis())).isEmpty();
    }

    private boolean isCurrent(long startedMillis) {
        return node.time().now() - startedMillis < config.interval().toMillis();
    }

    private Optional<State> lastBackup() {
        return store.read().filter(State::hasBackup);
    }

    private void backUp() throws IOException, InterruptedException {
        State last = readOrStartSeries();
        try (ScheduledBackupFolder folder = writer.open(last.series())) {
            folder.prune(config.keep());
            // A crash, a failover or a full data disk can have prevented the record of the newest backup.
            Optional<State> unrecorded = folder.newestVerified()
                    .filter(name -> name.number() > last.number())
                    .map(name -> stateOf(name, name.started().toEpochMilli() - wallOffsetMillis()));
            State newest = unrecorded.orElse(last);
            boolean isTaken = unrecorded.isPresent()
                    && newest.startedMillis() <= node.time().now()
                    && isCurrent(newest.startedMillis());
            store.write(isTaken ? newest : takeAfter(newest, folder));
        }
    }

    private State readOrStartSeries() throws IOException, InterruptedException {
        Optional<State> stored = store.read();
        if (stored.isPresent()) {
            return stored.get();
        }
        State first = new State(node.newRandom().nextInt(), 0, 0, "");
        store.write(first);
        return first;
    }

    private State takeAfter(State previous, ScheduledBackupFolder folder) throws IOException {
        long startedMillis = node.time().now();
        ScheduledBackupName name = new ScheduledBackupName(
                ScheduledBackupName.State.VERIFIED,
                Instant.ofEpochMilli(startedMillis + wallOffsetMillis()),
                previous.series(),
                previous.number() + 1);
        writer.write(folder, name);
        LOG.info("the backup {} is verified", writer.folder().resolve(name.toString()));
        folder.prune(config.keep());
        return stateOf(name, startedMillis);
    }

    private State stateOf(ScheduledBackupName name, long startedMillis) {
        return new State(name.series(), name.number(), startedMillis, locationPrefix() + name);
    }

    private long wallOffsetMillis() {
        return node.time().currentClientOffsetMillis();
    }

    private void onFailure(String reason) {
        if (node.scheduler().isStopping()) {
            LOG.info("the shutdown has ended a scheduled backup");
            return;
        }
        Duration delay = backoff.delay(consecutiveFailures.incrementAndGet());
        nextAttempt = node.scheduler().deadline(delay);
        failures.increment();
        LOG.warn(
                "a scheduled backup to {} has failed, and is retried in {} s: {}",
                writer.folder(),
                delay.toSeconds(),
                reason);
    }

    /** Returns the start of the last verified backup in seconds since 1970, by today's wall clock; 0 for none. */
    private long lastSuccessSeconds() {
        return lastBackup()
                .map(last -> TimeUnit.MILLISECONDS.toSeconds(last.startedMillis() + wallOffsetMillis()))
                .orElse(0L);
    }

    /** Returns the fields for the section {@code persistence} of INFO. */
    public Map<String, Object> info() {
        Map<String, Object> fields = new LinkedHashMap<>();
        if (isResponsible()) {
            fields.put("backup_last_success_time", lastSuccessSeconds());
            lastBackup().ifPresent(last -> fields.put("backup_last_success", last.location()));
            boolean isFailing = node.role() == ReplicationRole.PRIMARY && consecutiveFailures.get() > 0 && isDue();
            fields.put("backup_last_status", isFailing ? "err" : "ok");
        }
        return fields;
    }

    @Override
    public void collect(MetricFamilies families) {
        if (!isResponsible()) {
            return;
        }
        families.gauge(
                "backup_last_success_timestamp_seconds",
                "The Unix time at which the last verified scheduled backup started; 0 if there is none.",
                points -> points.add(lastSuccessSeconds()));
        families.gauge(
                "backup_interval_seconds",
                "The time between two scheduled backups.",
                points -> points.add(config.intervalSeconds()));
        families.counter(
                "backup_failures_total",
                "Attempts of scheduled backups that have failed on this server.",
                points -> points.add(failures.sum()));
    }

    /** Aborts a running backup. The wait for its end is bounded, because the backup's disk may hang. */
    @Override
    public void close() {
        Task started = task;
        if (started == null) {
            return;
        }
        // The task uses only the files of the backup, so the interrupt closes no channel of the server.
        started.interrupt();
        try {
            if (running.tryLock(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
                running.unlock();
            } else {
                LOG.warn("the server stops without waiting for its backup to {}", writer.folder());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
