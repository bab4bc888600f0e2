package io.synap.jobs;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.job.JobQueueLimits;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Creates, configures and repairs the queues of job types. Thread-safe.
 *
 * <p>A type and its queue change under the lock of the queue's shard, which is taken before the job store's lock. Calls
 * to another shard group are made without the store's lock, so an unavailable group delays only its own types.
 */
final class JobQueues {
    private static final Duration BACKOFF_MAX = Duration.ofHours(1);
    private static final Duration DEAD_RETENTION = Duration.ofDays(30);
    private static final Duration MIGRATION_WAIT_MAX = Duration.ofSeconds(5);
    private static final Duration MIGRATION_CHECK_INTERVAL = Duration.ofMillis(50);
    private static final Duration LOCK_WAIT_MAX = Duration.ofSeconds(30);

    /** Limits the waits for a type with a hash tag. Its shard group can be unavailable, and threads are shared. */
    private static final Duration TAGGED_WAIT_MAX = Duration.ofSeconds(3);

    private final SynapClient client;
    private final JobStore store;
    private final JobSettings settings;
    private final ExtensionFeatureLevel featureLevel;
    private final Consumer<String> onTypeChanged;
    private final List<Lock> shardLocks = Stream.<Lock>generate(() -> new ReentrantLock(/* fair= */ true))
            .limit(HashSlots.SHARDS)
            .toList();

    JobQueues(
            SynapClient client,
            JobStore store,
            JobSettings settings,
            ExtensionFeatureLevel featureLevel,
            Consumer<String> onTypeChanged) {
        this.client = client;
        this.store = store;
        this.settings = settings;
        this.featureLevel = featureLevel;
        this.onTypeChanged = onTypeChanged;
    }

    /**
     * Runs an action under the lock of the type's shard.
     *
     * @throws SynapException OVERLOADED if the lock is not free in time
     */
    <T> T callLocked(String type, Supplier<T> action) {
        Lock lock = shardLocks.get(JobType.shard(type));
        Duration waitMax = JobStorageNames.hasHashTag(type) ? TAGGED_WAIT_MAX : LOCK_WAIT_MAX;
        try {
            if (!lock.tryLock(waitMax.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new SynapException(
                        ErrorCode.OVERLOADED,
                        "the shard of the job type '" + type + "' is busy or unavailable; retry later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the reply of {@code queue.stats}, or empty if the queue does not exist. */
    Optional<Value> stats(JobType type) {
        return StorageCalls.find(
                ErrorCode.QUEUE_NOT_FOUND, () -> Caller.await(client.command("queue.stats", queueOf(type))));
    }

    /**
     * Returns a test for whether the shard of one of these types responds. The shards are asked concurrently. A type
     * without a hash tag is in the shard of the job store, and therefore counts as available.
     */
    Predicate<JobType> checkAvailability(List<JobType> types) {
        Map<Integer, CompletionStage<Boolean>> responses = new HashMap<>();
        for (JobType type : types) {
            if (JobStorageNames.hasHashTag(type.id())) {
                responses.computeIfAbsent(
                        JobType.shard(type.id()),
                        _ -> client.within(TAGGED_WAIT_MAX)
                                .command("queue.stats", queueOf(type))
                                .handle((_, failure) -> failure == null || !isOutage(Caller.cause(failure))));
            }
        }
        return type -> !JobStorageNames.hasHashTag(type.id())
                || Optional.ofNullable(responses.get(JobType.shard(type.id())))
                        .map(response -> Caller.await(response))
                        .orElse(true);
    }

    private static boolean isOutage(Throwable failure) {
        return failure instanceof SynapClientException error
                && (error.kind() == ErrorCode.Kind.UNAVAILABLE || error.kind() == ErrorCode.Kind.INDETERMINATE);
    }

    /**
     * Creates or configures the queue, and then stores the type. The queue comes first, because the server refuses a
     * new one when memory is full. It accepts jobs once it has {@code job_handler}, which only a stored type gets.
     * The caller holds the shard's lock.
     *
     * @param limits the settings to change that only the queue stores
     */
    void save(JobType type, Arguments limits) {
        Arguments handler = Arguments.none().text("job_handler", type.handler());
        boolean isNew = store.callLocked(
                contents -> contents.find(JobType.class, type.id()).isEmpty());
        configure(
                type,
                (isNew ? limits : limits.and(handler))
                        .integer("max_depth", settings.waitingMax())
                        .integer("lease_ms", type.timeoutMs())
                        .integer("max_deliveries", type.attemptsMax())
                        .integer("backoff_min_ms", type.backoffMs())
                        .integer("backoff_max_ms", BACKOFF_MAX.toMillis())
                        .integer("dead_letters_max", Integer.MAX_VALUE)
                        .integer("dead_letter_retention_ms", DEAD_RETENTION.toMillis())
                        .integer("outcomes_max", settings.historyMax())
                        .integer("outcome_bytes_max", JobQueueLimits.OUTCOME_BYTES_MAX));
        store.runLocked(contents -> {
            if (!contents.find(JobType.class, type.id()).equals(Optional.of(type))) {
                contents.put(type);
            }
        });
        if (isNew) {
            configure(type, handler);
        }
        onTypeChanged.accept(type.id());
    }

    /** Sets how long the queue keeps completed and cancelled runs. The caller holds the shard's lock. */
    void setHistoryRetention(JobType type, Duration retention) {
        if (stats(type).filter(JobQueues::isJobQueue).isPresent()) {
            configure(type, Arguments.none().integer("outcome_ttl_ms", retention.toMillis()));
        }
    }

    private void configure(JobType type, Arguments queueSettings) {
        featureLevel.use(JobStore.FEATURE_LEVEL);
        var _ = Caller.await(client.durable(Durability.DISK)
                .command("queue.create", queueOf(type).and(queueSettings)));
    }

    /**
     * Creates the queue if it is missing, and configures one that an operator has recreated. The caller holds the
     * shard's lock.
     *
     * @return false if the type waits for its migration from version 1.2
     */
    boolean repair(JobType type) {
        // The last batch of the migration sets the handler and removes the rows, so the rows must be read first.
        boolean hasRowsToMigrate = store.callLocked(JobStore.Contents::hasRowsToMigrate);
        Optional<Value> stats = stats(type);
        if (stats.filter(JobQueues::isJobQueue).isPresent()) {
            return true;
        }
        if (hasRowsToMigrate && stats.isPresent()) {
            return false;
        }
        save(type, Arguments.none());
        return true;
    }

    /** @throws SynapException FEATURE_NOT_READY if the migration of the type from version 1.2 does not end soon */
    void awaitMigration(JobType type) {
        featureLevel.use(JobStore.FEATURE_LEVEL);
        long deadlineNanos = System.nanoTime() + MIGRATION_WAIT_MAX.toNanos();
        while (awaitsMigration(stats(type))) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new SynapException(
                        ErrorCode.FEATURE_NOT_READY, "the jobs of this type are being migrated; try again");
            }
            LockSupport.parkNanos(MIGRATION_CHECK_INTERVAL.toNanos());
        }
    }

    private boolean awaitsMigration(Optional<Value> stats) {
        return stats.filter(queue -> !isJobQueue(queue)).isPresent()
                && store.callLocked(JobStore.Contents::hasRowsToMigrate);
    }

    static boolean isJobQueue(Value stats) {
        return !stats.get("settings").get("job_handler").isNull();
    }

    private static Arguments queueOf(JobType type) {
        return Arguments.none().text("queue", type.queue());
    }

    /** Deletes the queue and then the type, so that the caller can retry after a crash. It holds the shard's lock. */
    void delete(JobType type) {
        StorageCalls.runIgnoring(
                ErrorCode.QUEUE_NOT_FOUND,
                () -> client.durable(Durability.DISK).queues().blocking().delete(type.queue()));
        store.runLocked(contents -> contents.remove(JobType.class, type.id()));
        onTypeChanged.accept(type.id());
    }
}
