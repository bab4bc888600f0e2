package io.synap.logs.store;

import java.util.OptionalLong;

/**
 * The settings of projects that keep their history on disk. Immutable.
 *
 * @param memoryBytes of a project that names none; 0 if such a project stays in memory
 * @param bytesMax of the records and requests of all these projects; empty for a share of the disk
 * @param retentionBytes of such a project that names none; 0 for no limit
 * @param requestRetentionBytes of the request records of such a project; 0 for no limit
 */
public record LogHistorySettings(
        long memoryBytes, OptionalLong bytesMax, long retentionBytes, long requestRetentionBytes) {}
