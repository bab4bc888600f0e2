package io.synap.server.config;

/** The leadership check that a cluster's leader makes before it serves a read. */
public enum ReadProof {
    /** Leader lease: a quorum has acknowledged an entry that was proposed less than half a second ago. */
    LEASE,
    /** Quorum round trip: a quorum accepts a heartbeat or an entry that is sent after the read. */
    QUORUM
}
