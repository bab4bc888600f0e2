package io.synap.engine.kv;

import io.synap.protocol.operation.ValueType;

/**
 * A collection in one of its two encodings, and a cursor in it. Confined to its owner, which reuses it. It knows no
 * time: expired fields are items like others. A change ends the cursor.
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

    /** Moves to the item with the member of another one; false if there is none. */
    abstract boolean find(CollectionElement wanted);

    /** The rank of the member of a sorted set that was found; the cursor can step from there. */
    abstract long rankOfFound();

    /** The number of members of a sorted set before an item, see {@link CollectionElement#compareByScore}. The cursor is lost. */
    abstract long countBefore(CollectionElement wanted, int tie);

    /** The number of fields whose deadline has come. The cursor is lost. */
    abstract long countExpired(long now);

    /** Adds the item, or replaces the one with its member; directly after {@link #find} for it. */
    abstract void put(CollectionElement given, boolean found);

    /** Removes the item that was found. */
    abstract void removeFound();

    /** Removes the first of the fields whose deadline has come; returns how many. */
    abstract long removeExpired(long now, long most);

    /** Inserts an item into a list, or replaces the one at the rank. */
    abstract void putAt(long rank, CollectionElement given, boolean replaces);

    /** Removes items that exist from a list or sorted set. */
    abstract void removeRange(long from, long count);
}
