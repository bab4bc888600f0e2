package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.List;
import java.util.Locale;

/** Parses text layouts that one line identifies. Each method changes the builder only if the line has its layout. */
final class KnownLogFormatParsers {
    static final String GO = "go";

    private static final String PYTHON = "python";
    private static final int LOG4J_COLUMNS_MAX = 10;
    /** Spring Boot pads the name of a thread to this width, with its brackets. */
    private static final int SPRING_THREAD_CHARS = 17;
    /** These lines of PostgreSQL belong to the one before them. */
    private static final KeywordSet DETAILS = new KeywordSet("detail hint query context location statement backtrace");

    private static final List<LogEntryLevel> REDIS_LEVELS =
            List.of(LogEntryLevel.DEBUG, LogEntryLevel.DEBUG, LogEntryLevel.INFO, LogEntryLevel.WARN);

    private KnownLogFormatParsers() {}

    /** {@code I0301 10:00:00.123456 1 server.go:42] message} */
    static boolean klog(String line, LogEntryBuilder entryBuilder, TimestampParser times) {
        int timeEnd = CharScanner.at(line, 5) == ' ' || CharScanner.at(line, 9) == ' ' ? klogTimeEnd(line, times) : -1;
        if (timeEnd < 0) {
            return false;
        }
        int thread = CharScanner.blanksEnd(line, timeEnd);
        int threadEnd = CharScanner.wordEnd(line, thread);
        int file = CharScanner.blanksEnd(line, threadEnd);
        int end = CharScanner.wordEnd(line, file);
        if (file == end || line.charAt(end - 1) != ']') {
            return false;
        }
        entryBuilder.format("klog");
        entryBuilder.time(times.nanos(), false);
        entryBuilder.level = LogEntryLevel.ofWord(line, 0, 1);
        entryBuilder.thread = line.substring(thread, threadEnd);
        giveSource(line, file, end - 1, entryBuilder);
        int start = CharScanner.blanksEnd(line, end);
        entryBuilder.message = line.substring(start);
        // The structured form has its message in quotes, and then pairs.
        int close = CharScanner.at(line, start) == '"' ? CharScanner.quoteEnd(line, start + 1) : line.length();
        if (close == line.length() - 1
                || (close < line.length() && LogfmtParser.read(line, close + 2, entryBuilder, times, false))) {
            entryBuilder.message = CharScanner.firstLine(CharScanner.unescaped(line, start + 1, close));
        }
        return true;
    }

    private static int klogTimeEnd(String line, TimestampParser times) {
        return "IWEF".indexOf(line.charAt(0)) >= 0 && CharScanner.isDigit(line.charAt(1)) ? times.scan(line, 1) : -1;
    }

    /** The file in server.go:42 is the logger. */
    private static void giveSource(String line, int from, int to, LogEntryBuilder entryBuilder) {
        int colon = line.indexOf(':', from, to);
        entryBuilder.logger = line.substring(from, colon < 0 ? to : colon);
        entryBuilder.field("caller", line.substring(from, to));
    }

    /** {@code WARNING:shop.cart:message} */
    static boolean basicPython(String line, LogEntryBuilder entryBuilder) {
        int levelEnd = CharScanner.isUpper(CharScanner.at(line, 2)) ? CharScanner.lettersEnd(line, 0) : 0;
        if (levelEnd < 4 || CharScanner.at(line, levelEnd) != ':' || CharScanner.at(line, levelEnd + 1) <= ' ') {
            return false;
        }
        LogEntryLevel level = LogEntryLevel.ofWord(line, 0, levelEnd);
        if (level == LogEntryLevel.UNKNOWN) {
            return false;
        }
        int colon = line.indexOf(':', levelEnd + 1, CharScanner.wordEnd(line, levelEnd));
        entryBuilder.format(PYTHON);
        entryBuilder.level = level;
        entryBuilder.logger = colon < 0 ? entryBuilder.logger : line.substring(levelEnd + 1, colon);
        entryBuilder.message = line.substring(CharScanner.blanksEnd(line, Math.max(levelEnd, colon) + 1));
        return true;
    }

    /** {@code 31:M 01 Mar 2026 10:00:00.123 * message} */
    static boolean redis(String line, LogEntryBuilder entryBuilder, TimestampParser times) {
        int colon = CharScanner.digitsEnd(line, 0);
        boolean hasRole =
                colon > 0 && CharScanner.at(line, colon) == ':' && CharScanner.isUpper(CharScanner.at(line, colon + 1));
        int end = hasRole && CharScanner.at(line, colon + 2) == ' ' ? times.scan(line, colon + 3) : -1;
        int mark = end < 0 || CharScanner.at(line, end + 2) > ' ' ? -1 : ".-*#".indexOf(CharScanner.at(line, end + 1));
        if (mark < 0) {
            return false;
        }
        entryBuilder.format("redis");
        entryBuilder.time(times.nanos(), times.isExact());
        entryBuilder.level = REDIS_LEVELS.get(mark);
        entryBuilder.field("pid", line.substring(0, colon));
        entryBuilder.field("role", line.substring(colon + 1, colon + 2));
        entryBuilder.message = line.substring(CharScanner.blanksEnd(line, end + 2));
        return true;
    }

    /** {@code 2026-03-01 10:00:00.123:INFO :oejs.Server:main: message} */
    private static boolean jetty(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        String text = line.line();
        int levelEnd = CharScanner.lettersEnd(text, line.end(0));
        int logger = CharScanner.blanksEnd(text, levelEnd) + 1;
        if (line.last(0) != ':' || CharScanner.at(text, logger - 1) != ':') {
            return false;
        }
        LogEntryLevel level = LogEntryLevel.ofWord(text, line.end(0), levelEnd);
        int thread = text.indexOf(':', logger, CharScanner.wordEnd(text, logger)) + 1;
        int end = thread == 0 ? -1 : text.indexOf(": ", thread);
        if (level == LogEntryLevel.UNKNOWN || end < 0) {
            return false;
        }
        line.applyTo(entryBuilder, 1);
        entryBuilder.format("jetty");
        entryBuilder.level = level;
        entryBuilder.logger = text.substring(logger, thread - 1);
        entryBuilder.thread = text.substring(thread, end);
        entryBuilder.message = text.substring(end + 2);
        return true;
    }

    /** {@code Mar 01, 2026 10:00:00 AM com.example.Shop pay}; the next line has the message. */
    private static boolean jul(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (line.shape() != TimestampParser.Shape.MONTH_FIRST
                || line.last(0) != 'M'
                || line.has(3)
                || line.kind(1) == Kind.LEVEL
                || line.kind(1) == Kind.TAG) {
            return false;
        }
        line.applyTo(entryBuilder, 1);
        entryBuilder.awaitsLevel = true;
        return end(line, 0, LogPrefixLayout.FORMAT, entryBuilder);
    }

    /** Whether the line is the second one of java.util.logging, {@code INFO: message}, and completes this builder. */
    static boolean julMessage(String line, LogEntryBuilder entryBuilder) {
        int end = entryBuilder.awaitsLevel ? CharScanner.lettersEnd(line, 0) : 0;
        entryBuilder.awaitsLevel = false;
        LogEntryLevel level = LogEntryLevel.ofWord(line, 0, end);
        if (level == LogEntryLevel.UNKNOWN || CharScanner.at(line, end) != ':') {
            return false;
        }
        int loggerEnd = CharScanner.wordEnd(entryBuilder.message, 0);
        entryBuilder.format = entryBuilder.format.equals(LogPrefixLayout.FORMAT) ? "jul" : entryBuilder.format;
        entryBuilder.level = level;
        entryBuilder.logger = entryBuilder.message.substring(0, loggerEnd);
        entryBuilder.fieldIfAny(
                "method", entryBuilder.message.substring(loggerEnd).strip());
        entryBuilder.message = line.substring(CharScanner.blanksEnd(line, end + 1));
        return true;
    }

    /** The layouts that start with a time or a level. */
    static boolean read(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (line.is(0, Kind.TIME)) {
            return line.has(1)
                    && (nginx(line, entryBuilder)
                            || go(line, entryBuilder)
                            || postgres(line, entryBuilder)
                            || python(line, entryBuilder)
                            || jetty(line, entryBuilder)
                            || jul(line, entryBuilder)
                            || log4j(line, entryBuilder));
        }
        return (line.is(0, Kind.LEVEL) || line.is(0, Kind.BRACKETED)) && log4j(line, entryBuilder);
    }

    private static boolean end(LineColumnSplitter line, int last, String format, LogEntryBuilder entryBuilder) {
        entryBuilder.format(format);
        entryBuilder.message = line.rest(last);
        return true;
    }

    /** {@code 2026/03/01 10:00:00 [error] 31#31: *7 message, client: 10.0.0.1, server: shop} */
    private static boolean nginx(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (line.shape() != TimestampParser.Shape.SLASHES || !line.is(1, Kind.LEVEL) || !line.is(2, Kind.TAG)) {
            return false;
        }
        String text = line.line();
        int hash = CharScanner.digitsEnd(text, line.start(2));
        if (text.charAt(hash) != '#') {
            return false;
        }
        line.applyTo(entryBuilder, 2);
        entryBuilder.field("pid", text.substring(line.start(2), hash));
        entryBuilder.thread = text.substring(hash + 1, line.end(2) - 1);
        boolean hasConnection = line.is(3, Kind.NUMBER) && line.first(3) == '*';
        if (hasConnection) {
            entryBuilder.field("connection", line.text(3).substring(1));
        }
        end(line, hasConnection ? 3 : 2, "nginx", entryBuilder);
        takeRequest(entryBuilder);
        return true;
    }

    /** The suffix that nginx appends depends on the request, so it would split the patterns. */
    private static void takeRequest(LogEntryBuilder entryBuilder) {
        String text = entryBuilder.message;
        int start = text.indexOf(", client: ");
        int next = start;
        while (next >= 0 && text.startsWith(", ", next)) {
            int colon = CharScanner.lettersEnd(text, next + 2);
            if (!text.startsWith(": ", colon)) {
                return;
            }
            boolean isQuoted = CharScanner.at(text, colon + 2) == '"';
            int end = text.indexOf(isQuoted ? "\", " : ", ", isQuoted ? colon + 3 : colon + 2);
            end = end >= 0 ? end : isQuoted ? Math.max(colon + 3, text.length() - 1) : text.length();
            entryBuilder.fieldIfAny(text.substring(next + 2, colon), text.substring(colon + (isQuoted ? 3 : 2), end));
            next = isQuoted ? end + 1 : end;
        }
        entryBuilder.message = start < 0 ? text : text.substring(0, start);
    }

    /** {@code 2026/03/01 10:00:00 main.go:12: message} */
    private static boolean go(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (!line.is(1, Kind.TAG) || line.line().indexOf(".go:", line.start(1), line.end(1) - 1) < 0) {
            return false;
        }
        line.applyTo(entryBuilder, 1);
        giveSource(line.line(), line.start(1), line.end(1) - 1, entryBuilder);
        return end(line, 1, GO, entryBuilder);
    }

    /** {@code 2026-03-01 10:00:00.120 UTC [881] ann@shop LOG:  message}; the user and the database can be missing. */
    private static boolean postgres(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        String text = line.line();
        // A zone can have a name that is not known.
        int process = line.kind(1) == Kind.WORD && line.length(1) <= 5 ? 2 : 1;
        if (!line.has(process)
                || line.first(process) != '['
                || !CharScanner.isDigit(CharScanner.at(text, line.start(process) + 1))) {
            return false;
        }
        for (int i = process + 1; i <= process + 3 && line.has(i); i++) {
            int start = line.start(i);
            int colon = line.end(i) - 1;
            if (!text.startsWith(":  ", colon) || colon - start < 3 || !CharScanner.isUpper(text.charAt(start + 1))) {
                continue;
            }
            LogEntryLevel level = LogEntryLevel.ofWord(text, start, colon);
            if (level == LogEntryLevel.UNKNOWN && !DETAILS.contains(text, start, colon)) {
                return false;
            }
            line.applyTo(entryBuilder, 1);
            entryBuilder.field(
                    "pid",
                    text.substring(line.start(process) + 1, CharScanner.digitsEnd(text, line.start(process) + 1)));
            int at = text.indexOf('@', line.start(i - 1), line.end(i - 1));
            if (at >= 0) {
                entryBuilder.fieldIfAny("user", text.substring(line.start(i - 1), at));
                entryBuilder.fieldIfAny("database", text.substring(at + 1, line.end(i - 1)));
            }
            entryBuilder.level(level);
            entryBuilder.detail = level == LogEntryLevel.UNKNOWN
                    ? text.substring(start, colon).toLowerCase(Locale.ROOT)
                    : "";
            return end(line, i, "postgresql", entryBuilder);
        }
        return false;
    }

    /** {@code 2026-03-01 10:00:00,123 - shop.cart - WARNING - message} */
    private static boolean python(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        if (!line.is(1, "-") || !line.is(3, "-") || !line.is(4, Kind.LEVEL) || !line.is(5, "-")) {
            return false;
        }
        line.applyTo(entryBuilder, 5);
        entryBuilder.logger = line.text(2);
        return end(line, 5, PYTHON, entryBuilder);
    }

    /**
     * A time, a level and brackets in any order, and then a logger before a dash, or a class before a colon. Spring Boot has three
     * dashes after its process id, and a colon after its logger.
     */
    private static boolean log4j(LineColumnSplitter line, LogEntryBuilder entryBuilder) {
        boolean hasLevel = false;
        boolean hasBrackets = false;
        int spring = -1;
        for (int i = 0; i < LOG4J_COLUMNS_MAX && line.has(i); i++) {
            Kind kind = line.kind(i);
            if (kind == Kind.LEVEL && !hasLevel) {
                hasLevel = true;
            } else if (kind == Kind.BRACKETED && line.first(i) == '[') {
                hasBrackets = true;
            } else if (kind == Kind.PUNCTUATION) {
                boolean isLast = hasLevel && line.kind(i - 1) == Kind.BRACKETED && line.is(i, "-");
                if (isLast && !(line.is(i + 1, Kind.NAME) && isLogger(line, i + 1, spring))) {
                    return endLog4j(line, i, spring, entryBuilder);
                }
                spring = line.is(i, "---") ? i : spring;
                if (line.first(i) != '-') {
                    return false;
                }
            } else if (kind != Kind.TIME && kind != Kind.NUMBER) {
                boolean isSure = hasLevel && (hasBrackets || line.kind(0) == Kind.TIME);
                if (isSure && kind == Kind.TAG && line.isEvident(i)) {
                    return endLog4j(line, i, spring, entryBuilder);
                }
                return isSure
                        && (isLogger(line, i, spring)
                                ? endLog4j(line, i + 1, spring, entryBuilder)
                                : endAfterPairs(line, i, entryBuilder));
            } else if (kind == Kind.NUMBER && hasLevel && !line.is(i + 1, "---")) {
                return false;
            }
        }
        return false;
    }

    /** Logback writes the pairs of an entry between two dashes: {@code c.e.Shop -id="7"- message}. */
    private static boolean endAfterPairs(LineColumnSplitter line, int logger, LogEntryBuilder entryBuilder) {
        String text = line.line();
        int start = line.end(logger) + 2;
        int end = text.startsWith(" -", start - 2) ? text.indexOf("\"- ", start) + 1 : 0;
        if (end == 0) {
            return false;
        }
        line.applyTo(entryBuilder, logger);
        entryBuilder.format("log4j");
        entryBuilder.logger = line.text(logger);
        entryBuilder.message = text.substring(end + 2);
        LogfmtParser.read(text.substring(start, end), 0, entryBuilder, line.times(), false);
        return true;
    }

    private static boolean isLogger(LineColumnSplitter line, int index, int spring) {
        return spring >= 0
                ? line.is(index + 1, ":")
                : line.is(index + 1, "-") || line.is(index + 1, "--") || line.is(index + 1, ":");
    }

    private static boolean endLog4j(LineColumnSplitter line, int last, int spring, LogEntryBuilder entryBuilder) {
        line.applyTo(entryBuilder, last + 1);
        if (spring > 0 && line.kind(spring - 1) == Kind.NUMBER) {
            entryBuilder.field("pid", line.text(spring - 1));
        }
        // The name of the application can stand before the thread.
        if (spring > 0
                && spring + 2 < last
                && line.kind(spring + 2) == Kind.BRACKETED
                && line.length(spring + 2) == SPRING_THREAD_CHARS) {
            entryBuilder.fieldIfAny("app", entryBuilder.thread);
            entryBuilder.thread = line.line()
                    .substring(line.start(spring + 2) + 1, line.end(spring + 2) - 1)
                    .strip();
        }
        return end(line, last, spring > 0 ? "spring" : "log4j", entryBuilder);
    }
}
