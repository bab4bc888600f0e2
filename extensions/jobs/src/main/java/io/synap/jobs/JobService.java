package io.synap.jobs;

import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.http.OutboundTransport;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.AllowedHosts;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The job subsystem: its commands and, on a writable server, the scheduler, the run history and the executor.
 * Thread-safe.
 */
public final class JobService {
    /** It exists from the first use of jobs on. */
    public static final String ROOM = JobStore.ROOM;

    public static final List<String> BUILT_IN_QUEUES = Stream.of(BuiltInJobType.values())
            .map(each -> JobType.queue(each.name()))
            .toList();

    public static final List<LogCommand> COMMANDS = Stream.of(
                    JobTypeCommands.COMMANDS, JobRunCommands.COMMANDS, JobScheduleCommands.COMMANDS)
            .flatMap(List::stream)
            .toList();

    /** The pause after a queue poll is at least so many times as long as the poll, which locks the store. */
    private static final int PAUSE_FACTOR = 4;

    /**
     * What the built-in jobs need of other features.
     *
     * @param foldRequests returns the result of its job
     * @param removeProject removes a project with all it has, if it passes the test
     */
    public record Parts(
            Supplier<Object> foldRequests, BiPredicate<String, Predicate<LogProjectDefinition>> removeProject) {}

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final QueuePollBackoff pollBackoff =
            new QueuePollBackoff(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final JobRunTracker runTracker;
    private final JobDispatcher workers;
    private final PollingLoop watching = new PollingLoop("history", this::watch);
    private final PollingLoop scheduling;
    private final Map<LogCommand, ExtensionHandler> handlers = new HashMap<>();

    /** Starts nothing. */
    public JobService(
            LogProjectStore store, OutboundTransport outboundTransport, CompletionNotifier reports, Parts parts) {
        this.store = store;
        jobStore = new JobStore(store.client());
        JobRunHistory runs = new JobRunHistory(store, reports, this::touched);
        runTracker = new JobRunTracker(store, runs, pollBackoff);
        WebhookClient webhooks = new WebhookClient(
                new AllowedHosts("jobs.webhook_hosts", store.settings().jobs().webhookHosts(), ErrorCode.JOB_REFUSED),
                outboundTransport,
                store.clock());
        workers = new JobDispatcher(
                store,
                runs,
                new JobExecutor(store, jobStore, runs, new MaintenanceJobs(store, jobStore, parts), webhooks));
        JobScheduler scheduler = new JobScheduler(store, jobStore, runs);
        scheduling = new PollingLoop("scheduler", scheduler::publishDue);
        JobRunCommands runCommands = new JobRunCommands(store, jobStore, runs);
        handlers.putAll(runCommands.handlers());
        handlers.putAll(new JobTypeCommands(store, jobStore, runs, webhooks).handlers());
        handlers.putAll(new JobScheduleCommands(store, jobStore, scheduler, runCommands, scheduling::wake).handlers());
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return handlers;
    }

    /** The runs in the history that have this correlation id and that the caller may read, the oldest first. */
    public List<JobRun> correlated(String correlationId, ExtensionRequest.Caller caller) {
        return jobStore.with(contents -> contents.list(JobRun.class)).stream()
                .filter(run -> run.correlationId().equals(correlationId))
                .filter(run -> caller.mayQueue(ProjectPermission.READ, JobType.queue(run.type())))
                .sorted(Comparator.comparingLong(JobRun::createdMs))
                .toList();
    }

    public void start() {
        workers.start();
        watching.start();
        scheduling.start();
    }

    public void stop() {
        scheduling.stop();
        watching.stop();
        workers.stop();
        store.counters().jobs.waiting.clear();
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
            } catch (RuntimeException failed) {
                // One type must not hold up the others.
                failure = failed;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return Math.max(
                pollBackoff.pause(types.stream().map(JobType::id).collect(Collectors.toSet())),
                PAUSE_FACTOR * (System.nanoTime() - start) / 1_000_000);
    }
}
