package io.synap.logs.parse;

import io.synap.logs.parse.LogHeaderSearch.LevelPositionLearner;
import org.jspecify.annotations.Nullable;

/**
 * Finds entry boundaries in one output stream of one program. A log can interleave containers, stdout and stderr, but
 * an entry's lines all come from one of them. Confined to one thread.
 */
final class ProgramOutput {
    /** The line limit for an entry in a multiline format. */
    private static final int OPEN_LINES_MAX = 1_000;

    private static final int RECENT_ENTRIES_MAX = 1_024;
    private static final int ENTRIES_WITH_HEADER_MIN = 5;
    /** Above this ratio of headerless lines to lines with a header, headerless lines are entries of their own. */
    private static final int HEADERLESS_RATIO_MAX = 8;

    final MultilineDetector multilineDetector = new MultilineDetector();
    final LevelPositionLearner levels = new LevelPositionLearner();
    final LogFormatDetector formats;
    /** The fields that a continuation inherits. */
    final LogEntryBuilder last = new LogEntryBuilder("");

    /** Detects continuations inside syslog messages, where each line of a stack trace has its own header. */
    private final MultilineDetector syslogMultilineDetector = new MultilineDetector();

    private String lastSyslogProcessId = "";
    /** The current multiline entry, whose format decides whether the next lines continue it. */
    private @Nullable LogFormatValues openEntry;

    private int openLines;
    /** The last entry's first line, if its level is undetermined until the batch ends; otherwise empty. */
    private String unfinishedLine = "";

    private boolean lastEntryIsOneLine;
    private boolean lastEntryIsInfo;
    private int entriesWithHeader;
    private int entriesWithoutHeader;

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
        boolean continues =
                !isCompleteEntry && continuesCurrentEntry(entryBuilder.isUnparsedLine() ? entryBuilder.message : "{}");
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
            // Two kinds of continuation show only after parsing: stack frames in syslog messages, and lines such as
            // PostgreSQL's DETAIL.
            continues = (continuesInSyslog(entryBuilder) || !entryBuilder.detail.isEmpty()) && mayContinue;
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
        lastEntryIsOneLine = entryBuilder.isOneLine && entryBuilder.syslog == null;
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

    /** Whether a syslog message continues a stack trace from the same process. */
    private boolean continuesInSyslog(LogEntryBuilder entryBuilder) {
        SyslogMessage syslog = entryBuilder.syslog;
        if (syslog == null || syslog.processId().isEmpty()) {
            lastSyslogProcessId = "";
            return false;
        }
        // rsyslog escapes a tab as its octal code, #011.
        String message =
                syslog.message().startsWith("#011") ? "\t" + syslog.message().substring(4) : syslog.message();
        boolean isFrame = message.startsWith("at ", CharScanner.blanksEnd(message, 0));
        if (!lastSyslogProcessId.equals(syslog.processId()) || (syslogMultilineDetector.isAtFirstLine() && !isFrame)) {
            syslogMultilineDetector.endEntry();
        }
        lastSyslogProcessId = syslog.processId();
        return syslogMultilineDetector.advanceAndCheckContinuation(message);
    }

    /** Counts an entry that is completely parsed. */
    void count(LogEntryBuilder entryBuilder) {
        rememberLastEntry(entryBuilder);
        entriesWithoutHeader += entryBuilder.hasNoHeader ? 1 : 0;
        entriesWithHeader += entryBuilder.hasNoHeader || entryBuilder.isOneLine ? 0 : 1;
        if (entriesWithHeader + entriesWithoutHeader >= RECENT_ENTRIES_MAX) {
            entriesWithHeader /= 2;
            entriesWithoutHeader /= 2;
        }
    }

    /** Whether the program starts its entries with a header, so that a line without one continues a message. */
    boolean writesHeaders(LogEntryBuilder head) {
        // A leading level without a timestamp is weak evidence, because programs without headers also print such lines.
        // It gets a stricter ratio.
        int ratio = head.timeNanos == 0 ? 1 : HEADERLESS_RATIO_MAX;
        // Tolerate three times as many headerless lines after an error.
        ratio *= head.level.compareTo(LogEntryLevel.ERROR) >= 0 ? 3 : 1;
        return entriesWithHeader >= ENTRIES_WITH_HEADER_MIN && entriesWithoutHeader <= ratio * entriesWithHeader;
    }
}
