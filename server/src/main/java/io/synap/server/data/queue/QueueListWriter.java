package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.control.listing.ListingRpcs;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;

/**
 * Writes a page of queues with their statistics. Each call of {@link #write} writes one slice of the page, so that
 * other requests can run in between. Confined to one event loop.
 */
final class QueueListWriter implements SlicedReplyWriter {
    private static final int QUEUES_PER_SLICE = 64;
    private static final List<String> STATISTICS = List.of(
            "depth",
            "consumers",
            "ready",
            "delayed",
            "in_flight",
            "dead_letters",
            "oldest_ready_age_ms",
            "published",
            "acked",
            "workers_connected");

    private final QueueServiceAdapter adapter;
    private final List<byte[]> names;
    private final int limit;
    private int nextIndex;

    QueueListWriter(QueueServiceAdapter adapter, List<byte[]> names, int limit) {
        this.adapter = adapter;
        this.names = names;
        this.limit = limit;
    }

    @Override
    public boolean write(ResultEncoder out) {
        int end = Math.min(names.size(), nextIndex + QUEUES_PER_SLICE);
        for (; nextIndex < end; nextIndex++) {
            adapter.queue.set(names.get(nextIndex));
            try {
                describe(out, adapter.queue, adapter.statsWithWorkers(/* listedMax= */ 0), adapter.now());
            } catch (SynapException e) {
                // A queue that was deleted in the meantime is left out.
                if (e.code() != ErrorCode.QUEUE_NOT_FOUND) {
                    throw e;
                }
            }
        }
        if (nextIndex < names.size()) {
            return false;
        }
        ListPagination.end(out, limit, QueueListCursor.next(names, limit));
        return true;
    }

    /** Returns the listing that collects the same entries from all shard groups of a cluster. */
    static ScatterGatherListing acrossShardGroups() {
        return new ScatterGatherListing(
                ListingRpcs.QUEUES,
                (shard, after, countMax) ->
                        ScatterGatherListing.first(shard.queues().queuesAfter(after), Queue::name, countMax),
                (access, name, out) -> {
                    Queue queue = access.lockedShard().queues().find(name.address(), name.length());
                    if (queue == null) {
                        return null;
                    }
                    describe(
                            out, name, QueueStatsSnapshot.withWorkers(queue, access, /* listedMax= */ 0), access.now());
                    return Bytes.EMPTY;
                });
    }

    private static void describe(ResultEncoder out, NativeRange queue, QueueStatsSnapshot snapshot, long now) {
        Map<String, Object> statistics = snapshot.metrics(now);
        out.beginObject();
        QueueAdminHandlers.writeName(out, "name", queue);
        QueueAdminHandlers.writeInternalFlag(out, queue);
        for (String name : STATISTICS) {
            out.name(name).any(statistics.get(name));
        }
        out.name("paused").any(snapshot.settings().get("paused")).endObject();
    }
}
