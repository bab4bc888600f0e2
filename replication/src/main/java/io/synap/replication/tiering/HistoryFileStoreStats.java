package io.synap.replication.tiering;

/**
 * The metrics of the history files. Hits, misses and errors are counted since startup.
 *
 * @param files the number of files; like {@code diskBytes}, it includes files that await deletion
 * @param unwrittenBytes the content size of the files that are not durable yet
 * @param unavailableFiles the number of referenced files that are known to be missing or damaged
 */
public record HistoryFileStoreStats(
        long files,
        long diskBytes,
        long unwrittenBytes,
        long cacheBytes,
        long cacheHits,
        long cacheMisses,
        long readErrors,
        long writeErrors,
        long unavailableFiles) {}
