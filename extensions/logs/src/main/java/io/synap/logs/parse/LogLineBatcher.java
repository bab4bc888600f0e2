package io.synap.logs.parse;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Groups the lines of one source into batches that end between entries, because {@link LogStreamParser} holds no line back
 * for the next batch. Only an entry that exceeds a whole batch is split. Confined to one thread at a time.
 *
 * <p>A cheap guess follows every line, so that it knows where a long stack trace began. The parser itself confirms the end of
 * a batch on the last few lines, because only it knows every format.
 */
public final class LogLineBatcher {
    /** The most lines per batch. Each line can change a pattern, and all changed patterns must fit in one command. */
    public static final int LINES_MAX = 500;

    /** The characters at which a batch is full. Its lines and its records must each fit in one event, even if incompressible. */
    private static final int CHARS_MAX = 96 << 10;

    /** The fill ratio from which a batch ends at the next entry. */
    private static final double NEARLY_FULL = 0.6;

    private static final int CONFIRMED_LINES = 12;

    /** Docker's JSON begins with the program's line. */
    private static final String DOCKER_START = "{\"log\":\"";

    /** How a line relates to the one before it. */
    private enum Guess {
        CONTINUES,
        /** It has no header, so it may be part of the message before it. */
        MAY_CONTINUE,
        STARTS
    }

    private final LogFormats formats;
    private final Consumer<List<RawLogLine>> sink;
    private final ContainerLineUnwrapper unwrapper = new ContainerLineUnwrapper(new TimestampParser());
    private final MultilineDetector multilineDetector = new MultilineDetector();
    private final PrefixedTraceDetector prefixedTraces = new PrefixedTraceDetector();
    private final List<RawLogLine> lines = new ArrayList<>();
    private long chars;
    /** The index of the last line that starts an entry; 0 if only the first one can. */
    private int lastStart;
    /** The same for a line that may start an entry. */
    private int lastPossibleStart;

    private int linesSinceHeader = LINES_MAX;

    /** @param sink receives each complete batch, which it may keep */
    public LogLineBatcher(LogFormats formats, Consumer<List<RawLogLine>> sink) {
        this.formats = formats;
        this.sink = sink;
    }

    /** Adds a line, after passing on the batches that end before it. A long line is split into parts. */
    public void add(RawLogLine line) {
        String text = line.text();
        if (text.length() <= LogLineReader.LINE_BYTES_MAX) {
            // A reader's last part is empty if only the carriage return was left for it.
            if (!text.isEmpty() || !line.isRest()) {
                addPart(line);
            }
            return;
        }
        RawLogLine part = line;
        for (int from = 0, to; from < text.length(); from = to) {
            to = Math.min(text.length(), from + LogLineReader.LINE_BYTES_MAX);
            to -= to < text.length() && Character.isHighSurrogate(text.charAt(to - 1)) ? 1 : 0;
            part = from == 0 ? line.withText(text.substring(0, to)) : part.rest(text.substring(from, to));
            addPart(part);
        }
    }

    private void addPart(RawLogLine line) {
        Guess guess = line.whole() ? Guess.STARTS : guess(line.text());
        if (guess == Guess.STARTS && fillRatio() >= NEARLY_FULL && !line.whole() && !parserStartsEntryAt(line)) {
            guess = Guess.CONTINUES;
        }
        lastStart = guess == Guess.STARTS ? lines.size() : lastStart;
        lastPossibleStart = guess == Guess.CONTINUES ? lastPossibleStart : lines.size();
        while (fillRatio() >= (guess == Guess.STARTS ? NEARLY_FULL : 1)) {
            // An unfinished entry moves to the next batch, unless it fills this one.
            sink.accept(take(lastStart > 0 ? lastStart : lastPossibleStart > 0 ? lastPossibleStart : lines.size()));
        }
        lines.add(line);
        chars += countChars(line);
    }

    /** The number of lines that are in no complete batch yet. */
    public int pendingLines() {
        return lines.size();
    }

    /** Removes and returns the lines that are in no complete batch yet. */
    public List<RawLogLine> takePending() {
        return take(lines.size());
    }

    private List<RawLogLine> take(int count) {
        List<RawLogLine> batch = new ArrayList<>(lines.subList(0, count));
        lines.subList(0, count).clear();
        chars = 0;
        lines.forEach(line -> chars += countChars(line));
        lastStart = 0;
        lastPossibleStart = Math.max(0, lastPossibleStart - count);
        return batch;
    }

    private double fillRatio() {
        return Math.max((double) lines.size() / LINES_MAX, (double) chars / CHARS_MAX);
    }

    private static long countChars(RawLogLine line) {
        long count = (long) line.text().length() + line.stream().length();
        for (Map.Entry<String, String> attribute : line.attributes().entrySet()) {
            count += (long) attribute.getKey().length() + attribute.getValue().length();
        }
        return count;
    }

    private Guess guess(String line) {
        String text = unwrap(line);
        boolean continues = prefixedTraces.advance(text) == PrefixedTraceDetector.Match.CONTINUES;
        continues |= multilineDetector.advanceAndCheckContinuation(text);
        if (continues || formats.mayContinue(text)) {
            return Guess.CONTINUES;
        }
        boolean hasHeader = hasHeader(text);
        // The message of an exception can have further lines, also in a log without headers.
        linesSinceHeader =
                hasHeader || MultilineDetector.isExceptionHeader(text) ? 0 : Math.min(LINES_MAX, linesSinceHeader + 1);
        return hasHeader || linesSinceHeader == LINES_MAX ? Guess.STARTS : Guess.MAY_CONTINUE;
    }

    private String unwrap(String line) {
        if (line.startsWith(DOCKER_START)) {
            int end = Math.min(line.length(), CharScanner.quoteEnd(line, DOCKER_START.length()));
            return CharScanner.firstLine(CharScanner.unescape(line, DOCKER_START.length(), end));
        }
        LogEntryBuilder builder = new LogEntryBuilder(line);
        unwrapper.unwrap(builder);
        return builder.message;
    }

    private static boolean hasHeader(String text) {
        int start = text.startsWith("[") ? 1 : 0;
        return LogPrefixLearner.hasTimeOfDayNearStart(text)
                || text.startsWith("{\"")
                || EpochTime.end(text, start) > 0
                || LogEntryLevel.ofWord(text, start, CharScanner.lettersEnd(text, start)) != LogEntryLevel.UNKNOWN;
    }

    private boolean parserStartsEntryAt(RawLogLine line) {
        List<RawLogLine> last =
                new ArrayList<>(lines.subList(Math.max(0, lines.size() - CONFIRMED_LINES), lines.size()));
        last.add(line);
        try {
            List<ParsedLogEntry> entries =
                    new LogStreamParser("", formats).parse(last, ZoneOffset.UTC, System.currentTimeMillis());
            return entries.getLast().lines() == 1;
        } catch (RuntimeException | StackOverflowError e) {
            // The lines must still be stored. The parser fails again when it reads the batch, and that is reported.
            return true;
        }
    }
}
