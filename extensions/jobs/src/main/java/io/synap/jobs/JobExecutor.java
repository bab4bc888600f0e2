package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Executes webhooks and built-in jobs. Thread-safe. */
final class JobExecutor {

    private static final Duration STORAGE_FULL_RETRY_DELAY = Duration.ofSeconds(1);

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobRunHistory runs;
    private final MaintenanceJobs maintenanceJobs;
    private final WebhookClient webhooks;

    JobExecutor(
            LogProjectStore store,
            JobStore jobStore,
            JobRunHistory runs,
            MaintenanceJobs maintenanceJobs,
            WebhookClient webhooks) {
        this.store = store;
        this.jobStore = jobStore;
        this.runs = runs;
        this.maintenanceJobs = maintenanceJobs;
        this.webhooks = webhooks;
    }

    void handle(String typeId, Delivery<byte[]> delivery) throws IOException, InterruptedException {
        JobType type = jobStore.callLocked(contents -> JobTypeRegistry.find(contents, typeId));
        JobRun run = retryWhileStorageFull(contents -> begin(contents, type, delivery));
        // Execute only messages whose hash the server recorded when it enqueued them. Otherwise, any client that may
        // publish to the queue could trigger a job.
        if (!run.digest().equals(Sha256.hex(delivery.payload()))) {
            throw new SynapException(
                    ErrorCode.JOB_REFUSED,
                    "the message is no job of the history; start jobs of this type with jobs.run or a schedule");
        }
        if (run.is(JobRun.COMPLETED)) {
            return;
        }
        Object result = type.handler().equals(JobType.WEBHOOK)
                ? Map.of(
                        "status",
                        webhooks.post(
                                URI.create(type.url()),
                                type.secret(),
                                run.id(),
                                delivery.payload(),
                                Duration.ofMillis(type.timeoutMs())))
                : maintenanceJobs.run(
                        BuiltInJobType.valueOf(typeId),
                        SnakeCaseJson.read(delivery.payload(), JsonNode.class).path("payload"));
        var _ = retryWhileStorageFull(contents -> {
            complete(contents, type, run.id(), result);
            return true;
        });
    }

    /**
     * Applies a change, and retries while the disk or memory is full, up to the maximum job timeout. These retries do
     * not count as job attempts.
     */
    private <T> T retryWhileStorageFull(Function<JobStore.Contents, T> change) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + JobTypeCommands.TIMEOUT_MAX.toNanos();
        while (true) {
            try {
                return jobStore.callLocked(change);
            } catch (SynapClientException e) {
                boolean isFull = e.is(ErrorCode.DISK_FULL) || e.is(ErrorCode.OUT_OF_MEMORY);
                if (!isFull || System.nanoTime() - deadlineNanos > 0) {
                    throw e;
                }
            }
            LockSupport.parkNanos(STORAGE_FULL_RETRY_DELAY.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException("the server does not execute jobs any more");
            }
        }
    }

    private void complete(JobStore.Contents contents, JobType type, String id, Object result) {
        long now = store.nowMillis();
        contents.find(JobRun.class, id)
                .filter(run -> !run.is(JobRun.CANCELLED))
                .map(run -> run.ended(JobRun.COMPLETED, "", now))
                .ifPresent(run -> runs.saveAndNotify(
                        contents,
                        type,
                        List.of(run),
                        List.of(new JobStore.Result(id, SnakeCaseJson.MAPPER.valueToTree(result)))));
    }

    private JobRun begin(JobStore.Contents contents, JobType type, Delivery<byte[]> delivery) {
        StoredMessage message = runs.peek(type, delivery.messageId())
                .orElseThrow(() -> new SynapException(ErrorCode.MESSAGE_NOT_FOUND))
                .message();
        JobRun run = runs.deriveRunFromMessage(contents, type, message);
        runs.saveAndNotify(contents, type, List.of(run), List.of());
        return run;
    }
}
