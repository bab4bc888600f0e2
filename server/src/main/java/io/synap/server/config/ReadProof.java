package io.synap.server.config;

/** The leadership check that a cluster's leader makes before it serves a read. */
public enum ReadProof {
    /** A majority has confirmed an operation that was proposed less than half a second ago. */
    LEASE,
    /** A majority confirms an entry that is proposed after the read. */
    QUORUM
}
