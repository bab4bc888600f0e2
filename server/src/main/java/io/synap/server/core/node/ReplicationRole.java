package io.synap.server.core.node;

/** A node's replication role. */
public enum ReplicationRole {
    /** Executes reads and writes. */
    PRIMARY,
    /** Executes reads. Its data changes only by the operations that it receives from a primary. */
    REPLICA,
    /** Is loading a full copy of the data, and refuses commands that need data until that is done. */
    LOADING
}
