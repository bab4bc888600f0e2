package io.synap.server.lifecycle;

import io.synap.engine.queue.MessageState;
import io.synap.engine.queue.Queue;
import io.synap.protocol.Slots;
import io.synap.server.config.SynapConfig;
import io.synap.server.node.Access;
import io.synap.server.node.Node;
import io.synap.server.queue.QueueLimits;
import io.synap.server.queue.QueueReport;
import io.synap.server.telemetry.QueueGauges;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The limits of queues, and their metrics. Confined to the scraping thread. */
final class QueueWiring implements QueueGauges {
    /** Queues that are read while a shard's lock is held. */
    private static final int STEP = 32;

    private final Node node;
    private final Access access;

    QueueWiring(Node node) {
        this.node = node;
        this.access = node.newAccessForMetrics();
    }

    static QueueLimits limits(SynapConfig config) {
        return new QueueLimits(
                Math.toIntExact(config.limits().messageBytesMax()),
                config.limits().queuesMax());
    }

    @Override
    public void forEach(Consumer<Figures> action) {
        access.tick();
        for (int shard = 0; shard < Slots.SHARDS; shard++) {
            byte @Nullable [] after = null;
            List<QueueReport> page;
            do {
                page = page(shard, after);
                page.forEach(report -> action.accept(figures(report)));
                after = page.isEmpty() ? null : page.getLast().name();
            } while (page.size() == STEP);
        }
    }

    private List<QueueReport> page(int shard, byte @Nullable [] after) {
        List<QueueReport> page = new ArrayList<>(STEP);
        try {
            for (Queue queue : access.openAt(shard).queues().after(after)) {
                if (page.size() == STEP) {
                    break;
                }
                page.add(QueueReport.of(queue));
            }
        } finally {
            access.close();
        }
        return page;
    }

    private Figures figures(QueueReport queue) {
        return new Figures(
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
        for (int shard = 0; shard < Slots.SHARDS; shard++) {
            bytes += node.engine().shard(shard).queues().usedBytes();
        }
        return bytes;
    }
}
