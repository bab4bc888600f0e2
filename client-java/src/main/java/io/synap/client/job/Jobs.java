package io.synap.client.job;

import static io.synap.client.job.JobCommands.id;

import io.synap.client.codec.Codec;
import io.synap.client.live.PagePublisher;
import io.synap.client.live.PageReader;
import io.synap.client.queue.JobQueueNames;
import io.synap.client.queue.Queues;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Background jobs: queue messages whose status, progress and result the server records. Payloads and results are JSON, so
 * the codecs must encode JSON. Immutable and thread-safe.
 *
 * {@snippet :
 * record Mail(String to) {}
 * record Sent(int bytes) {}
 *
 * Jobs<Mail, Sent> jobs = client.jobs(JsonCodec.of(Mail.class), JsonCodec.of(Sent.class));
 * jobs.blocking().declareType("mail", JobTypeSettings.none().rateMax(100));
 * Worker worker = jobs.worker("mail").handleWithResult(job -> new Sent(job.payload().to().length()));
 *
 * JobRun<Sent> run = jobs.blocking().runAndWait("mail", new Mail("ada@example.org"), Duration.ofSeconds(10));
 * System.out.println(run.result().orElseThrow());
 * }
 *
 * <p>Expected errors of the server: JOB_NOT_FOUND for a type or a run, SCHEDULE_NOT_FOUND, and QUEUE_FULL or
 * MESSAGE_TOO_LARGE when a job is started.
 *
 * @param <P> the type of payloads
 * @param <R> the type of results
 */
public final class Jobs<P, R> {
    private static final int PAGE_ROWS = 200;

    private final Caller caller;
    private final Executor executor;
    private final JobCallLimits limits;
    private final Codec<P> payloads;
    private final Codec<R> results;

    /**
     * @param executor runs subscribers and handlers
     * @param limits shared by all instances that use the same connection
     */
    public Jobs(Caller caller, Executor executor, JobCallLimits limits, Codec<P> payloads, Codec<R> results) {
        this.caller = caller;
        this.executor = executor;
        this.limits = limits;
        this.payloads = Objects.requireNonNull(payloads, "payloads");
        this.results = Objects.requireNonNull(results, "results");
    }

    /**
     * Returns the name of a type's queue, for grants, statistics and dead letters. A type that begins with a hash tag, such
     * as {@code {shop}mail}, has its queue in the shard of that tag.
     */
    public static String queueOf(String type) {
        return JobQueueNames.queueOf(Objects.requireNonNull(type, "type"));
    }

    /** The blocking version. */
    public BlockingJobs<P, R> blocking() {
        return new BlockingJobs<>(this);
    }

    /** Creates a job type if it does not exist. A program can call this at every start. */
    public CompletionStage<JobType> declareType(String type) {
        return declareType(type, JobTypeSettings.none());
    }

    /** Creates a job type, or applies the given settings to an existing one. A program can call this at every start. */
    public CompletionStage<JobType> declareType(String type, JobTypeSettings settings) {
        return JobCommands.repeating(
                        caller, JobCommands.CREATE_TYPE, newType(type, settings).flag("upsert", true))
                .thenApply(JobType::read);
    }

    /** Creates a job type; fails with ID_TAKEN if it exists. */
    public CompletionStage<JobType> createType(String type, JobTypeSettings settings) {
        return call(JobCommands.CREATE_TYPE, newType(type, settings), JobType::read);
    }

    private static Arguments newType(String type, JobTypeSettings settings) {
        String handler = settings.fields.findText("url").isPresent() ? "webhook" : "worker";
        return settings.fields.writeTo(JobCommands.type(type).text("handler", handler));
    }

    public CompletionStage<JobType> getType(String type) {
        return call(JobCommands.GET_TYPE, JobCommands.type(type), JobType::read);
    }

    /** Applies the given settings to an existing type. */
    public CompletionStage<JobType> updateType(String type, JobTypeSettings settings) {
        return call(JobCommands.UPDATE_TYPE, settings.fields.writeTo(JobCommands.type(type)), JobType::read);
    }

    /** Deletes a type with its queue and its history; fails with JOB_REFUSED if it has schedules. */
    public CompletionStage<Void> deleteType(String type) {
        return caller.call(JobCommands.DELETE_TYPE, JobCommands.type(type)).thenAccept(reply -> {});
    }

    public PagePublisher<JobType> listTypes(JobFilter filter) {
        return list(JobCommands.LIST_TYPES, filter, JobType::read);
    }

    /** Starts a job. The call is retried after a lost connection, and is executed only once. */
    public CompletionStage<JobRun<R>> run(String type, P payload) {
        return run(type, payload, RunOptions.none());
    }

    /** Starts a job with options, such as a key, a delay or a fairness key. */
    public CompletionStage<JobRun<R>> run(String type, P payload, RunOptions options) {
        return call(JobCommands.RUN, JobCommands.newRun(type, payloads, payload, options), this::readRun);
    }

    /** Starts a job, and waits for it as {@link #waitFor} does. */
    public CompletionStage<JobRun<R>> runAndWait(String type, P payload, Duration timeout) {
        return runAndWait(type, payload, RunOptions.none(), timeout);
    }

    /**
     * Starts a job, and waits for it as {@link #waitFor} does. A job without a key gets a random one, so that its id is
     * known even if no reply arrives in time.
     */
    public CompletionStage<JobRun<R>> runAndWait(String type, P payload, RunOptions options, Duration timeout) {
        if (options.replaces() && options.key().isEmpty()) {
            throw new IllegalArgumentException("replace needs a key");
        }
        String key = options.key().orElseGet(() -> UUID.randomUUID().toString());
        return new JobResultWait<>(caller, limits, results, type + ":" + key, timeout)
                .startAndAwait(JobCommands.newRun(type, payloads, payload, options.key(key)), !options.replaces());
    }

    /**
     * Waits until a job has completed, and returns its run with the result. The wait continues through reconnects and
     * failovers. Cancelling the stage ends the wait, but not the job.
     *
     * @return fails with {@link JobFailedException} if the job has ended in another way, and with
     *     {@link JobTimeoutException} if it has not ended in time
     */
    public CompletionStage<JobRun<R>> waitFor(String id, Duration timeout) {
        return new JobResultWait<>(caller, limits, results, Objects.requireNonNull(id, "id"), timeout).await();
    }

    /** Cancels a job that waits or runs, and returns its run. A job that has ended stays as it is. */
    public CompletionStage<JobRun<R>> cancel(String id) {
        return call(JobCommands.CANCEL, id(id), this::readRun);
    }

    /** Returns the current state of a job, with its result if it has one. */
    public CompletionStage<JobRun<R>> getRun(String id) {
        return call(JobCommands.GET_RUN, id(id), this::readRun);
    }

    /** Like {@link #getRun}, and the run has its {@linkplain JobRun#payload payload} while its message exists. */
    public CompletionStage<JobRun<R>> getRunWithPayload(String id) {
        return call(JobCommands.GET_RUN, id(id).flag("with_payload", true), this::readRun);
    }

    /**
     * Lists the runs of a type without results, however many there are. A job whose status changes during the scan can be
     * missing, or appear twice.
     */
    public PagePublisher<JobRun<R>> scanRuns(String type, RunScanFilter filter) {
        return new PagePublisher<>(
                executor,
                cursor -> call(
                        JobCommands.SCAN_RUNS,
                        pageAt(cursor, filter.fields.writeTo(JobCommands.type(type))),
                        page -> readPage(page.get("items"), page.get("next_cursor"), this::readRun)));
    }

    /**
     * Searches the runs of all types, the newest job first, without results. Of a large backlog, the server searches only
     * the newest jobs; {@link #scanRuns} reads all.
     */
    public PagePublisher<JobRun<R>> listRuns(JobFilter filter) {
        return list(JobCommands.LIST_RUNS, filter, this::readRun);
    }

    /** Returns a builder for a worker that processes the jobs of a type. */
    public JobWorkerSetup<P, R> worker(String type) {
        Queues<byte[]> queues = new Queues<>(caller, executor, Codec.bytes());
        return new JobWorkerSetup<>(caller, limits, type, queues.worker(queueOf(type)), payloads, results);
    }

    /**
     * Creates a schedule, or applies the expression and the given settings to an existing one. A program can call this at
     * every start: an unchanged declaration neither loses nor repeats a tick, and a paused schedule stays paused.
     */
    public CompletionStage<Schedule> declareSchedule(String id, String type, String cron, ScheduleSettings settings) {
        Arguments arguments = newSchedule(id, type, cron, settings).flag("upsert", true);
        return JobCommands.repeating(caller, JobCommands.CREATE_SCHEDULE, arguments)
                .thenApply(Schedule::read);
    }

    /** Creates a schedule; fails with SCHEDULE_EXISTS if it exists. */
    public CompletionStage<Schedule> createSchedule(String id, String type, String cron, ScheduleSettings settings) {
        return call(JobCommands.CREATE_SCHEDULE, newSchedule(id, type, cron, settings), Schedule::read);
    }

    private static Arguments newSchedule(String id, String type, String cron, ScheduleSettings settings) {
        return settings.cron(cron).fields.writeTo(id(id).text("type", type));
    }

    public CompletionStage<Schedule> getSchedule(String id) {
        return call(JobCommands.GET_SCHEDULE, id(id), Schedule::read);
    }

    /** Applies the given settings to an existing schedule, which continues with its next tick. */
    public CompletionStage<Schedule> updateSchedule(String id, ScheduleSettings settings) {
        return call(JobCommands.UPDATE_SCHEDULE, settings.fields.writeTo(id(id)), Schedule::read);
    }

    /** Deletes a schedule. The jobs that it has started stay. */
    public CompletionStage<Void> deleteSchedule(String id) {
        return caller.call(JobCommands.DELETE_SCHEDULE, id(id)).thenAccept(reply -> {});
    }

    public PagePublisher<Schedule> listSchedules(JobFilter filter) {
        return list(JobCommands.LIST_SCHEDULES, filter, Schedule::read);
    }

    public CompletionStage<Schedule> pauseSchedule(String id) {
        return call(JobCommands.PAUSE_SCHEDULE, id(id), Schedule::read);
    }

    /** Resumes a schedule with its next tick. */
    public CompletionStage<Schedule> resumeSchedule(String id) {
        return call(JobCommands.RESUME_SCHEDULE, id(id), Schedule::read);
    }

    /** Starts the job of a schedule at once, in addition to its ticks. */
    public CompletionStage<JobRun<R>> runSchedule(String id) {
        return call(JobCommands.RUN_SCHEDULE, id(id), this::readRun);
    }

    /** Like {@link #runSchedule(String)}, with the correlation id and the causation id of the job. */
    public CompletionStage<JobRun<R>> runSchedule(String id, String correlationId, String causationId) {
        Arguments arguments = id(id).text("correlation_id", correlationId).text("causation_id", causationId);
        return call(JobCommands.RUN_SCHEDULE, arguments, this::readRun);
    }

    /** Calculates the first ticks of a schedule after a time, up to 100. */
    public CompletionStage<List<ScheduleTick>> getTimes(String schedule, Instant after, int count) {
        return times(Arguments.none().text("schedule", schedule), after, count);
    }

    /** Calculates the first ticks of a cron expression after a time, up to 100. */
    public CompletionStage<List<ScheduleTick>> getTimes(String cron, ZoneId zone, Instant after, int count) {
        return times(Arguments.none().text("cron", cron).text("time_zone", zone.getId()), after, count);
    }

    private CompletionStage<List<ScheduleTick>> times(Arguments source, Instant after, int count) {
        return call(
                JobCommands.GET_TIMES,
                source.integer("from", after.toEpochMilli()).integer("count", count),
                reply -> reply.get("times").elements().stream()
                        .map(ScheduleTick::read)
                        .toList());
    }

    private JobRun<R> readRun(Value reply) {
        return new JobRun<>(reply, results);
    }

    private <T> CompletionStage<T> call(Command command, Arguments arguments, Function<Value, T> reader) {
        return caller.call(command, arguments, payload -> reader.apply(payload.tree()));
    }

    private <T> PagePublisher<T> list(Command command, JobFilter filter, Function<Value, T> reader) {
        return new PagePublisher<>(
                executor,
                cursor -> call(
                        command,
                        pageAt(cursor, filter.fields.writeTo(Arguments.none())),
                        page -> readPage(page.get("data"), page.get("metadata").get("cursor"), reader)));
    }

    private static Arguments pageAt(Optional<String> cursor, Arguments selection) {
        cursor.ifPresent(from -> selection.text("cursor", from));
        return selection.integer("limit", PAGE_ROWS);
    }

    private static <T> PageReader.Page<T> readPage(Value items, Value nextCursor, Function<Value, T> reader) {
        return new PageReader.Page<>(items.elements().stream().map(reader).toList(), nextCursor.textIfAny());
    }
}
