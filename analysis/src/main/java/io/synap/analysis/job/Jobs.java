package io.synap.analysis.job;

import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reports;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.notification.Outside;
import io.synap.analysis.notification.Webhooks;
import io.synap.analysis.source.AllowedHosts;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.Project;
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
public final class Jobs {
    /** It exists from the first use of jobs on. */
    public static final String ROOM = Ledger.ROOM;

    public static final List<String> BUILT_IN_QUEUES =
            Stream.of(BuiltIn.values()).map(each -> JobType.queue(each.name())).toList();

    public static final List<LogCommand> COMMANDS = Stream.of(
                    TypeCommands.COMMANDS, RunCommands.COMMANDS, ScheduleCommands.COMMANDS)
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
    public record Parts(Supplier<Object> foldRequests, BiPredicate<String, Predicate<Project>> removeProject) {}

    private final LogStore store;
    private final Ledger ledger;
    private final Pace pace = new Pace(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final Watcher watcher;
    private final Dispatcher workers;
    private final Loop watching = new Loop("history", this::watch);
    private final Loop scheduling;
    private final Map<LogCommand, Handler> handlers = new HashMap<>();

    /** Starts nothing. */
    public Jobs(LogStore store, Outside outside, Reports reports, Parts parts) {
        this.store = store;
        ledger = new Ledger(store.client());
        Runs runs = new Runs(store, reports, this::touched);
        watcher = new Watcher(store, runs, pace);
        Webhooks webhooks = new Webhooks(
                new AllowedHosts("jobs.webhook_hosts", store.settings().jobs().webhookHosts(), ErrorCode.JOB_REFUSED),
                outside,
                store.clock());
        workers = new Dispatcher(
                store, runs, new Handlers(store, ledger, runs, new Chores(store, ledger, parts), webhooks));
        Scheduler scheduler = new Scheduler(store, ledger, runs);
        scheduling = new Loop("scheduler", scheduler::publishDue);
        RunCommands runCommands = new RunCommands(store, ledger, runs);
        handlers.putAll(runCommands.handlers());
        handlers.putAll(new TypeCommands(store, ledger, runs, webhooks).handlers());
        handlers.putAll(new ScheduleCommands(store, ledger, scheduler, runCommands, scheduling::wake).handlers());
    }

    public Map<LogCommand, Handler> handlers() {
        return handlers;
    }

    /** The runs in the history that have this correlation id and that the caller may read, the oldest first. */
    public List<Run> correlated(String correlationId, Request.Caller caller) {
        return ledger.with(contents -> contents.list(Run.class)).stream()
                .filter(run -> run.correlationId().equals(correlationId))
                .filter(run -> caller.mayQueue(Right.READ, JobType.queue(run.type())))
                .sorted(Comparator.comparingLong(Run::createdMs))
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
        if (pace.hurry(type)) {
            watching.wake();
        }
    }

    private long watch() {
        long start = System.nanoTime();
        List<JobType> types = ledger.with(contents -> contents.list(JobType.class));
        workers.serve(types);
        RuntimeException failure = null;
        for (JobType each : types) {
            if (!pace.isDue(each.id())) {
                continue;
            }
            try {
                ledger.use(contents ->
                        contents.find(JobType.class, each.id()).ifPresent(type -> watcher.look(contents, type)));
            } catch (RuntimeException failed) {
                // One type must not hold up the others.
                failure = failed;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return Math.max(
                pace.pause(types.stream().map(JobType::id).collect(Collectors.toSet())),
                PAUSE_FACTOR * (System.nanoTime() - start) / 1_000_000);
    }
}
