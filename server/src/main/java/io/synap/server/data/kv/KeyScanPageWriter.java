package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes one page of a key scan into an open JSON array, in time slices. A step is one call of the shard scan, whose
 * keys cannot be split across pages. Confined to one event loop.
 *
 * <p>A page ends at its limit, at the last key, or after a maximum number of visited keys. It can therefore be short or
 * even empty and still have a cursor. A step that would exceed the limit is left to the next page, unless the page is
 * still empty. A page also ends before a shard that another shard group serves; that group serves the next page.
 */
final class KeyScanPageWriter implements SlicedReplyWriter {
    /** Writes an entry that matches. */
    interface EntryWriter {
        void write(ResultEncoder out, long entry);
    }

    /** Ends the array and writes what follows it. */
    interface TrailerWriter {
        void write(ResultEncoder out, int count, @Nullable String cursor);
    }

    static final long UNLIMITED_VISITS = Long.MAX_VALUE;

    private static final int STEP_KEYS = 64;
    private static final int SLICE_KEYS = 2_048;
    private static final long SLICE_BYTES = 256 * 1024;
    /** Maximum number of steps in a slice, since shards can be empty. */
    private static final int SLICE_STEPS = 128;

    private final ShardAccessor accessor;
    private final ResourceAccessFilter allowed;
    private final LongPredicate filter;
    private final int firstShard;
    private final int limit;
    private final long visitMax;
    private final EntryWriter entryWriter;
    private final TrailerWriter trailerWriter;
    private long cursor;
    private long visited;
    private int matchCount;

    /**
     * Scans one page, starting at a cursor.
     *
     * @param visitMax {@link #UNLIMITED_VISITS} if only the limit may end the page early
     */
    KeyScanPageWriter(
            ShardAccessor accessor,
            ResourceAccessFilter allowed,
            LongPredicate filter,
            @Nullable String cursor,
            int limit,
            long visitMax,
            EntryWriter entryWriter,
            TrailerWriter trailerWriter) {
        this.accessor = accessor;
        this.allowed = allowed;
        this.filter = filter;
        this.cursor = ScanCursorCodec.parse(accessor, cursor);
        this.firstShard = ScanCursorCodec.shardOf(this.cursor);
        this.limit = limit;
        this.visitMax = visitMax;
        this.entryWriter = entryWriter;
        this.trailerWriter = trailerWriter;
    }

    @Override
    public boolean write(ResultEncoder out) {
        long visitedBefore = visited;
        long sizeMax = out.size() + SLICE_BYTES;
        for (int step = 0; step < SLICE_STEPS && visited - visitedBefore < SLICE_KEYS && out.size() < sizeMax; step++) {
            long from = cursor;
            int sizeBefore = out.size();
            int matchCountBefore = matchCount;
            int hint = Math.min(STEP_KEYS, limit - matchCount);
            int shard = ScanCursorCodec.shardOf(from);
            boolean served = accessor.shard(shard).isServed();
            cursor = accessor.keys().scan(from, hint, entry -> visit(out, entry));
            // If the shard was not served here throughout the step, discard the step's output.
            if (!served || !accessor.shard(shard).isServed()) {
                out.truncate(sizeBefore);
                matchCount = matchCountBefore;
                // A shard's number is the cursor of its beginning.
                cursor = shard;
                if (shard != firstShard && visitMax != UNLIMITED_VISITS) {
                    trailerWriter.write(out, matchCount, ScanCursorCodec.format(accessor, cursor));
                    return true;
                }
                accessor.requireShardsServed(1L << shard);
                continue;
            }
            boolean exceedsLimit = matchCount > limit;
            if (exceedsLimit && matchCountBefore > 0) {
                out.truncate(sizeBefore);
                matchCount = matchCountBefore;
                cursor = from;
            }
            if (cursor == 0 || exceedsLimit || matchCount >= limit || visited >= visitMax) {
                trailerWriter.write(out, matchCount, cursor == 0 ? null : ScanCursorCodec.format(accessor, cursor));
                return true;
            }
        }
        return false;
    }

    private void visit(ResultEncoder out, long entry) {
        visited++;
        long key = KeyValueEntry.key(entry);
        int length = KeyValueEntry.keyLength(entry);
        if (filter.test(entry) && allowed.contains(key, length)) {
            matchCount++;
            entryWriter.write(out, entry);
        }
    }
}
