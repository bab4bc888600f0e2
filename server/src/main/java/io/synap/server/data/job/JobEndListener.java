package io.synap.server.data.job;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueListener;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.extension.storage.JobStorageNames;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.data.completion.CompletionEventPublisher;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Passes the end of each job to its waiters and, on a primary, to the metrics and the recipient of its completion event.
 * The engine calls it under the lock of the queue's shard. Thread-safe.
 */
final class JobEndListener implements QueueListener {
    private static final String SUBJECT_TYPE = "job";

    private final DataNode node;
    private final JobWaiters waiters;
    private final JobMetrics metrics;
    private final JobTypeHost types;
    private final CompletionEventPublisher.CompletionListener completions;

    JobEndListener(
            DataNode node,
            JobWaiters waiters,
            JobMetrics metrics,
            JobTypeHost types,
            CompletionEventPublisher.CompletionListener completions) {
        this.node = node;
        this.waiters = waiters;
        this.metrics = metrics;
        this.types = types;
        this.completions = completions;
    }

    @Override
    public void ended(int shard, Queue queue, long block) {
        String type = typeOf(queue);
        if (type == null) {
            return;
        }
        List<JobWait> waits = waiters.ofJob(type, JobRunReader.id(type, block));
        if (!waits.isEmpty()) {
            JobRun run = JobRunReader.withResult(JobRunReader.read(type, queue, block), block);
            waits.forEach(wait -> wait.onEnded(run));
        }
        if (node.role() != ReplicationRole.PRIMARY) {
            return;
        }
        long startedMillis = QueueMessageExtensionSection.deliveredMillis(block);
        metrics.recordEnd(
                type,
                JobRunReader.status(block),
                startedMillis == 0 ? -1 : QueueMessageBlock.endedMillis(block) - startedMillis);
        if (JobRunReader.origin(block).recipient().hasResultRoom()) {
            publishCompletion(JobRunReader.read(type, queue, block));
        }
    }

    private void publishCompletion(JobRun run) {
        Map<String, Object> data = new LinkedHashMap<>();
        data.put("id", run.id());
        data.put("type", run.type());
        data.put("status", run.status().text());
        data.put("attempts", run.attempt().number());
        data.put(JobMessageEncoder.CORRELATION_HEADER, run.start().correlationId());
        String error =
                run.status() == JobStatus.COMPLETED ? null : run.attempt().lastError();
        if (error != null) {
            data.put("error", error);
        }
        completions.onCompleted(
                run.start().origin().recipient(),
                new CompletionEventPublisher.Subject(SUBJECT_TYPE, SUBJECT_TYPE, run.id()),
                data,
                error);
    }

    @Override
    public void leaseCancelled(int shard, Queue queue, long messageId) {
        if (JobHandler.of(queue) == JobHandler.WEBHOOK) {
            types.webhookAbort().accept(nameOf(queue), messageId);
        }
    }

    @Override
    public void emptied(int shard, Queue queue) {
        String type = typeOf(queue);
        if (type != null) {
            waiters.ofType(type).forEach(JobWait::onQueueEmptied);
        }
    }

    private static @Nullable String typeOf(Queue queue) {
        return JobHandler.of(queue) == JobHandler.NONE ? null : JobStorageNames.typeOfQueue(nameOf(queue));
    }

    private static String nameOf(Queue queue) {
        return new String(queue.name(), StandardCharsets.UTF_8);
    }
}
