package io.synap.logs.parse;

/**
 * Guesses which lines start a log entry, at a lower cost than parsing them. Confined to one thread at a time; it sees the lines
 * of one source in order.
 *
 * <p>It has two states. After a header, a line without one may belong to the message before it. In a log without headers, such a
 * line starts an entry. The guesser begins in the second state, and returns to it after {@link #HEADERLESS_LINES_MAX} such lines.
 */
final class EntryStartGuesser {
    /** The relation of a line to the one before it. */
    enum Guess {
        CONTINUES,
        /** It has no header, so it may be part of the message before it. */
        MAY_START,
        STARTS
    }

    /** A longer message would not fit in a batch. */
    private static final int HEADERLESS_LINES_MAX = LogLineBatcher.LINES_MAX;

    /** Docker's JSON begins with the program's line. */
    private static final String DOCKER_START = "{\"log\":\"";

    private final LogFormats formats;
    private final ContainerLineUnwrapper unwrapper = new ContainerLineUnwrapper(new TimestampParser());
    private final MultilineDetector multilineDetector = new MultilineDetector();
    private final PrefixedTraceDetector prefixedTraces = new PrefixedTraceDetector();
    /** The lines since the last header, without those that certainly continue an entry. It stops at its maximum. */
    private int headerlessLines = HEADERLESS_LINES_MAX;

    EntryStartGuesser(LogFormats formats) {
        this.formats = formats;
    }

    /** Advances the state by one line, and returns the guess for that line. */
    Guess advance(String line) {
        String text = unwrap(line);
        // Both detectors have state, so each must see every line.
        boolean continuesPrefixedTrace = prefixedTraces.advance(text) == PrefixedTraceDetector.Match.CONTINUES;
        boolean continuesMultiline = multilineDetector.advanceAndCheckContinuation(text);
        if (continuesPrefixedTrace || continuesMultiline || formats.mayContinue(text)) {
            return Guess.CONTINUES;
        }
        if (hasHeader(text)) {
            headerlessLines = 0;
            return Guess.STARTS;
        }
        if (MultilineDetector.isExceptionHeader(text)) {
            // The message of an exception can have further lines, also in a log without headers.
            headerlessLines = 0;
            return Guess.MAY_START;
        }
        headerlessLines = Math.min(HEADERLESS_LINES_MAX, headerlessLines + 1);
        return headerlessLines == HEADERLESS_LINES_MAX ? Guess.STARTS : Guess.MAY_START;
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
}
