package io.synap.engine.kv;

/** An image that reads keys while they change. It is called before each change, to save what it has not read yet. */
public interface KeyCopyOnWriteListener {
    /** An entry of the segment is about to be replaced or removed, or one is added if {@code entry} is 0. */
    void beforeChange(long segment, long entry);

    /** All keys, of this size in bytes, were detached: the reader continues there. */
    void retire(LazyFreedKeySpace old, long bytes);
}
