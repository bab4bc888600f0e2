package io.synap.logs.store;

import java.util.OptionalLong;

/**
 * The settings of projects that keep their history on disk. Immutable.
 *
 * @param memoryBytes the default in-memory size per project; 0 to keep projects fully in memory by default
 * @param bytesMax the quota for the records and requests of all such projects; empty for a share of the disk
 * @param retentionBytes the default retention size of such a project; 0 for no limit
 * @param requestRetentionBytes the size limit for such a project's request records; 0 for no limit
 */
public record LogHistorySettings(
        long memoryBytes, OptionalLong bytesMax, long retentionBytes, long requestRetentionBytes) {}
