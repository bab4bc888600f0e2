package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;

/** Replies with many items of a collection. Stateless. */
public final class RangeReplyWriter {
    /** The items of a large collection beyond these limits are written later, without the lock. */
    private static final int LOCKED_ITEMS_MAX = 1024;

    static final int LOCKED_BYTES_MAX = 64 * 1024;

    private RangeReplyWriter() {}

    /** The first rank of a range of indexes, which count from the end if they are negative. */
    public static long first(long start, long size) {
        return start < 0 ? Math.max(0, start + size) : start;
    }

    /** The number of items between two such indexes, inclusive. */
    public static long count(long start, long stop, long size) {
        long last = stop < 0 ? stop + size : Math.min(stop, size - 1);
        return last < first(start, size) ? 0 : last - first(start, size) + 1;
    }

    /**
     * Writes this many items from a rank on. The caller holds the lock and has written the header; the items must end the reply. The
     * collection may be changed afterwards.
     */
    public static void reply(
            RespCommandContext request,
            CollectionCursor items,
            long rank,
            long count,
            boolean backwards,
            CollectionItemWriter format) {
        RespReplyEncoder reply = request.reply();
        long bytesMax = reply.bytes() + LOCKED_BYTES_MAX;
        boolean more = count > 0 && items.seek(rank);
        for (long written = 0; more; ) {
            if (written == LOCKED_ITEMS_MAX || reply.bytes() > bytesMax) {
                long next = items.rank();
                request.stream(new Rest(items.retain(), next, count - written, backwards, format));
                return;
            }
            format.write(items, reply);
            more = ++written < count && (backwards ? items.previous() : items.next());
        }
    }

    /** As {@link #reply}, for all items. */
    public static void replyAll(RespCommandContext request, CollectionCursor items, CollectionItemWriter format) {
        reply(request, items, 0, items.size(), false, format);
    }

    private static final class Rest implements StreamedReplyElements {
        private final CollectionCursor items;
        private final boolean backwards;
        private final CollectionItemWriter format;
        private long left;
        private boolean more;

        Rest(CollectionCursor retained, long rank, long count, boolean backwards, CollectionItemWriter format) {
            this.items = retained;
            this.backwards = backwards;
            this.format = format;
            this.left = count;
            this.more = retained.seek(rank);
        }

        @Override
        public boolean writeNext(RespReplyEncoder reply) {
            if (!more) {
                return false;
            }
            format.write(items, reply);
            more = --left > 0 && (backwards ? items.previous() : items.next());
            return true;
        }

        @Override
        public void close() {
            items.close();
        }
    }
}
