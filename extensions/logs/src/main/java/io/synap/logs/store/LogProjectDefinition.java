package io.synap.logs.store;

/**
 * A project: logs that are mined together, and that one grant covers. Immutable.
 *
 * @param timeZone of times in its logs that have none
 * @param retentionMillis how long records are kept; 0 for no limit
 * @param retentionBytes how many compressed bytes of records are kept; 0 for no limit
 * @param deletedMillis when it was deleted softly; 0 if it was not
 * @param memoryBytes how many bytes of records stay in memory, with the older ones on disk; 0 if all stay in memory
 * @param evictedMillis about when the {@link LogHistoryQuota} last removed records before their retention; 0 if it never has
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

    /** Whether old records and requests are on disk. The server then has feature level 7, so they are written in columns. */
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
