package io.synap.replication.log;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * Reads when a log segment begins and ends. A server may write the segment meanwhile. Operations carry the state's
 * time, and control records that of the wall clock. Thread-safe, no state.
 */
public final class WalSegmentTimes {
    /** The part of a segment that is searched for its first operation. */
    private static final long HEAD_BYTES = 16 << 10;

    /**
     * The beginning of a segment.
     *
     * @param sequences the sequences before its first operation
     * @param millis the time of its start record, or the state's time before its first operation if that is earlier
     */
    public record Start(ShardSequenceVector sequences, long millis) {}

    private WalSegmentTimes() {}

    /** Returns the beginning of a segment, unless the segment is unused, missing or damaged there. */
    public static Optional<Start> readStart(FileStore files, Path directory, long number) throws IOException {
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            reader.endAt(Math.min(HEAD_BYTES, files.size(WalSegmentNames.path(directory, number))));
            if (reader.next() != WalSegmentReader.Outcome.RECORD
                    || WalRecordFormat.type(reader.record()) != WalRecordFormat.START) {
                return Optional.empty();
            }
            ShardSequenceVector sequences = ShardSequenceVector.of(WalRecordFormat.sequences(reader.record()));
            long millis = WalRecordFormat.time(reader.record());
            while (reader.next() == WalSegmentReader.Outcome.RECORD) {
                if (WalRecordFormat.type(reader.record()) == WalRecordFormat.OPERATIONS) {
                    millis = Math.min(millis, WalRecordFormat.time(reader.record()) - 1);
                    break;
                }
            }
            return Optional.of(new Start(sequences, millis));
        } catch (CorruptDataException | NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** Returns the latest wall time of a segment's valid records, if it has any. */
    public static OptionalLong readLatestWallMillis(
            FileStore files, Path directory, long number, LongUnaryOperator stateToWall) throws IOException {
        long stateMillis = Long.MIN_VALUE;
        long wallMillis = Long.MIN_VALUE;
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            while (reader.next() == WalSegmentReader.Outcome.RECORD) {
                long time = WalRecordFormat.time(reader.record());
                if (WalRecordFormat.type(reader.record()) == WalRecordFormat.OPERATIONS) {
                    stateMillis = Math.max(stateMillis, time);
                } else {
                    wallMillis = Math.max(wallMillis, time);
                }
            }
        }
        if (stateMillis != Long.MIN_VALUE) {
            wallMillis = Math.max(wallMillis, stateToWall.applyAsLong(stateMillis));
        }
        return wallMillis == Long.MIN_VALUE ? OptionalLong.empty() : OptionalLong.of(wallMillis);
    }
}
