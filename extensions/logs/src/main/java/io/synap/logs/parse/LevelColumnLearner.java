package io.synap.logs.parse;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Learns which column of an output's lines is the level: the one where almost all lines have a level word, and where
 * that word varies. It overrules level words elsewhere, such as a logger named "alert". Confined to one thread.
 */
final class LevelColumnLearner {
    private static final int LINES_MIN = 8;
    /** The number of lines sampled per period. Sampling limits the cost for the many programs without levels. */
    private static final int SAMPLE_LINES = 128;

    private static final int PERIOD_LINES = 8_192;
    private static final int CANDIDATES_MAX = 12;
    private static final int HEADER_CHARS_MAX = 200;
    /** The position of a column that moves, because an earlier one is optional or contains the delimiter. */
    private static final int ANYWHERE = -1;

    /** A column keeps one spelling, so the I of "I/O" is no level among INFO and ERROR. */
    private enum Spelling {
        INITIAL,
        UPPER_CASE,
        LOWER_CASE;

        static Spelling of(String line, int from, int to) {
            return to == from + 1 ? INITIAL : CharScanner.isUpper(line.charAt(to - 1)) ? UPPER_CASE : LOWER_CASE;
        }
    }

    /** A place for a level word, with its counts in the current sample. */
    private static final class Column {
        /** The character before the word. */
        private final char delimiter;
        /** The number of runs of the delimiter before the word, or {@link #ANYWHERE}. */
        private final int position;

        private final Spelling spelling;
        private int lines;
        /** The lines that gave the same level when read on their own. */
        private int agreements;

        private boolean hasInfo;
        private boolean hasOtherLevel;

        Column(char delimiter, int position, Spelling spelling) {
            this.delimiter = delimiter;
            this.position = position;
            this.spelling = spelling;
        }

        LogEntryLevel read(String line) {
            int runs = 0;
            for (int at = 0; at < Math.min(line.length(), HEADER_CHARS_MAX); at++) {
                if (followsRun(line, at, delimiter) && (++runs == position || position == ANYWHERE)) {
                    int end = CharScanner.lettersEnd(line, at);
                    LogEntryLevel level = levelOf(line, at, end);
                    if (level != LogEntryLevel.UNKNOWN && Spelling.of(line, at, end) == spelling) {
                        hasInfo |= level == LogEntryLevel.INFO;
                        hasOtherLevel |= level != LogEntryLevel.INFO;
                        return level;
                    }
                }
            }
            return LogEntryLevel.UNKNOWN;
        }

        boolean varies() {
            return hasInfo && hasOtherLevel;
        }

        /** Prefers variation, then coverage, then a fixed position, then agreement. */
        int rank() {
            return (varies() ? 1 << 17 : 0) | (lines << 9) | (position == ANYWHERE ? 0 : 1 << 8) | agreements;
        }
    }

    private final List<Column> candidates = new ArrayList<>();
    private @Nullable Column column;
    private int lines;

    /** Takes the first line of an entry, and the level that it gave when read on its own. */
    void learn(String line, LogEntryLevel guess) {
        lines = lines % PERIOD_LINES + 1;
        if (lines > SAMPLE_LINES) {
            candidates.clear();
            return;
        }
        if (lines <= 2 * LINES_MIN) {
            addCandidates(line);
        }
        Column best = null;
        for (Column each : candidates) {
            LogEntryLevel level = each.read(line);
            each.lines += level == LogEntryLevel.UNKNOWN ? 0 : 1;
            each.agreements += level != LogEntryLevel.UNKNOWN && level == guess ? 1 : 0;
            best = each.lines * 8 >= lines * 7 && (best == null || each.rank() > best.rank()) ? each : best;
        }
        column = lines >= LINES_MIN ? best : column;
    }

    /** Returns the level in the learned column, or the guess if there is none. */
    LogEntryLevel levelOf(String line, LogEntryLevel guess) {
        boolean isBelowWarn = guess != LogEntryLevel.UNKNOWN && guess.compareTo(LogEntryLevel.WARN) < 0;
        // Where every sampled guess was right, spare the bulk of the lines a second scan.
        if (column == null || (isBelowWarn && column.agreements == column.lines)) {
            return guess;
        }
        LogEntryLevel level = column.read(line);
        return level != LogEntryLevel.UNKNOWN && column.varies() ? level : guess;
    }

    String save() {
        return column == null
                ? SavedValues.of("", "", "", "", "")
                : SavedValues.of(
                        column.spelling.name(),
                        (int) column.delimiter,
                        column.position,
                        column.hasInfo,
                        column.hasOtherLevel);
    }

    /** The restored column applies at once, and is a candidate of the next sample. */
    void restore(SavedValues saved) {
        String spelling = saved.nextText();
        char delimiter = (char) saved.nextInt();
        int position = saved.nextInt();
        boolean hasInfo = saved.nextFlag();
        boolean hasOtherLevel = saved.nextFlag();
        if (!spelling.isEmpty()) {
            column = new Column(delimiter, position, Spelling.valueOf(spelling));
            column.hasInfo = hasInfo;
            column.hasOtherLevel = hasOtherLevel;
            candidates.add(column);
        }
    }

    private static LogEntryLevel levelOf(String line, int from, int to) {
        boolean isInitial = to == from + 1
                && "DIWEF".indexOf(line.charAt(from)) >= 0
                && !CharScanner.isDigit(charBefore(line, from))
                && !CharScanner.isDigit(CharScanner.at(line, to));
        return (isInitial || to - from > 2) && !LogHeaderSearch.AMBIGUOUS_LEVEL_WORDS.contains(line, from, to)
                ? LogEntryLevel.ofWord(line, from, to)
                : LogEntryLevel.UNKNOWN;
    }

    private void addCandidates(String line) {
        for (int at = 0; at < Math.min(line.length(), HEADER_CHARS_MAX); at++) {
            int end = CharScanner.lettersEnd(line, at);
            if (levelOf(line, at, end) != LogEntryLevel.UNKNOWN) {
                char delimiter = charBefore(line, at);
                int position = 0;
                for (int i = 0; i <= at; i++) {
                    position += followsRun(line, i, delimiter) ? 1 : 0;
                }
                Spelling spelling = Spelling.of(line, at, end);
                addCandidate(delimiter, position, spelling);
                addCandidate(delimiter, ANYWHERE, spelling);
            }
            at = end;
        }
    }

    private void addCandidate(char delimiter, int position, Spelling spelling) {
        if (candidates.size() < CANDIDATES_MAX
                && candidates.stream()
                        .noneMatch(each -> each.delimiter == delimiter
                                && each.position == position
                                && each.spelling == spelling)) {
            candidates.add(new Column(delimiter, position, spelling));
        }
    }

    private static boolean followsRun(String line, int index, char delimiter) {
        return charBefore(line, index) == delimiter && charBefore(line, index + 1) != delimiter;
    }

    /** The start of the line and a tab count as a blank. */
    private static char charBefore(String line, int index) {
        return index == 0 ? ' ' : (char) Math.max(' ', line.charAt(index - 1));
    }
}
