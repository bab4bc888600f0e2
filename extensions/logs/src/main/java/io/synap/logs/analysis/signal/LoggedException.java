package io.synap.logs.analysis.signal;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An exception parsed from a record's stack trace or attributes. For a cause chain, it is the last one printed.
 * Immutable.
 *
 * @param type empty if the record has only an error message, as is usual in Go
 * @param origin the innermost application frame without its line number, which changes between deployments; may be
 *     empty
 * @param chainStart the type and message of the first exception printed; may be empty
 */
public record LoggedException(String type, String message, String origin, String chainStart) {
    private static final List<String> TYPE_ATTRIBUTES = List.of(
            "exception.type",
            "error.type",
            "err.type",
            "error.kind",
            "err.name",
            "error.name",
            "exception.class",
            "error.class",
            "exc_type",
            "error_type",
            "thrown.name");
    private static final List<String> MESSAGE_ATTRIBUTES = List.of(
            "exception.message", "error.message", "err.message", "error_message", "thrown.message", "error", "err");
    private static final List<String> STACK_ATTRIBUTES = List.of(
            "exception.stacktrace",
            "error.stack_trace",
            "error.stack",
            "err.stack",
            "stack",
            "stack_trace",
            "stacktrace",
            "traceback",
            "exc_info",
            "exception",
            "Exception",
            "@x");
    private static final Set<String> EMPTY_ERROR_VALUES =
            Set.of("", "null", "nil", "<nil>", "None", "none", "false", "0", "-");

    /** A name such as {@code java.io.IOException}, anywhere in a line. */
    private static final Pattern EXCEPTION_NAME = Pattern.compile(
            "(?<![\\w.$\\\\/])([\\w.$\\\\]++(?:::\\w++){0,4}+)(?<=Exception|Error|panic)(?: \\[\\w++])?(?:: (.*)|$)");
    /** Matches any class name. Used only on lines where a stack trace must name its exception. */
    private static final Pattern ANY_CLASS_HEADER = Pattern.compile("(?:Caused by: )?([\\w.$]++)(?:: (.*))?");

    /** The start of a stack from the PostgreSQL driver of Node.js. */
    private static final String NODE_POSTGRES_ERROR_PREFIX = "error: ";

    /** Matches a quoted logfmt value that is not closed on its line. */
    private static final Pattern UNCLOSED_LOGFMT_VALUE = Pattern.compile("=\"[^\"]++$");

    /** Matches the end of a Ruby error line. Group 1 is the message, and group 2 the class. */
    private static final Pattern RUBY_ERROR_LINE = Pattern.compile(":in [`'][^']++': (.*) \\(([A-Z][\\w:]++)\\)$");

    /**
     * Matches a stack frame. Group 1 is the location in an indented frame (Java, Node.js, Python, Go), group 2 in a
     * numbered PHP frame, and group 3 in an unindented Ruby frame.
     */
    private static final Pattern FRAME =
            Pattern.compile("\\s++(?:at |from |File (?=\")|(?=/))(.+)|#\\d++ (.+)|(\\S+:\\d++:in [`'][^']++').*");

    /**
     * Matches frames of runtimes and third-party libraries, which are used as the origin only if there is no
     * application frame.
     */
    private static final Pattern LIBRARY_FRAME =
            Pattern.compile("-packages/|/lib/python|<frozen|node_modules|node:|/usr/(?:share|lib)/|/gems/|/vendor/"
                    + "|/src/(?:runtime|net)/|/pkg/mod/|<anonymous>\\)|^(?:javax?|jakarta|jdk|sun|com\\.(?:sun|zaxxer|mysql|fasterxml)|kotlin|scala|System|Microsoft"
                    + "|io\\.(?:netty|vertx)|org\\.(?:apache|springframework|hibernate|postgresql|eclipse))\\.");
    /** Matches the release-specific parts of a frame, such as line numbers and directories. */
    private static final Pattern RELEASE_SPECIFIC_FRAME_PARTS = Pattern.compile(
            "[^\\s(\"/]*+/|\"|, line \\d++,?|:(?:line )?\\d++|\\(\\d++\\).*| \\+0x.*| ~?\\[.*|\\$\\d++");

    /** Matches the start of a frame or traceback heading whose indentation may be lost. */
    private static final Pattern DETACHED_FRAME =
            Pattern.compile("\\s*+(?:at [\\w.$/<>]++ ?\\(|File \"[^\"]++\", line |Traceback \\(most recent)");

    private static final Pattern WORD = Pattern.compile("(?<!\\S)\\p{L}{2,20}+(?=[:,.]?(?:\\s|$))");
    private static final int SIGNATURE_WORDS_MAX = 8;
    private static final int LINES_MAX = 500;
    private static final int LINE_CHARS_MAX = 400;
    private static final int NAME_CHARS_MAX = 150;

    private LoggedException(String type, String message, String origin) {
        this(type, message, origin, "");
    }

    /** Extracts the entry's exception, or returns null if there is none. */
    public static @Nullable LoggedException extractOrNull(ParsedLogEntry entry) {
        String stack = LoggedRequest.firstAttribute(entry, STACK_ATTRIBUTES);
        boolean isBelowWarn =
                entry.level() != LogEntryLevel.UNKNOWN && entry.level().compareTo(LogEntryLevel.WARN) < 0;
        LoggedException fromTrace = EMPTY_ERROR_VALUES.contains(stack) ? null : parseStackTrace(stack);
        if (fromTrace == null && (!isBelowWarn || entry.lines() > 1)) {
            String body = entry.body().indexOf('\n') < 0 ? "" : LogStreamParser.unwrap(entry.body());
            fromTrace = parseStackTrace(entry.message() + continuationLines(body));
        }
        if (fromTrace != null && !fromTrace.type.isEmpty()) {
            return fromTrace;
        }
        String type = LoggedRequest.firstAttribute(entry, TYPE_ATTRIBUTES);
        String message = LoggedRequest.firstAttribute(entry, MESSAGE_ATTRIBUTES);
        if (fromTrace != null && type.isEmpty() && stack.startsWith(NODE_POSTGRES_ERROR_PREFIX)) {
            return new LoggedException(
                    "error",
                    truncatedFirstLine(stack.substring(NODE_POSTGRES_ERROR_PREFIX.length())),
                    fromTrace.origin);
        }
        return EMPTY_ERROR_VALUES.contains(type) && EMPTY_ERROR_VALUES.contains(message)
                ? null
                : new LoggedException(
                        TextTruncation.truncate(type, NAME_CHARS_MAX),
                        truncatedFirstLine(message),
                        fromTrace == null ? "" : fromTrace.origin);
    }

    /** Whether a message is only a line of a stack trace. */
    public static boolean isStackFrame(String message) {
        return DETACHED_FRAME.matcher(message).lookingAt();
    }

    /** The lines after the first, unquoted if they continue a quoted logfmt value. */
    private static String continuationLines(String body) {
        int end = Math.max(0, body.indexOf('\n'));
        String rest = body.substring(end);
        boolean hasQuotedValue = body.indexOf("=\"", 0, end) >= 0;
        return hasQuotedValue
                        && UNCLOSED_LOGFMT_VALUE.matcher(body).region(0, end).find()
                ? rest.replaceFirst("(?<!\\\\)\"$", "").replace("\\\"", "\"")
                : rest;
    }

    /**
     * Returns the last exception header in the text with the innermost application frame, or null if the text has
     * neither a header nor a frame.
     */
    private static @Nullable LoggedException parseStackTrace(String text) {
        if (text.indexOf('\n') < 0
                && !text.contains("Error")
                && !text.contains("Exception")
                && !text.contains(":in ")) {
            return null;
        }
        LoggedException lastHeader = new LoggedException("", "", "");
        String origin = "";
        String chainStart = "";
        boolean inPythonTraceback = false;
        boolean needsApplicationFrame = true;
        for (String line : text.lines()
                .limit(LINES_MAX)
                .map(LoggedException::truncatedFirstLine)
                .toList()) {
            Matcher frame = FRAME.matcher(line);
            boolean isIndented = line.startsWith(" ") || line.startsWith("\t");
            boolean isFrame = frame.matches();
            // Python prints source lines between its frames, and the innermost frame last.
            LoggedException header =
                    isIndented && (isFrame || inPythonTraceback) ? null : parseHeader(line, inPythonTraceback);
            if (header != null) {
                lastHeader = header;
                chainStart = chainStart.isEmpty() ? header.headline() : chainStart;
                needsApplicationFrame = true;
                inPythonTraceback = false;
            }
            inPythonTraceback |= isFrame && line.contains("File \"");
            if (isFrame && (needsApplicationFrame || inPythonTraceback)) {
                String location = frame.group(frame.group(1) != null ? 1 : frame.group(2) != null ? 2 : 3);
                needsApplicationFrame = LIBRARY_FRAME.matcher(location).find();
                origin = needsApplicationFrame && !origin.isEmpty() ? origin : location;
            }
        }
        return lastHeader.type.isEmpty() && origin.isEmpty()
                ? null
                : new LoggedException(
                        TextTruncation.truncate(lastHeader.type, NAME_CHARS_MAX),
                        lastHeader.message,
                        TextTruncation.truncate(
                                RELEASE_SPECIFIC_FRAME_PARTS.matcher(origin).replaceAll(""), NAME_CHARS_MAX),
                        chainStart);
    }

    private static @Nullable LoggedException parseHeader(String line, boolean endsTraceback) {
        Matcher matcher = RUBY_ERROR_LINE.matcher(line);
        // The searches for literal text spare most lines the much slower regular expressions.
        if (line.contains(":in ") && matcher.find()) {
            return new LoggedException(matcher.group(2), matcher.group(1), "");
        }
        boolean isAtHeaderPosition = (endsTraceback || line.startsWith("Caused by: "))
                && matcher.usePattern(ANY_CLASS_HEADER).matches();
        boolean canNameException = (line.contains("Exception") || line.contains("Error") || line.contains("panic"))
                && !line.contains("Suppressed: ");
        return isAtHeaderPosition
                        || (canNameException
                                && matcher.usePattern(EXCEPTION_NAME).find(0))
                ? new LoggedException(matcher.group(1), Objects.requireNonNullElse(matcher.group(2), ""), "")
                : null;
    }

    /** Returns the first line, truncated at a word boundary, because redaction may not recognize a partial secret. */
    public static String truncatedFirstLine(String text) {
        int end = text.indexOf('\n') < 0 ? text.length() : text.indexOf('\n');
        if (end <= LINE_CHARS_MAX) {
            return text.substring(0, end);
        }
        int last = LINE_CHARS_MAX;
        while (last >= 0 && !endsWord(text, last)) {
            last--;
        }
        return text.substring(0, last + 1) + "...";
    }

    /** Chinese and Japanese have no spaces between words. */
    private static boolean endsWord(String text, int index) {
        char c = text.charAt(index);
        return c == ' ' || text.startsWith(",\"", index) || (c > 0xFF && Character.isIdeographic(c));
    }

    /** The first line of an entry, and both ends of its exception chain or else its second line. */
    public static String excerpt(ParsedLogEntry entry, @Nullable LoggedException exception) {
        String first = truncatedFirstLine(entry.body());
        String second = exception == null
                ? truncatedFirstLine(entry.body().substring(entry.body().indexOf('\n') + 1))
                : exception.headline();
        String text = first.contains(second) ? first : first + "\n" + second;
        return exception == null || text.contains(exception.chainStart) ? text : text + "\n" + exception.chainStart;
    }

    /** The type and the message. */
    public String headline() {
        return type.isEmpty() || message.isEmpty() ? type + message : type + ": " + message;
    }

    /**
     * Returns the first purely alphabetic words of the message. They distinguish failures of a generic type such as
     * {@code OSError}.
     */
    public String messageSignature() {
        return WORD.matcher(message)
                .results()
                .limit(SIGNATURE_WORDS_MAX)
                .map(MatchResult::group)
                .collect(Collectors.joining(" "));
    }
}
