package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Scans the write-ahead log after an invalid record, to tell a torn write from corruption and to measure what
 * truncation would lose. Control records store the position up to which the log was fsynced. If one points past the
 * invalid record, durable data is corrupt (<em>broken</em>); otherwise a crash explains the damage (<em>torn</em>).
 * Confined to one thread.
 */
final class WalCorruptionScanner {
    private final FileStore files;
    private final Path directory;

    /** The highest position that is known to have been synced. */
    private WalPosition provenSynced;

    private long bytesAfter;
    private boolean hasValidRecords;
    private long firstTimeMillis = Long.MAX_VALUE;
    private long lastTimeMillis;
    private final long[] highestSequences;

    WalCorruptionScanner(FileStore files, Path directory, WalPosition provenSynced, long[] sequences) {
        this.files = files;
        this.directory = directory;
        this.provenSynced = provenSynced;
        this.highestSequences = sequences.clone();
    }

    /** Checks the rest of the reader's current segment. */
    void scanRest(WalSegmentReader reader) throws IOException {
        bytesAfter += reader.contentEnd(reader.offset()) - reader.offset();
        WalSegmentReader.Outcome outcome = reader.search();
        while (outcome != WalSegmentReader.Outcome.END) {
            if (outcome == WalSegmentReader.Outcome.RECORD) {
                inspectRecord(reader.record());
                outcome = reader.next();
            } else {
                outcome = reader.search();
            }
        }
    }

    void scanSegments(List<Long> numbers) throws IOException {
        for (long number : numbers) {
            try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
                WalSegmentReader.Outcome outcome = reader.next();
                if (outcome == WalSegmentReader.Outcome.RECORD) {
                    inspectRecord(reader.record());
                }
                if (outcome != WalSegmentReader.Outcome.END) {
                    scanRest(reader);
                }
            } catch (CorruptDataException e) {
                // A segment's header is synced before the file gets its name, so a bad header cannot be a torn write.
                // Treat the whole log as synced.
                provenSynced = new WalPosition(Long.MAX_VALUE, 0);
            }
        }
    }

    private void inspectRecord(long record) {
        switch (WalRecordFormat.type(record)) {
            case WalRecordFormat.OPERATIONS -> inspectOperations(record);
            default -> {
                WalPosition synced = WalRecordFormat.synced(record);
                provenSynced = synced.isAfter(provenSynced) ? synced : provenSynced;
            }
        }
    }

    private void inspectOperations(long record) {
        hasValidRecords = true;
        long time = WalRecordFormat.time(record);
        firstTimeMillis = Math.min(firstTimeMillis, time);
        lastTimeMillis = Math.max(lastTimeMillis, time);
        long at = record + WalRecordFormat.HEADER_BYTES;
        for (int i = WalRecordFormat.partCount(record); i > 0; i--) {
            long shardAndSequence = RawMemory.getLong(at);
            int shard = WalRecordFormat.shard(shardAndSequence);
            if (shard >= HashSlots.SHARDS) {
                return;
            }
            highestSequences[shard] = Math.max(highestSequences[shard], WalRecordFormat.sequence(shardAndSequence));
            at += WalRecordFormat.PART_HEADER_BYTES;
            if (i > 1) {
                at += EncodedOperation.length(at);
            }
        }
    }

    /** Classifies the invalid position: broken if a record proves that it had been synced, otherwise torn. */
    WalEndState classify(Path file, WalPosition position, String problem) {
        WalCorruption corruption = new WalCorruption(
                file,
                position,
                problem,
                bytesAfter,
                hasValidRecords,
                ShardSequenceVector.of(highestSequences),
                hasValidRecords ? firstTimeMillis : 0,
                lastTimeMillis);
        return provenSynced.isAfter(position) ? new WalEndState.Broken(corruption) : new WalEndState.Torn(corruption);
    }

    /** Classifies a record that was written completely but has invalid content. That is never a torn write. */
    WalEndState classifyAsBroken(Path file, WalPosition position, String problem) {
        provenSynced = new WalPosition(Long.MAX_VALUE, 0);
        return classify(file, position, problem);
    }
}
