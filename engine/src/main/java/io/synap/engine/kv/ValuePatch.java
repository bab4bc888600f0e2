package io.synap.engine.kv;

/**
 * Describes a new value: the start of an entry's current value, then zeros, overwritten by new bytes. Confined to its
 * shard's lock, which reuses it.
 *
 * <p>SET has no base. APPEND puts new bytes after the base, SET_RANGE puts them over it, EXPIRE has no new bytes.
 */
public final class ValuePatch {
    /** The entry whose current value is the base, or 0. */
    long base;
    /** Read in advance, because a patch can extend the base in place. */
    private int baseLength;
    /** The offset for the new bytes. */
    int offset;
    /** The address of the new bytes. */
    long source;

    int length;
    /** See {@link KeyValueEntry#encodingFlags(long)}. */
    int encodingFlags;
    /**
     * Whether the value reuses the trees of the existing entry, which were modified after
     * {@link KeySpace#beforeTreesChange}.
     */
    boolean changedInPlace;

    /** Describes a collection value. The entry takes ownership of the collection's trees, if it has any. */
    public ValuePatch collection(int newEncodingFlags, long newSource, int newLength, boolean inPlace) {
        replacing(newSource, newLength);
        encodingFlags = newEncodingFlags;
        changedInPlace = inPlace;
        return this;
    }

    public ValuePatch replacing(long newSource, int newLength) {
        return patching(0, 0, newSource, newLength);
    }

    ValuePatch keeping(long entry) {
        return patching(entry, /* newOffset= */ 0, /* newSource= */ 0, /* newLength= */ 0);
    }

    ValuePatch patching(long entry, int newOffset, long newSource, int newLength) {
        base = entry;
        baseLength = entry == 0 ? 0 : KeyValueEntry.valueLength(entry);
        offset = newOffset;
        source = newSource;
        length = newLength;
        encodingFlags = entry == 0 ? 0 : KeyValueEntry.encodingFlags(entry);
        changedInPlace = false;
        return this;
    }

    /** Uses only the start of the base. */
    ValuePatch truncatingBase(int newBaseLength) {
        baseLength = newBaseLength;
        return this;
    }

    /** The length of the part of the base that is used. */
    int baseLength() {
        return baseLength;
    }

    /** Whether the patch leaves a large value unchanged, so that its chunks can be reused. */
    boolean keepsLarge() {
        return base != 0 && length == 0 && KeyValueEntry.isLarge(base) && baseLength == KeyValueEntry.valueLength(base);
    }

    int totalLength() {
        return Math.max(baseLength(), offset + length);
    }
}
