package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.Queues;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.http.DeliveryException;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.job.BuiltInJobs;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes one attempt of a webhook or built-in job, and settles its message. Thread-safe. */
final class JobExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(JobExecutor.class);
    private static final Duration DISK_FULL_RETRY_DELAY = Duration.ofSeconds(1);
    private static final Duration DISK_FULL_WAIT_MAX = Duration.ofMillis(JobTypeDescriptors.TIMEOUT_MS.max());
    private static final Duration RETRY_AFTER_MAX = Duration.ofDays(1);

    private final SynapClient client;
    private final Queues<byte[]> queues;
    private final JobTypeRegistry types;
    private final BuiltInJobs builtInJobs;
    private final WebhookClient webhooks;

    JobExecutor(SynapClient client, JobTypeRegistry types, BuiltInJobs builtInJobs, WebhookClient webhooks) {
        this.client = client;
        this.types = types;
        this.builtInJobs = builtInJobs;
        this.webhooks = webhooks;
        queues = client.queues(Codec.bytes());
    }

    /** @throws InterruptedException if the attempt was aborted, which leaves the message unsettled */
    void execute(String type, Delivery<byte[]> delivery) throws InterruptedException {
        try {
            complete(type, delivery, run(types.get(type), delivery));
        } catch (IOException | RuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException("the attempt was aborted");
            }
            fail(delivery, e);
        }
    }

    private Object run(JobType type, Delivery<byte[]> delivery) throws IOException, InterruptedException {
        // Otherwise, any client that may publish to the queue could trigger a job.
        if (!delivery.trusted()) {
            throw new SynapException(
                    ErrorCode.JOB_REFUSED,
                    "the message was published directly; start jobs of this type with jobs.run or a schedule");
        }
        if (type.handler().equals(JobType.BUILT_IN)) {
            return builtInJobs.run(
                    BuiltInJobType.valueOf(type.id()),
                    SnakeCaseJson.read(delivery.payload(), JsonNode.class).path("payload"));
        }
        // This fails if the job was cancelled before the dispatcher could abort its attempt.
        var _ = Caller.await(queues.extend(delivery, JobDispatcher.LEASE));
        // Receivers deduplicate by this id, so it must differ between jobs that reuse a key.
        String webhookId = delivery.messageKey().orElseThrow() + "_" + delivery.messageId();
        int status = webhooks.post(
                URI.create(type.url()),
                type.secret(),
                webhookId,
                delivery.payload(),
                Duration.ofMillis(type.timeoutMs()));
        return Map.of("status", status);
    }

    /** Stores the result. It retries while the disk is full, so that the job is not executed again. */
    private void complete(String type, Delivery<byte[]> delivery, Object result) throws InterruptedException {
        Arguments report = Arguments.none()
                .text("type", type)
                .text("receipt", delivery.receipt())
                .json("result", new String(SnakeCaseJson.write(result), UTF_8))
                .flag("complete", true);
        long deadlineNanos = System.nanoTime() + DISK_FULL_WAIT_MAX.toNanos();
        while (!StorageCalls.runIgnoring(
                ErrorCode.DISK_FULL, () -> Caller.await(client.command("jobs.report", report)))) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new SynapException(ErrorCode.DISK_FULL);
            }
            LockSupport.parkNanos(DISK_FULL_RETRY_DELAY.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException("the attempt was aborted");
            }
        }
    }

    private void fail(Delivery<byte[]> delivery, Exception failure) {
        boolean isExpected = failure instanceof IOException
                || failure instanceof SynapException
                || failure instanceof SynapClientException;
        if (!isExpected) {
            LOG.warn("a job has failed", failure);
        }
        String error = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        boolean isPermanent = (failure instanceof DeliveryException answer && answer.isPermanent())
                || (failure instanceof SynapException refused && refused.code() == ErrorCode.JOB_REFUSED);
        if (isPermanent || delivery.deliveryCount() >= delivery.maxDeliveries()) {
            String id = delivery.messageKey().orElse(Long.toString(delivery.messageId()));
            LOG.warn("the job {} of the queue {} has failed: {}", id, delivery.queue(), error);
        }
        Nack retry = failure instanceof DeliveryException answer
                        && answer.retryAfter().isPositive()
                ? Nack.after(Collections.min(List.of(answer.retryAfter(), RETRY_AFTER_MAX)))
                : Nack.withBackoff();
        logOnFailure(isPermanent ? queues.reject(delivery, error) : queues.nack(delivery, retry.because(error)));
    }

    /** If a settlement fails, the job was cancelled, or its lease expires and the queue delivers it again. */
    static void logOnFailure(CompletionStage<?> settlement) {
        var _ = settlement.whenComplete((_, failure) -> {
            if (failure != null) {
                LOG.debug("the lease of a job is lost: {}", failure.toString());
            }
        });
    }
}
