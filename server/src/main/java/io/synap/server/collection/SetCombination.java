package io.synap.server.collection;

import static io.synap.server.collection.CollectionKeys.write;

import io.synap.engine.kv.Items;
import io.synap.protocol.operation.ValueType;
import io.synap.server.notify.KeyEvent;
import java.util.Comparator;
import java.util.List;

/** The intersection, union or difference of sets. Confined to one event loop; an instance is one command. */
final class SetCombination extends Calculation {
    /** Named as its command. */
    enum Kind {
        SINTER(KeyEvent.SINTERSTORE),
        SUNION(KeyEvent.SUNIONSTORE),
        SDIFF(KeyEvent.SDIFFSTORE);

        private final KeyEvent stored;

        Kind(KeyEvent stored) {
            this.stored = stored;
        }
    }

    private final Kind kind;
    private final boolean stores;
    /** Where counting ends; 0 if the members are wanted. */
    private final long countMax;

    private Members result = new Members();
    private List<Items> sets = List.of();
    private long counted;
    /** The set whose members are visited. */
    private int visited;

    private boolean hasMember;
    /** The set in which the present member is looked up next. */
    private int asked;

    /** @param destination 1 if the first argument is one, otherwise 0 */
    SetCombination(CollectionKeys keys, Kind kind, int lastKey, int destination) {
        this(keys, kind, destination + 1, lastKey, destination, 0);
    }

    private SetCombination(CollectionKeys keys, Kind kind, int firstKey, int lastKey, int destination, long countMax) {
        super(keys, ValueType.SET, firstKey, lastKey, destination);
        this.kind = kind;
        this.stores = destination > 0;
        this.countMax = countMax;
    }

    /** SINTERCARD. */
    static SetCombination counting(CollectionKeys keys, int lastKey, long countMax) {
        return new SetCombination(keys, Kind.SINTER, 2, lastKey, 0, countMax);
    }

    @Override
    protected void start(List<Items> retained) {
        if (kind == Kind.SINTER) {
            retained.sort(Comparator.comparingLong(Items::size));
        }
        sets = retained;
        result.close();
        visited = 0;
        asked = 1;
        hasMember = sets.getFirst().seek(0);
    }

    @Override
    protected boolean advance(Request request) {
        for (int i = 0; i < ITEMS; i++) {
            Items set = sets.get(visited);
            if (!hasMember) {
                if (kind != Kind.SUNION || ++visited == sets.size()) {
                    return true;
                }
                hasMember = sets.get(visited).seek(0);
            } else if (kind == Kind.SUNION) {
                result.addIfAbsent(set.member(), set.memberLength());
                hasMember = set.next();
            } else {
                askNext(set);
            }
        }
        return false;
    }

    /** One lookup of the present member, which is taken once all other sets have it, or lack it. */
    private void askNext(Items set) {
        if (asked < sets.size()) {
            if (sets.get(asked++).find(set.member(), set.memberLength()) == (kind == Kind.SINTER)) {
                return;
            }
        } else if (countMax == 0) {
            result.add(set.member(), set.memberLength());
        } else {
            counted++;
        }
        asked = 1;
        hasMember = (countMax == 0 || counted < countMax) && set.next();
    }

    @Override
    protected void finish(Request request) {
        if (countMax > 0) {
            request.reply().integer(counted);
        } else if (stores) {
            try (var out = new LongOperation(
                    request, keys.writer().replace(ValueType.SET, request.key(1), request.length(1), 0, 0))) {
                long member = result.first();
                for (int i = 0; i < result.size(); i++, member = Members.next(member)) {
                    out.next().member(member, Members.length(member));
                }
                write(request, result.size() == 0 ? KeyEvent.DEL : kind.stored, out.end());
            }
            request.reply().integer(result.size());
        } else {
            request.reply().set(result.size());
            Members replied = result;
            result = new Members();
            replied.stream(request, Replies::bulk);
        }
    }

    @Override
    public void close() {
        result.close();
        super.close();
    }
}
