package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.List;

/**
 * Base class of LPOS, LREM and LINSERT, which search a list for an element in time slices. A rank is a zero-based index
 * from the head. Confined to one event loop; an instance is one command.
 */
abstract class RespListSearchCommand extends SlicedCollectionCommand {
    /** The index of the argument with the element to search for. */
    private final int elementIndex;

    boolean backwards;
    long matchesMax = 1;
    long comparedMax = Long.MAX_VALUE;
    /** The number of leading matches to skip. */
    long matchesToSkip;

    /** The ranks of the matches, each as an i64. */
    OffHeapMemberBuffer matchRanks = new OffHeapMemberBuffer();

    private CollectionCursor list = new CollectionCursor();
    private boolean hasElement;
    private long compared;
    private long skipped;

    RespListSearchCommand(CollectionAccessor collections, int elementIndex, boolean writes) {
        // Argument 1 is the only source key, and for a write also the destination (0 means none).
        super(collections, ValueType.LIST, 1, 1, writes ? 1 : 0);
        this.elementIndex = elementIndex;
    }

    @Override
    protected final void start(List<CollectionCursor> sources) {
        list = sources.getFirst();
        hasElement = list.size() > 0 && list.seek(backwards ? list.size() - 1 : 0);
        compared = 0;
        skipped = 0;
        matchRanks.close();
    }

    @Override
    protected final boolean advance(RespCommandContext request) {
        long address = request.address(elementIndex);
        int length = request.length(elementIndex);
        for (int i = 0; i < ITEMS_PER_STEP && hasElement; i++) {
            if (list.memberEquals(address, length) && skipped++ >= matchesToSkip) {
                long rankAddress = request.access().scratch(Long.BYTES);
                RawMemory.putLong(rankAddress, list.rank());
                matchRanks.add(rankAddress, Long.BYTES);
            }
            hasElement = matchRanks.size() < matchesMax
                    && ++compared < comparedMax
                    && (backwards ? list.previous() : list.next());
        }
        return !hasElement;
    }

    final long size() {
        return list.size();
    }

    @Override
    public final void close() {
        matchRanks.close();
        super.close();
    }

    /** LPOS. */
    static final class Positions extends RespListSearchCommand {
        private boolean hasCount;

        Positions(CollectionAccessor collections, RespCommandContext request) {
            super(collections, 2, /* writes= */ false);
            for (int i = 3; i < request.count(); i += 2) {
                boolean hasValue = i + 1 < request.count();
                if (hasValue && request.is(i, "RANK")) {
                    applyRankOption(CollectionArgumentParser.negatableInteger(request, i + 1));
                } else if (hasValue && request.is(i, "COUNT")) {
                    hasCount = true;
                    matchesMax = parseLimit(request, i + 1, "COUNT");
                } else if (hasValue && request.is(i, "MAXLEN")) {
                    comparedMax = parseLimit(request, i + 1, "MAXLEN");
                } else {
                    throw CollectionArgumentParser.syntaxError();
                }
            }
        }

        private void applyRankOption(long rank) {
            if (rank == 0) {
                throw CollectionArgumentParser.error(
                        "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use"
                                + " negative to start from the end of the list");
            }
            backwards = rank < 0;
            matchesToSkip = Math.abs(rank) - 1;
        }

        private static long parseLimit(RespCommandContext request, int index, String option) {
            long limit = CollectionArgumentParser.atLeast(request, index, 0, option + " can't be negative");
            return limit == 0 ? Long.MAX_VALUE : limit;
        }

        @Override
        protected void finish(RespCommandContext request) {
            if (hasCount) {
                request.reply().array(matchRanks.size());
            } else if (matchRanks.size() == 0) {
                request.reply().nullBulk();
            }
            // The reply takes ownership of the buffer, so close() must not free it.
            OffHeapMemberBuffer replied = matchRanks;
            matchRanks = new OffHeapMemberBuffer();
            replied.replyAndClose(request, (reply, rank, _) -> reply.integer(RawMemory.getLong(rank)));
        }
    }

    /** LREM. */
    static final class Removal extends RespListSearchCommand {
        Removal(CollectionAccessor collections, RespCommandContext request) {
            super(collections, 3, /* writes= */ true);
            long count = request.integer(2);
            backwards = count < 0;
            matchesMax = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
        }

        /** Removes the matches. Adjacent matches are removed as one range. */
        @Override
        protected void finish(RespCommandContext request) {
            try (var out = new LargeOperationBuilder(
                    request.access(),
                    collections
                            .writer()
                            .beginRemoveRanges(ValueType.LIST, request.checkedKeyAddress(1), request.length(1)))) {
                long matchAddress = matchRanks.first();
                for (int removed = 0; removed < matchRanks.size(); ) {
                    long first = RawMemory.getLong(matchAddress);
                    int runLength = 0;
                    do {
                        matchAddress = OffHeapMemberBuffer.next(matchAddress);
                        runLength++;
                    } while (removed + runLength < matchRanks.size()
                            && Math.abs(RawMemory.getLong(matchAddress) - first) == runLength);
                    // Ranges are removed one after another, so in a forward search the earlier removals have shifted
                    // this one towards the head.
                    out.nextItem().range(backwards ? first - runLength + 1 : first - removed, runLength);
                    removed += runLength;
                }
                if (matchRanks.size() > 0) {
                    write(request, KeyspaceEventType.LREM, out.end());
                }
            }
            request.reply().integer(matchRanks.size());
        }
    }

    /** LINSERT. */
    static final class Insertion extends RespListSearchCommand {
        private final boolean after;

        Insertion(CollectionAccessor collections, RespCommandContext request) {
            super(collections, 3, /* writes= */ true);
            after = CollectionArgumentParser.isFirstOf(request, 2, "AFTER", "BEFORE");
        }

        @Override
        protected void finish(RespCommandContext request) {
            if (matchRanks.size() == 0) {
                // As in Redis, 0 means that the key is missing, and -1 that the pivot was not found.
                request.reply().integer(size() == 0 ? 0 : -1);
                return;
            }
            collections
                    .writer()
                    .beginInsert(
                            request.checkedKeyAddress(1),
                            request.length(1),
                            RawMemory.getLong(matchRanks.first()) + (after ? 1 : 0));
            write(request, KeyspaceEventType.LINSERT, collections.addMembersAndEnd(request, 4));
            request.reply().integer(size() + 1);
        }
    }
}
