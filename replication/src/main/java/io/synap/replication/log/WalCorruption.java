package io.synap.replication.log;

import io.synap.replication.history.ShardSequenceVector;
import java.nio.file.Path;

/**
 * The position where a log becomes invalid, and what follows it.
 *
 * @param bytesBehind the number of bytes from there to the end of the log, without zeros at the end
 * @param readable whether valid records follow
 * @param farthest the highest sequences in these records, at least those before the damage
 * @param timeFrom the time of the earliest such record in milliseconds since 1970, 0 if there is none
 * @param timeTo the time of the latest one
 */
public record WalCorruption(
        Path file,
        WalPosition position,
        String what,
        long bytesBehind,
        boolean readable,
        ShardSequenceVector farthest,
        long timeFrom,
        long timeTo) {
    /** The position and the problem. */
    public String describe() {
        return file + " at byte " + position.offset() + ": " + what;
    }
}
