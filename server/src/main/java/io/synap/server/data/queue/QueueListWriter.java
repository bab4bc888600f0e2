package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;

/** Writes a page of queues with their statistics, in slices. Confined to one event loop. */
final class QueueListWriter implements SlicedReplyWriter {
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

    private final QueueServiceAdapter store;
    private final List<byte[]> names;
    private final int limit;
    private int next;

    QueueListWriter(QueueServiceAdapter store, List<byte[]> names, int limit) {
        this.store = store;
        this.names = names;
        this.limit = limit;
    }

    @Override
    public boolean write(ResultEncoder out) {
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
        ListPagination.end(out, limit, QueueListCursor.next(names, limit));
        return true;
    }

    static ScatterGatherListing ofGroups() {
        return new ScatterGatherListing(
                "list queues",
                (shard, after, most) ->
                        ScatterGatherListing.first(shard.queues().after(after), Queue::name, most),
                (access, name, out) -> {
                    Queue queue = access.openShard().queues().find(name.address(), name.length());
                    if (queue == null) {
                        return null;
                    }
                    describe(out, name, QueueStatsSnapshot.of(queue), access.now());
                    return Bytes.EMPTY;
                });
    }

    private static void describe(ResultEncoder out, NativeRange queue, QueueStatsSnapshot report, long now) {
        Map<String, Object> statistics = report.metrics(now);
        out.beginObject();
        QueueAdminHandlers.writeName(out, "name", queue);
        QueueAdminHandlers.markInternal(out, queue);
        for (String name : STATISTICS) {
            out.name(name).any(statistics.get(name));
        }
        out.name("paused").any(report.settings().get("paused")).endObject();
    }
}
