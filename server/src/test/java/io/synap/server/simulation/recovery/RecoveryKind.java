package io.synap.server.simulation.recovery;

/** The ways in which an operator recovers a lost shard group. */
enum RecoveryKind {
    /** The group's part of a cluster backup is restored at the group's addresses. */
    RESTORE,

    /** Group 1 takes over the shards. The lost group is removed, and an empty one is added. */
    TAKE_OVER,

    /** A member that lags survives, and is recovered as the only voter. */
    QUORUM_RECOVERY,

    /** A replica that lags is promoted and serves clients. Then its data bootstraps the group at the group's addresses. */
    PROMOTION,

    /** The restored group is lost again, and the same backup is restored once more. */
    SECOND_RESTORE
}
