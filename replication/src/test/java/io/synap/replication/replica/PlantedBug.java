package io.synap.replication.replica;

/** Faults that are built into a simulation to prove that it would find them. */
enum PlantedBug {
    NONE(""),
    /** Replicas confirm that the log is on their disk when it is not. */
    CONFIRMED_BEFORE_SYNCED("has lost a write"),
    /** Primaries believe that a replica which went on past a branch has nothing else than they have. */
    WRONG_BRANCH_CHECK("has lost a write|has other content|cannot apply"),
    /** Snapshots do not contain the events that consumers of groups hold. */
    SNAPSHOT_WITHOUT_LEASES("has other content|the log does not match the state"),
    /** The lag is that of what was sent, not of what was confirmed. */
    LAG_FROM_WRONG_COUNTER("lags by"),
    /** Replicas execute requests again, at a time of their own, instead of what was executed. */
    CONDITION_DECIDED_AGAIN("has other content"),
    /** The log is deleted although no snapshot contains it. */
    LOG_TRIMMED_TOO_EARLY("does not start"),
    /** The log says another number of expired items than were removed. */
    ADVANCE_WITH_ANOTHER_LIMIT("has other content");

    /** A pattern for what the simulation says when it finds the bug. */
    final String finding;

    PlantedBug(String finding) {
        this.finding = finding;
    }
}
