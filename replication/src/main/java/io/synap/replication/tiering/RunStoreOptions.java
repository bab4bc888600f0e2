package io.synap.replication.tiering;

/**
 * Options for the history on disk.
 *
 * @param cacheBytes the size of the cache; blocks that requests are using can exceed it
 * @param diskReserveBytes the disk space that history leaves to the log, in addition to the size of two snapshots
 */
public record RunStoreOptions(long cacheBytes, long diskReserveBytes) {
    public RunStoreOptions {
        if (cacheBytes < 0 || diskReserveBytes < 0) {
            throw new IllegalArgumentException("sizes must not be negative");
        }
    }

    public static RunStoreOptions defaults() {
        return new RunStoreOptions(64L << 20, 256L << 20);
    }
}
