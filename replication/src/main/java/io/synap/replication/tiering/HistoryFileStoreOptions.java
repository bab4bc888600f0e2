package io.synap.replication.tiering;

/**
 * Options for the history on disk.
 *
 * @param cacheBytes the size of the cache; blocks that requests are using can exceed it
 * @param diskReserveBytes the disk space that history leaves to the log, in addition to the size of two snapshots
 */
public record HistoryFileStoreOptions(long cacheBytes, long diskReserveBytes) {
    public HistoryFileStoreOptions {
        if (cacheBytes < 0 || diskReserveBytes < 0) {
            throw new IllegalArgumentException("sizes must not be negative");
        }
    }

    public static HistoryFileStoreOptions defaults() {
        return new HistoryFileStoreOptions(64L << 20, 256L << 20);
    }
}
