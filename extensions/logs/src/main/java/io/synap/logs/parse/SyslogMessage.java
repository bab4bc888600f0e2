package io.synap.logs.parse;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An RFC 3164 or RFC 5424 message, or a line that a syslog daemon wrote to a file. Missing parts are empty. Immutable.
 *
 * @param priority facility * 8 + severity; -1 if absent
 * @param time the timestamp text
 * @param data the structured data, keyed by {@code elementId.parameterName}
 */
public record SyslogMessage(
        int priority,
        String time,
        String host,
        String app,
        String processId,
        String messageId,
        Map<String, String> data,
        String message) {
    private static final int PRIORITY_MAX = 191;
    private static final int NAME_CHARS_MAX = 255;
    private static final int STRUCTURED_PARAMS_MAX = 64;

    /** The name of a program can contain blanks. */
    private static final int TAG_WORDS_MAX = 4;

    /**
     * Parses a syslog message. Returns null if the text has neither a protocol header nor the header that a syslog
     * daemon writes to files.
     */
    public static @Nullable SyslogMessage parse(String text) {
        TimestampParser timestampParser = new TimestampParser();
        SyslogMessage syslog = parseWireFormat(text, timestampParser);
        return syslog != null ? syslog : parseFileFormat(text, timestampParser, timestampParser.scan(text, 0), "");
    }

    /**
     * Parses a message that starts with a priority or a version. The timestamp parser is left holding the message's
     * time, if any.
     */
    static @Nullable SyslogMessage parseWireFormat(String text, TimestampParser timestampParser) {
        int close = CharScanner.at(text, 0) == '<' ? CharScanner.digitsEnd(text, 1) : 0;
        int priority = close > 1 && close <= 4 && CharScanner.at(text, close) == '>'
                ? Integer.parseInt(text, 1, close, 10)
                : -1;
        if (priority > PRIORITY_MAX) {
            return null;
        }
        int start = priority < 0 ? 0 : close + 1;
        SyslogMessage rfc5424Message =
                text.startsWith("1 ", start) ? parseRfc5424(text, start + 2, priority, timestampParser) : null;
        if (rfc5424Message != null || priority < 0) {
            return rfc5424Message;
        }
        // Skip Cisco's sequence number, as in "123: ", which would otherwise be taken for the program name.
        int numberEnd = CharScanner.digitsEnd(text, start);
        start = CharScanner.blanksEnd(
                text, numberEnd > start && text.startsWith(": ", numberEnd) ? numberEnd + 1 : start);
        int timeEnd = timestampParser.scan(text, start);
        String time = timeEnd < 0 ? "" : text.substring(start, timeEnd);
        int next = timeEnd < 0 ? start : CharScanner.blanksEnd(text, CharScanner.wordEnd(text, timeEnd));
        // A sender on the same machine leaves the host out.
        int hostEnd = timeEnd < 0 ? next : hostEnd(text, next);
        return parseTagAndMessage(
                text, priority, time, text.substring(next, hostEnd), CharScanner.blanksEnd(text, hostEnd));
    }

    /**
     * Parses a file line with a time, a host and a tag.
     *
     * @param timeEnd the end of the leading timestamp, which must be the last one scanned; -1 if there is none
     * @param knownHost lines from this host need no tag
     */
    static @Nullable SyslogMessage parseFileFormat(
            String text, TimestampParser timestampParser, int timeEnd, String knownHost) {
        if (timeEnd < 0 || CharScanner.at(text, timeEnd) != ' ' || !Character.isLetterOrDigit(text.charAt(0))) {
            return null;
        }
        boolean isIso = timestampParser.shape() == TimestampParser.Shape.ISO_WITH_T;
        int hostEnd =
                isIso || timestampParser.shape() == TimestampParser.Shape.MONTH_FIRST ? hostEnd(text, timeEnd + 1) : 0;
        if (hostEnd <= timeEnd + 1 || LogEntryLevel.ofWord(text, timeEnd + 1, hostEnd) != LogEntryLevel.UNKNOWN) {
            return null;
        }
        String host = text.substring(timeEnd + 1, hostEnd);
        SyslogMessage syslog =
                parseTagAndMessage(text, -1, text.substring(0, timeEnd), host, CharScanner.blanksEnd(text, hostEnd));
        // In an application's line, "connection failed: reset" also looks like a host and a tag. Without a process id
        // or a known host, require a syslog daemon's timestamp style: month first, or ISO with a numeric offset.
        boolean hasDaemonTimestamp = !isIso || (timestampParser.hasYearAndOffset() && text.charAt(timeEnd - 1) != 'Z');
        return !syslog.processId.isEmpty() || (hasDaemonTimestamp && !syslog.app.isEmpty()) || host.equals(knownHost)
                ? syslog
                : null;
    }

    /** Returns the end of the host name, or {@code start} if there is none. */
    private static int hostEnd(String text, int start) {
        int end = start;
        while (isHostChar(CharScanner.at(text, end))) {
            end++;
        }
        return end > start
                        && end - start <= NAME_CHARS_MAX
                        && CharScanner.at(text, end) == ' '
                        && text.charAt(end - 1) != ':'
                ? end
                : start;
    }

    private static boolean isHostChar(char each) {
        // The range from '-' to ':' also covers '.', '/' and the digits.
        return CharScanner.isLetter(each) || (each >= '-' && each <= ':') || each == '_' || each == '@';
    }

    /**
     * Parses the tag, "app:" or "app[pid]:", and builds the message. Without a tag, all remaining text is the message.
     */
    private static SyslogMessage parseTagAndMessage(String text, int priority, String time, String host, int start) {
        int end = start;
        for (int words = 0; words < TAG_WORDS_MAX && end < text.length(); words++) {
            end = CharScanner.wordEnd(text, CharScanner.blanksEnd(text, end));
            if (end - start > NAME_CHARS_MAX) {
                break;
            }
            int open = text.indexOf('[', start, end);
            int close = open <= start ? 0 : CharScanner.digitsEnd(text, open + 1);
            boolean hasProcessId = close > open + 1 && CharScanner.at(text, close) == ']';
            // The blank after the colon can be missing.
            end = hasProcessId && CharScanner.at(text, close + 1) == ':' ? close + 2 : end;
            if (text.charAt(end - 1) == ':' && (hasProcessId || words == 0)) {
                String app = text.substring(start, hasProcessId ? open : end - 1);
                String id = hasProcessId ? text.substring(open + 1, close) : "";
                return new SyslogMessage(priority, time, host, app, id, "", Map.of(), messageAfterHeader(text, end));
            }
        }
        return new SyslogMessage(priority, time, host, "", "", "", Map.of(), text.substring(start));
    }

    private static @Nullable SyslogMessage parseRfc5424(
            String text, int start, int priority, TimestampParser timestampParser) {
        // The RFC 5424 header fields: timestamp, host, app name, process id and message id.
        String[] parts = new String[5];
        int next = start;
        for (int i = 0; i < parts.length; i++) {
            int end = CharScanner.wordEnd(text, next);
            if (end == next || end - next > NAME_CHARS_MAX || CharScanner.at(text, end) != ' ') {
                return null;
            }
            parts[i] = end == next + 1 && text.charAt(next) == '-' ? "" : text.substring(next, end);
            next = end + 1;
        }
        boolean hasTime = timestampParser.scan(parts[0], 0) == parts[0].length();
        // Without a priority, require a timestamp with year and offset, and a structured data field, as evidence of RFC
        // 5424.
        if (priority < 0
                && !(hasTime && timestampParser.hasYearAndOffset() && "-[".indexOf(CharScanner.at(text, next)) >= 0)) {
            return null;
        }
        Map<String, String> data = new LinkedHashMap<>();
        int end = CharScanner.at(text, next) == '-' ? next + 1 : readStructuredData(text, next, data);
        String message = end == next ? text.substring(next) : messageAfterHeader(text, end);
        return new SyslogMessage(
                priority, hasTime ? parts[0] : "", parts[1], parts[2], parts[3], parts[4], data, message);
    }

    /** Returns the end of the last complete element; the rest counts as the message. */
    private static int readStructuredData(String text, int start, Map<String, String> data) {
        int end = start;
        while (CharScanner.at(text, end) == '[') {
            int next = nameEnd(text, end + 1);
            String id = text.substring(end + 1, next);
            while (CharScanner.at(text, next) == ' ') {
                int equals = nameEnd(text, next + 1);
                if (!text.startsWith("=\"", equals)) {
                    return end;
                }
                int close = CharScanner.quoteEnd(text, equals + 2);
                if (data.size() < STRUCTURED_PARAMS_MAX) {
                    data.put(id + "." + text.substring(next + 1, equals), unescapeValue(text, equals + 2, close));
                }
                next = close + 1;
            }
            if (CharScanner.at(text, next) != ']') {
                return end;
            }
            end = next + 1;
        }
        return end;
    }

    private static int nameEnd(String text, int start) {
        int end = start;
        while (end - start < NAME_CHARS_MAX && CharScanner.at(text, end) > ' ' && "=]".indexOf(text.charAt(end)) < 0) {
            end++;
        }
        return end;
    }

    /** Only a quote, a backslash and a closing bracket are escaped. */
    private static String unescapeValue(String text, int from, int to) {
        StringBuilder value = new StringBuilder(to - from);
        for (int i = from; i < to; i++) {
            boolean escapes = text.charAt(i) == '\\' && i + 1 < to && "\"\\]".indexOf(text.charAt(i + 1)) >= 0;
            value.append(text.charAt(escapes ? ++i : i));
        }
        return value.toString();
    }

    /** Returns the message after the header, without a leading byte order mark. */
    private static String messageAfterHeader(String text, int headerEnd) {
        int start = CharScanner.at(text, headerEnd) == ' ' ? headerEnd + 1 : headerEnd;
        return text.substring(CharScanner.at(text, start) == '\uFEFF' ? start + 1 : start);
    }
}
