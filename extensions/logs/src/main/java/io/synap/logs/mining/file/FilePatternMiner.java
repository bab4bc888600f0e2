package io.synap.logs.mining.file;

import io.synap.logs.mining.pattern.PatternMiner;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogFormats;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;

/** Mines a whole log and writes the pattern of each line as CSV. Its memory does not depend on the size of the log. */
public final class FilePatternMiner {
    /**
     * The totals.
     *
     * @param patterns including the evicted ones
     * @param cutLines the entries that break off at the end of an export
     * @param invalidLines the lines with invalid text
     * @param isExport whether the lines are the entries of a JSON or CSV export
     */
    public record Summary(
            long lines, long patterns, long evictedPatterns, long cutLines, long invalidLines, boolean isExport) {}

    /** The first batch is larger, because the parser learns the format from a whole batch before parsing it. */
    private static final int FIRST_BATCH_LINES = 5_000;

    private static final int FIRST_BATCH_CHARS = 1 << 20;

    private final LogFileReader reader;
    private final LogStreamParser parser = new LogStreamParser("");
    private final PatternAssignmentSpool assignments;
    private final PatternMiner miner;
    private long lastPatternNumber;

    private FilePatternMiner(LogFileReader reader, PatternAssignmentSpool assignments, long bytesMax) {
        this.reader = reader;
        this.assignments = assignments;
        this.miner = new PatternMiner(bytesMax, assignments::addFinalPattern);
    }

    /**
     * Writes the header {@code line,pattern_id,template}, and then each line's number with the pattern that it has at the end of
     * the log. The further lines of an entry, such as a stack trace, have the pattern of its first line.
     *
     * @param bytesMax about how much heap the patterns may use
     */
    public static Summary mine(InputStream log, OutputStream csv, long bytesMax) throws IOException {
        try (PatternAssignmentSpool assignments = new PatternAssignmentSpool()) {
            FilePatternMiner fileMiner = new FilePatternMiner(new LogFileReader(log), assignments, bytesMax);
            fileMiner.readAll();
            PatternMiner miner = fileMiner.miner;
            miner.patterns().forEach(assignments::addFinalPattern);
            long lines = assignments.writeTo(csv);
            return new Summary(
                    lines,
                    miner.patterns().size() + miner.evictedCount(),
                    miner.evictedCount(),
                    fileMiner.reader.cutLines(),
                    fileMiner.reader.invalidLines(),
                    fileMiner.reader.isExport());
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void readAll() throws IOException {
        List<RawLogLine> lines = new ArrayList<>();
        LogLineBatcher batcher = new LogLineBatcher(LogFormats.NONE, lines::addAll);
        long chars = 0;
        int linesMin = FIRST_BATCH_LINES;
        for (RawLogLine line = reader.nextLine(); line != null; line = reader.nextLine()) {
            batcher.add(line);
            chars += line.text().length();
            if (lines.size() >= linesMin || chars > FIRST_BATCH_CHARS) {
                mineBatch(lines);
                lines.clear();
                chars = 0;
                linesMin = 1;
            }
        }
        lines.addAll(batcher.takePending());
        mineBatch(lines);
    }

    private void mineBatch(List<RawLogLine> lines) throws IOException {
        // The result has no times, so any zone will do.
        for (ParsedLogEntry entry : parser.parse(lines, ZoneOffset.UTC, System.currentTimeMillis())) {
            if (!entry.continuation()) {
                lastPatternNumber = miner.add(entry).number();
            }
            for (int i = 0; i < entry.lines(); i++) {
                assignments.addLine(lastPatternNumber);
            }
        }
    }
}
