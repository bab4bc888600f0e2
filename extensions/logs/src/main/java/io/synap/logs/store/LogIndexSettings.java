package io.synap.logs.store;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of the search index. Immutable.
 *
 * @param folder empty for a temporary one
 * @param freeBytesMin indexing pauses while the disk has less free space
 * @param searchTimeMax after which a search answers with what it has found
 * @param partitionRecordsMax after so many records a day continues in another Lucene index
 */
public record LogIndexSettings(
        Optional<Path> folder, long freeBytesMin, Duration searchTimeMax, int partitionRecordsMax) {
    /** Far below Lucene's limit, because the retention deletes whole partitions, and a search verifies one before its first use. */
    private static final int PARTITION_RECORDS_MAX = 10_000_000;

    public LogIndexSettings(Optional<Path> folder, long freeBytesMin, Duration searchTimeMax) {
        this(folder, freeBytesMin, searchTimeMax, PARTITION_RECORDS_MAX);
    }
}
