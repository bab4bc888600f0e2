package io.synap.logs.parse;

import io.synap.logs.parse.LogHeaderSearch.LevelPositionLearner;
import org.jspecify.annotations.Nullable;

/**
 * Decides where the entries of one output of one program end. A log can mix containers, and standard output with standard error; an
 * entry has the lines of only one of them. Confined to one thread.
 */
final class ProgramOutput {
    /** An entry of a multiline format ends here even if no other one starts. */
    private static final int OPEN_LINES_MAX = 1_000;

    private static final int RECENT_ENTRIES_MAX = 1_024;
    private static final int HEADED_ENTRIES_MIN = 5;
    /** With more lines without a header for each one with a header, they are the program's usual output. */
    private static final int HEADLESS_RATIO_MAX = 8;

    final MultilineDetector multilineDetector = new MultilineDetector();
    final LevelPositionLearner levels = new LevelPositionLearner();
    final LogFormatDetector formats;
    /** The fields that a continuation inherits. */
    final LogEntryBuilder last = new LogEntryBuilder("");

    /** Sees the messages of syslog, where each line of a stack trace has a header. */
    private final MultilineDetector messages = new MultilineDetector();

    private String process = "";
    /** The entry whose format decides about the next lines. */
    private @Nullable LogFormatValues open;

    private int openLines;
    /** The first line of the last entry, while only the end of the batch can give it a level; else empty. */
    private String unfinishedLine = "";

    private boolean wasOneLine;
    private boolean wasInfo;
    private int headed;
    private int headless;

    ProgramOutput(LogFormatDetector formats) {
        this.formats = formats;
    }

    /** Returns whether the line continues an entry; if it does not, it is parsed. */
    boolean read(LogEntryBuilder entryBuilder, RawLogLine raw) {
        boolean whole = raw.whole();
        boolean isPartial = entryBuilder.isPartial;
        boolean mayContinue = multilineDetector.isStarted() && !whole;
        // The message of JSON is no line: it can look like a stack trace, or be empty.
        boolean continues = !whole && continues(entryBuilder.isUnparsedLine() ? entryBuilder.message : "{}");
        if (!continues) {
            formats.read(entryBuilder);
            open = entryBuilder.multilineValues;
            openLines = 0;
            remember(entryBuilder);
            if (entryBuilder.headerKey >= 0) {
                unfinishedLine = entryBuilder.message;
            } else if (entryBuilder.level == LogEntryLevel.UNKNOWN) {
                unfinishedLine = entryBuilder.unknownLine;
            }
            continues = (continuesInSyslog(entryBuilder) || !entryBuilder.detail.isEmpty()) && mayContinue;
        }
        if (whole) {
            readFurtherLines(raw.text());
            multilineDetector.end();
        } else if (isPartial) {
            multilineDetector.await();
        }
        return continues;
    }

    private void remember(LogEntryBuilder entryBuilder) {
        wasOneLine = entryBuilder.isOneLine && entryBuilder.syslog == null;
        wasInfo = entryBuilder.level == LogEntryLevel.INFO;
        unfinishedLine = "";
    }

    /** Whether the line starts a stack trace that the entry before it has not logged. */
    private boolean isUncaught(String line) {
        if (!multilineDetector.isAtFirstLine() || !MultilineDetector.startsTrace(line)) {
            return false;
        }
        if (!unfinishedLine.isEmpty()) {
            LogEntryBuilder probe = new LogEntryBuilder("");
            LogHeaderSearch.level(unfinishedLine, probe);
            wasInfo = probe.level == LogEntryLevel.INFO;
            wasOneLine |= probe.level == LogEntryLevel.UNKNOWN
                    && HttpRequestFields.find(unfinishedLine, probe) != LogEntryLevel.UNKNOWN;
        }
        return wasOneLine || (wasInfo && line.startsWith("Traceback ("));
    }

    private void readFurtherLines(String text) {
        if (open != null) {
            String[] lines = CharScanner.withoutColours(text).split("\n", OPEN_LINES_MAX);
            for (int i = 1; i < lines.length; i++) {
                continuesOpen(lines[i].stripTrailing());
            }
            open = null;
        }
    }

    private boolean continues(String line) {
        if (continuesOpen(line)) {
            multilineDetector.joined();
            return true;
        }
        if (!multilineDetector.isAwaiting() && (isUncaught(line) || formats.isPaddedHeader(line))) {
            multilineDetector.end();
        }
        return multilineDetector.continuesEntry(line);
    }

    private boolean continuesOpen(String line) {
        LogFormatValues values = open;
        if (values == null) {
            return false;
        }
        LogFormat format = values.format;
        // A built-in format must not take the lines of another program in the same stream.
        if (++openLines <= OPEN_LINES_MAX
                && !(format.isBuiltIn && formats.startsWithHeader(line, values.entryBuilder))) {
            if (!values.hasMessage() && formats.readFurtherLine(line, values)) {
                return true;
            }
            if (format.entryStart != null && !formats.startsEntry(format, format.entryStart, line)) {
                formats.readFurtherLine(line, values);
                return true;
            }
        }
        if (format.entryStart != null) {
            multilineDetector.end();
        }
        open = null;
        return false;
    }

    private boolean continuesInSyslog(LogEntryBuilder entryBuilder) {
        SyslogMessage syslog = entryBuilder.syslog;
        if (syslog == null || syslog.processId().isEmpty()) {
            process = "";
            return false;
        }
        // rsyslog escapes a tab.
        String message =
                syslog.message().startsWith("#011") ? "\t" + syslog.message().substring(4) : syslog.message();
        boolean isFrame = message.startsWith("at ", CharScanner.blanksEnd(message, 0));
        if (!process.equals(syslog.processId()) || (messages.isAtFirstLine() && !isFrame)) {
            messages.end();
        }
        process = syslog.processId();
        return messages.continuesEntry(message);
    }

    /** Counts an entry that is completely parsed. */
    void count(LogEntryBuilder entryBuilder) {
        remember(entryBuilder);
        headless += entryBuilder.hasNoHeader ? 1 : 0;
        headed += entryBuilder.hasNoHeader || entryBuilder.isOneLine ? 0 : 1;
        if (headed + headless >= RECENT_ENTRIES_MAX) {
            headed /= 2;
            headless /= 2;
        }
    }

    /** Whether the program starts its entries with a header, so that a line without one continues a message. */
    boolean writesHeaders(LogEntryBuilder head) {
        // Many programs without headers start a few lines with a level.
        int ratio = head.timeNanos == 0 ? 1 : HEADLESS_RATIO_MAX;
        ratio *= head.level.compareTo(LogEntryLevel.ERROR) >= 0 ? 3 : 1;
        return headed >= HEADED_ENTRIES_MIN && headless <= ratio * headed;
    }
}
