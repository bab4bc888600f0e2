package io.synap.logs.store;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The search index settings. Immutable.
 *
 * @param folder the index directory; empty for a temporary one
 * @param freeBytesMin the free disk space below which indexing pauses
 * @param searchTimeMax the timeout after which a search returns partial results
 * @param partitionRecordsMax the record count at which a day rolls over to another Lucene index
 */
public record LogIndexSettings(
        Optional<Path> folder, long freeBytesMin, Duration searchTimeMax, int partitionRecordsMax) {
    /** Far below Lucene's limit, because the retention deletes whole partitions, and a search verifies one before its first use. */
    private static final int PARTITION_RECORDS_MAX = 10_000_000;

    public LogIndexSettings(Optional<Path> folder, long freeBytesMin, Duration searchTimeMax) {
        this(folder, freeBytesMin, searchTimeMax, PARTITION_RECORDS_MAX);
    }
}
