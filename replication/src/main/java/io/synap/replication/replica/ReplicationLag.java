package io.synap.replication.replica;

/**
 * A replica's lag behind its primary.
 *
 * @param operations the number of operations that it has not acknowledged
 * @param bytes their size in the log
 * @param millis the age of the oldest of them by the primary's clock; 0 if there is none
 */
public record ReplicationLag(long operations, long bytes, long millis) {
    public static final ReplicationLag NONE = new ReplicationLag(/* operations= */ 0, /* bytes= */ 0, /* millis= */ 0);
}
