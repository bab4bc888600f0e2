package io.synap.jobs;

import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.job.BuiltInJobs;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.error.SynapException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes one job for each tick (firing time) of the schedules. Thread-safe.
 *
 * <p>The job of a type without a hash tag and the schedule's position are committed in one fenced transaction. The
 * queue of a tagged type can be in another shard group, so its job is published first. If the position is then not
 * stored, the tick is published again, and the queue recognizes its id.
 */
final class JobScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(JobScheduler.class);

    /** Delays the first tick of the built-in schedules, so that a short-lived server stores nothing for them. */
    private static final Duration DEFAULTS_DELAY = Duration.ofMinutes(5);

    /** The ticks that a schedule publishes before the other schedules get their turn. */
    private static final int TICKS_PER_TURN_MAX = 100;

    /** The statuses in which open jobs are searched. {@code failed} repeats, because a job can fail meanwhile. */
    private static final List<String> SEARCHED_STATUSES = List.of("waiting", "failed", "running", "failed", "dead");

    private static final int SEARCHED_PAGES_MAX = 10;
    private static final int SEARCHED_PAGE_RUNS = 1000;

    private final SynapClient client;
    private final Clock clock;
    private final JobStore store;
    private final JobTypeRegistry types;
    private final JobQueues queues;
    private final BuiltInJobs builtInJobs;

    /** The built-in schedules. A stored schedule with the same id overrides its default. */
    private final List<JobSchedule> defaults;

    /** The last publish error by schedule id. */
    private final Map<String, String> errors = new ConcurrentHashMap<>();

    JobScheduler(
            SynapClient client,
            Clock clock,
            JobSettings settings,
            JobStore store,
            JobTypeRegistry types,
            JobQueues queues,
            BuiltInJobs builtInJobs) {
        this.client = client.durable(Durability.DISK);
        this.clock = clock;
        this.store = store;
        this.types = types;
        this.queues = queues;
        this.builtInJobs = builtInJobs;
        long now = clock.millis();
        defaults = Stream.of(BuiltInJobType.values())
                .map(each -> JobSchedule.of(each.name(), each.name(), each.cron(), now)
                        .resumingAfter(now + DEFAULTS_DELAY.toMillis(), settings.defaultsPaused()))
                .toList();
    }

    List<JobSchedule> all(JobStore.Contents contents) {
        Stream<JobSchedule> unstored = defaults.stream()
                .filter(each -> contents.find(JobSchedule.class, each.id()).isEmpty());
        return Stream.concat(contents.list(JobSchedule.class).stream(), unstored)
                .filter(each -> !types.isDisabled(each.type()))
                .toList();
    }

    /** Also finds the schedules of disabled built-in types, whose ids stay taken. */
    Optional<JobSchedule> find(JobStore.Contents contents, String id) {
        return contents.find(JobSchedule.class, id)
                .or(() -> defaults.stream().filter(each -> each.id().equals(id)).findFirst());
    }

    /** Returns the reason why the schedule is blocked, or an empty string. */
    String error(JobSchedule schedule) {
        return schedule.position().afterMs() > clock.millis() + DEFAULTS_DELAY.toMillis()
                ? "the clock was set back, and the schedule waits until it has caught up"
                : errors.getOrDefault(schedule.id(), "");
    }

    /** Publishes the due ticks of the types in a shard, and returns the milliseconds until their next tick. */
    long publishDue(int shard) {
        long now = clock.millis();
        List<JobSchedule> active = store.callLocked(this::all).stream()
                .filter(each -> !each.paused())
                .toList();
        errors.keySet().retainAll(active.stream().map(JobSchedule::id).collect(Collectors.toSet()));
        long next = TickSequence.NEVER;
        for (JobSchedule schedule : active) {
            if (JobType.shard(schedule.type()) == shard) {
                long tick = schedule.position().nextMs();
                next = Math.min(next, tick <= now ? tryAdvance(schedule) : tick);
            }
        }
        return next == TickSequence.NEVER ? next : next - clock.millis();
    }

    /** Like {@link #advance}, but returns NEVER if the schedule cannot publish now. A later call retries it. */
    private long tryAdvance(JobSchedule schedule) {
        try {
            // The default schedules wait for data, because their jobs would activate the extensions at every startup.
            if (store.callLocked(JobStore.Contents::isEmpty) && !builtInJobs.hasDataToMaintain()) {
                return TickSequence.NEVER;
            }
            long next = queues.callLocked(
                    schedule.type(),
                    () -> queues.repair(types.get(schedule.type())) ? advance(schedule) : TickSequence.NEVER);
            errors.remove(schedule.id());
            return next;
        } catch (SynapException | SynapClientException e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(errors.put(schedule.id(), reason))
                    && !Thread.currentThread().isInterrupted()) {
                LOG.warn("the schedule {} cannot publish its job, and tries again: {}", schedule.id(), reason);
            }
            return TickSequence.NEVER;
        }
    }

    /** Publishes the due ticks, by the policies for missed ticks and overlaps. Returns the time of the next one. */
    private long advance(JobSchedule schedule) {
        long now = clock.millis();
        TickSequence ticks = schedule.ticks();
        JobSchedule.Position before = schedule.position();
        // Ticks up to afterMs are already handled. A tick older than lateMsMax is missed, and only the latest
        // catchUpTicksMax missed ticks are published.
        long missedUntil =
                ticks.startOfLastTicks(schedule.catchUpTicksMax(), before.afterMs(), now - schedule.lateMsMax());
        // An overlap skips all due ticks while a job is unfinished, and otherwise all but the latest.
        OpenJobs open = schedule.skipsOverlap() ? findOpenJobs(schedule) : OpenJobs.NONE;
        long skippedUntil = schedule.skipsOverlap()
                ? ticks.startOfLastTicks(open.hasUnfinished() ? 0 : 1, missedUntil, now)
                : missedUntil;
        JobSchedule.Position position = new JobSchedule.Position(
                skippedUntil,
                ticks.nextTickAfter(skippedUntil),
                before.lastTickMs(),
                missedUntil > before.afterMs() ? missedUntil : before.lastMissedMs(),
                skippedUntil > missedUntil ? skippedUntil : before.lastSkippedMs(),
                open.ids(),
                /* tracksOpenJobs= */ schedule.skipsOverlap());
        JobSchedule stored = schedule;
        int published = 0;
        do {
            // The first write also stores the missed and skipped ticks.
            long tick = position.nextMs();
            List<Arguments> jobs = tick <= now ? List.of(schedule.tickArguments(tick, now)) : List.of();
            position = tick <= now ? position.afterPublishing(tick, ticks.nextTickAfter(tick)) : position;
            JobSchedule advanced = stored.withPosition(position, /* isPaused= */ false);
            if (!publish(stored, advanced, jobs)) {
                return now;
            }
            stored = advanced;
        } while (position.nextMs() <= now && ++published < TICKS_PER_TURN_MAX);
        if (missedUntil > before.afterMs()) {
            LOG.warn(
                    "the schedule {} has missed its ticks from {} to {}",
                    schedule.id(),
                    Instant.ofEpochMilli(before.nextMs()),
                    Instant.ofEpochMilli(missedUntil));
        }
        return position.nextMs();
    }

    /** Starts the jobs and stores the schedule's position. Returns false if the schedule was changed meanwhile. */
    private boolean publish(JobSchedule before, JobSchedule advanced, List<Arguments> jobs) {
        boolean isTagged = JobStorageNames.hasHashTag(before.type());
        if (isTagged && store.callLocked(contents -> isCurrent(contents, before))) {
            jobs.forEach(job -> Caller.await(client.command("jobs.run", job)));
        }
        return store.callLocked(contents -> {
            if (!isCurrent(contents, before)) {
                return false;
            }
            if (isTagged || jobs.isEmpty()) {
                contents.put(advanced);
            } else {
                contents.commit(advanced, jobs);
            }
            return true;
        });
    }

    private boolean isCurrent(JobStore.Contents contents, JobSchedule schedule) {
        return find(contents, schedule.id()).equals(Optional.of(schedule));
    }

    /** @param ids the unfinished jobs, and before them the dead ones, which a redrive can continue */
    private record OpenJobs(List<String> ids, boolean hasUnfinished) {
        static final OpenJobs NONE = new OpenJobs(List.of(), /* hasUnfinished= */ false);
    }

    private OpenJobs findOpenJobs(JobSchedule schedule) {
        List<String> dead = new ArrayList<>();
        List<String> unfinished = new ArrayList<>();
        List<String> found = schedule.position().tracksOpenJobs() ? List.of() : searchOpenJobs(schedule);
        for (String id : Stream.concat(found.stream(), schedule.knownJobIds().stream())
                .distinct()
                .toList()) {
            Arguments lookup = Arguments.none().text("type", schedule.type()).text("id", id);
            String status = JobRun.find(client, lookup).map(JobRun::status).orElse("");
            if (JobRun.UNFINISHED.contains(status)) {
                unfinished.add(id);
            } else if (status.equals("dead")) {
                dead.add(id);
            }
        }
        return new OpenJobs(Stream.concat(dead.stream(), unfinished.stream()).toList(), !unfinished.isEmpty());
    }

    /** Searches the newest open jobs of the type for those of the schedule. Returns their ids, the newest last. */
    private List<String> searchOpenJobs(JobSchedule schedule) {
        List<String> ids = new ArrayList<>();
        for (String status : SEARCHED_STATUSES) {
            Arguments filter = Arguments.none().text("status", status);
            JobRunScan scan = new JobRunScan(client, schedule.type(), filter, SEARCHED_PAGE_RUNS);
            boolean hasMore = true;
            for (int page = 0; hasMore && page < SEARCHED_PAGES_MAX && ids.size() < JobSchedule.OPEN_JOBS_MAX; page++) {
                hasMore = scan.readNextPage(run -> {
                    if (run.text("schedule").equals(schedule.id()) && ids.size() < JobSchedule.OPEN_JOBS_MAX) {
                        ids.add(run.id());
                    }
                });
            }
        }
        return ids.reversed();
    }

    /** Starts the schedule's job in addition to its ticks, and returns its run. */
    JobRun runNow(JobSchedule schedule, Arguments cause) {
        return queues.callLocked(schedule.type(), () -> {
            JobType type = types.get(schedule.type());
            queues.awaitMigration(type);
            var _ = queues.repair(type);
            JobRun run = JobRun.of(Caller.await(
                    client.command("jobs.run", schedule.jobArguments().and(cause))));
            store.runLocked(contents -> find(contents, schedule.id())
                    .filter(JobSchedule::skipsOverlap)
                    .ifPresent(current -> contents.put(current.remembering(run.id()))));
            return run;
        });
    }
}
