package io.synap.replication.log;

/** The state in which a scan has found the end of the write-ahead log. */
public sealed interface WalEndState {
    /** The log is empty. */
    record Empty() implements WalEndState {}

    /** The log was closed, so nothing is missing. */
    record Closed() implements WalEndState {}

    /**
     * The log ends with a complete record but was not closed: the server crashed, and operations that were not written
     * yet are missing.
     */
    record Unclosed() implements WalEndState {}

    /**
     * The log becomes invalid in a part that was not synced yet. The rest is dropped, as is normal after a power cut.
     */
    record Torn(WalCorruption damage) implements WalEndState {}

    /** The log becomes invalid in a part that was synced: acknowledged operations may be unreadable. */
    record Broken(WalCorruption corruption) implements WalEndState {}
}
