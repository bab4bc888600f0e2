package io.synap.engine.collection;

import io.synap.engine.Shard;
import io.synap.protocol.operation.CollectionWriter;
import io.synap.protocol.operation.ValueType;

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
@SuppressWarnings("DoNotCallSuggester") // Until the trees exist.
public final class Items implements AutoCloseable {
    /** The name of a collection's form that OBJECT ENCODING answers. */
    public static String encoding(long entry) {
        throw new UnsupportedOperationException();
    }

    /** Starts to read the entry of a collection in a locked shard. The entry 0 is an empty collection. */
    public Items open(Shard shard, long entry, long now) {
        throw new UnsupportedOperationException();
    }

    public ValueType type() {
        throw new UnsupportedOperationException();
    }

    /** Whether it is packed: then it has at most 512 items and 16 KiB. */
    public boolean isSmall() {
        throw new UnsupportedOperationException();
    }

    /** The number of items. */
    public long size() {
        throw new UnsupportedOperationException();
    }

    /** The number of ranks. It is the size, plus the fields of a hash that are expired but not removed yet. */
    public long ranks() {
        throw new UnsupportedOperationException();
    }

    /** Moves to the item at a rank; if that is an expired field, to the next item. False if there is none. */
    public boolean seek(long rank) {
        throw new UnsupportedOperationException();
    }

    /** Moves to the next item, after {@link #seek} or {@link #rankOf}; false at the end. */
    public boolean next() {
        throw new UnsupportedOperationException();
    }

    /** As {@link #next}, backwards. */
    public boolean previous() {
        throw new UnsupportedOperationException();
    }

    /** The rank of the item, after {@link #seek} or {@link #rankOf}. */
    public long rank() {
        throw new UnsupportedOperationException();
    }

    /** Moves to a field or member, only to read it; false if it is absent. Not for lists. */
    public boolean find(long member, int length) {
        throw new UnsupportedOperationException();
    }

    /** Moves to a member of a sorted set and returns its rank; -1 if it is absent. */
    public long rankOf(long member, int length) {
        throw new UnsupportedOperationException();
    }

    /** How many members of a sorted set have a lower score, or also an equal one. The cursor is lost. */
    public long countBelow(double score, boolean orEqual) {
        throw new UnsupportedOperationException();
    }

    /** How many members of a sorted set with equal scores are before these bytes, or also equal to them. The cursor is lost. */
    public long countBefore(long member, int length, boolean orEqual) {
        throw new UnsupportedOperationException();
    }

    /**
     * Moves to about as many items as hinted, runs the visitor at each, and returns the next cursor. A scan starts with the cursor 0 and
     * is complete when 0 is returned; cursors have at most 52 bits. Every item that exists from the first call to the last is visited at
     * least once. A small collection is visited in one call. Not for lists.
     */
    public long scan(long cursor, int countHint, Runnable visitor) {
        throw new UnsupportedOperationException();
    }

    /** The address of the field, member or item of a list; valid until the cursor moves. */
    public long member() {
        throw new UnsupportedOperationException();
    }

    public int memberLength() {
        throw new UnsupportedOperationException();
    }

    /** Whether {@link #member} has these bytes. */
    public boolean isMember(long address, int length) {
        throw new UnsupportedOperationException();
    }

    /** The address of the field's value; valid until the cursor moves. */
    public long value() {
        throw new UnsupportedOperationException();
    }

    public int valueLength() {
        throw new UnsupportedOperationException();
    }

    /** The score of a member of a sorted set. */
    public double score() {
        throw new UnsupportedOperationException();
    }

    /** The deadline of the field; 0 if it has none. */
    public long deadline() {
        throw new UnsupportedOperationException();
    }

    /**
     * A reader of the collection as it is now, in constant time; must be called under the shard's lock. It needs no lock afterwards,
     * whatever happens to the key, and one thread at a time may use it. It must be closed, before the engine.
     */
    public Items retain() {
        throw new UnsupportedOperationException();
    }

    /**
     * The next of the operations that replace a key with this collection, with the deadlines of its fields; 0 after the last one. Each
     * has about 64 KiB, or one item. The cursor must not be moved between the calls.
     *
     * @param deadline of the key; 0 for none
     */
    public long nextPiece(CollectionWriter out, long key, int keyLength, long deadline) {
        throw new UnsupportedOperationException();
    }

    /** Releases a retained collection; from any thread. Otherwise, and the second time, it has no effect. */
    @Override
    public void close() {}
}
