package io.synap.server.data.job;

import static io.synap.extension.command.JobRunFields.PAYLOAD;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueuePublishResult;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Handles {@code jobs.run}, which publishes the message of a job. Confined to one event loop. */
final class JobStartHandler implements CommandHandler {
    private static final int PAYLOAD_BYTES_MAX = 256 << 10;
    private static final byte[] EMPTY_PAYLOAD = {'{', '}'};
    private static final String KEY_ALPHABET = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private static final int RANDOM_KEY_CHARS = 20;

    /**
     * The result of a publish.
     *
     * @param isRetry whether an earlier attempt in the same idempotency session has done it
     */
    private record Published(long messageId, boolean isDuplicate, boolean isReplacement, boolean isRetry) {}

    private final JobCommandContext context;
    private final RandomGenerator random;
    private final JobMessageEncoder encoder = new JobMessageEncoder();

    JobStartHandler(JobCommandContext context, RandomGenerator random) {
        this.context = context;
        this.random = random;
    }

    @Override
    public void handle(CommandCall call) {
        String type = context.readAuthorizedType(call);
        long waitMillis = JobCommandContext.readWaitMillis(call);
        if (waitMillis > 0) {
            call.accessFilter().requireAdditional(Permission.READ, context.queues.nameOf(type));
        }
        byte[] payload = readPayload(call.payload());
        JobStart job = JobStart.parse(call, type, context.access.toWall(context.access.now()), this::randomKey);
        context.ensureLogCapacity(payload.length);
        context.runWithLockedShard(context.queues.shardOf(type), () -> {
            JobHandler handler = authorize(call, type);
            JobWaiters.Share share = waitMillis == 0
                    ? null
                    : context.admitWait(call, type, job.delivery().fairnessKey(), payload.length);
            Published published = publish(job, payload, handler);
            context.holdReplyUntilOnDisk(type);
            if (published.isDuplicate()) {
                // REST responds with 200 instead of 202.
                call.created(false);
            }
            respondOrWait(call, job, published, share, waitMillis);
        });
    }

    private static byte[] readPayload(JsonObjectReader fields) {
        byte[] payload = fields.has(PAYLOAD) ? JobCommandContext.readJson(fields, PAYLOAD) : EMPTY_PAYLOAD;
        if (payload.length > PAYLOAD_BYTES_MAX) {
            throw JsonObjectReader.invalid("payload has at most " + PAYLOAD_BYTES_MAX + " bytes as JSON");
        }
        return payload;
    }

    private String randomKey() {
        char[] key = new char[RANDOM_KEY_CHARS];
        for (int i = 0; i < key.length; i++) {
            key[i] = KEY_ALPHABET.charAt(random.nextInt(KEY_ALPHABET.length()));
        }
        return new String(key);
    }

    /** Checks what depends on the type's handler, and returns that. */
    private JobHandler authorize(CommandCall call, String type) {
        Queue queue = context.findQueue(type);
        if (queue == null && BuiltInJobType.find(type).isPresent()) {
            // Only an administrator may make the server create the queue.
            context.authorizeHandler(call, type, JobHandler.BUILT_IN);
        }
        JobHandler handler = JobHandler.of(context.gate.requireReady(type, queue));
        context.authorizeHandler(call, type, handler);
        if (handler == JobHandler.BUILT_IN && call.payload().has(PAYLOAD)) {
            BuiltInJobType.validatePayload(type, call.payload().requireNode(PAYLOAD));
        }
        return handler;
    }

    private Published publish(JobStart job, byte[] payload, JobHandler handler) {
        context.queueService.beginPublish(context.queues.nameOf(job.type()));
        encoder.addTo(context.queueService, job, payload, handler.runsInServer());
        OperationOutcome outcome = context.queueService.publish();
        if (outcome.rejection() == ErrorCode.QUEUE_FULL) {
            throw new SynapException(
                    ErrorCode.QUEUE_FULL,
                    "too many jobs of this type wait (jobs.waiting_max, or max_depth or max_bytes of its queue)");
        }
        long result = OperationOutcomes.checked(outcome).itemNumber(0);
        return new Published(
                QueuePublishResult.messageId(result),
                QueuePublishResult.isDuplicate(result),
                QueuePublishResult.isReplacement(result),
                outcome.deduplicated());
    }

    /** @param share null if the request does not wait */
    private void respondOrWait(
            CommandCall call, JobStart job, Published published, JobWaiters.@Nullable Share share, long waitMillis) {
        String type = job.type();
        Queue queue = Objects.requireNonNull(context.findQueue(type));
        long block = JobQueues.findByMessageId(queue, published.messageId());
        if (block == 0 && job.hasChosenId()) {
            block = context.queues.findByKey(queue, job.id());
        }
        boolean mayRead = share != null || context.allows(call, Permission.READ, type);
        JobRun run;
        if (block == 0) {
            // The first attempt has chosen another random id.
            String id = job.hasChosenId() ? job.id() : JobStorageNames.idOfMessage(type, published.messageId());
            run = JobRun.withoutOutcome(id, type, published.messageId(), JobStatus.UNKNOWN);
        } else if (share != null) {
            run = JobRunReader.withResult(JobRunReader.read(type, queue, block), block);
        } else {
            run = mayRead
                    ? JobRunReader.readWithReason(context.access, type, queue, block)
                    : JobRunReader.read(type, queue, block);
        }
        if (share != null && (!run.status().hasEnded() || JobWait.hasLargeResult(run))) {
            JobWait wait = context.beginWait(call, share, run, waitMillis, last -> respond(call, last, published));
            call.onEarlyEnd(wait::end);
            if (run.status().hasEnded()) {
                // The reply of a write cannot be discarded and computed again, so it waits for reply memory.
                wait.onEnded(run);
            }
        } else if (mayRead || !(published.isDuplicate() || published.isRetry())) {
            respond(call, run, published);
        } else {
            JobRunWriter.writeNames(call.out().beginObject(), run);
            call.out().endObject();
        }
    }

    private void respond(CommandCall call, JobRun run, Published published) {
        ResultEncoder out = call.out().beginObject();
        context.writer.write(out, run);
        JobRunWriter.writeResult(out, run);
        if (published.isReplacement()) {
            out.name(JobRunFields.REPLACED.name()).flag(true);
        }
        out.endObject();
    }
}
