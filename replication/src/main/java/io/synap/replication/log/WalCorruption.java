package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import java.nio.file.Path;

/**
 * The position where a log becomes invalid, and a summary of the data after it.
 *
 * @param bytesAfter the number of bytes from there to the end of the log, without trailing zeros
 * @param hasValidRecords whether valid records follow
 * @param highestSequences the highest sequences in those records, and at least the sequences before the corruption
 * @param firstTimeMillis the time of the earliest such record in milliseconds since 1970; 0 if there is none
 * @param lastTimeMillis the time of the latest such record
 */
public record WalCorruption(
        Path file,
        WalPosition position,
        String problem,
        long bytesAfter,
        boolean hasValidRecords,
        ShardSequenceVector highestSequences,
        long firstTimeMillis,
        long lastTimeMillis) {
    /** The position and the problem. */
    public String describe() {
        return file + " at byte " + position.offset() + ": " + problem;
    }
}
