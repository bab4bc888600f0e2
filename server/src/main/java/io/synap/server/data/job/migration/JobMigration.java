package io.synap.server.data.job.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.job.JobQueueLimits;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.replication.scheduler.Task;
import io.synap.server.config.JobsConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.job.JobHandler;
import io.synap.server.data.job.migration.LegacyJobRoom.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the jobs of versions up to 1.2. Thread-safe, except for {@link #migrateBatch}.
 *
 * <p>It runs on a task of its own, whenever the node becomes a primary or receives the shard of the job room, and waits
 * there for feature level 10. Each batch is one transaction that converts the oldest runs and deletes their rows, so the
 * room alone tells a successor where to continue. Workers can settle messages between two batches.
 *
 * <p>The last batch also sets {@code job_handler} in all job queues. Until then, job commands and schedules wait, also on
 * followers and replicas. A batch skips memory admission, because it frees about as much as it stores.
 */
public final class JobMigration implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JobMigration.class);
    private static final byte[] ROOM = JobStorageNames.ROOM.getBytes(UTF_8);
    private static final int SHARD = HashSlots.shardOf(ROOM);
    private static final int BATCH_RUNS = 100;

    /** A run has a result of at most 4 KiB, and a few short texts. */
    private static final long BATCH_BYTES_MAX = BATCH_RUNS * (8L << 10);

    private static final long FORMER_DEFAULT_MAX_DEPTH = 5_000;
    private static final Duration UNTIL_WOKEN = Duration.ofDays(365);
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    private final DataNode node;
    private final JobsConfig config;
    private volatile @Nullable Task task;

    // Confined to the thread that migrates.
    private final OperationBatch batch = new OperationBatch();
    private final NativeByteString buffer = new NativeByteString();
    private @Nullable ShardAccessor accessor;

    public JobMigration(DataNode node, JobsConfig config) {
        this.node = node;
        this.config = config;
    }

    public void start() {
        Task started = node.scheduler().repeat("synap-job-migration", UNTIL_WOKEN, this::migrateAll);
        task = started;
        node.onRoleOrPlacementChange(SHARD, started::wake);
        started.wake();
    }

    private void migrateAll() throws InterruptedException {
        while (node.role() == ReplicationRole.PRIMARY && !node.scheduler().isStopping() && isPending()) {
            if (!tryMigrateBatch()) {
                node.scheduler().sleep(RETRY_DELAY);
            }
        }
    }

    private boolean tryMigrateBatch() throws InterruptedException {
        if (!node.featureLevel().allows(FeatureLevel.MESSAGE_KEYS)) {
            return false;
        }
        try {
            migrateBatch();
            return true;
        } catch (SynapException e) {
            // The shard is migrating, the disk is full, or the node accepts no writes. Nothing has changed.
            LOG.debug("the jobs of an earlier version cannot be migrated now", e);
            return false;
        }
    }

    /** Whether the job room has rows to migrate. Like {@link #migrateBatch}, it must not overlap the task. */
    public boolean isPending() {
        Shard shard = node.engine().shard(SHARD);
        shard.lockForInspection();
        try {
            return findRoom(shard).stream().anyMatch(room -> room.rows().anyMatch(Row::isObsolete));
        } finally {
            shard.unlock();
        }
    }

    private Optional<LegacyJobRoom> findRoom(Shard shard) {
        StreamRoom room = shard.streams().roomIndex().of(0).find(Bytes.of(ROOM));
        return room == null ? Optional.empty() : Optional.of(new LegacyJobRoom(room, buffer));
    }

    /**
     * Migrates one batch on the caller's thread. It must not overlap the task of {@link #start}.
     *
     * @throws SynapException if the node cannot write to the shard now
     */
    public void migrateBatch() throws InterruptedException {
        ShardAccessor access = accessor == null ? node.newAccessor() : accessor;
        accessor = access;
        access.refreshClockAndBudget();
        access.awaitLogSpace(BATCH_BYTES_MAX);
        access.begin(1L << SHARD);
        boolean isLast;
        try {
            access.requireCanLogWrite();
            batch.clear();
            isLast = findRoom(access.shard(SHARD))
                    .map(room -> prepareBatch(room, access))
                    .orElse(false);
            access.batches().applyLocked(batch);
        } finally {
            access.commit();
            access.endBatch();
            access.discardAwaitedPosition();
        }
        if (isLast) {
            LOG.info("the jobs of an earlier version are migrated");
        }
    }

    /** Encodes the operations of the next batch. Returns whether it is the last one. */
    private boolean prepareBatch(LegacyJobRoom room, ShardAccessor access) {
        List<Row> runRows = room.rows()
                .filter(row -> row.isOf(LegacyJobRoom.RUN))
                .limit(BATCH_RUNS + 1)
                .toList();
        boolean isLast = runRows.size() <= BATCH_RUNS;
        List<Row> removed = new ArrayList<>();
        Map<String, List<LegacyJobRun>> runsByType = new LinkedHashMap<>();
        for (Row row : isLast ? runRows : runRows.subList(0, BATCH_RUNS)) {
            LegacyJobRun run = room.readRun(row);
            runsByType.computeIfAbsent(run.type(), _ -> new ArrayList<>()).add(run);
            removed.add(row);
            room.find(LegacyJobRoom.RESULT, run.id()).ifPresent(removed::add);
        }
        runsByType.forEach((type, runs) -> convertRuns(room, type, runs, access));
        if (isLast) {
            room.rows()
                    .filter(row -> row.isOf(LegacyJobRoom.TYPE))
                    .forEach(row -> finishType(room, row.key().substring(LegacyJobRoom.TYPE.length()), access));
            removed = room.rows().filter(Row::isObsolete).toList();
        }
        if (!removed.isEmpty()) {
            batch.add(new StreamOperation.Remove(
                    Bytes.of(ROOM), removed.stream().map(Row::id).toList()));
        }
        return isLast;
    }

    /** The runs of a deleted type or queue are dropped, as this version drops the outcomes of a deleted queue. */
    private void convertRuns(LegacyJobRoom room, String type, List<LegacyJobRun> runs, ShardAccessor access) {
        JobHandler handler = room.handlerOf(type);
        Queue queue = findUnmigratedQueue(type, access);
        if (handler == JobHandler.NONE || queue == null) {
            return;
        }
        if (queue.setting(QueueSetting.OUTCOMES_MAX) == 0) {
            configure(queue, settingsOfJobQueue(queue));
        }
        LegacyJobQueue converter =
                new LegacyJobQueue(queue, handler == JobHandler.WORKER, room.countersOf(type), access, buffer);
        converter.findMissingMessageIds(runs);
        for (LegacyJobRun run : runs) {
            byte[] result = room.find(LegacyJobRoom.RESULT, run.id())
                    .map(room::readResult)
                    .orElse(new byte[0]);
            converter.convert(run, result).forEach(batch::add);
        }
    }

    private void finishType(LegacyJobRoom room, String type, ShardAccessor access) {
        Queue queue = findUnmigratedQueue(type, access);
        if (queue != null) {
            Map<QueueSetting, Long> settings = settingsOfJobQueue(queue);
            settings.put(QueueSetting.JOB_HANDLER, room.handlerOf(type).settingValue());
            configure(queue, settings);
        }
    }

    private @Nullable Queue findUnmigratedQueue(String type, ShardAccessor access) {
        buffer.set(JobStorageNames.PREFIX + type);
        Queue queue = access.shard(SHARD).queues().find(buffer.address(), buffer.length());
        return queue != null && queue.setting(QueueSetting.JOB_HANDLER) == 0 ? queue : null;
    }

    /** Enables outcomes, and lifts the limits that the history of version 1.2 needed. */
    private Map<QueueSetting, Long> settingsOfJobQueue(Queue queue) {
        Map<QueueSetting, Long> settings = new EnumMap<>(QueueSetting.class);
        settings.put(QueueSetting.OUTCOMES_MAX, (long) config.historyMax());
        settings.put(QueueSetting.OUTCOME_BYTES_MAX, JobQueueLimits.OUTCOME_BYTES_MAX);
        settings.put(QueueSetting.DEAD_LETTERS_MAX, (long) Integer.MAX_VALUE);
        if (queue.setting(QueueSetting.MAX_DEPTH) == FORMER_DEFAULT_MAX_DEPTH) {
            settings.put(QueueSetting.MAX_DEPTH, (long) config.waitingMax());
        }
        return settings;
    }

    private void configure(Queue queue, Map<QueueSetting, Long> settings) {
        batch.add(new QueueOperation.Configure(Bytes.of(queue.name()), QueueOperation.ConfigureMode.UPDATE, settings));
    }

    /** Waits until the current batch has ended. */
    @Override
    public void close() {
        Task started = task;
        if (started != null) {
            started.close();
            // The interrupt ends a wait for log space.
            started.interrupt();
            started.join();
        }
    }
}
