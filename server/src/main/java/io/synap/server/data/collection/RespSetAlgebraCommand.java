package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/** The intersection, union or difference of sets. Confined to one event loop; an instance is one command. */
final class RespSetAlgebraCommand extends SlicedCollectionCommand {
    /** The set operation, named after its command. */
    enum Kind {
        SINTER(KeyspaceEventType.SINTERSTORE),
        SUNION(KeyspaceEventType.SUNIONSTORE),
        SDIFF(KeyspaceEventType.SDIFFSTORE);

        private final KeyspaceEventType storeEvent;

        Kind(KeyspaceEventType storeEvent) {
            this.storeEvent = storeEvent;
        }
    }

    private final Kind kind;
    private final boolean storesResult;
    /** The count at which SINTERCARD stops; 0 if the members are collected instead of counted. */
    private final long countMax;

    private OffHeapMemberBuffer result = new OffHeapMemberBuffer();
    private List<CollectionCursor> sets = List.of();
    private long counted;
    /** The index of the set that is being iterated. */
    private int currentSetIndex;

    private boolean hasMember;
    /** The index of the set in which the current member is looked up next. */
    private int probeIndex;

    /** @param destination 1 if the first argument is the destination key, otherwise 0 */
    RespSetAlgebraCommand(CollectionAccessor collections, Kind kind, int lastKey, int destination) {
        this(collections, kind, destination + 1, lastKey, destination, 0);
    }

    private RespSetAlgebraCommand(
            CollectionAccessor collections, Kind kind, int firstKey, int lastKey, int destination, long countMax) {
        super(collections, ValueType.SET, firstKey, lastKey, destination);
        this.kind = kind;
        this.storesResult = destination > 0;
        this.countMax = countMax;
    }

    /** SINTERCARD. */
    static RespSetAlgebraCommand counting(CollectionAccessor collections, int lastKey, long countMax) {
        return new RespSetAlgebraCommand(collections, Kind.SINTER, 2, lastKey, 0, countMax);
    }

    @Override
    protected void start(List<CollectionCursor> sources) {
        if (kind == Kind.SINTER) {
            // Iterate over the smallest set, and look its members up in the others.
            sources.sort(Comparator.comparingLong(CollectionCursor::size));
        }
        sets = sources;
        result.close();
        if (kind == Kind.SUNION) {
            result.presize(sets.stream().mapToLong(CollectionCursor::size).max().orElse(0));
        }
        currentSetIndex = 0;
        probeIndex = 1;
        hasMember = sets.getFirst().seek(0);
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        boolean isComplete = collect();
        if (isComplete && storesResult) {
            LongSupplier members = result.iterator();
            store(request, ValueType.SET, kind.storeEvent, result.size(), out -> {
                long member = members.getAsLong();
                out.member(member, OffHeapMemberBuffer.length(member));
            });
        }
        return isComplete;
    }

    private boolean collect() {
        for (int i = 0; i < ITEMS_PER_STEP; i++) {
            CollectionCursor set = sets.get(currentSetIndex);
            if (!hasMember) {
                if (kind != Kind.SUNION || ++currentSetIndex == sets.size()) {
                    return true;
                }
                hasMember = sets.get(currentSetIndex).seek(0);
            } else if (kind == Kind.SUNION) {
                result.addIfAbsent(set.member(), set.memberLength());
                hasMember = set.next();
            } else {
                probeNext(set);
            }
        }
        return false;
    }

    /**
     * Looks the current member up in one more set. It joins the result if all other sets have it (SINTER) or lack it
     * (SDIFF).
     */
    private void probeNext(CollectionCursor set) {
        if (probeIndex < sets.size()) {
            if (sets.get(probeIndex++).find(set.member(), set.memberLength()) == (kind == Kind.SINTER)) {
                return;
            }
        } else if (countMax == 0) {
            result.add(set.member(), set.memberLength());
        } else {
            counted++;
        }
        probeIndex = 1;
        hasMember = (countMax == 0 || counted < countMax) && set.next();
    }

    @Override
    protected void finish(RespCommandContext request) {
        if (countMax > 0) {
            request.reply().integer(counted);
        } else {
            request.reply().set(result.size());
            // The reply takes ownership of the buffer, so close() must not free it.
            OffHeapMemberBuffer replied = result;
            result = new OffHeapMemberBuffer();
            replied.replyAndClose(request, RespReplyEncoder::bulk);
        }
    }

    @Override
    public void close() {
        result.close();
        super.close();
    }
}
