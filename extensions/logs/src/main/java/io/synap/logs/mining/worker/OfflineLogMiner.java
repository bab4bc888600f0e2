package io.synap.logs.mining.worker;

import io.synap.logs.mining.file.UploadedLineReader;
import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.RawLineBatch;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Parses and mines files as the worker does with the uploads of a project, but stores nothing. Confined to one thread. */
public final class OfflineLogMiner {
    /** @param evicted the number of patterns that are missing from the lookup for lack of memory */
    public record Patterns(PatternLookup lookup, long evicted) {}

    private final LogAnalysisCounters counters = new LogAnalysisCounters();
    private final LogPatternRegistry patterns;
    private final ZoneId zone;
    private final ProjectLogFormats formats;
    private final long nowMillis;

    /** @param bytesMax about how much heap the patterns may use */
    public OfflineLogMiner(long bytesMax, ZoneId zone, ProjectLogFormats formats, long nowMillis) {
        patterns = new LogPatternRegistry(bytesMax);
        this.zone = zone;
        this.formats = formats;
        this.nowMillis = nowMillis;
    }

    /** Emits the records of a file batch by batch, and returns its totals. Every line is in exactly one record. */
    public LogSourceProgress mine(
            String fileId, LogFileReader reader, Consumer<String> warnings, Consumer<List<LogRecord>> sink)
            throws IOException {
        LogSourceParseState source = new LogSourceParseState(LogSourceProgress.none(fileId));
        LogLineBatcher batcher = new LogLineBatcher(
                formats.compiled(), lines -> sink.accept(mineBatch(fileId, source, lines, Map.of())));
        UploadedLineReader lines = new UploadedLineReader(reader, nowMillis);
        for (RawLogLine line = lines.next(); line != null; line = lines.next()) {
            batcher.add(line);
        }
        Map<IngestProblem, Long> problems =
                Map.of(IngestProblem.CUT, reader.cutLines(), IngestProblem.INVALID_TEXT, reader.invalidLines());
        sink.accept(mineBatch(fileId, source, batcher.takePending(), problems));
        source.reportFormatWarnings(warnings);
        return source.progress();
    }

    private List<LogRecord> mineBatch(
            String fileId, LogSourceParseState source, List<RawLogLine> lines, Map<IngestProblem, Long> problems) {
        RawLineBatch batch =
                new RawLineBatch(fileId, zone, "", /* last= */ false, /* fromFile= */ true, problems, lines, formats);
        LineBatchMiner miner =
                new LineBatchMiner(batch, nowMillis, source, patterns, /* isRemining= */ false, counters);
        miner.mine();
        source.recordBatch(batch, miner.counts, nowMillis, "");
        return miner.records;
    }

    /** Returns the final patterns. Call once, after the last file. */
    public Patterns finish() {
        LogPatternRegistry.Changes changes = patterns.takeChanges();
        return new Patterns(StoredPatternReader.lookupOf(changes.changed().values()), changes.evicted());
    }
}
