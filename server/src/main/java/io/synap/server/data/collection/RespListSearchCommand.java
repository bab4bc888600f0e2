package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.List;

/** A command that looks for equal elements in a list. Confined to one event loop; an instance is one command. */
abstract class RespListSearchCommand extends SlicedCollectionCommand {
    /** The argument with the element. */
    private final int wanted;

    boolean backwards;
    long matchesMax = 1;
    long comparedMax = Long.MAX_VALUE;
    /** The number of leading matches to skip. */
    long skippedMax;

    /** The ranks of the matches, each as an i64. */
    OffHeapMemberBuffer ranks = new OffHeapMemberBuffer();

    private CollectionCursor list = new CollectionCursor();
    private boolean hasElement;
    private long compared;
    private long skipped;

    RespListSearchCommand(CollectionAccessor keys, int wanted, boolean writes) {
        super(keys, ValueType.LIST, 1, 1, writes ? 1 : 0);
        this.wanted = wanted;
    }

    @Override
    protected final void start(List<CollectionCursor> retained) {
        list = retained.getFirst();
        hasElement = list.size() > 0 && list.seek(backwards ? list.size() - 1 : 0);
        compared = 0;
        skipped = 0;
        ranks.close();
    }

    @Override
    protected final boolean advance(RespCommandContext request) {
        long address = request.address(wanted);
        int length = request.length(wanted);
        for (int i = 0; i < ITEMS && hasElement; i++) {
            if (list.isMember(address, length) && skipped++ >= skippedMax) {
                long rank = request.access().scratch(Long.BYTES);
                RawMemory.putLong(rank, list.rank());
                ranks.add(rank, Long.BYTES);
            }
            hasElement = ranks.size() < matchesMax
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
        ranks.close();
        super.close();
    }

    /** LPOS. */
    static final class Positions extends RespListSearchCommand {
        private boolean several;

        Positions(CollectionAccessor keys, RespCommandContext request) {
            super(keys, 2, false);
            for (int i = 3; i < request.count(); i += 2) {
                boolean more = i + 1 < request.count();
                if (more && request.is(i, "RANK")) {
                    rank(CollectionArgumentParser.signed(request, i + 1));
                } else if (more && request.is(i, "COUNT")) {
                    several = true;
                    matchesMax = limit(request, i + 1, "COUNT");
                } else if (more && request.is(i, "MAXLEN")) {
                    comparedMax = limit(request, i + 1, "MAXLEN");
                } else {
                    throw CollectionArgumentParser.syntax();
                }
            }
        }

        private void rank(long rank) {
            if (rank == 0) {
                throw CollectionArgumentParser.error(
                        "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use"
                                + " negative to start from the end of the list");
            }
            backwards = rank < 0;
            skippedMax = Math.abs(rank) - 1;
        }

        private static long limit(RespCommandContext request, int index, String option) {
            long limit = CollectionArgumentParser.atLeast(request, index, 0, option + " can't be negative");
            return limit == 0 ? Long.MAX_VALUE : limit;
        }

        @Override
        protected void finish(RespCommandContext request) {
            if (several) {
                request.reply().array(ranks.size());
            } else if (ranks.size() == 0) {
                request.reply().nullBulk();
            }
            OffHeapMemberBuffer replied = ranks;
            ranks = new OffHeapMemberBuffer();
            replied.stream(request, (reply, rank, _) -> reply.integer(RawMemory.getLong(rank)));
        }
    }

    /** LREM. */
    static final class Removal extends RespListSearchCommand {
        Removal(CollectionAccessor keys, RespCommandContext request) {
            super(keys, 3, true);
            long count = request.integer(2);
            backwards = count < 0;
            matchesMax = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
        }

        /** Neighbours are removed as one range. */
        @Override
        protected void finish(RespCommandContext request) {
            try (var out = new LargeOperationBuilder(
                    request.access(), keys.writer().removeRanges(ValueType.LIST, request.key(1), request.length(1)))) {
                long match = ranks.first();
                for (int done = 0; done < ranks.size(); ) {
                    long first = RawMemory.getLong(match);
                    int run = 0;
                    do {
                        match = OffHeapMemberBuffer.next(match);
                        run++;
                    } while (done + run < ranks.size() && Math.abs(RawMemory.getLong(match) - first) == run);
                    out.next().range(backwards ? first - run + 1 : first - done, run);
                    done += run;
                }
                if (ranks.size() > 0) {
                    write(request, KeyspaceEventType.LREM, out.end());
                }
            }
            request.reply().integer(ranks.size());
        }
    }

    /** LINSERT. */
    static final class Insertion extends RespListSearchCommand {
        private final boolean after;

        Insertion(CollectionAccessor keys, RespCommandContext request) {
            super(keys, 3, true);
            after = CollectionArgumentParser.isFirstOf(request, 2, "AFTER", "BEFORE");
        }

        @Override
        protected void finish(RespCommandContext request) {
            if (ranks.size() == 0) {
                request.reply().integer(size() == 0 ? 0 : -1);
                return;
            }
            keys.writer().insert(request.key(1), request.length(1), RawMemory.getLong(ranks.first()) + (after ? 1 : 0));
            write(request, KeyspaceEventType.LINSERT, keys.members(request, 4));
            request.reply().integer(size() + 1);
        }
    }
}
