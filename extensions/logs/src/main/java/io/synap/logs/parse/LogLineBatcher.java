package io.synap.logs.parse;

import io.synap.logs.parse.EntryStartGuesser.Guess;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Groups the lines of one source into batches that end between entries, because {@link LogStreamParser} holds no line back
 * for the next batch. Confined to one thread at a time.
 *
 * <p>{@link EntryStartGuesser} follows the lines, so that the start of a long stack trace is known. The pending lines are in one
 * of three states when a line arrives:
 *
 * <ul>
 *   <li><b>Filling:</b> the batch does not end.
 *   <li><b>Nearly full:</b> the batch ends if the line starts an entry. The parser confirms that guess, because only it knows
 *       every format.
 *   <li><b>Full:</b> the batch ends in any case. An unfinished entry moves to the next batch, and is split only if it fills one.
 * </ul>
 *
 * <p>Lines keep their order, and are never added to a full batch. So a batch has at most {@link #LINES_MAX} lines, and exceeds
 * {@link #CHARS_MAX} only by its last line. The sink never receives an empty batch.
 */
public final class LogLineBatcher {
    /** The most lines per batch. Each line can change a pattern, and all changed patterns must fit in one command. */
    public static final int LINES_MAX = 500;

    /** The characters at which a batch is full. Its lines and its records must each fit in one event, even if incompressible. */
    private static final int CHARS_MAX = 96 << 10;

    /** The fill ratio from which a batch ends at the next entry. */
    private static final double NEARLY_FULL = 0.6;

    /** The number of pending lines that the parser reads to confirm a guess. */
    private static final int CONTEXT_LINES = 12;

    private final LogFormats formats;
    private final Consumer<List<RawLogLine>> sink;
    private final EntryStartGuesser guesser;

    private final List<RawLogLine> pending = new ArrayList<>();
    /** The sum of {@link #countChars} over the pending lines. */
    private long pendingChars;
    /** The index of the last pending line that starts an entry; 0 if no line after the first does. */
    private int lastStart;
    /** The same for a line that starts or may start an entry, so it is never less than {@link #lastStart}. */
    private int lastPossibleStart;

    /** @param sink receives each complete batch, which it may keep */
    public LogLineBatcher(LogFormats formats, Consumer<List<RawLogLine>> sink) {
        this.formats = formats;
        this.sink = sink;
        guesser = new EntryStartGuesser(formats);
    }

    /** Adds a line, after passing on the batches that end before it. A long line is split into parts. */
    public void add(RawLogLine line) {
        // A reader's last part is empty if only the carriage return was left for it.
        boolean isEmptyPart = line.text().isEmpty() && line.isRest();
        if (line.text().length() > LogLineReader.LINE_BYTES_MAX) {
            splitAndAppend(line);
        } else if (!isEmptyPart) {
            append(line);
        }
    }

    /** The number of lines that are in no complete batch yet. */
    public int pendingLines() {
        return pending.size();
    }

    /** Removes and returns the lines that are in no complete batch yet. */
    public List<RawLogLine> takePending() {
        return takeBefore(pending.size());
    }

    private void splitAndAppend(RawLogLine line) {
        String text = line.text();
        RawLogLine part = line;
        int start = 0;
        while (start < text.length()) {
            String partText = text.substring(start, partEnd(text, start));
            part = start == 0 ? line.withText(partText) : part.rest(partText);
            append(part);
            start += partText.length();
        }
    }

    /** Returns the end of the longest part that fits in a line and splits no surrogate pair. */
    private static int partEnd(String text, int start) {
        int end = Math.min(text.length(), start + LogLineReader.LINE_BYTES_MAX);
        return end < text.length() && Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end;
    }

    private void append(RawLogLine line) {
        Guess guess = classify(line);
        if (guess == Guess.STARTS) {
            lastStart = pending.size();
        }
        if (guess != Guess.CONTINUES) {
            lastPossibleStart = pending.size();
        }
        if (guess == Guess.STARTS && isNearlyFull()) {
            sink.accept(takePending());
        }
        // The unfinished entry that remains can fill the next batch too.
        while (isFull()) {
            sink.accept(takeBefore(fullBatchEnd()));
        }
        pending.add(line);
        pendingChars += countChars(line);
    }

    /** Returns the guess for a line. Parsing is expensive, so the parser checks only a start that would end the batch. */
    private Guess classify(RawLogLine line) {
        if (line.whole()) {
            return Guess.STARTS;
        }
        Guess guess = guesser.advance(line.text());
        boolean wouldEndBatch = guess == Guess.STARTS && isNearlyFull();
        return wouldEndBatch && !parserStartsEntryAt(line) ? Guess.CONTINUES : guess;
    }

    private boolean parserStartsEntryAt(RawLogLine line) {
        int contextStart = Math.max(0, pending.size() - CONTEXT_LINES);
        List<RawLogLine> lines = new ArrayList<>(pending.subList(contextStart, pending.size()));
        lines.add(line);
        try {
            List<ParsedLogEntry> entries =
                    new LogStreamParser("", formats).parse(lines, ZoneOffset.UTC, System.currentTimeMillis());
            return entries.getLast().lines() == 1;
        } catch (RuntimeException | StackOverflowError e) {
            // The lines must still be stored. The parser fails again when it reads the batch, and that is reported.
            return true;
        }
    }

    /** Returns the index at which a full batch is least likely to split an entry. It is never 0. */
    private int fullBatchEnd() {
        if (lastStart > 0) {
            return lastStart;
        }
        return lastPossibleStart > 0 ? lastPossibleStart : pending.size();
    }

    /** Removes and returns the pending lines before an index, which is at least {@link #lastStart}. */
    private List<RawLogLine> takeBefore(int end) {
        List<RawLogLine> batch = new ArrayList<>(pending.subList(0, end));
        pending.subList(0, end).clear();
        pendingChars = 0;
        pending.forEach(line -> pendingChars += countChars(line));
        lastStart = 0;
        lastPossibleStart = Math.max(0, lastPossibleStart - end);
        return batch;
    }

    private boolean isNearlyFull() {
        return pending.size() >= NEARLY_FULL * LINES_MAX || pendingChars >= NEARLY_FULL * CHARS_MAX;
    }

    private boolean isFull() {
        return pending.size() >= LINES_MAX || pendingChars >= CHARS_MAX;
    }

    private static long countChars(RawLogLine line) {
        long count = (long) line.text().length() + line.stream().length();
        for (Map.Entry<String, String> attribute : line.attributes().entrySet()) {
            count += (long) attribute.getKey().length() + attribute.getValue().length();
        }
        return count;
    }
}
