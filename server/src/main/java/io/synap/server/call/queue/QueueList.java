package io.synap.server.call.queue;

import io.synap.engine.queue.Queue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.server.call.ListPage;
import io.synap.server.call.NameList;
import io.synap.server.call.Slice;
import io.synap.server.queue.QueueCursor;
import io.synap.server.queue.QueueReport;
import io.synap.server.value.ValueOutput;
import java.util.List;
import java.util.Map;

/** Writes a page of queues with their statistics, in slices. Confined to one event loop. */
final class QueueList implements Slice {
    private static final int SLICE = 64;
    private static final List<String> STATISTICS = List.of(
            "depth",
            "consumers",
            "ready",
            "delayed",
            "in_flight",
            "dead_letters",
            "oldest_ready_age_ms",
            "published",
            "acked");

    private final QueueStore store;
    private final List<byte[]> names;
    private final int limit;
    private int next;

    QueueList(QueueStore store, List<byte[]> names, int limit) {
        this.store = store;
        this.names = names;
        this.limit = limit;
    }

    @Override
    public boolean write(ValueOutput out) {
        int end = Math.min(names.size(), next + SLICE);
        for (; next < end; next++) {
            store.queue.set(names.get(next));
            try {
                describe(out, store.queue, store.report(), store.now());
            } catch (SynapException refused) {
                // A queue that was deleted in the meantime is left out.
                if (refused.code() != ErrorCode.QUEUE_NOT_FOUND) {
                    throw refused;
                }
            }
        }
        if (next < names.size()) {
            return false;
        }
        ListPage.end(out, limit, QueueCursor.next(names, limit));
        return true;
    }

    static NameList ofGroups() {
        return new NameList(
                "list queues",
                (shard, after, most) -> NameList.first(shard.queues().after(after), Queue::name, most),
                (access, name, out) -> {
                    Queue queue = access.openShard().queues().find(name.address(), name.length());
                    if (queue == null) {
                        return null;
                    }
                    describe(out, name, QueueReport.of(queue), access.now());
                    return Bytes.EMPTY;
                });
    }

    private static void describe(ValueOutput out, NativeRange queue, QueueReport report, long now) {
        Map<String, Object> statistics = report.figures(now);
        out.beginObject();
        QueueCalls.writeName(out, "name", queue);
        QueueCalls.markInternal(out, queue);
        for (String name : STATISTICS) {
            out.name(name).any(statistics.get(name));
        }
        out.name("paused").any(report.settings().get("paused")).endObject();
    }
}
