package io.synap.logs.parse;

/**
 * Finds stack traces that have a header on each line, as when stderr goes through a logger or syslog. The header is
 * whatever precedes the start of the trace, so its format need not be known. Confined to one thread.
 */
final class PrefixedTraceDetector {
    /** How a line relates to a trace. */
    enum Match {
        NONE,
        /** It belongs to the entry of the line before it. */
        CONTINUES,
        /** It is a frame of a trace that other lines have interrupted. */
        RESUMES
    }

    private static final String TRACEBACK = "Traceback (most recent call last):";
    /** A tab, as rsyslog escapes it. */
    private static final String ESCAPED_TAB = "#011";

    private static final int HEADER_CHARS_MAX = 256;
    private static final int INTERRUPTING_LINES_MAX = 20;

    private final MultilineDetector trace = new MultilineDetector();
    /** The previous line; empty if it was part of a trace. */
    private String previous = "";
    /** The header of the open trace without trailing blanks; empty if no trace is open. */
    private String header = "";
    /** The number of blanks between the header and unindented text. */
    private int padding;

    private int interruptingLines;
    private String text = "";

    Match advance(String line) {
        Match match = header.isEmpty() ? Match.NONE : continueTrace(line);
        if (match == Match.NONE && CharScanner.at(line, 0) > ' ' && openTrace(line)) {
            match = Match.CONTINUES;
        }
        previous = match == Match.NONE ? line : "";
        return match;
    }

    /** The last matching line without its header. */
    String text() {
        return text;
    }

    /** Drops the references to the last line, apart from its header. */
    void releaseLastLine() {
        previous = previous.substring(0, Math.min(previous.length(), HEADER_CHARS_MAX));
        text = "";
    }

    private Match continueTrace(String line) {
        int end = headerEnd(header, line);
        if (end < 0 || (padding > 0 && CharScanner.at(line, end) > ' ')) {
            header = ++interruptingLines > INTERRUPTING_LINES_MAX ? "" : header;
            return Match.NONE;
        }
        text = line.substring(Math.min(end + padding, CharScanner.blanksEnd(line, end)))
                .replace(ESCAPED_TAB, "\t");
        // Python names the exception last. After an interruption that line starts an entry, so that it gets a pattern.
        if ((interruptingLines > 0 && CharScanner.at(text, 0) > ' ') || !trace.advanceAndCheckContinuation(text)) {
            header = "";
            return Match.NONE;
        }
        return interruptingLines > 0 && !previous.isEmpty() ? Match.RESUMES : Match.CONTINUES;
    }

    /** Opens a trace if the line shows one. Returns whether the trace belongs to the previous line. */
    private boolean openTrace(String line) {
        char last = line.charAt(line.length() - 1);
        if (last == ':') {
            int start = line.endsWith(TRACEBACK)
                    ? line.length() - TRACEBACK.length()
                    : line.endsWith("]:") ? line.indexOf("goroutine ") : -1;
            String prefix = line.substring(0, Math.max(0, start)).stripTrailing();
            // A header that repeats even the timestamp of a warning or error comes from the same logging call.
            return open(prefix, start - prefix.length(), line)
                    && previous.startsWith(line.substring(0, start))
                    && levelOf(prefix).compareTo(LogEntryLevel.WARN) >= 0;
        }
        int frame = last == ')' || last == ']' || endsWithLineNumber(line) ? frameStart(line) : -1;
        if (frame < 0) {
            return false;
        }
        int indentEnd =
                line.startsWith(ESCAPED_TAB, frame - ESCAPED_TAB.length()) ? frame - ESCAPED_TAB.length() : frame;
        String prefix = line.substring(0, indentEnd).stripTrailing();
        int end = headerEnd(prefix, previous);
        if (end < 0) {
            return false;
        }
        int blanks = CharScanner.blanksEnd(previous, end) - end;
        return frame - prefix.length() > blanks && open(prefix, blanks, line);
    }

    private boolean open(String prefix, int blanks, String line) {
        if (prefix.length() > HEADER_CHARS_MAX
                || !(LogPrefixLearner.hasTimeOfDayNearStart(prefix) || levelOf(prefix) != LogEntryLevel.UNKNOWN)) {
            return false;
        }
        header = prefix;
        padding = blanks;
        interruptingLines = 0;
        trace.startEntry();
        return continueTrace(line) == Match.CONTINUES;
    }

    private static LogEntryLevel levelOf(String prefix) {
        LogEntryBuilder probe = new LogEntryBuilder("");
        LogHeaderSearch.findAndSetLevel(prefix, probe);
        return probe.level;
    }

    private static boolean endsWithLineNumber(String line) {
        int start = line.length();
        while (start > 1 && CharScanner.isDigit(line.charAt(start - 1))) {
            start--;
        }
        return start < line.length()
                && (line.charAt(start - 1) == ':' || line.startsWith(":line ", start - ":line ".length()));
    }

    /** The index of an indented "at", which starts a frame of Java, .NET or Node.js; -1 if there is none. */
    private static int frameStart(String line) {
        int limit = Math.min(line.length(), HEADER_CHARS_MAX);
        for (int at = line.indexOf("at ", 1, limit); at > 0; at = line.indexOf("at ", at + 1, limit)) {
            if (line.charAt(at - 1) == '\t'
                    || line.startsWith("  ", at - 2)
                    || line.startsWith(ESCAPED_TAB, at - ESCAPED_TAB.length())) {
                return at;
            }
        }
        return -1;
    }

    /** The end of the header in a line that repeats it, possibly with another time; otherwise -1. */
    private static int headerEnd(String header, String line) {
        int at = 0;
        for (int i = 0; i < header.length(); ) {
            int end = Math.max(i + 1, CharScanner.digitsEnd(header, i));
            if (CharScanner.isDigit(header.charAt(i))
                    && CharScanner.isDigit(CharScanner.at(line, at))
                    && mayChange(header, i, end)) {
                at = CharScanner.digitsEnd(line, at);
            } else if (line.regionMatches(at, header, i, end - i)) {
                at += end - i;
            } else {
                return -1;
            }
            i = end;
        }
        return at;
    }

    /** Whether a number is part of a time or is syslog's sequence id, rather than naming a process or thread. */
    private static boolean mayChange(String header, int from, int to) {
        return (from > 1 && ":.,".indexOf(header.charAt(from - 1)) >= 0 && CharScanner.isDigit(header.charAt(from - 2)))
                || (CharScanner.at(header, to) == ':' && CharScanner.isDigit(CharScanner.at(header, to + 1)))
                || header.startsWith("sequenceId=\"", from - "sequenceId=\"".length())
                || EpochTime.end(header, from) > 0;
    }
}
