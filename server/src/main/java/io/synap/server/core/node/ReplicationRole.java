package io.synap.server.core.node;

/** A node's replication role. */
public enum ReplicationRole {
    /** Executes reads and writes. */
    PRIMARY,
    /** Executes reads. Its data changes only by the operations that it receives from a primary. */
    REPLICA,
    /** Receives a complete copy of the data, and executes nothing that needs data until it has it. */
    LOADING
}
