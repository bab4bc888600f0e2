package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/** The intersection, union or difference of sets. Confined to one event loop; an instance is one command. */
final class RespSetAlgebraCommand extends SlicedCollectionCommand {
    /** Named as its command. */
    enum Kind {
        SINTER(KeyspaceEventType.SINTERSTORE),
        SUNION(KeyspaceEventType.SUNIONSTORE),
        SDIFF(KeyspaceEventType.SDIFFSTORE);

        private final KeyspaceEventType stored;

        Kind(KeyspaceEventType stored) {
            this.stored = stored;
        }
    }

    private final Kind kind;
    private final boolean stores;
    /** Where counting ends; 0 if the members are wanted. */
    private final long countMax;

    private OffHeapMemberBuffer result = new OffHeapMemberBuffer();
    private List<CollectionCursor> sets = List.of();
    private long counted;
    /** The set whose members are visited. */
    private int visited;

    private boolean hasMember;
    /** The set in which the present member is looked up next. */
    private int probeIndex;

    /** @param destination 1 if the first argument is one, otherwise 0 */
    RespSetAlgebraCommand(CollectionAccessor keys, Kind kind, int lastKey, int destination) {
        this(keys, kind, destination + 1, lastKey, destination, 0);
    }

    private RespSetAlgebraCommand(
            CollectionAccessor keys, Kind kind, int firstKey, int lastKey, int destination, long countMax) {
        super(keys, ValueType.SET, firstKey, lastKey, destination);
        this.kind = kind;
        this.stores = destination > 0;
        this.countMax = countMax;
    }

    /** SINTERCARD. */
    static RespSetAlgebraCommand counting(CollectionAccessor keys, int lastKey, long countMax) {
        return new RespSetAlgebraCommand(keys, Kind.SINTER, 2, lastKey, 0, countMax);
    }

    @Override
    protected void start(List<CollectionCursor> retained) {
        if (kind == Kind.SINTER) {
            retained.sort(Comparator.comparingLong(CollectionCursor::size));
        }
        sets = retained;
        result.close();
        if (kind == Kind.SUNION) {
            result.expect(sets.stream().mapToLong(CollectionCursor::size).max().orElse(0));
        }
        visited = 0;
        probeIndex = 1;
        hasMember = sets.getFirst().seek(0);
    }

    @Override
    protected boolean advance(RespCommandContext request) {
        boolean isComplete = collect();
        if (isComplete && stores) {
            LongSupplier members = result.iterator();
            store(request, ValueType.SET, kind.stored, result.size(), out -> {
                long member = members.getAsLong();
                out.member(member, OffHeapMemberBuffer.length(member));
            });
        }
        return isComplete;
    }

    private boolean collect() {
        for (int i = 0; i < ITEMS; i++) {
            CollectionCursor set = sets.get(visited);
            if (!hasMember) {
                if (kind != Kind.SUNION || ++visited == sets.size()) {
                    return true;
                }
                hasMember = sets.get(visited).seek(0);
            } else if (kind == Kind.SUNION) {
                result.addIfAbsent(set.member(), set.memberLength());
                hasMember = set.next();
            } else {
                probeNext(set);
            }
        }
        return false;
    }

    /** One lookup of the present member, which is taken once all other sets have it, or lack it. */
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
            OffHeapMemberBuffer replied = result;
            result = new OffHeapMemberBuffer();
            replied.stream(request, RespReplyEncoder::bulk);
        }
    }

    @Override
    public void close() {
        result.close();
        super.close();
    }
}
