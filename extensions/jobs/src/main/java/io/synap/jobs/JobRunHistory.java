package io.synap.jobs;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.MessageDetail;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.Queues;
import io.synap.client.queue.StoredMessage;
import io.synap.client.transport.Caller;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes jobs and maintains their bounded history. Each job is a message in its type's queue, and has a
 * {@link JobRun} that mirrors the message's state. A run is open while it is waiting, running or awaiting a retry.
 * Thread-safe: callers hold the job store's lock.
 */
final class JobRunHistory {
    /** The maximum runs per commit, well below the default limit of 1,000 events per command. */
    static final int BATCH_MAX = 100;

    private static final Logger LOG = LoggerFactory.getLogger(JobRunHistory.class);
    /** The limit on open runs across all job types. Each run takes a few hundred bytes of heap. */
    private static final int OPEN_RUNS_MAX = 20_000;

    /** The limit on retained finished runs, divided equally among the job types. */
    private static final int FINISHED_RUNS_MAX = 10_000;

    /** An upper bound on the storage for one scheduled job, including its message and run. */
    static final int SCHEDULED_BYTES_MAX = 10 << 10;

    /** Each reply has a whole payload. */
    private static final int PEEKS_IN_FLIGHT_MAX = 16;

    private static final List<String> EVENTS_WITHOUT_FAILURE = List.of("postponed", "released", "subscription_ended");
    private static final Duration BACKOFF_MAX = Duration.ofHours(1);
    private static final Duration DEAD_RETENTION = Duration.ofDays(30);

    private final JobCounters counters;
    private final LogProjectStore store;
    private final JobSettings settings;
    private final CompletionNotifier notifier;
    private final Consumer<JobType> onTypeActivity;
    private final BlockingQueues<byte[]> queues;

    /** @param onTypeActivity called when a type's queue is configured or receives jobs */
    JobRunHistory(
            LogProjectStore store,
            JobSettings settings,
            JobCounters counters,
            CompletionNotifier notifier,
            Consumer<JobType> onTypeActivity) {
        this.settings = settings;
        this.counters = counters;
        this.onTypeActivity = onTypeActivity;
        this.store = store;
        this.notifier = notifier;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /**
     * Creates the queue of a type, or changes its settings.
     *
     * @param limits the delivery limits to change, which only the queue stores
     */
    void createOrConfigureQueue(JobType type, QueueSettings limits) {
        queues.create(
                type.queue(),
                limits.maxDepth(settings.waitingMax())
                        .lease(Duration.ofMillis(type.timeoutMs()))
                        .maxDeliveries(type.attemptsMax())
                        .backoff(Duration.ofMillis(type.backoffMs()), BACKOFF_MAX)
                        .deadLettersMax(settings.historyMax())
                        .deadLetterRetention(DEAD_RETENTION));
        onTypeActivity.accept(type);
    }

    /** Returns the statistics of the type's queue, or empty if the queue does not exist. */
    Optional<QueueStats> stats(JobType type) {
        return StorageCalls.find(ErrorCode.QUEUE_NOT_FOUND, () -> queues.stats(type.queue()));
    }

    /** Returns the statistics of the type's queue, creating the queue if necessary. */
    QueueStats statsOrCreateQueue(JobType type) {
        return stats(type).orElseGet(() -> {
            createOrConfigureQueue(type, QueueSettings.none());
            return queues.stats(type.queue());
        });
    }

    /** Reads a message without leasing it. Returns empty if it no longer exists. */
    Optional<MessageDetail<byte[]>> peek(JobType type, long messageId) {
        return StorageCalls.find(ErrorCode.MESSAGE_NOT_FOUND, () -> queues.peek(type.queue(), messageId));
    }

    /** Reads the messages of runs without leasing them, and returns those that exist. The calls are pipelined. */
    List<StoredMessage> peekAll(JobType type, List<JobRun> runs) {
        Queues<byte[]> asyncQueues = store.client().queues(Codec.bytes());
        return runs.stream()
                .gather(Gatherers.windowFixed(PEEKS_IN_FLIGHT_MAX))
                .map(window -> window.stream()
                        .map(run -> asyncQueues.peek(type.queue(), run.state().messageId()))
                        .toList())
                .flatMap(List::stream)
                .flatMap(peek -> StorageCalls.find(ErrorCode.MESSAGE_NOT_FOUND, () -> Caller.await(peek)).stream())
                .map(MessageDetail::message)
                .toList();
    }

    /** The history's free capacity for runs of a type. */
    long remainingRunCapacity(JobStore.Contents contents, JobType type) {
        // Built-in types are exempt from the limit, so that other types cannot block them.
        long openRuns = type.handler().equals(JobType.BUILT_IN)
                ? 0
                : contents.list(JobType.class).stream()
                        .mapToLong(each ->
                                contents.runs(each.id(), JobStore.Group.OPEN).size())
                        .sum();
        return OPEN_RUNS_MAX - openRuns;
    }

    /**
     * Returns how many more jobs of this type can be published, which is at least one.
     *
     * @throws SynapException QUEUE_FULL
     */
    long ensureCapacity(JobStore.Contents contents, JobType type) {
        QueueStats queue = statsOrCreateQueue(type);
        long configuredMax = queue.settings().maxDepth().orElse(0);
        long depthMax = configuredMax == 0 ? OPEN_RUNS_MAX : configuredMax;
        long capacityByCount = Math.min(remainingRunCapacity(contents, type), depthMax - queue.depth());
        if (capacityByCount <= 0) {
            throw new SynapException(
                    ErrorCode.QUEUE_FULL,
                    "too many jobs wait: at most " + depthMax + " of a type (jobs.waiting_max), and " + OPEN_RUNS_MAX
                            + " of all types");
        }
        var _ = evictRunsIfFull(contents);
        long capacityByMemory = store.storageBudget().freeBytes(type.queue()) / SCHEDULED_BYTES_MAX;
        if (capacityByMemory <= 0) {
            throw new SynapException(
                    ErrorCode.QUEUE_FULL, "jobs and dead letters fill their share of logs.stored_bytes_max");
        }
        return Math.min(capacityByCount, capacityByMemory);
    }

    /**
     * If the job store exceeds its memory budget, evicts the oldest finished runs of the type that has the most.
     * Returns false if it is full and nothing can be evicted.
     */
    boolean evictRunsIfFull(JobStore.Contents contents) {
        if (store.storageBudget().freeBytes(JobStore.ROOM) > 0) {
            return true;
        }
        Collection<JobRun> longest = contents.list(JobType.class).stream()
                .map(type -> contents.runs(type.id(), JobStore.Group.ENDED))
                .max(Comparator.comparingInt(Collection::size))
                .orElse(List.of());
        List<JobRun> oldest =
                longest.stream().limit(Math.min(BATCH_MAX, longest.size() / 2)).toList();
        contents.removeRuns(oldest);
        return !oldest.isEmpty();
    }

    /**
     * Publishes the jobs of a schedule's ticks, and stores their runs and the schedule in one transaction. If the queue
     * refuses a message, the schedule advances with the earlier jobs, and the others become cancelled runs.
     */
    void publishTicks(JobStore.Contents contents, JobType type, List<UnpublishedJob> jobs, JobSchedule schedule) {
        JobTransaction transaction = new JobTransaction().put(schedule);
        storeTypeIfNeeded(contents, type, transaction);
        jobs.forEach(job -> transaction.publish(List.of(job)));
        try {
            List<Long> messageIds =
                    contents.commit(transaction).stream().map(List::getFirst).toList();
            var _ = onPublished(
                    contents, type, jobs.stream().map(UnpublishedJob::run).toList(), messageIds);
        } catch (JobTransaction.PublishRefusedException e) {
            publishTicks(contents, type, jobs.subList(0, e.publishIndex()), schedule);
            List<JobRun> cancelled = jobs.stream()
                    .skip(e.publishIndex())
                    .map(job -> job.run().ended(JobRun.CANCELLED, String.valueOf(e.getMessage()), store.nowMillis()))
                    .toList();
            saveAndNotify(contents, type, cancelled, List.of());
        }
    }

    /** A built-in type is not stored until its first job. */
    static void storeTypeIfNeeded(JobStore.Contents contents, JobType type, JobTransaction transaction) {
        if (contents.find(JobType.class, type.id()).isEmpty()) {
            var _ = transaction.put(type);
        }
    }

    /**
     * Caches the message ids of published runs, and returns these runs. The run tracker stores the ids later, or finds
     * them again after a restart.
     */
    List<JobRun> onPublished(JobStore.Contents contents, JobType type, List<JobRun> runs, List<Long> messageIds) {
        List<JobRun> published = new ArrayList<>();
        for (int i = 0; i < messageIds.size(); i++) {
            published.add(runs.get(i).with(runs.get(i).state().withMessageId(messageIds.get(i))));
            contents.updateCached(published.getLast());
        }
        onTypeActivity.accept(type);
        return published;
    }

    /**
     * Finds the stored run of a message. The message id must match too, because a republished copy has the same job id
     * header. An open run with the message id 0, which is not stored yet, matches any id.
     */
    static Optional<JobRun> findRun(JobStore.Contents contents, JobType type, StoredMessage message) {
        return contents.find(JobRun.class, message.headers().getOrDefault(JobRun.ID, ""))
                .filter(run -> run.type().equals(type.id()))
                .filter(run -> run.state().messageId() == message.messageId()
                        || (run.state().messageId() == 0 && run.isOpen()))
                .or(() -> contents.find(JobRun.class, JobRun.externalRunId(type.id(), message.messageId())));
    }

    /**
     * Returns the message's run, updated to the message's current state, or creates one if the history has none. Does
     * not store it.
     */
    JobRun deriveRunFromMessage(JobStore.Contents contents, JobType type, StoredMessage message) {
        JobRun run = findRun(contents, type, message).orElseGet(() -> JobRun.ofExternalMessage(type.id(), message));
        String status = switch (message.state()) {
            case LEASED -> JobRun.RUNNING;
            case DEAD -> JobRun.DEAD;
            case READY, DELAYED, WAITING -> message.deliveryCount() > 0 ? JobRun.FAILED : JobRun.WAITING;
        };
        if (run.is(JobRun.COMPLETED)) {
            // The server has completed the job but has not acknowledged its message yet.
            return run;
        }
        long now = store.nowMillis();
        JobRun.State state =
                run.state().withMessageId(message.messageId()).withAttempts(message.deliveriesTotal(), now);
        boolean isChanged = !run.is(status) || state.attempts() != run.state().attempts();
        // Every delivery except the one that is still running has failed.
        boolean hasFailed =
                status.equals(JobRun.DEAD) || message.deliveryCount() > (status.equals(JobRun.RUNNING) ? 1 : 0);
        return run.with(state.withStatus(
                status, isChanged && hasFailed ? lastFailureReason(type, message) : state.error(), now));
    }

    /**
     * Describes the latest failure from the message's history, because its {@code lastError} may stem from an earlier
     * attempt.
     */
    private String lastFailureReason(JobType type, StoredMessage message) {
        List<String> events = peek(type, message.messageId()).stream()
                .flatMap(detail -> detail.history().stream())
                .map(entry -> entry.what())
                .toList();
        String event = events.reversed().stream()
                .filter(each -> !EVENTS_WITHOUT_FAILURE.contains(each))
                .findFirst()
                .orElse(events.isEmpty() ? "nacked" : events.getLast());
        return switch (event) {
            case "lease_expired" -> "the worker has not answered before its lease ended";
            case "nacked", "rejected" ->
                TextTruncation.line(message.lastError()
                        .map(text -> type.runsInServer() ? text.replaceFirst("^[\\w.]+Exception: ", "") : text)
                        .orElse("the worker has " + event + " it"));
            default -> event.replace('_', ' ');
        };
    }

    /**
     * Stores runs in batches and sends notifications for those that have just finished. The extra items are stored with
     * the last batch.
     */
    void saveAndNotify(
            JobStore.Contents contents, JobType type, List<JobRun> runs, List<? extends JobStore.Item> extraItems) {
        int from = 0;
        do {
            List<JobRun> batch = runs.subList(from, Math.min(runs.size(), from + BATCH_MAX));
            // Select the finished runs whose status or attempt count differs from the stored one, so that each outcome
            // is notified once.
            List<JobRun> newlyFinished = batch.stream()
                    .filter(run -> !run.isOpen()
                            && contents.find(JobRun.class, run.id())
                                    .filter(before -> before.is(run.state().status())
                                            && before.state().attempts()
                                                    == run.state().attempts())
                                    .isEmpty())
                    .toList();
            from += BATCH_MAX;
            List<JobStore.Item> items = new ArrayList<>(batch);
            items.addAll(from >= runs.size() ? extraItems : List.of());
            contents.putHistory(items);
            newlyFinished.forEach(run -> notifyFinished(type, run));
        } while (from < runs.size());
        enforceLimits(contents, type);
    }

    /** Stores a run that a request has ended, waits for the disk, and sends its notification. */
    void saveEnded(JobStore.Contents contents, JobType type, JobRun run, JobStore.QueueCheckpoint checkpoint) {
        contents.putDurably(List.of(run, checkpoint));
        notifyFinished(type, run);
        enforceLimitsAfterCommit(contents, type);
    }

    private void enforceLimits(JobStore.Contents contents, JobType type) {
        trimFinishedRuns(contents, type);
        if (!type.runsInServer()) {
            // Worker results and directly published jobs bypass ensureCapacity, so enforce the memory budget here.
            var _ = evictRunsIfFull(contents);
        }
    }

    /** Trims the history without failing the requests that were committed. The next poll of the queue trims again. */
    void enforceLimitsAfterCommit(JobStore.Contents contents, JobType type) {
        try {
            enforceLimits(contents, type);
        } catch (SynapException | SynapClientException e) {
            LOG.warn("the history of the job type {} is not trimmed: {}", type.id(), e.getMessage());
        }
    }

    void notifyFinished(JobType type, JobRun run) {
        JobRun.State state = run.state();
        if (type.runsInServer() && run.is(JobRun.DEAD)) {
            LOG.warn("the job {} of the type {} has failed: {}", run.id(), type.id(), state.error());
        }
        // The duration is -1 if the start time is unknown.
        counters.recordFinished(
                run.type(),
                state.status(),
                state.startedMs() == 0 ? -1 : Math.max(0, state.endedMs() - state.startedMs()));
        Map<String, Object> data = new LinkedHashMap<>(Map.of(
                "id",
                run.id(),
                "type",
                run.type(),
                "status",
                state.status(),
                "attempts",
                state.attempts(),
                JobRun.CORRELATION,
                run.correlationId()));
        if (!run.is(JobRun.COMPLETED)) {
            data.put("error", state.error());
        }
        notifier.completed(run.recipient(), run.id(), "job", run.is(JobRun.COMPLETED), data);
    }

    /**
     * Removes the type's oldest finished runs beyond the limit. Dead-lettered runs are limited separately, so that
     * completed runs do not evict runs that can be redriven.
     */
    void trimFinishedRuns(JobStore.Contents contents, JobType type) {
        for (JobStore.Group group : List.of(JobStore.Group.DEAD, JobStore.Group.ENDED)) {
            contents.removeRuns(excessRuns(contents, type, group, /* addedRuns= */ 0));
        }
    }

    /** Returns the oldest runs of a group that are beyond the limit once this many are added. */
    List<JobRun> excessRuns(JobStore.Contents contents, JobType type, JobStore.Group group, int addedRuns) {
        int runsMax = Math.min(
                settings.historyMax(),
                FINISHED_RUNS_MAX / Math.max(1, contents.list(JobType.class).size()));
        Collection<JobRun> runs = contents.runs(type.id(), group);
        return runs.stream()
                .limit(Math.max(0, runs.size() + addedRuns - runsMax))
                .toList();
    }
}
