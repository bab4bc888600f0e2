package io.synap.jobs;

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

    /**
     * The dependencies of the built-in jobs.
     *
     * @param removeProject removes a project with all it has, if it passes the test
     */
    public record Dependencies(
            RequestRollupJob rollups, BiPredicate<String, Predicate<LogProjectDefinition>> removeProject) {}

    private final JobCounters counters;
    private final JobStore jobStore;
    private final QueuePollBackoff pollBackoff =
            new QueuePollBackoff(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final JobRunTracker runTracker;
    private final JobDispatcher dispatcher;
    private final PollingLoop historyLoop = new PollingLoop("history", this::pollQueues);
    private final PollingLoop schedulerLoop;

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
        jobStore = new JobStore(store.client());
        JobRunHistory runs = new JobRunHistory(store, settings, counters, notifier, this::onTypeActivity);
        runTracker = new JobRunTracker(store, counters, runs, pollBackoff);
        WebhookClient webhooks = new WebhookClient(
                new AllowedHosts("jobs.webhook_hosts", settings.webhookHosts(), ErrorCode.JOB_REFUSED),
                outboundTransport,
                store.clock());
        dispatcher = new JobDispatcher(
                store,
                runs,
                new JobExecutor(store, jobStore, runs, new MaintenanceJobs(store, jobStore, dependencies), webhooks));
        JobScheduler scheduler = new JobScheduler(store, settings, jobStore, runs);
        schedulerLoop = new PollingLoop("scheduler", scheduler::publishDue);
        JobRunCommands runCommands = new JobRunCommands(store, jobStore, runs);
        runCommands.register(handlers);
        new JobTypeCommands(store, counters, jobStore, runs, webhooks).register(handlers);
        new JobScheduleCommands(store, jobStore, scheduler, runCommands, schedulerLoop::wake).register(handlers);
    }

    /** The runs in the history that have this correlation id and that the caller may read, the oldest first. */
    public List<JobRun> correlated(String correlationId, ExtensionRequest.Caller caller) {
        return jobStore.callLocked(contents -> contents.list(JobRun.class)).stream()
                .filter(run -> run.correlationId().equals(correlationId))
                .filter(run -> caller.hasQueuePermission(Permission.READ, JobType.queue(run.type())))
                .sorted(Comparator.comparingLong(JobRun::createdMs))
                .toList();
    }

    @Override
    public void start() {
        dispatcher.start();
        historyLoop.start();
        schedulerLoop.start();
    }

    @Override
    public void stop() {
        schedulerLoop.stop();
        historyLoop.stop();
        dispatcher.stop();
        counters.waiting.clear();
    }

    private void onTypeActivity(String type) {
        dispatcher.wake(type);
        if (pollBackoff.markDue(type)) {
            historyLoop.wake();
        }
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
                jobStore.runLocked(contents -> contents.find(JobType.class, each.id())
                        .ifPresent(type -> runTracker.pollQueue(contents, type)));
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
