package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.engine.queue.Queue;
import io.synap.extension.job.JobQueueLimits;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueSetting;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps the outcomes of all job queues within a share of {@code memory.max}, because completions pass no admission
 * control. Confined to the thread of the {@link ExpirySweeper} of a primary.
 *
 * <p>It lowers {@code outcome_bytes_max} of the largest histories, and restores it when they fit. That is a logged
 * operation, so replicas and replays evict the same outcomes.
 */
final class JobHistoryLimiter {
    private static final long INTERVAL_MILLIS = 100;

    /** The largest share of the memory that the histories may have. */
    private static final int SHARE_MAX_DIVISOR = 4;

    /** The share that they keep in full memory, so that recent results stay readable. */
    private static final int SHARE_MIN_DIVISOR = 64;

    /** The share that they leave free, so that they shrink before writes are refused. */
    private static final int HEADROOM_DIVISOR = 8;

    private static final List<String> QUEUE_PREFIXES =
            List.of(JobStorageNames.PREFIX, JobStorageNames.TAGGED_QUEUE_START);

    private record History(Bytes queue, long bytes, long bytesMax) {}

    private final DataNode node;
    private long nextCheckMillis = Long.MIN_VALUE;

    JobHistoryLimiter(DataNode node) {
        this.node = node;
    }

    void adjustIfDue(ShardAccessor access) {
        long now = node.time().steadyMillis();
        if (now < nextCheckMillis) {
            return;
        }
        nextCheckMillis = now + INTERVAL_MILLIS;
        List<History> histories = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            collect(node.shard(index), histories);
        }
        long allowedBytes = allowedBytes(totalBytes(histories, Long.MAX_VALUE));
        // Halving keeps the number of changes small.
        long bytesMax = JobQueueLimits.OUTCOME_BYTES_MAX;
        while (bytesMax > 1 && totalBytes(histories, bytesMax) > allowedBytes) {
            bytesMax /= 2;
        }
        for (History history : histories) {
            if (history.bytesMax() < bytesMax || (history.bytesMax() > bytesMax && history.bytes() > bytesMax)) {
                configure(history.queue(), bytesMax, access);
            }
        }
    }

    /** Skips a shard that a long script holds. */
    private static void collect(Shard shard, List<History> histories) {
        if (!shard.isServed()
                || shard.queues().count() == 0
                || !shard.shardLock().lockUnless(ShardLock.LONG)) {
            return;
        }
        try {
            for (String prefix : QUEUE_PREFIXES) {
                for (Queue queue : shard.queues().queuesAfter(prefix.getBytes(StandardCharsets.UTF_8))) {
                    if (!new String(queue.name(), StandardCharsets.UTF_8).startsWith(prefix)) {
                        break;
                    }
                    long bytesMax = queue.setting(QueueSetting.OUTCOME_BYTES_MAX);
                    if (bytesMax > 0) {
                        histories.add(new History(Bytes.of(queue.name()), queue.outcomeBytes(), bytesMax));
                    }
                }
            }
        } finally {
            shard.unlock();
        }
    }

    private static long totalBytes(List<History> histories, long bytesMaxOfEach) {
        return histories.stream()
                .mapToLong(history -> Math.min(history.bytes(), bytesMaxOfEach))
                .sum();
    }

    private long allowedBytes(long historyBytes) {
        DataMemoryBudget budget = node.budget();
        long maxBytes = budget.messagingMaxBytes();
        if (maxBytes == 0) {
            return Long.MAX_VALUE;
        }
        // The keys of a cache always fill the memory, and are evicted before a write is refused.
        long evictableBytes = node.engine().evictableBytes(budget.effectivePolicy());
        long freeBytes = Math.min(
                budget.maxBytes() - budget.usedBytes() + evictableBytes, budget.messagingFreeBytes(node.engine()));
        return Math.clamp(
                historyBytes + freeBytes - maxBytes / HEADROOM_DIVISOR,
                maxBytes / SHARE_MIN_DIVISOR,
                maxBytes / SHARE_MAX_DIVISOR);
    }

    private static void configure(Bytes queue, long bytesMax, ShardAccessor access) {
        QueueOperation operation = new QueueOperation.Configure(
                queue, QueueOperation.ConfigureMode.UPDATE, Map.of(QueueSetting.OUTCOME_BYTES_MAX, bytesMax));
        int length = OperationCodec.encodedLengthMax(operation);
        if (!access.hasLogSpace(length)) {
            return;
        }
        long encoded = access.scratch(length);
        var _ = OperationCodec.encode(operation, encoded);
        try {
            var _ = access.write(encoded, ShardAccessor.noSink());
        } catch (SynapException _) {
            // The disk is full, the shard is busy or has migrated, or the node no longer accepts writes. The next check
            // retries.
        }
    }
}
