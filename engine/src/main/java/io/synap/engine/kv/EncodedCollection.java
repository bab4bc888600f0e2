package io.synap.engine.kv;

import io.synap.protocol.oplog.ValueType;

/**
 * A collection in one of its two encodings, with a cursor. Confined to its owner, which reuses it. It does not hide
 * expired fields, which count as normal items. Any change invalidates the cursor.
 */
abstract sealed class EncodedCollection permits PackedCollection, BTreeCollection {
    /** The item at the cursor. */
    final CollectionElement item = new CollectionElement();

    ValueType type = ValueType.SET;

    final boolean hasPairs() {
        return type == ValueType.HASH || type == ValueType.SORTED_SET;
    }

    abstract long count();

    /** Moves to a rank that exists. */
    abstract void seek(long rank);

    /** Moves to the next item (1) or the previous one (-1), which must exist. */
    abstract void step(int direction);

    /** Moves to the item with the probe's member. Returns false if there is none. */
    abstract boolean find(CollectionElement probe);

    /** Returns the rank of the sorted set member that {@link #find} has found. The cursor can step from there. */
    abstract long rankOfFound();

    /**
     * Counts the sorted set's members before the probe; see {@link CollectionElement#compareByScore}. It invalidates
     * the cursor.
     */
    abstract long countBefore(CollectionElement probe, int tie);

    /** Counts the expired fields. It invalidates the cursor. */
    abstract long countExpired(long now);

    /**
     * Adds the element, or replaces the item with the same member. Must directly follow a {@link #find} for that
     * element.
     */
    abstract void put(CollectionElement element, boolean found);

    /** Removes the item that was found. */
    abstract void removeFound();

    /** Removes up to {@code countMax} expired fields, and returns how many. */
    abstract long removeExpired(long now, long countMax);

    /** Inserts an item into a list, or replaces the one at the rank. */
    abstract void putAt(long rank, CollectionElement element, boolean replaces);

    /** Removes a range of ranks, which must exist, from a list or sorted set. */
    abstract void removeRange(long from, long count);
}
