package io.synap.jobs;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.MessageDetail;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.StoredMessage;
import io.synap.client.wire.Value;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes jobs and keeps their history within its bounds. Thread-safe: callers hold the job store's lock. */
final class JobRunHistory {
    /** Runs of one commit. A command has at most 1,000 events by default. */
    static final int BATCH_MAX = 100;

    private static final Logger LOG = LoggerFactory.getLogger(JobRunHistory.class);
    /** Of all types. Each run takes some hundred bytes of heap. */
    private static final int OPEN_MAX = 20_000;

    private static final int ENDED_MAX = 10_000;

    /** More than the message and the run of one tick of a schedule. */
    private static final int SCHEDULED_BYTES_MAX = 10 << 10;

    private static final Duration BACKOFF_MAX = Duration.ofHours(1);
    private static final Duration DEAD_RETENTION = Duration.ofDays(30);

    private final JobCounters counters;
    private final LogProjectStore store;
    private final JobSettings settings;
    private final CompletionNotifier notifier;
    private final Consumer<String> touched;
    private final BlockingQueues<byte[]> queues;

    /** @param touched gets a type that may be new, or that has a further job */
    JobRunHistory(
            LogProjectStore store,
            JobSettings settings,
            JobCounters counters,
            CompletionNotifier notifier,
            Consumer<String> touched) {
        this.settings = settings;
        this.counters = counters;
        this.touched = touched;
        this.store = store;
        this.notifier = notifier;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /** Creates the queue of a type, or changes its settings. */
    void configure(JobType type) {
        queues.create(
                type.queue(),
                QueueSettings.none()
                        .maxDepth(settings.waitingMax())
                        .lease(Duration.ofMillis(type.timeoutMs()))
                        .maxDeliveries(type.attemptsMax())
                        .backoff(Duration.ofMillis(type.backoffMs()), BACKOFF_MAX)
                        .deadLettersMax(settings.historyMax())
                        .deadLetterRetention(DEAD_RETENTION));
        touched.accept(type.id());
    }

    /** Empty if the queue does not exist. */
    Optional<QueueStats> stats(JobType type) {
        return StorageCalls.find(ErrorCode.QUEUE_NOT_FOUND, () -> queues.stats(type.queue()));
    }

    /** The same after creating a missing queue. */
    QueueStats open(JobType type) {
        return stats(type).orElseGet(() -> {
            configure(type);
            return queues.stats(type.queue());
        });
    }

    /** Empty if the message is gone. */
    Optional<MessageDetail<byte[]>> peek(JobType type, long messageId) {
        return StorageCalls.find(ErrorCode.MESSAGE_NOT_FOUND, () -> queues.peek(type.queue(), messageId));
    }

    /** The history's free capacity for runs of a type. */
    long freeRuns(JobStore.Contents contents, JobType type) {
        // Other types must not keep the built-in ones from running.
        long all = type.handler().equals(JobType.BUILT_IN)
                ? 0
                : contents.list(JobType.class).stream()
                        .mapToLong(each ->
                                contents.runs(each.id(), JobStore.Group.OPEN).size())
                        .sum();
        return OPEN_MAX - all;
    }

    /**
     * The free capacity for jobs of a type; at least one.
     *
     * @throws SynapException QUEUE_FULL
     */
    long requireCapacity(JobStore.Contents contents, JobType type) {
        QueueStats queue = open(type);
        long configuredMax = queue.settings().maxDepth().orElse(0);
        long depthMax = configuredMax == 0 ? OPEN_MAX : configuredMax;
        long room = Math.min(freeRuns(contents, type), depthMax - queue.depth());
        if (room <= 0) {
            throw new SynapException(
                    ErrorCode.QUEUE_FULL,
                    "too many jobs wait: at most " + depthMax + " of a type (jobs.waiting_max), and " + OPEN_MAX
                            + " of all types");
        }
        var _ = freeHistory(contents);
        long fitting = store.storageBudget().freeBytes(type.queue()) / SCHEDULED_BYTES_MAX;
        if (fitting <= 0) {
            throw new SynapException(
                    ErrorCode.QUEUE_FULL, "jobs and dead letters fill their share of logs.stored_bytes_max");
        }
        return Math.min(room, fitting);
    }

    /**
     * Removes some old runs if the job store exceeds its share of the memory. False if it is full and has none to
     * remove.
     */
    boolean freeHistory(JobStore.Contents contents) {
        if (store.storageBudget().freeBytes(JobStore.ROOM) > 0) {
            return true;
        }
        Collection<JobRun> longest = contents.list(JobType.class).stream()
                .map(type -> contents.runs(type.id(), JobStore.Group.ENDED))
                .max(Comparator.comparingInt(Collection::size))
                .orElse(List.of());
        List<JobRun> oldest =
                longest.stream().limit(Math.min(BATCH_MAX, longest.size() / 2)).toList();
        contents.remove(oldest);
        return !oldest.isEmpty();
    }

    /** Publishes jobs and stores items atomically. */
    void publish(
            JobStore.Contents contents, JobType type, List<UnpublishedJob> jobs, List<? extends JobStore.Item> beside) {
        List<JobStore.Item> items = new ArrayList<>(beside);
        if (contents.find(JobType.class, type.id()).isEmpty()) {
            items.add(type);
        }
        List<Value> answers = contents.commit(items, jobs);
        touched.accept(type.id());
        List<JobRun> published = new ArrayList<>();
        for (int i = 0; i < jobs.size(); i++) {
            JobRun run = jobs.get(i).run();
            Value id = answers.get(i).get("message_id");
            if (id.isNull()) {
                String why = "the queue has refused the message: "
                        + answers.get(i).get("error").text();
                save(
                        contents,
                        type,
                        List.of(run.with(run.state().as(JobRun.CANCELLED, why, store.nowMillis()))),
                        List.of());
            } else {
                published.add(run.with(run.state().ofMessage(Long.parseLong(id.text()))));
            }
        }
        try {
            if (!published.isEmpty()) {
                contents.record(published);
            }
        } catch (SynapException | SynapClientException e) {
            // The jobs are published, so the caller must not get an error. After a restart the run tracker finds their
            // messages.
            LOG.warn("the message ids of {} jobs are not stored: {}", published.size(), e.getMessage());
            published.forEach(contents::updateCached);
        }
    }

    /** The run of a message; empty if the history has none. A copy of a message does not belong to the run of the original. */
    static Optional<JobRun> of(JobStore.Contents contents, JobType type, StoredMessage message) {
        return contents.find(JobRun.class, message.headers().getOrDefault(JobRun.ID, ""))
                .filter(run -> run.type().equals(type.id()))
                .filter(run -> run.state().messageId() == message.messageId()
                        || (run.state().messageId() == 0 && run.isOpen()))
                .or(() -> contents.find(JobRun.class, JobRun.adoptedId(type.id(), message.messageId())));
    }

    /** The run of a message as the message is now, also if the history has none. It is not stored. */
    JobRun present(JobStore.Contents contents, JobType type, StoredMessage message) {
        JobRun run = of(contents, type, message).orElseGet(() -> JobRun.adopting(type.id(), message));
        String status = switch (message.state()) {
            case LEASED -> JobRun.RUNNING;
            case DEAD -> JobRun.DEAD;
            case READY, DELAYED, WAITING -> message.deliveryCount() > 0 ? JobRun.FAILED : JobRun.WAITING;
        };
        if (run.is(JobRun.COMPLETED)) {
            // The server has executed it, and has not acknowledged it yet.
            return run;
        }
        long now = store.nowMillis();
        JobRun.State state = run.state().ofMessage(message.messageId()).attempted(message.deliveriesTotal(), now);
        boolean isChanged = !run.is(status) || state.attempts() != run.state().attempts();
        boolean hasFailed =
                status.equals(JobRun.DEAD) || message.deliveryCount() > (status.equals(JobRun.RUNNING) ? 1 : 0);
        return run.with(state.as(status, isChanged && hasFailed ? error(type, message) : state.error(), now));
    }

    /** A message keeps the text of an earlier failure if a later one has none. */
    private String error(JobType type, StoredMessage message) {
        String event = peek(type, message.messageId())
                .filter(detail -> !detail.history().isEmpty())
                .map(detail -> detail.history().getLast().what())
                .orElse("nacked");
        return switch (event) {
            case "lease_expired" -> "the worker has not answered before its lease ended";
            case "nacked", "rejected" ->
                TextTruncation.line(message.lastError()
                        .map(text -> type.runsInServer() ? text.replaceFirst("^[\\w.]+Exception: ", "") : text)
                        .orElse("the worker has " + event + " it"));
            default -> event.replace('_', ' ');
        };
    }

    /** Stores runs of a type and reports those that have ended. The other items are stored with the last of them. */
    void save(JobStore.Contents contents, JobType type, List<JobRun> runs, List<? extends JobStore.Item> beside) {
        int from = 0;
        do {
            List<JobRun> batch = runs.subList(from, Math.min(runs.size(), from + BATCH_MAX));
            List<JobRun> ended = batch.stream()
                    .filter(run -> !run.isOpen()
                            && contents.find(JobRun.class, run.id())
                                    .filter(before -> before.is(run.state().status())
                                            && before.state().attempts()
                                                    == run.state().attempts())
                                    .isEmpty())
                    .toList();
            from += BATCH_MAX;
            List<JobStore.Item> items = new ArrayList<>(batch);
            items.addAll(from >= runs.size() ? beside : List.of());
            contents.record(items);
            ended.forEach(run -> report(type, run));
        } while (from < runs.size());
        trim(contents, type);
        if (!type.runsInServer()) {
            // Results of workers and jobs from queue commands do not pass requireRoom.
            var _ = freeHistory(contents);
        }
    }

    private void report(JobType type, JobRun run) {
        JobRun.State state = run.state();
        if (type.runsInServer() && run.is(JobRun.DEAD)) {
            LOG.warn("the job {} of the type {} has failed: {}", run.id(), type.id(), state.error());
        }
        counters.ended(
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

    /** Dead runs have a bound of their own, so that completed ones do not evict those that can be redriven. */
    void trim(JobStore.Contents contents, JobType type) {
        int most = Math.min(
                settings.historyMax(),
                ENDED_MAX / Math.max(1, contents.list(JobType.class).size()));
        for (JobStore.Group group : List.of(JobStore.Group.DEAD, JobStore.Group.ENDED)) {
            Collection<JobRun> runs = contents.runs(type.id(), group);
            contents.remove(runs.stream().limit(Math.max(0, runs.size() - most)).toList());
        }
    }
}
