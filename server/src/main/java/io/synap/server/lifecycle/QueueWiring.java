package io.synap.server.lifecycle;

import io.synap.engine.queue.MessageState;
import io.synap.engine.queue.Queue;
import io.synap.protocol.HashSlots;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.metrics.QueueGauges;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.queue.QueueStatsSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The limits of queues, and their metrics. Confined to the scraping thread. */
final class QueueWiring implements QueueGauges {
    /** Queues that are read while a shard's lock is held. */
    private static final int STEP = 32;

    private final DataNode node;
    private final ShardAccessor access;

    QueueWiring(DataNode node) {
        this.node = node;
        this.access = node.newAccessForMetrics();
    }

    static QueueLimits limits(SynapConfig config) {
        return new QueueLimits(
                Math.toIntExact(config.limits().messageBytesMax()),
                config.limits().queuesMax());
    }

    @Override
    public void forEach(Consumer<GaugeValues> action) {
        access.tick();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            byte @Nullable [] after = null;
            List<QueueStatsSnapshot> page;
            do {
                page = page(shard, after);
                page.forEach(report -> action.accept(gaugeValues(report)));
                after = page.isEmpty() ? null : page.getLast().name();
            } while (page.size() == STEP);
        }
    }

    private List<QueueStatsSnapshot> page(int shard, byte @Nullable [] after) {
        List<QueueStatsSnapshot> page = new ArrayList<>(STEP);
        try {
            for (Queue queue : access.openAt(shard).queues().after(after)) {
                if (page.size() == STEP) {
                    break;
                }
                page.add(QueueStatsSnapshot.of(queue));
            }
        } finally {
            access.close();
        }
        return page;
    }

    private GaugeValues gaugeValues(QueueStatsSnapshot queue) {
        return new GaugeValues(
                queue.nameText(),
                queue.readyByPriority(),
                queue.count(MessageState.DELAYED) + queue.count(MessageState.WAITING),
                queue.count(MessageState.LEASED),
                queue.count(MessageState.DEAD),
                queue.consumers(),
                queue.oldestReadyAgeMillis(access.now()));
    }

    @Override
    public long usedBytes() {
        long bytes = 0;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            bytes += node.engine().shard(shard).queues().usedBytes();
        }
        return bytes;
    }
}
