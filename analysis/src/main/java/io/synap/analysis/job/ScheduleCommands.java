package io.synap.analysis.job;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.format.DateTimeFormatter.ISO_OFFSET_DATE_TIME;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.Listing;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.notification.Given;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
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
final class ScheduleCommands {
    private static final int SCHEDULES_MAX = 1000;
    private static final int OF_TYPE_MAX = 100;
    private static final int PAYLOAD_BYTES_MAX = 8 << 10;
    private static final int TIMES_MAX = 100;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long TIME_MAX = Instant.parse("9000-01-01T00:00:00Z").toEpochMilli();
    /** A schedule that is further ahead of the clock has run while the clock was wrong. */
    private static final Duration AHEAD_MAX = Duration.ofHours(3);

    private static final String ALL = TypeCommands.JOBS + "/schedules";
    private static final String ONE = ALL + "/{id}";
    private static final String SETTINGS = " time_zone?:string payload?:any jitter_ms?:integer missed?:string"
            + " missed_max?:integer late_ms_max?:integer paused?:boolean";
    private static final String SHOWN =
            "id:string type:string cron:string time_zone:string payload:any jitter_ms:integer missed:string"
                    + " missed_max:integer late_ms_max:integer paused:boolean created_ms:integer next_ms?:integer"
                    + " last_tick_ms?:integer last_missed_ms?:integer last_error?:string";
    private static final List<String> WITHOUT_READ = List.of("id", "type", "paused");
    private static final String CHANGED = Shown.optional(SHOWN, WITHOUT_READ);
    private static final Listing<Schedule> FIELDS = Listing.of("id", Schedule::id)
            .text("type", Schedule::type)
            .text("time_zone", Schedule::timeZone)
            .flag("paused", Schedule::paused)
            .time("next_ms", ScheduleCommands::next)
            .time("created_ms", Schedule::createdMs)
            .searching("id", "type");

    private static final LogCommand CREATE = TypeCommands.command(
                    "jobs.create_schedule", Right.CONFIGURE, "Creates a schedule for a type of job.")
            .at("POST", ALL)
            .takes("id:string type:string cron:string" + SETTINGS)
            .answers(SHOWN)
            .status(201);
    private static final LogCommand LIST =
            FIELDS.declare(TypeCommands.command("jobs.list_schedules", Right.READ, "Lists the schedules of jobs.")
                    .at("GET", ALL));
    private static final LogCommand GET = ofOne("get", Right.READ, "GET", "", "Shows a schedule.");
    private static final LogCommand UPDATE = ofOne(
                    "update", Right.CONFIGURE, "PUT", "", "Changes those settings of a schedule that are given.")
            .takes("id:string cron?:string" + SETTINGS)
            .answers(CHANGED);
    private static final LogCommand DELETE = ofOne(
                    "delete", Right.CONFIGURE, "DELETE", "", "Deletes a schedule. Its published jobs stay.")
            .answers("id:string deleted:boolean");
    private static final LogCommand PAUSE = ofOne("pause", Right.CONFIGURE, "POST", "/pause", "Pauses a schedule.")
            .answers(CHANGED);
    private static final LogCommand RESUME = ofOne(
                    "resume", Right.CONFIGURE, "POST", "/resume", "Continues a schedule with its next tick.")
            .answers(CHANGED);
    private static final LogCommand RUN = ofOne(
                    "run", Right.WRITE, "POST", "/run", "Publishes the job of a schedule now, beside its ticks.")
            .takes("id:string" + RunCommands.CAUSES)
            .answers(RunCommands.SHOWN)
            .status(202);
    private static final LogCommand TIMES = TypeCommands.command(
                    "jobs.get_times", Right.READ, "Calculates the next ticks of a cron expression or a schedule.")
            .at("GET", TypeCommands.JOBS + "/times")
            .takes("schedule?:string cron?:string time_zone?:string from?:any count?:integer")
            .answers("times:array");

    static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, UPDATE, DELETE, PAUSE, RESUME, RUN, TIMES);

    private final LogStore store;
    private final Ledger ledger;
    private final Scheduler scheduler;
    private final RunCommands runs;
    private final Runnable changed;

    ScheduleCommands(LogStore store, Ledger ledger, Scheduler scheduler, RunCommands runs, Runnable changed) {
        this.store = store;
        this.ledger = ledger;
        this.scheduler = scheduler;
        this.runs = runs;
        this.changed = changed;
    }

    private static LogCommand ofOne(String verb, Right right, String method, String path, String summary) {
        return TypeCommands.command("jobs." + verb + "_schedule", right, summary)
                .at(method, ONE + path)
                .takes("id:string")
                .answers(SHOWN);
    }

    Map<LogCommand, Handler> handlers() {
        return Map.of(
                CREATE, request -> ledger.with(contents -> create(contents, request)),
                LIST, this::list,
                GET, request -> ledger.with(contents -> Reply.of(json(named(contents, request, "id", Right.READ)))),
                UPDATE,
                        request -> update(
                                request, before -> request.has("paused") ? request.flag("paused") : before.paused()),
                DELETE,
                        request -> ledger.with(
                                contents -> delete(contents, named(contents, request, "id", Right.CONFIGURE))),
                PAUSE, request -> update(request, _ -> true),
                RESUME, request -> update(request, _ -> false),
                RUN, request -> ledger.with(contents -> run(contents, request)),
                TIMES, this::times);
    }

    /** A schedule of a type that the caller may not use at all is not found. */
    private Schedule named(Ledger.Contents contents, Request request, String argument, Right right) {
        String id = LogStore.checkId("schedule", request.text(argument));
        Schedule schedule = scheduler
                .find(contents, id)
                .filter(found -> Stream.of(Right.READ, right)
                        .anyMatch(each -> request.caller().mayQueue(each, JobType.queue(found.type()))))
                .orElseThrow(
                        () -> new SynapException(ErrorCode.SCHEDULE_NOT_FOUND, "no schedule has the id '" + id + "'"));
        Types.find(contents, schedule.type()).require(request.caller(), right);
        return schedule;
    }

    private Reply create(Ledger.Contents contents, Request request) {
        JobType type = Types.named(contents, request, Right.CONFIGURE);
        String id = LogStore.checkId("schedule", request.text("id"));
        if (scheduler.find(contents, id).isPresent()) {
            throw new SynapException(ErrorCode.SCHEDULE_EXISTS, "a schedule has the id '" + id + "' already");
        }
        List<Schedule> all = scheduler.all(contents);
        if (all.size() >= SCHEDULES_MAX
                || all.stream().filter(each -> each.type().equals(type.id())).count() >= OF_TYPE_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a type of job has at most " + OF_TYPE_MAX + " schedules, and a server " + SCHEDULES_MAX);
        }
        scheduler.requireCapacity(contents);
        Schedule blank =
                Schedule.of(id, type.id(), request.text("cron"), store.clock().millis());
        return Reply.of(json(save(contents, blank, request, request.flag("paused"))));
    }

    private Reply update(Request request, Predicate<Schedule> paused) {
        return ledger.with(contents -> {
            Schedule before = named(contents, request, "id", Right.CONFIGURE);
            Schedule saved = save(contents, before, request, paused.test(before));
            return Reply.of(Shown.to(request, saved.type(), json(saved), WITHOUT_READ));
        });
    }

    private Schedule save(Ledger.Contents contents, Schedule before, Request request, boolean paused) {
        JobType type = Types.find(contents, before.type());
        if (!paused || request.has("payload")) {
            // Its ticks publish for the caller.
            type.require(request.caller(), Right.WRITE);
        }
        JsonNode payload = RunCommands.limited(request, "payload", PAYLOAD_BYTES_MAX);
        Chores.check(type, payload);
        Schedule given = new Schedule(
                before.id(),
                before.type(),
                request.text("cron", before.cron()),
                request.text("time_zone", before.timeZone()),
                request.has("payload") ? new String(Json.write(payload), UTF_8) : before.payload(),
                request.integer("jitter_ms", before.jitterMs(), 0, DAY_MILLIS),
                Given.choice(request, "missed", before.missed(), Schedule.POLICIES),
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
            boolean isUnused = contents.find(Schedule.class, before.id()).isEmpty();
            after = isUnused || after > now + AHEAD_MAX.toMillis() ? now : Math.max(after, now);
        }
        Schedule schedule = given.after(after, paused);
        var _ = contents.commit(List.of(schedule), List.of());
        changed.run();
        return schedule;
    }

    private static Cron firing(Cron cron, long afterMillis) {
        if (cron.next(afterMillis) == Cron.NEVER) {
            throw Request.invalid("cron never fires: no such day and time exists in its time zone");
        }
        return cron;
    }

    private static Reply delete(Ledger.Contents contents, Schedule schedule) {
        if (Stream.of(BuiltIn.values()).anyMatch(each -> each.name().equals(schedule.id()))) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "a default schedule stays; pause it instead");
        }
        contents.remove(Schedule.class, schedule.id());
        return Reply.of(Map.of("id", schedule.id(), "deleted", true));
    }

    private Reply run(Ledger.Contents contents, Request request) {
        Schedule schedule = named(contents, request, "id", Right.WRITE);
        return runs.start(
                contents, request, Types.find(contents, schedule.type()), schedule.id(), schedule.payloadJson());
    }

    private Reply list(Request request) {
        return FIELDS.answer(
                request,
                ledger.with(scheduler::all).stream()
                        .filter(each -> request.caller().mayQueue(Right.READ, JobType.queue(each.type()))),
                this::json);
    }

    private Reply times(Request request) {
        if (request.has("schedule") == request.has("cron") || (request.has("schedule") && request.has("time_zone"))) {
            throw Request.invalid("a request has either schedule, or cron with an optional time_zone");
        }
        long now = store.clock().millis();
        Schedule schedule = request.has("schedule")
                ? ledger.with(contents -> named(contents, request, "schedule", Right.READ))
                : Schedule.of("", "", request.text("cron"), now);
        String zone = request.text("time_zone", schedule.timeZone());
        long from = request.time("from", Math.max(now, schedule.position().afterMs()));
        if (from < 0 || from > TIME_MAX) {
            throw Request.invalid("from must be between the years 1970 and 9000");
        }
        ArrayNode times = Json.MAPPER.createArrayNode();
        firing(Cron.of(schedule.cron(), zone), from)
                .ticks(from, Cron.NEVER)
                .limit(request.integer("count", 5, 1, TIMES_MAX))
                .forEach(tick -> times.addObject()
                        .put("tick_ms", tick)
                        .put(
                                "local",
                                ISO_OFFSET_DATE_TIME.format(
                                        Instant.ofEpochMilli(tick).atZone(ZoneId.of(zone))))
                        .put("due_ms", schedule.due(tick)));
        return Reply.of(Map.of("times", times));
    }

    private static long next(Schedule schedule) {
        return schedule.paused() ? 0 : schedule.position().nextMs();
    }

    private ObjectNode json(Schedule schedule) {
        return Shown.compact(Json.MAPPER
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
                        .put("next_ms", Shown.orNull(next(schedule)))
                        .put("last_tick_ms", Shown.orNull(schedule.position().lastTickMs()))
                        .put("last_missed_ms", Shown.orNull(schedule.position().lastMissedMs()))
                        .put("last_error", scheduler.error(schedule)))
                .set("payload", schedule.payloadJson());
    }
}
