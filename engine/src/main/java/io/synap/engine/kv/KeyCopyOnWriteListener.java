package io.synap.engine.kv;

/**
 * A listener for a shard image that reads keys while they change. It is called before each change, so that it can save
 * entries that it has not read yet.
 */
public interface KeyCopyOnWriteListener {
    /**
     * Called before an entry of the segment is replaced or removed or, if {@code entry} is 0, before an entry is added.
     */
    void beforeChange(long segment, long entry);

    /**
     * Called when a flush has detached all keys, of this size in bytes. The image continues to read from the detached
     * key space.
     */
    void onDetached(LazyFreedKeySpace old, long bytes);

    /** Called when a rollback has undone the flush of {@link #onDetached}. */
    void onReattached();

    /** Called when a rollback has restored an entry with its old version, after {@link #beforeChange} for it. */
    void onRestored(long segment, long entry);
}
