package io.synap.replication.doctor;

/** A result of checking a data directory. */
public record IntegrityFinding(Severity severity, String text) {
    /** A finding's effect on the next start. */
    public enum Severity {
        /** Information only; the server starts. */
        NOTE,
        /** The server starts, but data that was not durable yet is lost. */
        WARNING,
        /** The server refuses to start, or an older snapshot kept for recovery is damaged. */
        DAMAGE,
        /** The server starts, but a history file that it needs is missing or damaged. No repair can restore it. */
        LOSS,
        /** The server starts, but this backup lacks data of its source. No repair can restore it. */
        PARTIAL,
        /**
         * The server starts. A damaged history file is either not needed, or can be rebuilt from the log after a
         * repair.
         */
        STALE
    }
}
