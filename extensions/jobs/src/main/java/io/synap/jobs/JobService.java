package io.synap.jobs;

import io.synap.client.error.SynapClientException;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.http.WebhookClient;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The job subsystem: its commands and, on a writable server, the scheduler, the run history and the executor.
 * Thread-safe.
 */
public final class JobService implements ExtensionService {

    /**
     * The minimum ratio of the pause to the duration of a queue poll, which limits how long polling holds the store's
     * lock.
     */
    private static final int PAUSE_FACTOR = 4;

    /** The pause between two polls for the end of awaited jobs. */
    private static final long AWAITED_PAUSE_MILLIS = 25;

    /**
     * The dependencies of the built-in jobs and the schedules.
     *
     * @param removeProject removes a project with all it has, if it passes the test
     */
    public record Dependencies(
            RequestRollupJob rollups, BiPredicate<String, Predicate<LogProjectDefinition>> removeProject) {}

    private final JobCounters counters;
    private final JobStore jobStore;
    private final QueuePollBackoff pollBackoff =
            new QueuePollBackoff(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final JobRunHistory runs;
    private final JobRunTracker runTracker;
    private final JobDispatcher dispatcher;
    private final PollingLoop historyLoop = new PollingLoop("history", this::pollQueues);
    private final PollingLoop schedulerLoop;
    private final JobWaiters waiters;
    private final JobGroupCommit groupCommit;
    private final PollingLoop waitLoop = new PollingLoop("wait poll", this::pollAwaitedQueues);

    /** Whether the wait loop has found no waiter, and needs a wake-up for the next one. */
    private final AtomicBoolean isWaitLoopIdle = new AtomicBoolean(true);

    private volatile boolean started;
    private volatile boolean closed;

    /** Registers the command handlers without starting background work. */
    public JobService(
            LogProjectStore store,
            JobSettings settings,
            JobCounters counters,
            HttpAndMailTransport outboundTransport,
            CompletionNotifier notifier,
            Dependencies dependencies,
            ExtensionHandler.Registry handlers) {
        this.counters = counters;
        waiters = new JobWaiters(store.clock(), store.settings().heapBytesMax() / 8, this::onWait);
        jobStore = new JobStore(store.client(), waiters);
        runs = new JobRunHistory(store, settings, counters, notifier, this::onTypeActivity);
        runTracker = new JobRunTracker(store, counters, runs, pollBackoff);
        WebhookClient webhooks = new WebhookClient(
                new AllowedHosts("jobs.webhook_hosts", settings.webhookHosts(), ErrorCode.JOB_REFUSED),
                outboundTransport,
                store.clock());
        dispatcher = new JobDispatcher(
                store,
                runs,
                new JobExecutor(store, jobStore, runs, new MaintenanceJobs(store, jobStore, dependencies), webhooks));
        JobScheduler scheduler = new JobScheduler(store, settings, jobStore, runs, runTracker);
        schedulerLoop = new PollingLoop("scheduler", scheduler::publishDue);
        groupCommit = new JobGroupCommit(jobStore, settings, contents -> new JobBatch(contents, runs));
        ExtensionHandler.Registry ordered = groupCommit.inOrder(handlers);
        JobRunCommands runCommands =
                new JobRunCommands(store, jobStore, runs, runTracker, waiters, dispatcher, () -> started);
        runCommands.register(ordered, groupCommit);
        new JobReportCommand(store, jobStore, runs, runTracker).register(ordered, groupCommit);
        new JobTypeCommands(store, counters, jobStore, runs, webhooks).register(ordered);
        new JobScheduleCommands(store, jobStore, scheduler, runCommands, schedulerLoop::wake)
                .register(ordered, groupCommit);
    }

    /** The runs in the history that have this correlation id and that the caller may read, the oldest first. */
    public List<JobRun> correlated(String correlationId, ExtensionRequest.Caller caller) {
        groupCommit.awaitQueued();
        return jobStore.callLocked(JobStore.Contents::allRuns).stream()
                .filter(run -> run.correlationId().equals(correlationId))
                .filter(run -> caller.hasQueuePermission(Permission.READ, JobType.queue(run.type())))
                .sorted(Comparator.comparingLong(JobRun::createdMs).thenComparing(JobRun::id))
                .toList();
    }

    @Override
    public void start() {
        started = true;
        dispatcher.start();
        historyLoop.start();
        schedulerLoop.start();
    }

    @Override
    public void stop() {
        started = false;
        schedulerLoop.stop();
        historyLoop.stop();
        dispatcher.stop();
        waiters.endAll();
        counters.waiting.clear();
    }

    @Override
    public void close() {
        closed = true;
        groupCommit.close();
        waitLoop.stop();
    }

    private void onTypeActivity(JobType type) {
        if (type.runsInServer()) {
            dispatcher.wake(type.id());
        }
        if (pollBackoff.markDue(type.id())) {
            historyLoop.wake();
        }
    }

    private void onWait() {
        if (isWaitLoopIdle.getAndSet(false)) {
            waitLoop.start();
            waitLoop.wake();
        }
        if (closed) {
            // The request was queued before the service closed.
            waitLoop.stop();
            waiters.endAll();
        }
    }

    /**
     * Looks for awaited jobs that have ended without a request to this service, such as by {@code queue.ack}. On a
     * replica, the refresh of the store finds them.
     */
    private long pollAwaitedQueues() {
        // The flag is set before the check, so that a wait that begins in between wakes the loop.
        isWaitLoopIdle.set(true);
        Set<String> types = waiters.awaitedTypes();
        if (types.isEmpty()) {
            return Long.MAX_VALUE;
        }
        isWaitLoopIdle.set(false);
        long start = System.nanoTime();
        if (started) {
            types.stream().filter(this::hasUnrecordedEnd).forEach(this::pollQueue);
        } else {
            refreshOrEndWaits();
        }
        return Math.max(AWAITED_PAUSE_MILLIS, PAUSE_FACTOR * (System.nanoTime() - start) / 1_000_000);
    }

    private void refreshOrEndWaits() {
        try {
            // A reload of the store does not report the runs that the primary has removed.
            jobStore.runLocked(contents ->
                    waiters.endIf(id -> contents.find(JobRun.class, id).isEmpty()));
        } catch (SynapClientException e) {
            // This node cannot read the runs any more, for example after a shard migration. The clients wait elsewhere.
            waiters.endAll();
        }
    }

    /** Reads the queue's counters without the store's lock, so that the check delays no request. */
    private boolean hasUnrecordedEnd(String type) {
        return jobStore.callWithoutRefresh(contents -> contents.find(JobType.class, type))
                // The server records the completions of its own jobs, whose acknowledgements follow.
                .filter(found -> !found.runsInServer())
                .flatMap(runs::stats)
                .filter(stats -> jobStore.callWithoutRefresh(
                        contents -> JobRunTracker.hasUnrecordedEnd(contents, type, stats.counts())))
                .isPresent();
    }

    private void pollQueue(String id) {
        jobStore.runLocked(
                contents -> contents.find(JobType.class, id).ifPresent(type -> runTracker.pollQueue(contents, type)));
    }

    private long pollQueues() {
        long start = System.nanoTime();
        List<JobType> types = jobStore.callLocked(contents -> contents.list(JobType.class));
        dispatcher.setTypes(types);
        RuntimeException failure = null;
        for (JobType each : types) {
            if (!pollBackoff.isDue(each.id())) {
                continue;
            }
            try {
                if (!jobStore.callWithoutRefresh(contents -> runTracker.isBusyWithCompletions(contents, each.id()))
                        || hasUnrecordedEnd(each.id())) {
                    pollQueue(each.id());
                }
            } catch (RuntimeException e) {
                // One type must not hold up the others.
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return Math.max(
                pollBackoff.shortestPauseMillis(types.stream().map(JobType::id).collect(Collectors.toSet())),
                PAUSE_FACTOR * (System.nanoTime() - start) / 1_000_000);
    }
}
