package io.synap.engine.kv;

/** Receives the entries of a scan. It runs under the shard's lock. */
@FunctionalInterface
public interface KeyScanVisitor {
    /** The entry, see {@link KeyValueEntry}; valid during the call. */
    void entry(long entry);
}
