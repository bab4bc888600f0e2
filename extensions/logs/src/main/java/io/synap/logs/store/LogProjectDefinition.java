package io.synap.logs.store;

/**
 * A project: logs that are mined together, and that one grant covers. Immutable.
 *
 * @param timeZone of times in its logs that have none
 * @param retentionMillis how long records are kept; 0 for no limit
 * @param retentionBytes how many compressed bytes of records are kept; 0 for no limit
 * @param deletedMillis when it was deleted softly; 0 if it was not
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
        long deletedMillis) {}
