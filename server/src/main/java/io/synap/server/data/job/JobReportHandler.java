package io.synap.server.data.job;

import static io.synap.extension.command.JobRunFields.NOTE;
import static io.synap.extension.command.JobRunFields.PROGRESS;
import static io.synap.extension.command.JobRunFields.RESULT;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.queue.DeliveryReceiptParser;
import io.synap.server.data.queue.QueueLimits;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code jobs.report}, with which a worker reports the progress of a job or completes it. Confined to one event
 * loop.
 *
 * <p>The operations of a request depend only on its arguments, so a retry in an idempotency session finds their outcomes.
 */
final class JobReportHandler implements CommandHandler {
    /**
     * The validated arguments.
     *
     * @param percent negative if it is absent
     * @param result JSON text; empty if it is absent
     */
    private record Report(
            String type,
            long messageId,
            int delivery,
            int percent,
            @Nullable String note,
            Bytes result) {
        QueueOperation.Receipt receipt() {
            return new QueueOperation.Receipt(messageId, delivery);
        }

        boolean hasProgress() {
            return percent >= 0 || note != null;
        }

        JobProgress applyTo(JobProgress earlier) {
            return new JobProgress(
                    percent < 0 ? earlier.percent() : percent, Objects.requireNonNullElse(note, earlier.note()));
        }
    }

    private final JobCommandContext context;
    private final QueueLimits limits;
    private final DeliveryReceiptParser receipt = new DeliveryReceiptParser();
    private final NativeByteString receiptText = new NativeByteString();

    JobReportHandler(JobCommandContext context, QueueLimits limits) {
        this.context = context;
        this.limits = limits;
    }

    @Override
    public void handle(CommandCall call) {
        Report report = parse(context.readAuthorizedType(call), call.payload());
        boolean completes = call.payload().flag(JobRunDescriptors.COMPLETE);
        context.ensureLogCapacity(report.result().length());
        context.runWithLockedShard(context.queues.shardOf(report.type()), () -> {
            Queue queue = context.gate.requireReady(report.type(), context.findQueue(report.type()));
            if (JobHandler.of(queue).runsInServer() && !JobCommandContext.isFromServer(call)) {
                throw new SynapException(ErrorCode.JOB_REFUSED, "the server executes the jobs of this type itself");
            }
            long message = queue.find(report.messageId());
            if (isLeasedBy(report, message)) {
                context.adoptIfKeyless(call, report.type(), message);
            }
            JobRun run = completes ? complete(call, report) : saveProgress(report);
            context.writer.write(call.out().beginObject(), run);
            call.out().endObject();
        });
    }

    private Report parse(String type, JsonObjectReader fields) {
        fields.text(JobRunDescriptors.RECEIPT, receiptText);
        if (receipt.parse(receiptText).delivery() == 0) {
            throw JsonObjectReader.invalid("receipt must be that of a delivery, such as 17-1");
        }
        Bytes result = fields.has(RESULT) ? Bytes.of(JobCommandContext.readJson(fields, RESULT)) : Bytes.EMPTY;
        if (result.length() > limits.messageBytesMax()) {
            throw JsonObjectReader.invalid(
                    "result has at most " + limits.messageBytesMax() + " bytes as JSON (limits.message_bytes_max)");
        }
        String note = fields.textOrNull(NOTE);
        return new Report(
                type,
                receipt.id(),
                receipt.delivery(),
                fields.has(PROGRESS) ? (int) IntegerArguments.inRange(fields, PROGRESS) : -1,
                note == null ? null : TextTruncation.line(note),
                result);
    }

    private static boolean isLeasedBy(Report report, long message) {
        return message != 0
                && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && QueueMessageBlock.deliveryNumber(message) == report.delivery();
    }

    private JobRun complete(CommandCall call, Report report) {
        context.holdReplyUntilOnDisk(report.type());
        Queue queue = queueOf(report);
        long block = JobQueues.findByMessageId(queue, report.messageId());
        JobRun run = read(report, queue, block);
        boolean isRepeat = block != 0
                && QueueMessageBlock.outcomeStatus(block) == QueueOutcomeStatus.COMPLETED
                && QueueMessageBlock.deliveryNumber(block) == report.delivery();
        // A repeated step must fail, or the other steps of its transaction would be applied twice.
        if (isRepeat && !call.isTransactionStep()) {
            return run;
        }
        JobProgress progress = report.applyTo(run.attempt().progress());
        Bytes annotation = report.hasProgress() ? Bytes.of(progress.encode()) : Bytes.EMPTY;
        check(context.queueService.execute(
                new QueueOperation.Complete(queueName(report), report.receipt(), annotation, report.result())));
        return run.withProgress(progress).ended(JobStatus.COMPLETED, "", context.access.now());
    }

    /** Stores what the worker has reported, and renews its lease without ever shortening it. */
    private JobRun saveProgress(Report report) {
        Queue queue = queueOf(report);
        long block = JobQueues.findByMessageId(queue, report.messageId());
        JobRun run = read(report, queue, block);
        long remainingMillis = block == 0 ? 0 : QueueMessageBlock.leaseDeadline(block) - context.access.now();
        long leaseMillis =
                Math.clamp(remainingMillis, queue.setting(QueueSetting.LEASE_MILLIS), QueueSetting.MILLIS_MAX);
        JobProgress progress = report.applyTo(run.attempt().progress());
        // This write comes first, because only the first one of a transaction is refused for lack of memory.
        if (report.hasProgress() || report.result().length() > 0) {
            check(context.queueService.execute(new QueueOperation.Annotate(
                    queueName(report), report.receipt(), Bytes.of(progress.encode()), report.result())));
        }
        context.queueService.beginExtend(context.queues.nameOf(report.type()), leaseMillis);
        context.queueService.addDelivery(report.messageId(), report.delivery());
        check(context.queueService.executeBatch());
        return run.withProgress(progress);
    }

    private Bytes queueName(Report report) {
        return Bytes.of(context.queues.nameOf(report.type()));
    }

    private Queue queueOf(Report report) {
        return Objects.requireNonNull(context.findQueue(report.type()));
    }

    /** Without a block, only the retry of a report that has succeeded gets a reply. */
    private static JobRun read(Report report, Queue queue, long block) {
        if (block != 0) {
            return JobRunReader.read(report.type(), queue, block);
        }
        String id = JobStorageNames.idOfMessage(report.type(), report.messageId());
        return JobRun.withoutOutcome(id, report.type(), report.messageId(), JobStatus.UNKNOWN);
    }

    private static void check(OperationOutcome outcome) {
        ErrorCode error = OperationOutcomes.checked(outcome).itemError(0);
        if (error != null) {
            throw new SynapException(error);
        }
    }
}
