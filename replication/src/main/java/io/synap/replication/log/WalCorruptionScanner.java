package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks the part of a log after an invalid position: whether a valid record there proves that the position had been
 * synced, and what would be lost if the log ended there. Confined to one thread.
 */
final class WalCorruptionScanner {
    private final FileStore files;
    private final Path directory;

    private WalPosition known;
    private long bytesBehind;
    private boolean readable;
    private long timeFrom = Long.MAX_VALUE;
    private long timeTo;
    private final long[] farthest;

    WalCorruptionScanner(FileStore files, Path directory, WalPosition known, long[] sequences) {
        this.files = files;
        this.directory = directory;
        this.known = known;
        this.farthest = sequences.clone();
    }

    /** Checks the rest of the reader's current segment. */
    void surveyRest(WalSegmentReader reader) throws IOException {
        bytesBehind += reader.contentEnd(reader.offset()) - reader.offset();
        WalSegmentReader.Outcome outcome = reader.search();
        while (outcome != WalSegmentReader.Outcome.END) {
            if (outcome == WalSegmentReader.Outcome.RECORD) {
                take(reader.record());
                outcome = reader.next();
            } else {
                outcome = reader.search();
            }
        }
    }

    void surveySegments(List<Long> numbers) throws IOException {
        for (long number : numbers) {
            try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
                WalSegmentReader.Outcome outcome = reader.next();
                if (outcome == WalSegmentReader.Outcome.RECORD) {
                    take(reader.record());
                }
                if (outcome != WalSegmentReader.Outcome.END) {
                    surveyRest(reader);
                }
            } catch (CorruptDataException e) {
                // Headers are durable before the file gets its name, so this cannot be an incomplete write.
                known = new WalPosition(Long.MAX_VALUE, 0);
            }
        }
    }

    private void take(long record) {
        switch (WalRecordFormat.type(record)) {
            case WalRecordFormat.OPERATIONS -> takeOperations(record);
            default -> {
                WalPosition synced = WalRecordFormat.synced(record);
                known = synced.isAfter(known) ? synced : known;
            }
        }
    }

    private void takeOperations(long record) {
        readable = true;
        long time = WalRecordFormat.time(record);
        timeFrom = Math.min(timeFrom, time);
        timeTo = Math.max(timeTo, time);
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = WalRecordFormat.partCount(record); i > 0; i--) {
            long part = RawMemory.getLong(at);
            int shard = WalRecordFormat.shard(part);
            if (shard >= HashSlots.SHARDS) {
                return;
            }
            farthest[shard] = Math.max(farthest[shard], WalRecordFormat.sequence(part));
            at += WalRecordFormat.PART_BYTES;
            if (i > 1) {
                at += EncodedOperation.length(at);
            }
        }
    }

    /** The result: torn if nothing proves that the position had been synced. */
    WalEndState verdict(Path file, WalPosition position, String what) {
        WalCorruption damage = new WalCorruption(
                file,
                position,
                what,
                bytesBehind,
                readable,
                ShardSequenceVector.of(farthest),
                readable ? timeFrom : 0,
                timeTo);
        return known.isAfter(position) ? new WalEndState.Broken(damage) : new WalEndState.Torn(damage);
    }

    /** The result if the bytes are what was written, but their content is wrong. */
    WalEndState broken(Path file, WalPosition position, String what) {
        known = new WalPosition(Long.MAX_VALUE, 0);
        return verdict(file, position, what);
    }
}
