package io.synap.engine.kv;

/** Receives the entries of a scan. It runs under the shard's lock. */
@FunctionalInterface
public interface KeyScanVisitor {
    /** Visits a {@link KeyValueEntry}, whose address is valid only during the call. */
    void entry(long entry);
}
