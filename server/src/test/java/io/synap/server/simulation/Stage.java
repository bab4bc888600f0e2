package io.synap.server.simulation;

/** The part of the cluster protocol that a simulation exercises. The first three stages have the same workloads and faults. */
public enum Stage {
    /** One shard group with fixed members: forwarding, member sessions, retries, blocking waits, read fences and the lease. */
    FORWARDING,

    /** One shard group whose members an operator adds, removes and replaces. */
    MEMBERSHIP,

    /** Two shard groups between which an operator migrates shards. */
    MIGRATION,

    /** Two shard groups, of which one is lost and recovered. */
    RECOVERY,
    /** Two shard groups, in which scripts aim faults and requests at the narrow windows of the safety rules. */
    WINDOWS
}
