package io.synap.replication.tiering;

/**
 * The metrics of the history on disk. Hits, misses and errors count from the start.
 *
 * @param files includes those that wait for their deletion, as does {@code diskBytes}
 * @param unwrittenBytes the content of the runs that are not durable yet
 * @param unavailableFiles referenced runs whose file is known to be missing or damaged
 */
public record RunStoreStats(
        long files,
        long diskBytes,
        long unwrittenBytes,
        long cacheBytes,
        long cacheHits,
        long cacheMisses,
        long readErrors,
        long writeErrors,
        long unavailableFiles) {}
