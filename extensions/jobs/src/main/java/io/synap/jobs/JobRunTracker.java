package io.synap.jobs;

import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.MessagePage;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.storage.StorageCalls;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Polls the job queues and updates the run history, so that a worker needs only ordinary queue commands. Guarded by
 * the job store's lock.
 *
 * <p>A run (a job's history entry) mirrors its message while that exists. A message that has disappeared was either
 * acknowledged or deleted. The tracker infers which by comparing the queue's counters with the checkpoint of the
 * previous poll. If both are possible, the run's status becomes unknown. A request that completes or cancels a job adds
 * its change to the checkpoint, so that it is not attributed to another job.
 *
 * <p>A scan of a long queue holds the lock for long. Between such scans, the tracker reads only the head of the queue,
 * where workers receive their jobs.
 */
final class JobRunTracker {
    private static final int PAGE_MESSAGES = 250;
    private static final int PAGES_MAX = 200;
    /** The ratio of the pause between two scans of a long queue to the duration of a scan. */
    private static final int SCAN_PAUSE_FACTOR = 20;

    private static final long SCAN_PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);
    private static final QueueStats.Counts ZERO_COUNTS = new QueueStats.Counts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private static final long BUSY_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** @param acked the acknowledgements of the checkpoint after the poll */
    private record LastPoll(long nanos, long acked) {
        boolean isOlderThanBusyPause() {
            return System.nanoTime() - nanos > BUSY_PAUSE_NANOS;
        }
    }

    private final JobCounters counters;
    private final LogProjectStore store;
    private final JobRunHistory runHistory;
    private final QueuePollBackoff pollBackoff;
    private final BlockingQueues<byte[]> queues;
    /** The time of the next scan of each long queue, by type, as {@link System#nanoTime}. */
    private final Map<String, Long> nextScanNanos = new HashMap<>();

    private final Map<String, LastPoll> lastPolls = new HashMap<>();

    JobRunTracker(LogProjectStore store, JobCounters counters, JobRunHistory runHistory, QueuePollBackoff pollBackoff) {
        this.counters = counters;
        this.pollBackoff = pollBackoff;
        this.store = store;
        this.runHistory = runHistory;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    /**
     * Returns the queue counters of the previous poll. Its {@code reported} counts the deliveries recorded since that
     * poll, and {@code exact} means that the counters did not change during that poll.
     */
    private static JobStore.QueueCheckpoint lastCheckpoint(JobStore.Contents contents, String type) {
        return contents.find(JobStore.QueueCheckpoint.class, type)
                .orElse(new JobStore.QueueCheckpoint(
                        type, ZERO_COUNTS, /* inFlight= */ 0, /* reported= */ 0, /* exact= */ true));
    }

    /**
     * Returns the checkpoint to store with runs of one type that change outside a scan, so that nothing is counted twice.
     *
     * @param acked how many of their messages were acknowledged
     * @param removed how many of their messages were removed
     */
    static JobStore.QueueCheckpoint checkpointWith(
            JobStore.Contents contents, List<JobRun> runs, long acked, long removed) {
        long deliveries = runs.stream()
                .mapToLong(run -> unrecordedAttempts(contents, run))
                .sum();
        return lastCheckpoint(contents, runs.getFirst().type()).plus(deliveries, acked, removed);
    }

    /** Returns how many more attempts the run has than its stored version. */
    private static long unrecordedAttempts(JobStore.Contents contents, JobRun run) {
        return run.state().attempts()
                - contents.find(JobRun.class, run.id())
                        .map(stored -> stored.state().attempts())
                        .orElse(0L);
    }

    /** Reconciles the type's runs if its queue has changed since the checkpoint, and schedules the next poll. */
    void pollQueue(JobStore.Contents contents, JobType type) {
        QueueStats statsBeforeScan = runHistory.statsOrCreateQueue(type);
        counters.waiting.put(type.id(), statsBeforeScan.depth() - statsBeforeScan.inFlight());
        JobStore.QueueCheckpoint checkpoint = lastCheckpoint(contents, type.id());
        // Open runs are waiting, running or awaiting a retry. A message id of 0 means that the id is not stored yet.
        Collection<JobRun> open = contents.runs(type.id(), JobStore.Group.OPEN);
        boolean hasChanged = !statsBeforeScan.counts().equals(checkpoint.counts())
                || statsBeforeScan.inFlight() != checkpoint.inFlight()
                || open.size() > statsBeforeScan.depth()
                || open.stream().anyMatch(run -> run.state().messageId() == 0);
        long startNanos = System.nanoTime();
        nextScanNanos.values().removeIf(next -> next - startNanos <= 0);
        if (hasChanged && !(nextScanNanos.containsKey(type.id()) && reconcileHead(contents, type, checkpoint))) {
            reconcile(contents, type, checkpoint, statsBeforeScan);
            if (statsBeforeScan.depth() > PAGE_MESSAGES && !type.runsInServer()) {
                long endNanos = System.nanoTime();
                nextScanNanos.put(
                        type.id(),
                        endNanos + Math.min(SCAN_PAUSE_NANOS_MAX, SCAN_PAUSE_FACTOR * (endNanos - startNanos)));
            }
        }
        runHistory.trimFinishedRuns(contents, type);
        pollBackoff.recordPoll(type.id(), hasChanged, statsBeforeScan.depth() == 0);
        lastPolls.values().removeIf(LastPoll::isOlderThanBusyPause);
        lastPolls.put(
                type.id(),
                new LastPoll(
                        System.nanoTime(),
                        lastCheckpoint(contents, type.id()).counts().acked()));
    }

    /**
     * Whether a job has ended that the history has not recorded. The counters may be older than the checkpoint, so they
     * can be read without the lock.
     */
    static boolean hasUnrecordedEnd(JobStore.Contents contents, String type, QueueStats.Counts counts) {
        QueueStats.Counts recorded = lastCheckpoint(contents, type).counts();
        return counts.acked() > recorded.acked()
                || counts.deadLettered() > recorded.deadLettered()
                || counts.removed() > recorded.removed()
                || counts.purged() > recorded.purged();
    }

    /**
     * Whether a poll can be left out, because the workers have completed jobs with requests since a recent one. A poll
     * would delay those requests, and only find which jobs are running.
     */
    boolean isBusyWithCompletions(JobStore.Contents contents, String type) {
        LastPoll last = lastPolls.get(type);
        return last != null
                && !last.isOlderThanBusyPause()
                && lastCheckpoint(contents, type).counts().acked() > last.acked();
    }

    /** Like {@link #pollQueue}, but always covers the whole queue. Use this before a decision that needs a run's status. */
    void synchronize(JobStore.Contents contents, JobType type) {
        nextScanNanos.remove(type.id());
        pollQueue(contents, type);
    }

    /** Whether every message that has left the queue between two readings of its counters was acknowledged. */
    private static boolean leftOnlyByAck(QueueStats.Counts before, QueueStats.Counts after) {
        return after.acked() >= before.acked()
                && after.deadLettered() == before.deadLettered()
                && after.removed() == before.removed()
                && after.purged() == before.purged();
    }

    /**
     * Updates the runs of the queue's first page, and completes the older runs whose messages have vanished. The
     * checkpoint advances only by these changes, so that the next scan finds the others. Returns false, and changes
     * nothing, if a vanished message may not have been acknowledged.
     */
    private boolean reconcileHead(JobStore.Contents contents, JobType type, JobStore.QueueCheckpoint checkpoint) {
        MessagePage head = queues.messages(type.queue(), PAGE_MESSAGES, Optional.empty());
        long lastId = head.cursor().isEmpty()
                ? Long.MAX_VALUE
                : head.messages().stream()
                        .mapToLong(StoredMessage::messageId)
                        .max()
                        .orElse(0);
        Map<String, JobRun> runsInQueue =
                deriveRuns(contents, type, head.messages().iterator());
        List<JobRun> missing = contents.runs(type.id(), JobStore.Group.OPEN).stream()
                .filter(run -> run.state().messageId() != 0 && run.state().messageId() <= lastId)
                .filter(run -> !runsInQueue.containsKey(run.id()))
                .toList();
        addRunsOfExistingMessages(contents, type, missing, runsInQueue);
        QueueStats stats = runHistory.statsOrCreateQueue(type);
        if (!leftOnlyByAck(checkpoint.counts(), stats.counts())) {
            return false;
        }
        List<JobRun> completed = missing.stream()
                .filter(run -> !runsInQueue.containsKey(run.id()))
                .map(run -> inferFinalStatus(type, run, checkpoint.counts(), stats, /* unobservedDeliveries= */ 0))
                .toList();
        List<JobRun> changed = Stream.concat(
                        runsInQueue.values().stream().filter(run -> !contents.isStored(run)), completed.stream())
                .toList();
        if (!changed.isEmpty()) {
            runHistory.saveAndNotify(
                    contents,
                    type,
                    changed,
                    List.of(checkpointWith(contents, changed, completed.size(), /* removed= */ 0)));
        }
        return true;
    }

    /** Looks up the messages of runs that a scan has not met, and adds the runs of those that exist. */
    private void addRunsOfExistingMessages(
            JobStore.Contents contents, JobType type, List<JobRun> missing, Map<String, JobRun> runsInQueue) {
        Map<Long, JobRun> runsByMessage = new LinkedHashMap<>();
        missing.stream()
                .filter(run -> run.state().messageId() != 0 && !runsInQueue.containsKey(run.id()))
                .forEach(run -> runsByMessage.put(run.state().messageId(), run));
        for (StoredMessage message : runHistory.peekAll(type, List.copyOf(runsByMessage.values()))) {
            runsInQueue.put(
                    Objects.requireNonNull(runsByMessage.get(message.messageId()))
                            .id(),
                    runHistory.deriveRunFromMessage(contents, type, message));
        }
    }

    /**
     * Updates the runs whose messages still exist, infers the outcome of the others, and stores them with the next
     * checkpoint. A dead run is one whose message was dead-lettered.
     */
    private void reconcile(
            JobStore.Contents contents, JobType type, JobStore.QueueCheckpoint checkpoint, QueueStats statsBeforeScan) {
        Map<String, JobRun> runsInQueue =
                deriveRuns(contents, type, messages(type).iterator());
        // Also check dead runs if dead letters have left the queue, because a worker can finish a redriven job between
        // two polls.
        boolean checksDeadRuns = !type.runsInServer()
                && deadLetterRemovalCounter(statsBeforeScan.counts()) != deadLetterRemovalCounter(checkpoint.counts());
        List<JobRun> missing = Stream.concat(
                        contents.runs(type.id(), JobStore.Group.OPEN).stream(),
                        contents.runs(type.id(), JobStore.Group.DEAD).stream()
                                .filter(run -> checksDeadRuns && run.state().messageId() != 0))
                .filter(run -> !runsInQueue.containsKey(run.id()))
                .toList();
        // Search the dead letters for dead runs, and for runs whose message id is 0 because the server stopped before
        // storing it.
        if (missing.stream().anyMatch(run -> !run.isOpen() || run.state().messageId() == 0)) {
            deadLetters(type)
                    .filter(letter ->
                            JobRunHistory.findRun(contents, type, letter).isPresent())
                    .map(letter -> runHistory.deriveRunFromMessage(contents, type, letter))
                    .forEach(run -> runsInQueue.putIfAbsent(run.id(), run));
        }
        addRunsOfExistingMessages(contents, type, missing, runsInQueue);
        QueueStats statsAfterScan = runHistory.statsOrCreateQueue(type);
        boolean countersWereStable = statsAfterScan.counts().equals(statsBeforeScan.counts());
        List<JobRun> changed = new ArrayList<>();
        long attributedDeliveries = checkpoint.reported();
        for (JobRun run : runsInQueue.values()) {
            attributedDeliveries += unrecordedAttempts(contents, run);
            if (!contents.isStored(run)) {
                changed.add(run);
            }
        }
        List<JobRun> vanishedRuns = missing.stream()
                .filter(run -> !runsInQueue.containsKey(run.id()))
                .toList();
        // If exactly one message was acknowledged and vanished, all deliveries not attributed to other messages belong
        // to it.
        boolean isSingleAck = countersWereStable
                && checkpoint.exact()
                && vanishedRuns.size() == 1
                && statsAfterScan.counts().acked() - checkpoint.counts().acked() == 1;
        long unobservedDeliveries = isSingleAck
                ? statsAfterScan.counts().delivered() - checkpoint.counts().delivered() - attributedDeliveries
                : 0;
        long vanishedDeadRuns =
                vanishedRuns.stream().filter(run -> !run.isOpen()).count();
        long redriven = statsAfterScan.counts().redriven() - checkpoint.counts().redriven();
        // Dead runs count as redriven only if there were enough redrives for all of them.
        vanishedRuns.forEach(run -> changed.add(
                run.isOpen() || vanishedDeadRuns <= redriven
                        ? inferFinalStatus(type, run, checkpoint.counts(), statsAfterScan, unobservedDeliveries)
                        : afterDeadLetterVanished(run, redriven > 0)));
        runHistory.saveAndNotify(
                contents,
                type,
                changed,
                List.of(new JobStore.QueueCheckpoint(
                        type.id(), statsBeforeScan.counts(), statsBeforeScan.inFlight(), 0, countersWereStable)));
    }

    /** Derives the runs of the queued messages, by run ID. Untracked messages are skipped once the history is full. */
    private Map<String, JobRun> deriveRuns(JobStore.Contents contents, JobType type, Iterator<StoredMessage> messages) {
        Map<String, JobRun> runsInQueue = new LinkedHashMap<>();
        long remainingCapacity = runHistory.remainingRunCapacity(contents, type);
        while (messages.hasNext()) {
            StoredMessage message = messages.next();
            if (JobRunHistory.findRun(contents, type, message).isPresent() || remainingCapacity-- > 0) {
                JobRun run = runHistory.deriveRunFromMessage(contents, type, message);
                runsInQueue.putIfAbsent(run.id(), run);
            }
        }
        return runsInQueue;
    }

    /** Returns a counter that increases whenever a dead letter leaves the queue. */
    private static long deadLetterRemovalCounter(QueueStats.Counts counts) {
        return counts.redriven() + counts.deadLettersDropped() + counts.removed() + counts.purged();
    }

    /**
     * Updates a dead run whose dead letter no longer exists. Its status is unknown if it may have been redriven.
     * Otherwise its message id is cleared, so that later redrives are not attributed to it.
     */
    private JobRun afterDeadLetterVanished(JobRun run, boolean mayBeRedriven) {
        return run.with(
                mayBeRedriven
                        ? run.state()
                                .withStatus(
                                        JobRun.UNKNOWN,
                                        "its dead letter has left the queue while some were redriven and some removed",
                                        store.nowMillis())
                        : run.state().withMessageId(0));
    }

    /**
     * Infers from the queue's counters whether a run whose message has vanished was completed or cancelled.
     *
     * @param unobservedDeliveries the run's deliveries since the last poll, or 0 if unknown
     */
    private JobRun inferFinalStatus(
            JobType type, JobRun run, QueueStats.Counts previousCounts, QueueStats queue, long unobservedDeliveries) {
        QueueStats.Counts counts = queue.counts();
        long now = store.nowMillis();
        JobRun.State state = run.state();
        // The server records its own completions directly, and a worker's completion requires an acknowledgement.
        if (type.runsInServer() || counts.acked() <= previousCounts.acked()) {
            return run.with(state.withStatus(JobRun.CANCELLED, "its message was removed from the queue", now));
        }
        // Messages were also removed, purged or dropped as dead letters, so this one may not have been acknowledged.
        if (counts.removed() > previousCounts.removed()
                || counts.purged() > previousCounts.purged()
                || counts.deadLettered() - previousCounts.deadLettered()
                        > queue.deadLetters() + counts.redriven() - previousCounts.redriven()) {
            return run.with(state.withStatus(
                    JobRun.UNKNOWN,
                    "its message has left the queue while some were acknowledged and some removed",
                    now));
        }
        // A job that was not running at the last poll needed at least one more delivery to complete.
        long attempts = state.attempts() + Math.max(unobservedDeliveries, run.is(JobRun.RUNNING) ? 0 : 1);
        return run.with(state.withAttempts(attempts, now).withStatus(JobRun.COMPLETED, state.error(), now));
    }

    private Stream<StoredMessage> messages(JobType type) {
        return streamPagedMessages(cursor -> queues.messages(type.queue(), PAGE_MESSAGES, cursor));
    }

    private Stream<StoredMessage> deadLetters(JobType type) {
        return streamPagedMessages(cursor -> {
            DeadLetterPage page =
                    queues.deadLetters().list(type.queue(), DeadLetterFilter.all(), PAGE_MESSAGES, cursor);
            return new MessagePage(page.letters(), page.cursor());
        });
    }

    /** Streams messages with only one page on the heap at a time. */
    private static Stream<StoredMessage> streamPagedMessages(Function<Optional<String>, MessagePage> read) {
        return StorageCalls.pages(
                        read.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(read))
                .limit(PAGES_MAX)
                .flatMap(page -> page.messages().stream());
    }
}
