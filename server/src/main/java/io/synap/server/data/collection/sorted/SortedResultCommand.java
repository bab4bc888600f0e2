package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.ValueType.SORTED_SET;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.OffHeapMemberBuffer;
import io.synap.server.data.collection.SlicedCollectionCommand;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.function.LongToDoubleFunction;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;

/** A command that collects rows from its sources and sorts them. Confined to one event loop; an instance is one command. */
abstract class SortedResultCommand extends SlicedCollectionCommand {
    /**
     * The size that each stored member counts towards the transaction size limit. This caps the number of members,
     * because all may be inserted in one step under the shard lock.
     */
    private static final int MEMBER_BYTES = 64;

    /**
     * If a source changes during the command, the result is recomputed under the shard locks only if it took at most
     * this many steps (about a million members).
     */
    private static final int RECOMPUTED_STEPS_MAX = 4096;

    /** A reply with more rows is streamed as the client reads it. */
    private static final int UNSTREAMED_ROWS_MAX = 128;

    SortBuffer rows = new SortBuffer();
    List<CollectionCursor> sources = List.of();

    private boolean started;
    private boolean collected;
    private long steps;

    SortedResultCommand(CollectionAccessor collections, int firstKey, int lastKey, int destination) {
        super(collections, SORTED_SET, firstKey, lastKey, destination);
    }

    /** Prepares to read the {@link #sources}. Called again if the command recomputes its result. */
    abstract void begin(RespCommandContext request);

    /** Adds a batch of rows, and returns whether all rows are collected. */
    abstract boolean collect(RespCommandContext request);

    /** Performs one step of sorting the collected rows, and returns whether it was the last. */
    abstract boolean sort(RespCommandContext request);

    /** Starts to store the sorted result, if the command has a destination. */
    abstract void store(RespCommandContext request);

    @Override
    protected final void start(List<CollectionCursor> sources) {
        this.sources = sources;
        rows.close();
        rows = new SortBuffer();
        started = false;
        collected = false;
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        if (!started) {
            started = true;
            begin(request);
        }
        steps++;
        collected = collected || collect(request);
        boolean isComplete = collected && sort(request);
        if (isComplete && hasDestination()) {
            store(request);
        }
        return isComplete;
    }

    @Override
    protected boolean isRecomputeTooSlow() {
        return steps > RECOMPUTED_STEPS_MAX;
    }

    /** The type of a key whose shard the shard transaction holds; an absent key counts as a sorted set. */
    static ValueType typeOf(RespCommandContext request, int key) {
        long entry = request.access().findLocked(request.checkedKeyAddress(key), request.length(key));
        return entry == 0 ? SORTED_SET : KeyValueEntry.type(entry);
    }

    /** Ends the reply with the first rows. */
    void reply(RespCommandContext request, int count, ObjLongConsumer<RespReplyEncoder> rowWriter) {
        // The reply takes ownership of the buffer, so close() must not free it.
        SortBuffer replied = rows;
        rows = new SortBuffer();
        StreamedReplyElements elements = new StreamedReplyElements() {
            private int written;

            @Override
            public boolean writeNext(RespReplyEncoder reply) {
                if (written == count) {
                    return false;
                }
                rowWriter.accept(reply, replied.row(written++));
                return true;
            }

            @Override
            public void close() {
                replied.close();
            }
        };
        if (count > UNSTREAMED_ROWS_MAX) {
            request.streamReplyElements(elements);
        } else {
            elements.writeAll(request.reply());
        }
    }

    /** Stores the first rows as a sorted set. */
    void storeRows(RespCommandContext request, KeyspaceEventType event, int count, LongToDoubleFunction score) {
        checkStoreSize(request, count);
        PrimitiveIterator.OfInt indexes = IntStream.range(0, count).iterator();
        store(request, SORTED_SET, event, count, out -> {
            long row = rows.row(indexes.nextInt());
            out.member(row, OffHeapMemberBuffer.length(row))
                    .score(RespSortedSetCommands.normalizeScore(score.applyAsDouble(row)));
        });
    }

    /** @throws SynapException LIMIT_REACHED if a result with so many members cannot be stored */
    static void checkStoreSize(RespCommandContext request, long count) {
        request.access().transactionLimit().check(count * MEMBER_BYTES, "the members that the command stores");
    }

    @Override
    public void close() {
        rows.close();
        super.close();
    }
}
