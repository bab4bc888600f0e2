package io.synap.analysis.file;

import io.synap.analysis.parse.Entries;
import io.synap.analysis.parse.Header;
import io.synap.analysis.parse.Line;
import io.synap.analysis.parse.LineReader;
import io.synap.analysis.pattern.Miner;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Mines a whole log and writes the pattern of each line as CSV. Its memory does not depend on the size of the log. */
public final class FileMiner {
    /**
     * What was read.
     *
     * @param patterns including the evicted ones
     * @param cutLines longer than {@link LineReader#LINE_BYTES_MAX}
     */
    public record Summary(long lines, long patterns, long evictedPatterns, long cutLines) {}

    private record Read(Line line, boolean continues) {}

    /** The sample ends earlier than {@link Header#SAMPLE_LINES} if the entries are very long. */
    private static final int SAMPLE_CHARS_MAX = 2 << 20;

    private static final int LINE_OVERHEAD_CHARS = 64;

    private final LineReader reader;
    private final Entries entries = new Entries();
    private final Assignments assignments;
    private final Miner miner;
    private long pattern;

    private FileMiner(LineReader reader, Assignments assignments, long bytesMax) {
        this.reader = reader;
        this.assignments = assignments;
        this.miner = new Miner(bytesMax, assignments::ended);
    }

    /**
     * Writes the header {@code line,pattern_id,template}, and then each line's number with the pattern that it has at the end of
     * the log. The further lines of an entry, such as a stack trace, have the pattern of its first line.
     *
     * @param bytesMax about how much heap the patterns may use
     */
    public static Summary mine(InputStream log, OutputStream csv, long bytesMax) throws IOException {
        try (Assignments assignments = new Assignments()) {
            FileMiner file = new FileMiner(new LineReader(log), assignments, bytesMax);
            file.readAll();
            Miner miner = file.miner;
            miner.patterns().forEach(assignments::ended);
            long lines = assignments.writeTo(csv);
            return new Summary(
                    lines, miner.patterns().size() + miner.evicted(), miner.evicted(), file.reader.cutLines());
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
    }

    private void readAll() throws IOException {
        Header header = learnHeader();
        for (String raw = reader.next(); raw != null; raw = reader.next()) {
            add(read(raw), header);
        }
    }

    private Read read(String raw) {
        Line line = Line.of(raw);
        return new Read(line, entries.continues(line.mayHaveHeader() ? line.text() : raw));
    }

    /** Reads the first lines, and adds them when their header is known. */
    private Header learnHeader() throws IOException {
        List<Read> first = new ArrayList<>();
        List<String> sample = new ArrayList<>();
        for (long chars = 0; chars < SAMPLE_CHARS_MAX && sample.size() < Header.SAMPLE_LINES; ) {
            String raw = reader.next();
            if (raw == null) {
                break;
            }
            Read each = read(raw);
            first.add(each);
            chars += raw.length() + LINE_OVERHEAD_CHARS;
            if (!each.continues() && each.line().mayHaveHeader() && !raw.isBlank()) {
                sample.add(each.line().text());
            }
        }
        Header header = Header.learn(sample);
        for (Read each : first) {
            add(each, header);
        }
        return header;
    }

    private void add(Read each, Header header) throws IOException {
        if (!each.continues()) {
            Line line = each.line();
            int start = line.messageStart(header);
            String message = line.messageInFields(start);
            pattern = (message == null ? miner.add(line.text(), start) : miner.add(message, 0)).number();
        }
        assignments.line(pattern);
    }
}
