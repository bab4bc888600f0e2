package io.synap.engine.kv;

import org.jspecify.annotations.Nullable;

/**
 * The open images (point-in-time snapshots) of a key space. Confined to its shard's lock.
 *
 * <p>Each image has a slot number and a unique id, its <em>mark</em>. When it has saved a hash table segment, it writes
 * the mark to that slot of the segment's header. So the segment alone shows which images still need its entries.
 */
public final class OpenShardImages {
    private final @Nullable KeyCopyOnWriteListener[] listeners = new KeyCopyOnWriteListener[HashTableSegment.MARKS];
    private int count;
    private long lastMark;

    boolean isEmpty() {
        return count == 0;
    }

    /** A mark that no segment has yet. */
    public long newMark() {
        return ++lastMark;
    }

    /**
     * A free slot for an image.
     *
     * @throws IllegalStateException if there are too many images
     */
    public int findFreeSlot() {
        for (int slot = 0; slot < listeners.length; slot++) {
            if (listeners[slot] == null) {
                return slot;
            }
        }
        throw new IllegalStateException("the shard already has " + listeners.length + " images in progress");
    }

    public void add(KeyCopyOnWriteListener image, int slot) {
        listeners[slot] = image;
        count++;
    }

    public void remove(int slot) {
        listeners[slot] = null;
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

    /**
     * Unregisters all images after a flush has detached the keys, of this size in bytes. The images continue to read
     * from the detached key space. Returns them by slot, for {@link #reattachAll}.
     */
    @Nullable
    KeyCopyOnWriteListener[] detachAll(LazyFreedKeySpace detached, long bytes) {
        @Nullable KeyCopyOnWriteListener[] images = listeners.clone();
        for (int slot = 0; slot < listeners.length; slot++) {
            KeyCopyOnWriteListener image = listeners[slot];
            if (image != null) {
                remove(slot);
                image.onDetached(detached, bytes);
            }
        }
        return images;
    }

    /** Undoes {@link #detachAll}. No image may have been opened or closed since then. */
    void reattachAll(@Nullable KeyCopyOnWriteListener[] images) {
        for (int slot = 0; slot < images.length; slot++) {
            KeyCopyOnWriteListener image = images[slot];
            if (image != null) {
                add(image, slot);
                image.onReattached();
            }
        }
    }

    /** Must be called after a rollback has restored the entry of a key with this hash. */
    void onRestored(KeyHashTable table, long hash, long entry) {
        for (KeyCopyOnWriteListener image : listeners) {
            if (image != null) {
                image.onRestored(table.segment(hash), entry);
            }
        }
    }

    private void save(long segment, long entry) {
        for (KeyCopyOnWriteListener image : listeners) {
            if (image != null) {
                image.beforeChange(segment, entry);
            }
        }
    }
}
