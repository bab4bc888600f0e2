package io.synap.server.data.job;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.queue.QueueService;

/**
 * The runs of jobs on one node: the handlers of their commands, their waiters and their metrics. Thread-safe.
 *
 * <p>A command is a few queue operations in one shard transaction, and runs on its event loop. The job's id is the key
 * of its message, its progress the annotation, and its result a part of the outcome. No thread polls the queues,
 * because the engine reports the end of each job.
 */
public final class JobRunService {
    /** The heap that all waiting requests together may retain. */
    private static final long WAITS_BYTES_MAX = RetainedHeapLimit.scaled(64L << 20);

    /**
     * @param isEnabled the setting {@code jobs.enabled}
     * @param requestsFsync whether the fsync policy commits a write before it is on disk
     */
    public record Settings(boolean isEnabled, boolean requestsFsync) {}

    private final DataNode node;
    private final Settings settings;
    private final JobTypeHost types;
    private final JobWaiters waiters = new JobWaiters(WAITS_BYTES_MAX);
    private final JobMetrics metrics;

    /** Becomes the listener of the node's queues. */
    public JobRunService(
            DataNode node,
            Settings settings,
            JobTypeHost types,
            CompletionEventPublisher.CompletionListener completions) {
        this.node = node;
        this.settings = settings;
        this.types = types;
        this.metrics = new JobMetrics(node);
        node.engine().setQueueListener(new JobEndListener(node, waiters, metrics, types, completions));
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            int shard = i;
            // The client waits again, at the node that then serves the job.
            node.onRoleOrPlacementChange(shard, () -> waiters.ofShard(shard).forEach(JobWait::end));
        }
    }

    public MetricSource metrics() {
        return metrics;
    }

    /** Adds the commands to the registry of an event loop. */
    public void register(CommandExecutor executor, QueueLimits limits) {
        JobQueues queues = new JobQueues();
        JobCommandContext context = new JobCommandContext(
                executor,
                new QueueService(executor.access(), limits),
                queues,
                new JobTypeGate(node, executor, queues, types),
                waiters,
                settings.requestsFsync());
        JobLookupHandlers lookups = new JobLookupHandlers(context);
        JobScanHandler scans = new JobScanHandler(context);
        executor.registry()
                .add(JobRunDescriptors.RUN, ifAvailable(new JobStartHandler(context, node.newRandom())))
                .add(JobRunDescriptors.REPORT, ifAvailable(new JobReportHandler(context, limits)))
                .add(JobRunDescriptors.GET_RUN, ifAvailable(lookups::get))
                .add(JobRunDescriptors.CANCEL, ifAvailable(lookups::cancel))
                .add(JobRunDescriptors.SCAN_RUNS, ifAvailable(scans::scan))
                .add(JobRunDescriptors.SCAN_RUNS_ROUTE, ifAvailable(scans::scanAsRestList));
    }

    private CommandHandler ifAvailable(CommandHandler handler) {
        return call -> {
            if (!settings.isEnabled()) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "jobs.enabled is false");
            }
            node.featureLevel().use(FeatureLevel.MESSAGE_KEYS);
            handler.handle(call);
        };
    }
}
