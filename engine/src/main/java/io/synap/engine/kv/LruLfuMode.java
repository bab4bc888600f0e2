package io.synap.engine.kv;

/** Which access statistics entries have. They are local to a node and not a part of the state. */
public enum LruLfuMode {
    /** Only the time of the last write. */
    NONE,
    /** The time of the last access. */
    LRU,
    /** The frequency of accesses, and when it was last updated. */
    LFU
}
