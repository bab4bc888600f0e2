package io.synap.jobs;

import static io.synap.jobs.descriptor.JobRunDescriptors.COMPLETE;
import static io.synap.jobs.descriptor.JobRunDescriptors.NOTE;
import static io.synap.jobs.descriptor.JobRunDescriptors.PROGRESS;
import static io.synap.jobs.descriptor.JobRunDescriptors.RECEIPT;
import static io.synap.jobs.descriptor.JobRunDescriptors.RESULT;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.StoredMessage;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.AsyncCall;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.TextTruncation;
import io.synap.jobs.descriptor.JobRunDescriptors;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Handles {@code jobs.report}, with which a worker reports the progress of a job or completes it. Thread-safe. */
final class JobReportCommand {
    private static final int RESULT_BYTES_MAX = 4 << 10;
    private static final Pattern RECEIPT_FORMAT = Pattern.compile("\\d{1,18}-\\d{1,10}");

    /** The bits of a receipt's delivery number that count the deliveries. The others change after a crash. */
    private static final long DELIVERIES_MASK = (1 << 20) - 1;

    /**
     * The validated arguments.
     *
     * @param percent negative if it is absent
     */
    private record Report(
            JobType type, String receipt, long percent, Optional<String> note, Optional<JsonNode> result, int resultBytes) {
        static Report of(JobStore.Contents contents, ExtensionRequest request) {
            JobType type = JobTypeRegistry.findAuthorized(contents, request, Permission.READ);
            if (type.runsInServer()) {
                throw new SynapException(ErrorCode.JOB_REFUSED, "the server executes the jobs of this type itself");
            }
            String receipt = request.text(RECEIPT);
            if (!RECEIPT_FORMAT.matcher(receipt).matches()) {
                throw ExtensionRequest.invalid("receipt must be that of a delivery, such as 17-1");
            }
            return new Report(
                    type,
                    receipt,
                    request.integer(PROGRESS, -1),
                    request.has(NOTE) ? Optional.of(TextTruncation.line(request.text(NOTE))) : Optional.empty(),
                    request.has(RESULT) ? Optional.of(request.json(RESULT)) : Optional.empty(),
                    JobRunCommands.checkJsonSize(request, RESULT, RESULT_BYTES_MAX));
        }

        long messageId() {
            return Long.parseLong(receipt, 0, receipt.indexOf('-'), 10);
        }

        long deliveries() {
            return Long.parseLong(receipt, receipt.indexOf('-') + 1, receipt.length(), 10) & DELIVERIES_MASK;
        }

        JobRun applyTo(JobRun run) {
            JobRun.State state = run.state();
            return run.with(
                    state.withProgress(percent < 0 ? state.progress() : (int) percent, note.orElse(state.note())));
        }
    }

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobRunHistory runs;

    JobReportCommand(LogProjectStore store, JobStore jobStore, JobRunHistory runs) {
        this.store = store;
        this.jobStore = jobStore;
        this.runs = runs;
    }

    void register(ExtensionHandler.Registry handlers, JobGroupCommit groupCommit) {
        handlers.add(
                JobRunDescriptors.REPORT,
                groupCommit.queueingIf(
                        request -> request.flag(COMPLETE),
                        this::complete,
                        request -> jobStore.callLocked(contents -> report(contents, Report.of(contents, request)))));
    }

    /** Stores a worker's progress, note or result for the job that it has leased, and extends the lease. */
    private ExtensionReply report(JobStore.Contents contents, Report report) {
        StoredMessage message = extendLease(report);
        if (JobRunHistory.findRun(contents, report.type(), message).isEmpty()
                && runs.remainingRunCapacity(contents, report.type()) <= 0) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "the history follows no further jobs until some have ended");
        }
        return ExtensionReply.of(saveProgress(contents, report, message).json());
    }

    /** Extends the lease, and returns the message. The call fails if the worker no longer holds the job. */
    private StoredMessage extendLease(Report report) {
        var _ = Caller.await(store.client()
                .command(
                        "queue.extend",
                        receiptArguments(report)
                                .integer("lease_ms", report.type().timeoutMs())
                                .flag("keep_longer", true)));
        return runs.peek(report.type(), report.messageId())
                .orElseThrow(() -> new SynapException(ErrorCode.MESSAGE_NOT_FOUND))
                .message();
    }

    private static Arguments receiptArguments(Report report) {
        return Arguments.none().text("queue", report.type().queue()).text("receipt", report.receipt());
    }

    private JobRun saveProgress(JobStore.Contents contents, Report report, StoredMessage message) {
        JobRun run = report.applyTo(runs.deriveRunFromMessage(contents, report.type(), message));
        // Update the queue checkpoint too, so that the next queue poll does not count this delivery again.
        List<JobStore.Item> extraItems = new ArrayList<>(
                List.of(JobRunTracker.checkpointWith(contents, List.of(run), /* acked= */ 0, /* removed= */ 0)));
        report.result().ifPresent(result -> extraItems.add(new JobStore.Result(run.id(), result)));
        runs.saveAndNotify(contents, report.type(), List.of(run), extraItems);
        return run;
    }

    /** Adds a completion to a batch. See {@link JobGroupCommit.Action}. */
    private boolean complete(JobBatch batch, AsyncCall call) {
        JobStore.Contents contents = batch.contents();
        Report report = Report.of(contents, call.request());
        Supplier<ExtensionReply> inSteps = () -> call.callOnBehalf(() -> completeInSteps(contents, report));
        Optional<JobRun> open = contents.findOpenRun(report.type().id(), report.messageId());
        if (open.isEmpty()) {
            if (!batch.isEmpty()) {
                return false;
            }
            call.complete(inSteps.get());
            return true;
        }
        long now = store.nowMillis();
        JobRun delivered = open.get().with(open.get().state().withAttempts(report.deliveries(), now));
        JobRun completed = report.applyTo(delivered).ended(JobRun.COMPLETED, "", now);
        return batch.add(
                report.type(),
                new JobBatch.Completion(call, completed, report.receipt(), report.result(), inSteps),
                report.resultBytes());
    }

    /**
     * Completes a job without a transaction: when memory is full, or the history does not know the message yet. The
     * result is stored before the acknowledgement, so the run tracker completes the run with it after a crash.
     */
    private ExtensionReply completeInSteps(JobStore.Contents contents, Report report) {
        StoredMessage message;
        try {
            message = extendLease(report);
        } catch (SynapClientException e) {
            return ExtensionReply.of(findCompletedBy(contents, report)
                    .filter(_ -> e.is(ErrorCode.MESSAGE_NOT_FOUND))
                    .orElseThrow(() -> e)
                    .json());
        }
        JobRun run = saveProgress(contents, report, message);
        var _ = Caller.await(store.client().command("queue.ack", receiptArguments(report)));
        // A run that is completed already has counted its acknowledgement in the checkpoint.
        if (run.isOpen()) {
            run = run.ended(JobRun.COMPLETED, "", store.nowMillis());
            runs.saveEnded(
                    contents,
                    report.type(),
                    run,
                    JobRunTracker.checkpointWith(contents, List.of(run), /* acked= */ 1, /* removed= */ 0));
        }
        return ExtensionReply.of(run.json());
    }

    /** Finds the run that an earlier request with the same receipt has completed. */
    private static Optional<JobRun> findCompletedBy(JobStore.Contents contents, Report report) {
        return contents.runs(report.type().id(), JobStore.Group.ENDED).stream()
                .filter(run -> run.is(JobRun.COMPLETED)
                        && run.state().messageId() == report.messageId()
                        && run.state().attempts() == report.deliveries())
                .findFirst();
    }
}
