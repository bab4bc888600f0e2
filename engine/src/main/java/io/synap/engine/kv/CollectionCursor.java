package io.synap.engine.kv;

import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads a hash, list, set or sorted set, with a cursor. Confined to its owner, which reuses it; reading allocates nothing. It is valid
 * under the shard's lock until the shard's next change, unless it is {@linkplain #retain retained}.
 *
 * <p>Ranks count from 0. A sorted set is ordered by score, then by member. A small hash or set has the order of insertion, a small set
 * of integers ascends, and a large one has the order of a hash function. Expired fields are absent.
 *
 * <pre>
 * for (boolean more = items.seek(0); more; more = items.next()) { … items.member(), items.memberLength() … }
 * </pre>
 */
public final class CollectionCursor implements AutoCloseable {
    /** The shard of a collection. */
    public interface Owner {
        BTreePageAllocator pages();

        long time();
    }

    private static final int PIECE_BYTES = 64 << 10;
    // What Redis keeps in a listpack.
    private static final int LISTPACK_TEXT_BYTES_MAX = 64;
    private static final int LISTPACK_LIST_BYTES_MAX = 8 << 10;

    private final BTreeCollection trees = new BTreeCollection(null);
    private final CollectionElement wanted = new CollectionElement();
    /** Where the references of a retained reader are released. */
    private final AtomicReference<@Nullable BTreePageAllocator> holder = new AtomicReference<>();

    private @Nullable PackedCollection packed;
    private @Nullable BTreePageAllocator pages;
    private EncodedCollection form = trees;
    private long time;
    private long ranks;
    private long size;
    private long at;
    private long pieces;

    /** Adds the items of an entry with trees to a digest. */
    public static long digest(long entry, long state, ShardDigestRange sample) {
        return new BTreeCollection(null).open(entry).digest(state, sample);
    }

    /** The name of a collection's form that OBJECT ENCODING answers. */
    public static String encoding(long entry) {
        ValueType type = KeyValueEntry.type(entry);
        boolean compact = !KeyValueEntry.has(entry, KeyValueEntry.TREES);
        if (type == ValueType.LIST) {
            return compact && KeyValueEntry.valueLength(entry) <= LISTPACK_LIST_BYTES_MAX ? "listpack" : "quicklist";
        }
        PackedCollection small = compact ? new PackedCollection().open(entry) : new PackedCollection();
        for (int rank = 0; rank < small.count(); rank++) {
            small.seek(rank);
            compact &= small.item.member.length() <= LISTPACK_TEXT_BYTES_MAX
                    && (type != ValueType.HASH || small.item.value.length() <= LISTPACK_TEXT_BYTES_MAX);
        }
        if (compact) {
            return KeyValueEntry.has(entry, KeyValueEntry.INTEGERS) ? "intset" : "listpack";
        }
        return type == ValueType.SORTED_SET ? "skiplist" : "hashtable";
    }

    /** The number of items in the entry of a collection. */
    public static long size(long entry, long now) {
        EncodedCollection form = KeyValueEntry.has(entry, KeyValueEntry.TREES)
                ? new BTreeCollection(null).open(entry)
                : new PackedCollection().open(entry);
        return form.count() - form.countExpired(now);
    }

    /** Starts to read the entry of a collection in a locked shard. The entry 0 is an empty collection. */
    public CollectionCursor open(Owner shard, long entry, long now) {
        return open(shard.pages(), entry, Math.max(now, shard.time()));
    }

    CollectionCursor open(BTreePageAllocator owner, long entry, long now) {
        form.item.member.shrink();
        form.item.value.shrink();
        if (entry == 0) {
            form = packed().create(ValueType.SET);
        } else {
            form = KeyValueEntry.has(entry, KeyValueEntry.TREES) ? trees.open(entry) : packed().open(entry);
        }
        pages = owner;
        time = now;
        ranks = form.count();
        boolean due = entry != 0
                && KeyValueEntry.has(entry, KeyValueEntry.TIMED)
                && KeyValueEntry.firstFieldDeadline(entry) <= now;
        size = due ? ranks - form.countExpired(now) : ranks;
        pieces = 0;
        return this;
    }

    private PackedCollection packed() {
        if (packed == null) {
            packed = new PackedCollection();
        }
        return packed;
    }

    public ValueType type() {
        return form.type;
    }

    /** Whether it is packed: then it has at most 512 items and 16 KiB. */
    public boolean isSmall() {
        return form != trees;
    }

    /** The number of items. */
    public long size() {
        return size;
    }

    /** The number of ranks. It is the size, plus the fields of a hash that are expired but not removed yet. */
    public long ranks() {
        return ranks;
    }

    /** Moves to the item at a rank; if that is an expired field, to the next item. False if there is none. */
    public boolean seek(long rank) {
        if (rank < 0 || rank >= ranks) {
            return false;
        }
        form.seek(rank);
        at = rank;
        return !form.item.isExpired(time) || next();
    }

    /** Moves to the next item, after {@link #seek} or {@link #rankOf}; false at the end. */
    public boolean next() {
        return step(1);
    }

    /** As {@link #next}, backwards. */
    public boolean previous() {
        return step(-1);
    }

    private boolean step(int direction) {
        while (at + direction >= 0 && at + direction < ranks) {
            form.step(direction);
            at += direction;
            if (!form.item.isExpired(time)) {
                return true;
            }
        }
        return false;
    }

    /** The rank of the item, after {@link #seek} or {@link #rankOf}. */
    public long rank() {
        return at;
    }

    /** Moves to a field or member, only to read it; false if it is absent. Not for lists. */
    public boolean find(long member, int length) {
        wanted.member.ofText(member, length);
        return form.find(wanted) && !form.item.isExpired(time);
    }

    /** Moves to a member of a sorted set and returns its rank; -1 if it is absent. */
    public long rankOf(long member, int length) {
        if (!find(member, length)) {
            return -1;
        }
        at = form.rankOfFound();
        return at;
    }

    /** Counts the sorted set's members with a lower score, or also an equal one. The cursor is lost. */
    public long countBelow(double score, boolean orEqual) {
        wanted.value.ofScore(score);
        return form.countBefore(wanted, orEqual ? 1 : -1);
    }

    /** Counts the members of an equal-score sorted set before these bytes, or also equal. The cursor is lost. */
    public long countBefore(long member, int length, boolean orEqual) {
        wanted.member.ofText(member, length);
        long low = 0;
        for (long high = ranks; low < high; ) {
            long middle = (low + high) >>> 1;
            form.seek(middle);
            if (form.item.member.compareText(wanted.member) < (orEqual ? 1 : 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * Moves to about as many items as hinted, runs the visitor at each, and returns the next cursor. A scan starts with the cursor 0 and
     * is complete when 0 is returned; cursors have at most 52 bits. Every item that exists from the first call to the last is visited at
     * least once. A small collection is visited in one call. Not for lists.
     */
    public long scan(long cursor, int countHint, Runnable visitor) {
        if (isSmall()) {
            for (boolean more = seek(0); more; more = next()) {
                visitor.run();
            }
            return 0;
        }
        BTreeCursor members = trees.members;
        long key = (cursor << (BTreePage.OFFSET_BITS + 1)) >>> 1;
        var _ = members.search(key, wanted, -1);
        long first = members.rank();
        members.seek(first);
        for (long rank = first; rank < members.count(); rank++) {
            if (rank > first) {
                members.step(1);
            }
            if (rank - first >= Math.max(1, countHint) && members.key() != key) {
                return members.key() >>> BTreePage.OFFSET_BITS;
            }
            key = members.key();
            members.read(trees.item);
            if (!trees.item.isExpired(time) && !trees.isLeftover()) {
                visitor.run();
            }
        }
        return 0;
    }

    /** The address of the field, member or item of a list; valid until the cursor moves. */
    public long member() {
        return form.item.member.address();
    }

    public int memberLength() {
        return form.item.member.length();
    }

    /** Whether {@link #member} has these bytes. */
    public boolean isMember(long address, int length) {
        return form.item.member.hasSameText(wanted.member.ofText(address, length));
    }

    /** The address of the field's value; valid until the cursor moves. */
    public long value() {
        return form.item.value.address();
    }

    public int valueLength() {
        return form.item.value.length();
    }

    /** The score of a member of a sorted set. */
    public double score() {
        return form.item.value.score();
    }

    /** The deadline of the field; 0 if it has none. */
    public long deadline() {
        return form.item.deadline;
    }

    /**
     * A reader of the collection as it is now, in constant time; must be called under the shard's lock. It needs no lock afterwards,
     * whatever happens to the key, and one thread at a time may use it. It must be closed, before the engine.
     */
    public CollectionCursor retain() {
        CollectionCursor kept = new CollectionCursor();
        if (isSmall()) {
            kept.form = kept.packed().copyOf(packed());
        } else {
            kept.trees.open(trees.type, trees.members.root, trees.order.root).retain();
            kept.holder.set(pages);
        }
        kept.pages = pages;
        kept.time = time;
        kept.ranks = ranks;
        kept.size = size;
        return kept;
    }

    /** Takes over references to the roots that it reads, until {@link #close}. */
    void adopt() {
        holder.set(pages);
    }

    /**
     * The next of the operations that replace a key with this collection, with the deadlines of its fields; 0 after the last one. Each
     * has about 64 KiB, or one item. The cursor must not be moved between the calls.
     *
     * @param deadline of the key; 0 for none
     */
    public long nextPiece(CollectionOperationWriter out, long key, int keyLength, long deadline) {
        boolean first = pieces++ == 0;
        boolean more = first ? seek(0) : next();
        if (!more && !first) {
            return 0;
        }
        ValueType type = type();
        int options = pieceOptions();
        var _ = first ? out.replace(type, key, keyLength, options, deadline) : out.put(type, key, keyLength, options);
        for (; more; more = out.itemBytes() < PIECE_BYTES && next()) {
            addItem(out, options);
        }
        return out.end();
    }

    /** The options of an operation that stores these items. */
    public int pieceOptions() {
        return type() == ValueType.HASH && (isSmall() || trees.order.root != 0)
                ? CollectionOperationWriter.WITH_DEADLINES
                : 0;
    }

    /** Adds the item at the cursor to a PUT with the {@link #pieceOptions}. */
    public void addItem(CollectionOperationWriter out, int options) {
        out.member(member(), memberLength());
        if (type() == ValueType.HASH) {
            out.value(value(), valueLength());
        } else if (type() == ValueType.SORTED_SET) {
            out.score(score());
        }
        if (options != 0) {
            out.deadline(deadline());
        }
    }

    /** Releases a retained collection; from any thread. Otherwise, and the second time, it has no effect. */
    @Override
    public void close() {
        BTreePageAllocator owner = holder.getAndSet(null);
        if (owner != null) {
            owner.releaseLater(trees.members.root);
            owner.releaseLater(trees.order.root);
        }
    }
}
