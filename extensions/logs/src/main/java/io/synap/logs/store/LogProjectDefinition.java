package io.synap.logs.store;

/**
 * A project: a set of logs that are mined together and covered by one grant. Immutable.
 *
 * @param timeZone the zone for log timestamps without an offset
 * @param retentionMillis how long records are kept; 0 for no limit
 * @param retentionBytes how many compressed bytes of records are kept; 0 for no limit
 * @param deletedMillis when the project was soft-deleted; 0 otherwise
 * @param memoryBytes how many bytes of records stay in memory, with older ones on disk; 0 if all stay in memory
 * @param evictedMillis approximately when the {@link LogHistoryQuota} last evicted records early; 0 if never
 */
public record LogProjectDefinition(
        String id,
        String name,
        String description,
        String timeZone,
        long retentionMillis,
        long retentionBytes,
        long createdMillis,
        long updatedMillis,
        long deletedMillis,
        long memoryBytes,
        long evictedMillis) {

    /** Whether old records and requests move to disk. They then use the columnar encoding. */
    public boolean hasHistory() {
        return memoryBytes > 0;
    }

    LogProjectDefinition evictedAt(long millis) {
        return new LogProjectDefinition(
                id,
                name,
                description,
                timeZone,
                retentionMillis,
                retentionBytes,
                createdMillis,
                updatedMillis,
                deletedMillis,
                memoryBytes,
                millis);
    }
}
