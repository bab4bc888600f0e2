package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;

/** Replies with many items of a collection. Stateless. */
public final class RangeReplyWriter {
    /** The most items that are written under the shard lock. The rest of the reply is streamed from a snapshot. */
    private static final int LOCKED_ITEMS_MAX = 1024;

    static final int LOCKED_BYTES_MAX = 64 * 1024;

    private RangeReplyWriter() {}

    /** Converts a Redis start index, which counts from the end if it is negative, to a rank. */
    public static long firstRank(long start, long size) {
        return start < 0 ? Math.max(0, start + size) : start;
    }

    /** Returns the number of items between two Redis indexes, inclusive. */
    public static long count(long start, long stop, long size) {
        long last = stop < 0 ? stop + size : Math.min(stop, size - 1);
        return last < firstRank(start, size) ? 0 : last - firstRank(start, size) + 1;
    }

    /**
     * Writes {@code count} items, starting at a rank. The caller holds the shard lock and has written the header. The
     * items must be the end of the reply. The collection may be changed afterwards.
     */
    public static void reply(
            RespCommandContext request,
            CollectionCursor items,
            long rank,
            long count,
            boolean backwards,
            CollectionItemWriter itemWriter) {
        RespReplyEncoder reply = request.reply();
        long bytesMax = reply.bytes() + LOCKED_BYTES_MAX;
        boolean hasMore = count > 0 && items.seek(rank);
        for (long written = 0; hasMore; ) {
            if (written == LOCKED_ITEMS_MAX || reply.bytes() > bytesMax) {
                long next = items.rank();
                request.streamReplyElements(
                        new RemainingItems(items.retain(), next, count - written, backwards, itemWriter));
                return;
            }
            itemWriter.write(items, reply);
            hasMore = ++written < count && (backwards ? items.previous() : items.next());
        }
    }

    /** Like {@link #reply}, for all items. */
    public static void replyAll(RespCommandContext request, CollectionCursor items, CollectionItemWriter itemWriter) {
        reply(request, items, 0, items.size(), /* backwards= */ false, itemWriter);
    }

    private static final class RemainingItems implements StreamedReplyElements {
        private final CollectionCursor items;
        private final boolean backwards;
        private final CollectionItemWriter itemWriter;
        private long remaining;
        private boolean hasMore;

        RemainingItems(
                CollectionCursor retained, long rank, long count, boolean backwards, CollectionItemWriter itemWriter) {
            this.items = retained;
            this.backwards = backwards;
            this.itemWriter = itemWriter;
            this.remaining = count;
            this.hasMore = retained.seek(rank);
        }

        @Override
        public boolean writeNext(RespReplyEncoder reply) {
            if (!hasMore) {
                return false;
            }
            itemWriter.write(items, reply);
            hasMore = --remaining > 0 && (backwards ? items.previous() : items.next());
            return true;
        }

        @Override
        public void close() {
            items.close();
        }
    }
}
