package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.StoredMessage;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectRooms;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Starts jobs, takes their progress, and shows their history. Thread-safe. */
final class JobRunCommands {
    static final String CAUSES = " correlation_id?:string causation_id?:string";
    static final String SHOWN = "id:string type:string status:string schedule?:string tick_ms?:integer queue:string"
            + " message_id?:string attempts:integer created_ms:integer started_ms?:integer ended_ms?:integer"
            + " last_error?:string progress:integer note?:string" + CAUSES;

    private static final int PAYLOAD_BYTES_MAX = 256 << 10;
    private static final int RESULT_BYTES_MAX = 4 << 10;
    private static final Duration DELAY_MAX = Duration.ofDays(365);
    private static final String RUNS = JobTypeCommands.JOBS + "/runs";
    private static final List<String> WITHOUT_READ = List.of("id", "type", "queue");
    private static final ListQuerySchema<JobRun> FIELDS = ListQuerySchema.of("id", JobRun::id)
            .text("type", JobRun::type)
            .ranked("status", JobRun.STATUSES, run -> run.state().status())
            .text("schedule", JobRun::schedule)
            .time("tick_ms", JobRun::tickMs)
            .integer("attempts", run -> run.state().attempts())
            .time("created_ms", JobRun::createdMs)
            .time("started_ms", run -> run.state().startedMs())
            .time("ended_ms", run -> run.state().endedMs())
            .text("last_error", run -> run.state().error())
            .text(JobRun.CORRELATION, JobRun::correlationId)
            .text(JobRun.CAUSATION, JobRun::causationId)
            .searching("id", "type", "last_error")
            .orderedBy("created_ms", true);

    private static final LogCommand RUN = JobTypeCommands.command(
                    "jobs.run", ProjectPermission.WRITE, "Publishes a job.")
            .at("POST", JobTypeCommands.ONE + "/run")
            .takes("type:string payload?:any key?:string delay_ms?:integer" + CAUSES)
            .answers(JobReplyFilter.optional(SHOWN, WITHOUT_READ))
            .status(202);
    private static final LogCommand REPORT = JobTypeCommands.command(
                    "jobs.report",
                    ProjectPermission.WRITE,
                    "Stores the progress or the result of a job, and renews its lease.")
            .with(LogCommand.Trait.CONSUMES)
            .at("POST", JobTypeCommands.ONE + "/progress")
            .takes("type:string receipt:string progress?:integer note?:string result?:any")
            .answers(SHOWN);
    private static final LogCommand LIST = FIELDS.declare(JobTypeCommands.command(
                    "jobs.list_runs", ProjectPermission.READ, "Lists the history of jobs, the newest first.")
            .at("GET", RUNS));
    private static final LogCommand GET = JobTypeCommands.command(
                    "jobs.get_run", ProjectPermission.READ, "Shows a job with its result.")
            .at("GET", RUNS + "/{id}")
            .takes("id:string")
            .answers(SHOWN + " result?:any");

    static final List<LogCommand> COMMANDS = List.of(RUN, REPORT, LIST, GET);

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobRunHistory runs;

    JobRunCommands(LogProjectStore store, JobStore jobStore, JobRunHistory runs) {
        this.store = store;
        this.jobStore = jobStore;
        this.runs = runs;
    }

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                RUN,
                        request -> jobStore.with(contents -> start(
                                contents,
                                request,
                                JobTypeRegistry.named(contents, request, ProjectPermission.WRITE),
                                "",
                                limited(request, "payload", PAYLOAD_BYTES_MAX))),
                REPORT, request -> jobStore.with(contents -> report(contents, request)),
                LIST, this::list,
                GET, request -> jobStore.with(contents -> get(contents, request)));
    }

    /** An argument of any type; an empty object if the request does not have it. */
    static JsonNode limited(ExtensionRequest request, String name, int bytesMax) {
        JsonNode value = request.has(name) ? request.arguments().path(name) : SnakeCaseJson.MAPPER.createObjectNode();
        if (SnakeCaseJson.write(value).length > bytesMax) {
            throw ExtensionRequest.invalid(name + " has at most " + bytesMax + " bytes as JSON");
        }
        return value;
    }

    /** @param schedule empty for none */
    ExtensionReply start(
            JobStore.Contents contents, ExtensionRequest request, JobType type, String schedule, JsonNode payload) {
        MaintenanceJobs.check(type, payload);
        String id = request.has("key") ? type.id() + ":" + key(request) : "job-" + UUID.randomUUID();
        CompletionNotifier.Recipient recipient = request.caller().recipient();
        String given = TextTruncation.line(request.header("x-correlation-id"));
        PendingJob.Cause cause = new PendingJob.Cause(
                schedule,
                0,
                request.line(JobRun.CORRELATION, given.isEmpty() ? recipient.requestId() : given),
                request.line(JobRun.CAUSATION, recipient.requestId()),
                recipient);
        long now = store.clock().millis();
        long due = now + request.integer("delay_ms", 0, 0, DELAY_MAX.toMillis());
        Optional<JobRun> known = contents.find(JobRun.class, id);
        if (known.isPresent()) {
            return ExtensionReply.of(
                    200, JobReplyFilter.to(request, type.id(), known.get().json(), WITHOUT_READ));
        }
        var _ = runs.requireCapacity(contents, type);
        runs.publish(contents, type, List.of(PendingJob.of(id, type.id(), payload, cause, now, due)), List.of());
        return ExtensionReply.of(contents.find(JobRun.class, id).orElseThrow().json());
    }

    private static String key(ExtensionRequest request) {
        if (!LogProjectStore.isId(request.text("key"))) {
            throw ExtensionRequest.invalid(
                    "key has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return request.text("key");
    }

    private ExtensionReply report(JobStore.Contents contents, ExtensionRequest request) {
        JobType type = JobTypeRegistry.named(contents, request, ProjectPermission.READ);
        if (type.runsInServer()) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "the server executes the jobs of this type itself");
        }
        String receipt = request.text("receipt");
        if (!receipt.matches("\\d{1,18}-\\d{1,10}")) {
            throw ExtensionRequest.invalid("receipt must be that of a delivery, such as 17-1");
        }
        long percent = request.integer("progress", -1, 0, 100);
        String note = TextTruncation.line(request.text("note", ""));
        JsonNode result = limited(request, "result", RESULT_BYTES_MAX);
        // The queue refuses the receipt of a worker that has lost the job.
        var _ = Caller.await(store.client()
                .command(
                        "queue.extend",
                        Arguments.none()
                                .text("queue", type.queue())
                                .text("receipt", receipt)
                                .integer("lease_ms", type.timeoutMs())));
        StoredMessage message = runs.peek(type, ProjectRooms.part(receipt, 0))
                .orElseThrow(() -> new SynapException(ErrorCode.MESSAGE_NOT_FOUND))
                .message();
        if (JobRunHistory.of(contents, type, message).isEmpty() && runs.freeRuns(contents, type) <= 0) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "the history follows no further jobs until some have ended");
        }
        JobRun present = runs.present(contents, type, message);
        JobRun.State state = present.state();
        JobRun run = present.with(state.reported(
                percent < 0 ? state.progress() : (int) percent, request.has("note") ? note : state.note()));
        List<JobStore.Item> beside = new ArrayList<>(List.of(JobRunTracker.counted(contents, run)));
        if (request.has("result")) {
            beside.add(new JobStore.Result(run.id(), result));
        }
        runs.save(contents, type, List.of(run), beside);
        return ExtensionReply.of(run.json());
    }

    private ExtensionReply list(ExtensionRequest request) {
        List<JobRun> readable = jobStore.with(contents -> contents.list(JobType.class).stream()
                .filter(type -> request.caller().mayQueue(ProjectPermission.READ, type.queue()))
                .flatMap(type ->
                        Stream.of(JobStore.Group.values()).flatMap(group -> contents.runs(type.id(), group).stream()))
                .toList());
        return FIELDS.answer(request, readable.stream(), JobRun::json);
    }

    private static ExtensionReply get(JobStore.Contents contents, ExtensionRequest request) {
        JobRun run = contents.find(JobRun.class, request.text("id"))
                .filter(found -> request.caller().mayQueue(ProjectPermission.READ, JobType.queue(found.type())))
                .orElseThrow(() -> new SynapException(ErrorCode.JOB_NOT_FOUND, "the history has no job with this id"));
        ObjectNode json = run.json();
        contents.result(run.id()).ifPresent(result -> json.set("result", result));
        return ExtensionReply.of(json);
    }
}
