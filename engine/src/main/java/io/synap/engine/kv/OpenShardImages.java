package io.synap.engine.kv;

import org.jspecify.annotations.Nullable;

/**
 * The open images of a shard. Confined to its shard's lock.
 *
 * <p>Each image has a slot among the marks that a segment stores, so the segment alone shows which images have saved
 * its remaining entries.
 */
public final class OpenShardImages {
    private final @Nullable KeyCopyOnWriteListener[] open = new KeyCopyOnWriteListener[HashTableSegment.MARKS];
    private int count;
    private long marks;

    boolean isEmpty() {
        return count == 0;
    }

    /** A mark that no segment has yet. */
    public long newMark() {
        return ++marks;
    }

    /**
     * A free slot for an image.
     *
     * @throws IllegalStateException if there are too many images
     */
    public int freePlace() {
        for (int place = 0; place < open.length; place++) {
            if (open[place] == null) {
                return place;
            }
        }
        throw new IllegalStateException("the shard already has " + open.length + " images in progress");
    }

    public void add(KeyCopyOnWriteListener image, int place) {
        open[place] = image;
        count++;
    }

    public void remove(int place) {
        open[place] = null;
        count--;
    }

    /**
     * Must be called before a key with this hash gets an entry, or its entry changes or is removed; {@code entry} is 0
     * if the key has none.
     */
    void beforeChange(KeyHashTable table, long hash, long entry) {
        if (count > 0) {
            save(table.segment(hash), entry);
        }
    }

    /** Everything, of this size in bytes, was detached: open images continue to read there. */
    void retire(LazyFreedKeySpace old, long bytes) {
        for (int place = 0; place < open.length; place++) {
            KeyCopyOnWriteListener image = open[place];
            if (image != null) {
                remove(place);
                image.retire(old, bytes);
            }
        }
    }

    private void save(long segment, long entry) {
        for (KeyCopyOnWriteListener image : open) {
            if (image != null) {
                image.beforeChange(segment, entry);
            }
        }
    }
}
