package io.synap.engine.kv;

import io.synap.engine.memory.KeyHash;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A large collection. The value of its entry is the logical bytes of its trees and two roots, each an i64; a hash with deadlines ends as
 * {@link KeyValueEntry#TIMED} describes.
 *
 * <p>The first tree has the items by the hash of their member, or those of a list by rank. The second has members by a score: all of a
 * sorted set, and the fields of a hash that have a deadline, which is their score. When a long range is removed from a sorted set, its
 * members stay in the first tree for a while, see {@link SortedSetLazyDeleter}; the second tree alone decides what the set has.
 */
final class BTreeCollection extends EncodedCollection {
    static final int VALUE_BYTES_MAX = 3 * Long.BYTES + KeyValueEntry.TIMED_BYTES;

    /** About this much of a collection is in a sample. */
    private static final int SAMPLE_BYTES = 256 << 10;

    final BTreeCursor members = new BTreeCursor(false);
    final BTreeCursor order = new BTreeCursor(true);

    private final @Nullable BTreeEditor editor;
    /** The member at the cursor, with a score or deadline. */
    private final CollectionElement ordered = new CollectionElement(item);
    /** The key of the member that was searched last, and whether the first tree has it, possibly as a leftover. */
    private long key;

    private boolean stored;

    /** @param editor null if the collection is only read */
    BTreeCollection(@Nullable BTreeEditor editor) {
        this.editor = editor;
    }

    static long membersRoot(long value) {
        return RawMemory.getLong(value + Long.BYTES);
    }

    static long orderRoot(long value) {
        return RawMemory.getLong(value + 2 * Long.BYTES);
    }

    BTreeCollection open(long entry) {
        return open(
                KeyValueEntry.type(entry),
                membersRoot(KeyValueEntry.value(entry)),
                orderRoot(KeyValueEntry.value(entry)));
    }

    BTreeCollection open(ValueType newType, long membersRoot, long orderRoot) {
        type = newType;
        members.root = membersRoot;
        order.root = orderRoot;
        return this;
    }

    /** Adds a reference to both roots. */
    BTreeCollection retain() {
        BTreePageAllocator.retain(members.root);
        BTreePageAllocator.retain(order.root);
        return this;
    }

    /** Describes it as the content of its entry, which is written at an address. */
    ValuePatch into(ValuePatch content, long target, boolean changedInPlace) {
        int length = putRoots(target);
        boolean timed = type == ValueType.HASH && order.root != 0;
        if (timed) {
            long last = order.count() == count() ? deadlineAt(count() - 1) : Long.MAX_VALUE;
            length += KeyValueEntry.putTimed(target + length, deadlineAt(0), last);
        }
        return content.collection(
                KeyValueEntry.form(type) | KeyValueEntry.TREES | (timed ? KeyValueEntry.TIMED : 0),
                target,
                length,
                changedInPlace);
    }

    /** Writes the start of the entry's value, and returns its length. */
    int putRoots(long target) {
        RawMemory.putLong(target, bytes(ranked().root) + bytes(order.root));
        RawMemory.putLong(target + Long.BYTES, members.root);
        RawMemory.putLong(target + 2 * Long.BYTES, order.root);
        return 3 * Long.BYTES;
    }

    private static long bytes(long root) {
        return root == 0 ? 0 : BTreePage.weight(root) + BTreePage.BYTES / 2;
    }

    private long deadlineAt(long rank) {
        order.seek(rank);
        order.read(item);
        return (long) item.value.score();
    }

    /** A digest of the items; for a sample, of some of them. */
    long digest(long state, ShardDigestRange sample) {
        long count = count();
        int turns = sample.bits() == 0
                ? 1
                : (int) Math.min(count, Math.ceilDiv(BTreePage.weight(ranked().root), SAMPLE_BYTES));
        long each = Math.ceilDiv(count, turns);
        long from = each * sample.turn(turns);
        long digest = KeyHash.mix(KeyHash.mix(state, count), bytes(ranked().root) + bytes(order.root));
        for (long rank = from; rank < Math.min(count, from + each); rank++) {
            if (rank == from) {
                seek(rank);
            } else {
                step(1);
            }
            digest = item.member.digest(KeyHash.mix(digest, item.deadline), sample);
            digest = hasPairs() ? item.value.digest(digest, sample) : digest;
        }
        return digest;
    }

    private BTreeCursor ranked() {
        return type == ValueType.SORTED_SET ? order : members;
    }

    @Override
    long count() {
        return ranked().count();
    }

    @Override
    void seek(long rank) {
        ranked().seek(rank);
        ranked().read(item);
    }

    @Override
    void step(int direction) {
        BTreeCursor path = ranked();
        path.step(direction);
        path.read(item);
    }

    @Override
    boolean find(CollectionElement wanted) {
        key = BTreeCursor.keyOf(wanted.member);
        stored = members.search(key, wanted, 0);
        if (stored) {
            members.read(item);
        }
        return stored && !isLeftover();
    }

    boolean hasLeftovers() {
        return type == ValueType.SORTED_SET && members.count() > order.count();
    }

    /** Whether the item that was read from the first tree is no member any more. */
    boolean isLeftover() {
        return hasLeftovers() && !searchOrder(item);
    }

    private boolean searchOrder(CollectionElement wanted) {
        return order.search(BTreeCursor.keyOf(wanted.value.score()), wanted, 0);
    }

    @Override
    long rankOfFound() {
        var _ = searchOrder(item);
        return order.rank();
    }

    @Override
    long countBefore(CollectionElement wanted, int tie) {
        var _ = order.search(BTreeCursor.keyOf(wanted.value.score()), wanted, tie);
        return order.rank();
    }

    @Override
    long countExpired(long now) {
        if (type != ValueType.HASH || order.root == 0) {
            return 0;
        }
        ordered.value.ofScore((double) now);
        return countBefore(ordered, 1);
    }

    @Override
    void put(CollectionElement given, boolean found) {
        if (found) {
            removeFromOrder();
        }
        editor().put(members, hasPairs() ? BTreePage.PAIRS : BTreePage.SINGLES, key, given, stored);
        if (type == ValueType.SORTED_SET) {
            addToOrder(given);
        } else if (given.deadline != 0) {
            ordered.member.ofStored(given.member);
            ordered.value.ofScore((double) given.deadline);
            addToOrder(ordered);
        }
    }

    private void addToOrder(CollectionElement given) {
        var _ = searchOrder(given);
        editor().put(order, BTreePage.PAIRS, BTreeCursor.keyOf(given.value.score()), given, false);
    }

    private void removeFromOrder() {
        if (type == ValueType.SORTED_SET || item.deadline != 0) {
            ordered.value.ofScore(type == ValueType.SORTED_SET ? item.value.score() : (double) item.deadline);
            if (!searchOrder(ordered)) {
                throw new IllegalStateException("the two trees of a collection differ");
            }
            editor().remove(order);
        }
    }

    @Override
    void removeFound() {
        removeFromOrder();
        editor().remove(members);
    }

    /** Removes the member of an item from the first tree, if it is left over there. */
    void removeLeftover(CollectionElement wanted) {
        if (!find(wanted) && stored) {
            editor().remove(members);
        }
    }

    @Override
    long removeExpired(long now, long most) {
        long count = Math.min(most, countExpired(now));
        removeRange(0, count);
        return count;
    }

    @Override
    void putAt(long rank, CollectionElement given, boolean replaces) {
        members.seek(rank);
        editor().put(members, BTreePage.LIST, 0, given, replaces);
    }

    /** For a hash, the ranks are those of its deadlines. The time for a hash or sorted set grows with the count. */
    @Override
    void removeRange(long from, long count) {
        for (long done = 0; type != ValueType.LIST && done < count; done++) {
            if (done == 0) {
                order.seek(from);
            } else {
                order.step(1);
            }
            order.read(item);
            if (!members.search(BTreeCursor.keyOf(item.member), item, 0)) {
                throw new IllegalStateException("the two trees of a collection differ");
            }
            editor().remove(members);
        }
        editor().removeRange(type == ValueType.LIST ? members : order, from, count);
    }

    /** Removes a range from a sorted set, and leaves its members in the first tree. */
    void cutRange(long from, long count) {
        editor().removeRange(order, from, count);
    }

    /** Makes the first tree of a sorted set from the second; returns its old root, to be released. */
    long rebuildMembers() {
        long old = members.root;
        members.root = 0;
        for (long rank = 0; rank < count(); rank++) {
            seek(rank);
            long hash = BTreeCursor.keyOf(item.member);
            editor().put(members, BTreePage.PAIRS, hash, item, members.search(hash, item, 0));
        }
        return old;
    }

    private BTreeEditor editor() {
        return Objects.requireNonNull(editor);
    }
}
