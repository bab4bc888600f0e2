package io.synap.replication.snapshot;

/**
 * When and how snapshots are taken.
 *
 * @param logBytes a snapshot is taken when the log has grown by this much since the last one
 * @param intervalMillis a snapshot is taken after this time if anything changed, 0 for never
 * @param bytesPerSecond the maximum write rate, 0 for no limit
 * @param attemptsPerShard how often a shard's image is tried if the shard changes too fast
 */
public record SnapshotOptions(long logBytes, long intervalMillis, long bytesPerSecond, int attemptsPerShard) {
    public SnapshotOptions {
        if (logBytes < 1 || intervalMillis < 0 || bytesPerSecond < 0 || attemptsPerShard < 1) {
            throw new IllegalArgumentException("limits must be positive");
        }
    }

    public static SnapshotOptions defaults() {
        return new SnapshotOptions(
                512L << 20, /* intervalMillis= */ 0, /* bytesPerSecond= */ 0, /* attemptsPerShard= */ 5);
    }
}
