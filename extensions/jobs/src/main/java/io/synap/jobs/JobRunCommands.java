package io.synap.jobs;

import static io.synap.jobs.descriptor.JobRunDescriptors.CAUSATION_ID;
import static io.synap.jobs.descriptor.JobRunDescriptors.CORRELATION_ID;
import static io.synap.jobs.descriptor.JobRunDescriptors.DELAY_MS;
import static io.synap.jobs.descriptor.JobRunDescriptors.ID;
import static io.synap.jobs.descriptor.JobRunDescriptors.KEY;
import static io.synap.jobs.descriptor.JobRunDescriptors.NOTE;
import static io.synap.jobs.descriptor.JobRunDescriptors.PAYLOAD;
import static io.synap.jobs.descriptor.JobRunDescriptors.PROGRESS;
import static io.synap.jobs.descriptor.JobRunDescriptors.RECEIPT;
import static io.synap.jobs.descriptor.JobRunDescriptors.RESULT;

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
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.jobs.descriptor.JobRunDescriptors;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The commands that enqueue jobs, record workers' progress reports, and list runs. A job is a queue message, and its
 * run is its history entry. {@code jobStore.with} passes the store's cached contents to a handler under the store's
 * lock. Thread-safe.
 */
final class JobRunCommands {
    private static final int PAYLOAD_BYTES_MAX = 256 << 10;
    private static final int RESULT_BYTES_MAX = 4 << 10;
    private static final List<String> FIELDS_WITHOUT_READ_PERMISSION = List.of("id", "type", "queue");
    private static final ListQuerySchema<JobRun> FIELDS = ListQuerySchema.of("id", JobRun::id)
            .text("type", JobRun::type)
            .orderedEnum("status", JobRun.STATUSES, run -> run.state().status())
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
            .orderedBy("created_ms", /* descending= */ true);

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobRunHistory runs;

    JobRunCommands(LogProjectStore store, JobStore jobStore, JobRunHistory runs) {
        this.store = store;
        this.jobStore = jobStore;
        this.runs = runs;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                JobRunDescriptors.RUN,
                request -> jobStore.callLocked(contents -> start(
                        contents,
                        request,
                        JobTypeRegistry.findAuthorized(contents, request, Permission.WRITE),
                        "",
                        boundedJsonArgument(request, PAYLOAD, PAYLOAD_BYTES_MAX))));
        handlers.add(JobRunDescriptors.REPORT, request -> jobStore.callLocked(contents -> report(contents, request)));
        handlers.add(JobRunDescriptors.LIST_RUNS, this::list);
        handlers.add(JobRunDescriptors.GET_RUN, request -> jobStore.callLocked(contents -> get(contents, request)));
    }

    /** Reads a JSON argument and checks its size. Returns an empty object if it is absent. */
    static JsonNode boundedJsonArgument(ExtensionRequest request, Field field, int bytesMax) {
        JsonNode value = request.has(field) ? request.json(field) : SnakeCaseJson.object();
        if (SnakeCaseJson.write(value).length > bytesMax) {
            throw ExtensionRequest.invalid(field + " has at most " + bytesMax + " bytes as JSON");
        }
        return value;
    }

    /**
     * Enqueues a job, or returns the existing run with the same idempotency key.
     *
     * @param schedule the schedule id, or empty
     */
    ExtensionReply start(
            JobStore.Contents contents, ExtensionRequest request, JobType type, String schedule, JsonNode payload) {
        MaintenanceJobs.validatePayload(type, payload);
        String id = request.has(KEY) ? type.id() + ":" + idempotencyKey(request) : "job-" + UUID.randomUUID();
        CompletionNotifier.Recipient recipient = request.caller().recipient();
        String correlationHeader = TextTruncation.line(request.header("x-correlation-id"));
        // The cron firing time is 0, because this job is started on request.
        UnpublishedJob.Cause cause = new UnpublishedJob.Cause(
                schedule,
                0,
                request.singleLineText(
                        CORRELATION_ID, correlationHeader.isEmpty() ? recipient.requestId() : correlationHeader),
                request.singleLineText(CAUSATION_ID, recipient.requestId()),
                recipient);
        long now = store.nowMillis();
        long due = now + request.integer(DELAY_MS, 0);
        Optional<JobRun> existingRun = contents.find(JobRun.class, id);
        if (existingRun.isPresent()) {
            return ExtensionReply.of(
                    200,
                    JobReplyFieldFilter.restrictToCaller(
                            request, type.id(), existingRun.get().json(), FIELDS_WITHOUT_READ_PERMISSION));
        }
        var _ = runs.ensureCapacity(contents, type);
        runs.publish(contents, type, List.of(UnpublishedJob.of(id, type.id(), payload, cause, now, due)), List.of());
        JobRun run = contents.find(JobRun.class, id).orElseThrow();
        if (run.is(JobRun.CANCELLED)) {
            // The queue rejected the message. Remove the run, or a retry with the same key would return it instead of
            // publishing.
            contents.removeRuns(List.of(run));
            throw new SynapException(ErrorCode.QUEUE_FULL, run.state().error());
        }
        return ExtensionReply.of(run.json());
    }

    private static String idempotencyKey(ExtensionRequest request) {
        if (!LogProjectStore.isId(request.text(KEY))) {
            throw ExtensionRequest.invalid(
                    "key has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return request.text(KEY);
    }

    /** Stores a worker's progress, note or result for the job that it has leased, and extends the lease. */
    private ExtensionReply report(JobStore.Contents contents, ExtensionRequest request) {
        JobType type = JobTypeRegistry.findAuthorized(contents, request, Permission.READ);
        if (type.runsInServer()) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "the server executes the jobs of this type itself");
        }
        String receipt = request.text(RECEIPT);
        if (!receipt.matches("\\d{1,18}-\\d{1,10}")) {
            throw ExtensionRequest.invalid("receipt must be that of a delivery, such as 17-1");
        }
        long percent = request.integer(PROGRESS, -1);
        String note = TextTruncation.line(request.text(NOTE, ""));
        JsonNode result = boundedJsonArgument(request, RESULT, RESULT_BYTES_MAX);
        // Extending the lease also validates the receipt: the call fails if the worker no longer holds the job.
        var _ = Caller.await(store.client()
                .command(
                        "queue.extend",
                        Arguments.none()
                                .text("queue", type.queue())
                                .text("receipt", receipt)
                                .integer("lease_ms", type.timeoutMs())
                                .flag("keep_longer", true)));
        // A receipt starts with the message id.
        StoredMessage message = runs.peek(type, Long.parseLong(receipt, 0, receipt.indexOf('-'), 10))
                .orElseThrow(() -> new SynapException(ErrorCode.MESSAGE_NOT_FOUND))
                .message();
        if (JobRunHistory.findRun(contents, type, message).isEmpty()
                && runs.remainingRunCapacity(contents, type) <= 0) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "the history follows no further jobs until some have ended");
        }
        JobRun currentRun = runs.deriveRunFromMessage(contents, type, message);
        JobRun.State state = currentRun.state();
        JobRun run = currentRun.with(state.withProgress(
                percent < 0 ? state.progress() : (int) percent, request.has(NOTE) ? note : state.note()));
        // Update the queue checkpoint too, so that the next queue poll does not count this delivery again.
        List<JobStore.Item> extraItems =
                new ArrayList<>(List.of(JobRunTracker.checkpointWithDeliveriesOf(contents, run)));
        if (request.has(RESULT)) {
            extraItems.add(new JobStore.Result(run.id(), result));
        }
        runs.saveAndNotify(contents, type, List.of(run), extraItems);
        return ExtensionReply.of(run.json());
    }

    private ExtensionReply list(ExtensionRequest request) {
        List<JobRun> readable = jobStore.callLocked(contents -> contents.list(JobType.class).stream()
                .filter(type -> request.caller().hasQueuePermission(Permission.READ, type.queue()))
                .flatMap(type ->
                        Stream.of(JobStore.Group.values()).flatMap(group -> contents.runs(type.id(), group).stream()))
                .toList());
        return FIELDS.query(request, readable.stream(), JobRun::json);
    }

    private static ExtensionReply get(JobStore.Contents contents, ExtensionRequest request) {
        JobRun run = contents.find(JobRun.class, request.text(ID))
                .filter(found -> request.caller().hasQueuePermission(Permission.READ, JobType.queue(found.type())))
                .orElseThrow(() -> new SynapException(ErrorCode.JOB_NOT_FOUND, "the history has no job with this id"));
        ObjectNode json = run.json();
        contents.readResult(run.id()).ifPresent(result -> json.set("result", result));
        return ExtensionReply.of(json);
    }
}
