package io.synap.logs.parse;

import io.synap.logs.parse.PrefixedTraceDetector.Match;
import org.jspecify.annotations.Nullable;

/**
 * Finds entry boundaries in one output stream of one program. A log can interleave containers, stdout and stderr, but
 * an entry's lines all come from one of them. Confined to one thread.
 */
final class ProgramOutput {
    /** The line limit for an entry in a multiline format. */
    private static final int OPEN_LINES_MAX = 1_000;

    final StreamStructure structure = new StreamStructure();
    final PrefixedTraceDetector prefixedTraces = new PrefixedTraceDetector();
    final MultilineDetector multilineDetector = new MultilineDetector();
    final LevelColumnLearner levels = new LevelColumnLearner();
    final RepeatedHourResolver repeatedHour = new RepeatedHourResolver();
    final LogFormatDetector formats;
    /** The fields that a continuation inherits. */
    final LogEntryBuilder last = new LogEntryBuilder("");

    /** The current multiline entry, whose format decides whether the next lines continue it. */
    private @Nullable LogFormatValues openEntry;

    private int openLines;
    /** The last entry's first line, if its level is undetermined until the batch ends; otherwise empty. */
    private String unfinishedLine = "";

    private boolean lastEntryIsOneLine;
    private boolean lastEntryIsInfo;

    ProgramOutput(LogFormatDetector formats) {
        this.formats = formats;
    }

    /** Returns whether the line continues an entry; if it does not, it is parsed. */
    boolean read(LogEntryBuilder entryBuilder, RawLogLine raw) {
        // A sender can deliver a complete, possibly multiline entry, which is never joined with other lines.
        boolean isCompleteEntry = raw.whole();
        boolean isPartial = entryBuilder.isPartial;
        boolean mayContinue = multilineDetector.hasOpenEntry() && !isCompleteEntry;
        // Pass a placeholder for parsed JSON, whose message could look like a stack trace or be empty.
        String line = entryBuilder.isUnparsedLine() ? entryBuilder.message : "{}";
        Match trace =
                isCompleteEntry || multilineDetector.expectsContinuation() ? Match.NONE : prefixedTraces.advance(line);
        boolean continues =
                !isCompleteEntry && (continuesCurrentEntry(line) || (mayContinue && trace == Match.CONTINUES));
        if (!continues) {
            formats.parseFirstLine(entryBuilder);
            openEntry = entryBuilder.multilineValues;
            openLines = 0;
            rememberLastEntry(entryBuilder);
            // A header key means that the header's layout is still being learned, so the level has not been parsed yet.
            if (entryBuilder.headerKey >= 0) {
                unfinishedLine = entryBuilder.message;
            } else if (entryBuilder.level == LogEntryLevel.UNKNOWN) {
                unfinishedLine = entryBuilder.unknownLine;
            }
            entryBuilder.resumesTrace = trace == Match.RESUMES;
            // A line such as PostgreSQL's DETAIL shows only after parsing that it is a continuation.
            continues = !entryBuilder.detail.isEmpty() && mayContinue;
        }
        if (isCompleteEntry) {
            readContinuationLines(raw.text());
            multilineDetector.endEntry();
        } else if (isPartial) {
            multilineDetector.expectContinuation();
        }
        return continues;
    }

    private void rememberLastEntry(LogEntryBuilder entryBuilder) {
        lastEntryIsOneLine = entryBuilder.isOneLine && !entryBuilder.isSyslog;
        lastEntryIsInfo = entryBuilder.level == LogEntryLevel.INFO;
        unfinishedLine = "";
    }

    /** Whether the line starts an uncaught exception's stack trace, unrelated to the previous entry. */
    private boolean isUncaught(String line) {
        if (!multilineDetector.isAtFirstLine() || !MultilineDetector.startsTrace(line)) {
            return false;
        }
        // The previous entry is not fully parsed yet, so probe its line for a level or an HTTP request.
        if (!unfinishedLine.isEmpty()) {
            LogEntryBuilder probe = new LogEntryBuilder("");
            LogHeaderSearch.findAndSetLevel(unfinishedLine, probe);
            lastEntryIsInfo = probe.level == LogEntryLevel.INFO;
            lastEntryIsOneLine |= probe.level == LogEntryLevel.UNKNOWN
                    && HttpRequestFields.extractRequest(unfinishedLine, probe) != LogEntryLevel.UNKNOWN;
        }
        // A single-line format cannot own a stack trace, and a Python traceback is not attributed to an INFO entry.
        return lastEntryIsOneLine || (lastEntryIsInfo && line.startsWith("Traceback ("));
    }

    private void readContinuationLines(String text) {
        if (openEntry != null) {
            String[] lines = CharScanner.withoutColours(text).split("\n", OPEN_LINES_MAX);
            for (int i = 1; i < lines.length; i++) {
                continuesOpenEntry(lines[i].stripTrailing());
            }
            openEntry = null;
        }
    }

    private boolean continuesCurrentEntry(String line) {
        if (continuesOpenEntry(line)) {
            multilineDetector.onLineJoined();
            return true;
        }
        if (!multilineDetector.expectsContinuation() && (isUncaught(line) || formats.isPaddedHeader(line))) {
            multilineDetector.endEntry();
        }
        return multilineDetector.advanceAndCheckContinuation(line);
    }

    /**
     * Offers the line to the open entry's multiline format, which may capture values from it. If the format does not
     * take it, closes the entry and returns false.
     */
    private boolean continuesOpenEntry(String line) {
        LogFormatValues values = openEntry;
        if (values == null) {
            return false;
        }
        LogFormat format = values.format;
        // A built-in format must not take the lines of another program in the same stream.
        if (++openLines <= OPEN_LINES_MAX
                && !(format.isBuiltIn && formats.startsWithHeader(line, values.entryBuilder))) {
            if (!values.hasMessage() && formats.readContinuationLine(line, values)) {
                return true;
            }
            if (format.entryStart != null && !formats.startsEntry(format, format.entryStart, line)) {
                formats.readContinuationLine(line, values);
                return true;
            }
        }
        if (format.entryStart != null) {
            multilineDetector.endEntry();
        }
        openEntry = null;
        return false;
    }

    /** Completes an entry, after header layouts have been learned from the whole batch. */
    void finish(LogEntryBuilder entryBuilder) {
        formats.finish(entryBuilder);
        structure.learn(entryBuilder);
        rememberLastEntry(entryBuilder);
    }

    void endBatch(long nowMillis) {
        structure.endBatch(nowMillis * 1_000_000);
        prefixedTraces.releaseLastLine();
        formats.releaseLastLine();
    }

    /** Returns what was learned from the entries, and the state of the last one, as {@link SavedValues}. */
    String save() {
        return SavedValues.of(
                structure.save(),
                levels.save(),
                repeatedHour.save(),
                multilineDetector.save(),
                last.timeNanos,
                last.level.name(),
                openLines,
                openEntry != null && openEntry.format.isBuiltIn,
                openEntry == null ? "" : openEntry.format.name);
    }

    void restore(SavedValues saved) {
        structure.restore(saved);
        levels.restore(saved);
        repeatedHour.restore(saved);
        multilineDetector.restore(CharScanner.at(saved.nextText(), 0));
        last.timeNanos = saved.nextLong();
        last.level = LogEntryLevel.valueOf(saved.nextText());
        openLines = saved.nextInt();
        boolean isBuiltIn = saved.nextFlag();
        LogEntryBuilder header = new LogEntryBuilder("");
        header.timeNanos = last.timeNanos;
        header.level = last.level;
        openEntry = formats.reopenEntry(saved.nextText(), isBuiltIn, header);
    }
}
