package io.synap.engine.kv;

import io.synap.engine.memory.KeyHash;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A large collection, stored in up to two B-trees. Its entry's value has three i64s: the logical bytes of the trees
 * (their size as charged to the memory budget), and the addresses of the two roots. For a hash with field deadlines,
 * the trailer that {@link KeyValueEntry#TIMED} describes follows.
 *
 * <p>The member tree orders items by the hash of their member or, for a list, by rank. The order tree orders by score.
 * It has all members of a sorted set, or the fields of a hash that have a deadline, with the deadline as their score.
 *
 * <p>When a long range is removed from a sorted set, its members stay in the member tree for a while as
 * <em>leftovers</em>; see {@link SortedSetLazyDeleter}. The order tree alone decides what the set contains.
 */
final class BTreeCollection extends EncodedCollection {
    static final int VALUE_BYTES_MAX = 3 * Long.BYTES + KeyValueEntry.TIMED_BYTES;

    /** The approximate number of a collection's bytes that a sampled digest covers. */
    private static final int SAMPLE_BYTES = 256 << 10;

    final BTreeCursor members = new BTreeCursor(false);
    final BTreeCursor order = new BTreeCursor(true);

    private final @Nullable BTreeEditor editor;
    /** The current member with its score or deadline, as an element of the order tree. */
    private final CollectionElement orderElement = new CollectionElement(item);
    /** The tree key of the member that was searched last. */
    private long searchedKey;

    /** Whether the member tree has the member that was searched last, possibly as a leftover. */
    private boolean isInMemberTree;

    /**
     * Creates a reusable view of a collection.
     *
     * @param editor null for read-only use
     */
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

    /** Writes the entry's value at the target address, and returns the patch that stores it. */
    ValuePatch toValuePatch(ValuePatch content, long target, boolean changedInPlace) {
        int length = putRoots(target);
        boolean hasFieldDeadlines = type == ValueType.HASH && order.root != 0;
        if (hasFieldDeadlines) {
            // The hash expires as a whole only if every field has a deadline.
            long lastDeadline = order.count() == count() ? deadlineAt(count() - 1) : Long.MAX_VALUE;
            length += KeyValueEntry.putDeadlineTrailer(target + length, deadlineAt(0), lastDeadline);
        }
        return content.collection(
                KeyValueEntry.encodingFlags(type) | KeyValueEntry.TREES | (hasFieldDeadlines ? KeyValueEntry.TIMED : 0),
                target,
                length,
                changedInPlace);
    }

    /** Writes the start of the entry's value, and returns its length. */
    int putRoots(long target) {
        RawMemory.putLong(target, bytes(rankedTree().root) + bytes(order.root));
        RawMemory.putLong(target + Long.BYTES, members.root);
        RawMemory.putLong(target + 2 * Long.BYTES, order.root);
        return 3 * Long.BYTES;
    }

    /** The logical bytes of a tree: those of its items, plus half a page of fixed overhead. */
    private static long bytes(long root) {
        return root == 0 ? 0 : BTreePage.weight(root) + BTreePage.BYTES / 2;
    }

    private long deadlineAt(long rank) {
        order.seek(rank);
        order.read(item);
        return (long) item.value.score();
    }

    /**
     * Mixes the items into a digest for comparing replicas. If the range is a sample (its bits are not 0), only one
     * slice of the items is read.
     */
    long digest(long state, ShardDigestRange range) {
        long count = count();
        int sliceCount = range.bits() == 0
                ? 1
                : (int) Math.min(count, Math.ceilDiv(BTreePage.weight(rankedTree().root), SAMPLE_BYTES));
        long sliceSize = Math.ceilDiv(count, sliceCount);
        long from = sliceSize * range.sliceIndex(sliceCount);
        long digest = KeyHash.mix(KeyHash.mix(state, count), bytes(rankedTree().root) + bytes(order.root));
        for (long rank = from; rank < Math.min(count, from + sliceSize); rank++) {
            if (rank == from) {
                seek(rank);
            } else {
                step(1);
            }
            digest = item.member.digest(KeyHash.mix(digest, item.deadline), range);
            digest = hasPairs() ? item.value.digest(digest, range) : digest;
        }
        return digest;
    }

    /** The tree that defines the ranks and the item count. */
    private BTreeCursor rankedTree() {
        return type == ValueType.SORTED_SET ? order : members;
    }

    @Override
    long count() {
        return rankedTree().count();
    }

    @Override
    void seek(long rank) {
        rankedTree().seek(rank);
        rankedTree().read(item);
    }

    @Override
    void step(int direction) {
        BTreeCursor cursor = rankedTree();
        cursor.step(direction);
        cursor.read(item);
    }

    @Override
    boolean find(CollectionElement probe) {
        searchedKey = BTreeCursor.keyOf(probe.member);
        isInMemberTree = members.search(searchedKey, probe, 0);
        if (isInMemberTree) {
            members.read(item);
        }
        return isInMemberTree && !isLeftover();
    }

    boolean hasLeftovers() {
        return type == ValueType.SORTED_SET && members.count() > order.count();
    }

    /** Whether the item that was read from the member tree has already been removed from the sorted set. */
    boolean isLeftover() {
        return hasLeftovers() && !searchOrder(item);
    }

    private boolean searchOrder(CollectionElement probe) {
        return order.search(BTreeCursor.keyOf(probe.value.score()), probe, 0);
    }

    @Override
    long rankOfFound() {
        var _ = searchOrder(item);
        return order.rank();
    }

    @Override
    long countBefore(CollectionElement probe, int tie) {
        var _ = order.search(BTreeCursor.keyOf(probe.value.score()), probe, tie);
        return order.rank();
    }

    @Override
    long countExpired(long now) {
        if (type != ValueType.HASH || order.root == 0) {
            return 0;
        }
        orderElement.value.setScore((double) now);
        return countBefore(orderElement, 1);
    }

    @Override
    void put(CollectionElement element, boolean found) {
        if (found) {
            removeFromOrder();
        }
        editor().put(members, hasPairs() ? BTreePage.PAIRS : BTreePage.SINGLES, searchedKey, element, isInMemberTree);
        if (type == ValueType.SORTED_SET) {
            addToOrder(element);
        } else if (element.deadline != 0) {
            orderElement.member.setFrom(element.member);
            orderElement.value.setScore((double) element.deadline);
            addToOrder(orderElement);
        }
    }

    private void addToOrder(CollectionElement element) {
        var _ = searchOrder(element);
        editor().put(order, BTreePage.PAIRS, BTreeCursor.keyOf(element.value.score()), element, /* replaces= */ false);
    }

    private void removeFromOrder() {
        if (type == ValueType.SORTED_SET || item.deadline != 0) {
            orderElement.value.setScore(type == ValueType.SORTED_SET ? item.value.score() : (double) item.deadline);
            if (!searchOrder(orderElement)) {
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

    /** Removes a member from the member tree, if it is a leftover. */
    void removeLeftover(CollectionElement probe) {
        if (!find(probe) && isInMemberTree) {
            editor().remove(members);
        }
    }

    @Override
    long removeExpired(long now, long countMax) {
        long count = Math.min(countMax, countExpired(now));
        removeRange(0, count);
        return count;
    }

    @Override
    void putAt(long rank, CollectionElement element, boolean replaces) {
        members.seek(rank);
        editor().put(members, BTreePage.LIST, 0, element, replaces);
    }

    /**
     * Removes a range of ranks; for a hash, the ranks are in deadline order. For a hash or sorted set, the time is
     * proportional to the count.
     */
    @Override
    void removeRange(long from, long count) {
        for (long removed = 0; type != ValueType.LIST && removed < count; removed++) {
            if (removed == 0) {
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

    /** Removes a range from a sorted set's order tree only. Its members become leftovers in the member tree. */
    void cutRange(long from, long count) {
        editor().removeRange(order, from, count);
    }

    /** Rebuilds a sorted set's member tree from the order tree. Returns the old root, which the caller must release. */
    long rebuildMembers() {
        long oldRoot = members.root;
        members.root = 0;
        for (long rank = 0; rank < count(); rank++) {
            seek(rank);
            long hash = BTreeCursor.keyOf(item.member);
            editor().put(members, BTreePage.PAIRS, hash, item, members.search(hash, item, 0));
        }
        return oldRoot;
    }

    private BTreeEditor editor() {
        return Objects.requireNonNull(editor);
    }
}
