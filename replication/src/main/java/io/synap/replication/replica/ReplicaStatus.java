package io.synap.replication.replica;

/**
 * A replica as its primary sees it.
 *
 * @param name the name that the replica has given itself
 * @param address the remote address of its connection
 * @param clientPorts the ports at which clients reach it
 * @param operations the number of operations that it has applied
 * @param applied the lag of its in-memory state
 * @param synced the lag of its disk
 * @param silentMillis the time since its last acknowledgement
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
        /** The replica is receiving a full sync, because the log does not have everything that it lacks. */
        COPYING,
        /** The replica is receiving the log. */
        STREAMING,
        /** The replica is disconnected. */
        AWAY
    }
}
