package io.synap.replication.replica;

/**
 * A replica as its primary sees it.
 *
 * @param name the name that the replica has given itself
 * @param address the other end of its connection
 * @param clientPorts where clients reach it
 * @param operations the number of operations in its state
 * @param applied how far its state is behind
 * @param synced how far its disk is behind
 * @param silentMillis the time since it was last heard
 */
public record ReplicaStatus(
        String name,
        String address,
        ClientPorts clientPorts,
        Stage stage,
        long operations,
        ReplicationLag applied,
        ReplicationLag synced,
        long silentMillis) {
    /** A replica's sync stage. */
    public enum Stage {
        /** It receives a snapshot, because the log does not have everything that it lacks. */
        COPYING,
        /** It receives the log. */
        STREAMING,
        /** It is not connected. */
        AWAY
    }
}
