package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.format.DateTimeFormatter.ISO_OFFSET_DATE_TIME;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Creates, lists, changes, pauses and deletes schedules. Thread-safe. */
final class JobScheduleCommands {
    private static final int SCHEDULES_MAX = 1000;
    private static final int OF_TYPE_MAX = 100;
    private static final int PAYLOAD_BYTES_MAX = 8 << 10;
    private static final int TIMES_MAX = 100;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long TIME_MAX = Instant.parse("9000-01-01T00:00:00Z").toEpochMilli();
    /** A schedule that is further ahead of the clock has run while the clock was wrong. */
    private static final Duration AHEAD_MAX = Duration.ofHours(3);

    private static final String ALL = JobTypeCommands.JOBS + "/schedules";
    private static final String ONE = ALL + "/{id}";
    private static final String SETTINGS = " time_zone?:string payload?:any jitter_ms?:integer missed?:string"
            + " missed_max?:integer late_ms_max?:integer paused?:boolean";
    private static final String SHOWN =
            "id:string type:string cron:string time_zone:string payload:any jitter_ms:integer missed:string"
                    + " missed_max:integer late_ms_max:integer paused:boolean created_ms:integer next_ms?:integer"
                    + " last_tick_ms?:integer last_missed_ms?:integer last_error?:string";
    private static final List<String> WITHOUT_READ = List.of("id", "type", "paused");
    private static final String CHANGED = JobReplyFilter.optional(SHOWN, WITHOUT_READ);
    private static final ListQuerySchema<JobSchedule> FIELDS = ListQuerySchema.of("id", JobSchedule::id)
            .text("type", JobSchedule::type)
            .text("time_zone", JobSchedule::timeZone)
            .flag("paused", JobSchedule::paused)
            .time("next_ms", JobScheduleCommands::next)
            .time("created_ms", JobSchedule::createdMs)
            .searching("id", "type");

    private static final LogCommand CREATE = JobTypeCommands.command(
                    "jobs.create_schedule", ProjectPermission.CONFIGURE, "Creates a schedule for a type of job.")
            .at("POST", ALL)
            .takes("id:string type:string cron:string" + SETTINGS)
            .answers(SHOWN)
            .status(201);
    private static final LogCommand LIST = FIELDS.declare(
            JobTypeCommands.command("jobs.list_schedules", ProjectPermission.READ, "Lists the schedules of jobs.")
                    .at("GET", ALL));
    private static final LogCommand GET = ofOne("get", ProjectPermission.READ, "GET", "", "Shows a schedule.");
    private static final LogCommand UPDATE = ofOne(
                    "update",
                    ProjectPermission.CONFIGURE,
                    "PUT",
                    "",
                    "Changes those settings of a schedule that are given.")
            .takes("id:string cron?:string" + SETTINGS)
            .answers(CHANGED);
    private static final LogCommand DELETE = ofOne(
                    "delete", ProjectPermission.CONFIGURE, "DELETE", "", "Deletes a schedule. Its published jobs stay.")
            .answers("id:string deleted:boolean");
    private static final LogCommand PAUSE = ofOne(
                    "pause", ProjectPermission.CONFIGURE, "POST", "/pause", "Pauses a schedule.")
            .answers(CHANGED);
    private static final LogCommand RESUME = ofOne(
                    "resume",
                    ProjectPermission.CONFIGURE,
                    "POST",
                    "/resume",
                    "Continues a schedule with its next tick.")
            .answers(CHANGED);
    private static final LogCommand RUN = ofOne(
                    "run",
                    ProjectPermission.WRITE,
                    "POST",
                    "/run",
                    "Publishes the job of a schedule now, beside its ticks.")
            .takes("id:string" + JobRunCommands.CAUSES)
            .answers(JobRunCommands.SHOWN)
            .status(202);
    private static final LogCommand TIMES = JobTypeCommands.command(
                    "jobs.get_times",
                    ProjectPermission.READ,
                    "Calculates the next ticks of a cron expression or a schedule.")
            .at("GET", JobTypeCommands.JOBS + "/times")
            .takes("schedule?:string cron?:string time_zone?:string from?:any count?:integer")
            .answers("times:array");

    static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, UPDATE, DELETE, PAUSE, RESUME, RUN, TIMES);

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobScheduler scheduler;
    private final JobRunCommands runs;
    private final Runnable changed;

    JobScheduleCommands(
            LogProjectStore store, JobStore jobStore, JobScheduler scheduler, JobRunCommands runs, Runnable changed) {
        this.store = store;
        this.jobStore = jobStore;
        this.scheduler = scheduler;
        this.runs = runs;
        this.changed = changed;
    }

    private static LogCommand ofOne(String verb, ProjectPermission right, String method, String path, String summary) {
        return JobTypeCommands.command("jobs." + verb + "_schedule", right, summary)
                .at(method, ONE + path)
                .takes("id:string")
                .answers(SHOWN);
    }

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                CREATE, request -> jobStore.with(contents -> create(contents, request)),
                LIST, this::list,
                GET,
                        request -> jobStore.with(contents ->
                                ExtensionReply.of(json(named(contents, request, "id", ProjectPermission.READ)))),
                UPDATE,
                        request -> update(
                                request, before -> request.has("paused") ? request.flag("paused") : before.paused()),
                DELETE,
                        request -> jobStore.with(contents ->
                                delete(contents, named(contents, request, "id", ProjectPermission.CONFIGURE))),
                PAUSE, request -> update(request, _ -> true),
                RESUME, request -> update(request, _ -> false),
                RUN, request -> jobStore.with(contents -> run(contents, request)),
                TIMES, this::times);
    }

    /** A schedule of a type that the caller may not use at all is not found. */
    private JobSchedule named(
            JobStore.Contents contents, ExtensionRequest request, String argument, ProjectPermission right) {
        String id = LogProjectStore.checkId("schedule", request.text(argument));
        JobSchedule schedule = scheduler
                .find(contents, id)
                .filter(found -> Stream.of(ProjectPermission.READ, right)
                        .anyMatch(each -> request.caller().mayQueue(each, JobType.queue(found.type()))))
                .orElseThrow(
                        () -> new SynapException(ErrorCode.SCHEDULE_NOT_FOUND, "no schedule has the id '" + id + "'"));
        JobTypeRegistry.find(contents, schedule.type()).require(request.caller(), right);
        return schedule;
    }

    private ExtensionReply create(JobStore.Contents contents, ExtensionRequest request) {
        JobType type = JobTypeRegistry.named(contents, request, ProjectPermission.CONFIGURE);
        String id = LogProjectStore.checkId("schedule", request.text("id"));
        if (scheduler.find(contents, id).isPresent()) {
            throw new SynapException(ErrorCode.SCHEDULE_EXISTS, "a schedule has the id '" + id + "' already");
        }
        List<JobSchedule> all = scheduler.all(contents);
        if (all.size() >= SCHEDULES_MAX
                || all.stream().filter(each -> each.type().equals(type.id())).count() >= OF_TYPE_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a type of job has at most " + OF_TYPE_MAX + " schedules, and a server " + SCHEDULES_MAX);
        }
        scheduler.requireCapacity(contents);
        JobSchedule blank = JobSchedule.of(
                id, type.id(), request.text("cron"), store.clock().millis());
        return ExtensionReply.of(json(save(contents, blank, request, request.flag("paused"))));
    }

    private ExtensionReply update(ExtensionRequest request, Predicate<JobSchedule> paused) {
        return jobStore.with(contents -> {
            JobSchedule before = named(contents, request, "id", ProjectPermission.CONFIGURE);
            JobSchedule saved = save(contents, before, request, paused.test(before));
            return ExtensionReply.of(JobReplyFilter.to(request, saved.type(), json(saved), WITHOUT_READ));
        });
    }

    private JobSchedule save(JobStore.Contents contents, JobSchedule before, ExtensionRequest request, boolean paused) {
        JobType type = JobTypeRegistry.find(contents, before.type());
        if (!paused || request.has("payload")) {
            // Its ticks publish for the caller.
            type.require(request.caller(), ProjectPermission.WRITE);
        }
        JsonNode payload = JobRunCommands.limited(request, "payload", PAYLOAD_BYTES_MAX);
        MaintenanceJobs.check(type, payload);
        JobSchedule given = new JobSchedule(
                before.id(),
                before.type(),
                request.text("cron", before.cron()),
                request.text("time_zone", before.timeZone()),
                request.has("payload") ? new String(SnakeCaseJson.write(payload), UTF_8) : before.payload(),
                request.integer("jitter_ms", before.jitterMs(), 0, DAY_MILLIS),
                request.choice("missed", before.missed(), JobSchedule.POLICIES),
                (int) request.integer("missed_max", before.missedMax(), 1, 1000),
                request.integer("late_ms_max", before.lateMsMax(), 1000, DAY_MILLIS),
                paused,
                before.createdMs(),
                before.position());
        long now = store.clock().millis();
        var _ = firing(given.ticks(), now);
        long after = before.position().afterMs();
        if (before.paused()
                || !given.cron().equals(before.cron())
                || !given.timeZone().equals(before.timeZone())) {
            boolean isUnused = contents.find(JobSchedule.class, before.id()).isEmpty();
            after = isUnused || after > now + AHEAD_MAX.toMillis() ? now : Math.max(after, now);
        }
        JobSchedule schedule = given.after(after, paused);
        var _ = contents.commit(List.of(schedule), List.of());
        changed.run();
        return schedule;
    }

    private static CronExpression firing(CronExpression cron, long afterMillis) {
        if (cron.next(afterMillis) == CronExpression.NEVER) {
            throw ExtensionRequest.invalid("cron never fires: no such day and time exists in its time zone");
        }
        return cron;
    }

    private static ExtensionReply delete(JobStore.Contents contents, JobSchedule schedule) {
        if (Stream.of(BuiltInJobType.values()).anyMatch(each -> each.name().equals(schedule.id()))) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "a default schedule stays; pause it instead");
        }
        contents.remove(JobSchedule.class, schedule.id());
        return ExtensionReply.of(Map.of("id", schedule.id(), "deleted", true));
    }

    private ExtensionReply run(JobStore.Contents contents, ExtensionRequest request) {
        JobSchedule schedule = named(contents, request, "id", ProjectPermission.WRITE);
        return runs.start(
                contents,
                request,
                JobTypeRegistry.find(contents, schedule.type()),
                schedule.id(),
                schedule.payloadJson());
    }

    private ExtensionReply list(ExtensionRequest request) {
        return FIELDS.answer(
                request,
                jobStore.with(scheduler::all).stream()
                        .filter(each -> request.caller().mayQueue(ProjectPermission.READ, JobType.queue(each.type()))),
                this::json);
    }

    private ExtensionReply times(ExtensionRequest request) {
        if (request.has("schedule") == request.has("cron") || (request.has("schedule") && request.has("time_zone"))) {
            throw ExtensionRequest.invalid("a request has either schedule, or cron with an optional time_zone");
        }
        long now = store.clock().millis();
        JobSchedule schedule = request.has("schedule")
                ? jobStore.with(contents -> named(contents, request, "schedule", ProjectPermission.READ))
                : JobSchedule.of("", "", request.text("cron"), now);
        String zone = request.text("time_zone", schedule.timeZone());
        long from = request.time("from", Math.max(now, schedule.position().afterMs()));
        if (from < 0 || from > TIME_MAX) {
            throw ExtensionRequest.invalid("from must be between the years 1970 and 9000");
        }
        ArrayNode times = SnakeCaseJson.MAPPER.createArrayNode();
        firing(CronExpression.of(schedule.cron(), zone), from)
                .ticks(from, CronExpression.NEVER)
                .limit(request.integer("count", 5, 1, TIMES_MAX))
                .forEach(tick -> times.addObject()
                        .put("tick_ms", tick)
                        .put(
                                "local",
                                ISO_OFFSET_DATE_TIME.format(
                                        Instant.ofEpochMilli(tick).atZone(ZoneId.of(zone))))
                        .put("due_ms", schedule.due(tick)));
        return ExtensionReply.of(Map.of("times", times));
    }

    private static long next(JobSchedule schedule) {
        return schedule.paused() ? 0 : schedule.position().nextMs();
    }

    private ObjectNode json(JobSchedule schedule) {
        return JobReplyFilter.compact(SnakeCaseJson.MAPPER
                        .createObjectNode()
                        .put("id", schedule.id())
                        .put("type", schedule.type())
                        .put("cron", schedule.cron())
                        .put("time_zone", schedule.timeZone())
                        .put("jitter_ms", schedule.jitterMs())
                        .put("missed", schedule.missed())
                        .put("missed_max", schedule.missedMax())
                        .put("late_ms_max", schedule.lateMsMax())
                        .put("paused", schedule.paused())
                        .put("created_ms", schedule.createdMs())
                        .put("next_ms", JobReplyFilter.orNull(next(schedule)))
                        .put(
                                "last_tick_ms",
                                JobReplyFilter.orNull(schedule.position().lastTickMs()))
                        .put(
                                "last_missed_ms",
                                JobReplyFilter.orNull(schedule.position().lastMissedMs()))
                        .put("last_error", scheduler.error(schedule)))
                .set("payload", schedule.payloadJson());
    }
}
