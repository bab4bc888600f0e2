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

    /** The pause after a queue poll is at least so many times as long as the poll, which locks the store. */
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
    private final JobDispatcher workers;
    private final PollingLoop watching = new PollingLoop("history", this::watch);
    private final PollingLoop scheduling;

    /** Starts nothing. */
    public JobService(
            LogProjectStore store,
            JobSettings settings,
            JobCounters counters,
            HttpAndMailTransport outboundTransport,
            CompletionNotifier notifier,
            Dependencies parts,
            ExtensionHandler.Registry handlers) {
        this.counters = counters;
        jobStore = new JobStore(store.client());
        JobRunHistory runs = new JobRunHistory(store, settings, counters, notifier, this::touched);
        runTracker = new JobRunTracker(store, counters, runs, pollBackoff);
        WebhookClient webhooks = new WebhookClient(
                new AllowedHosts("jobs.webhook_hosts", settings.webhookHosts(), ErrorCode.JOB_REFUSED),
                outboundTransport,
                store.clock());
        workers = new JobDispatcher(
                store,
                runs,
                new JobExecutor(store, jobStore, runs, new MaintenanceJobs(store, jobStore, parts), webhooks));
        JobScheduler scheduler = new JobScheduler(store, settings, jobStore, runs);
        scheduling = new PollingLoop("scheduler", scheduler::publishDue);
        JobRunCommands runCommands = new JobRunCommands(store, jobStore, runs);
        runCommands.register(handlers);
        new JobTypeCommands(store, counters, jobStore, runs, webhooks).register(handlers);
        new JobScheduleCommands(store, jobStore, scheduler, runCommands, scheduling::wake).register(handlers);
    }

    /** The runs in the history that have this correlation id and that the caller may read, the oldest first. */
    public List<JobRun> correlated(String correlationId, ExtensionRequest.Caller caller) {
        return jobStore.with(contents -> contents.list(JobRun.class)).stream()
                .filter(run -> run.correlationId().equals(correlationId))
                .filter(run -> caller.hasQueuePermission(Permission.READ, JobType.queue(run.type())))
                .sorted(Comparator.comparingLong(JobRun::createdMs))
                .toList();
    }

    @Override
    public void start() {
        workers.start();
        watching.start();
        scheduling.start();
    }

    @Override
    public void stop() {
        scheduling.stop();
        watching.stop();
        workers.stop();
        counters.waiting.clear();
    }

    private void touched(String type) {
        workers.wake(type);
        if (pollBackoff.markDue(type)) {
            watching.wake();
        }
    }

    private long watch() {
        long start = System.nanoTime();
        List<JobType> types = jobStore.with(contents -> contents.list(JobType.class));
        workers.serve(types);
        RuntimeException failure = null;
        for (JobType each : types) {
            if (!pollBackoff.isDue(each.id())) {
                continue;
            }
            try {
                jobStore.use(contents -> contents.find(JobType.class, each.id())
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
