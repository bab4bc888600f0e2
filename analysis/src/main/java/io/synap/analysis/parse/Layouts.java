package io.synap.analysis.parse;

import io.synap.analysis.parse.Columns.Kind;
import java.util.List;
import java.util.Locale;

/** Parses text layouts that one line identifies. Each method changes the builder only if the line has its layout. */
final class Layouts {
    static final String GO = "go";

    private static final String PYTHON = "python";
    private static final int LOG4J_COLUMNS_MAX = 10;
    /** Spring Boot pads the name of a thread to this width, with its brackets. */
    private static final int SPRING_THREAD_CHARS = 17;
    /** These lines of PostgreSQL belong to the one before them. */
    private static final Words DETAILS = new Words("detail hint query context location statement backtrace");

    private static final List<Level> REDIS_LEVELS = List.of(Level.DEBUG, Level.DEBUG, Level.INFO, Level.WARN);

    private Layouts() {}

    /** {@code I0301 10:00:00.123456 1 server.go:42] message} */
    static boolean klog(String line, Draft draft, Times times) {
        int timeEnd = Chars.at(line, 5) == ' ' || Chars.at(line, 9) == ' ' ? klogTimeEnd(line, times) : -1;
        if (timeEnd < 0) {
            return false;
        }
        int thread = Chars.blanksEnd(line, timeEnd);
        int threadEnd = Chars.wordEnd(line, thread);
        int file = Chars.blanksEnd(line, threadEnd);
        int end = Chars.wordEnd(line, file);
        if (file == end || line.charAt(end - 1) != ']') {
            return false;
        }
        draft.format("klog");
        draft.time(times.nanos(), false);
        draft.level = Level.ofWord(line, 0, 1);
        draft.thread = line.substring(thread, threadEnd);
        giveSource(line, file, end - 1, draft);
        int start = Chars.blanksEnd(line, end);
        draft.message = line.substring(start);
        // The structured form has its message in quotes, and then pairs.
        int close = Chars.at(line, start) == '"' ? Chars.quoteEnd(line, start + 1) : line.length();
        if (close == line.length() - 1
                || (close < line.length() && Logfmt.read(line, close + 2, draft, times, false))) {
            draft.message = Chars.firstLine(Chars.unescaped(line, start + 1, close));
        }
        return true;
    }

    private static int klogTimeEnd(String line, Times times) {
        return "IWEF".indexOf(line.charAt(0)) >= 0 && Chars.isDigit(line.charAt(1)) ? times.scan(line, 1) : -1;
    }

    /** The file in server.go:42 is the logger. */
    private static void giveSource(String line, int from, int to, Draft draft) {
        int colon = line.indexOf(':', from, to);
        draft.logger = line.substring(from, colon < 0 ? to : colon);
        draft.field("caller", line.substring(from, to));
    }

    /** {@code WARNING:shop.cart:message} */
    static boolean basicPython(String line, Draft draft) {
        int levelEnd = Chars.isUpper(Chars.at(line, 2)) ? Chars.lettersEnd(line, 0) : 0;
        if (levelEnd < 4 || Chars.at(line, levelEnd) != ':' || Chars.at(line, levelEnd + 1) <= ' ') {
            return false;
        }
        Level level = Level.ofWord(line, 0, levelEnd);
        if (level == Level.UNKNOWN) {
            return false;
        }
        int colon = line.indexOf(':', levelEnd + 1, Chars.wordEnd(line, levelEnd));
        draft.format(PYTHON);
        draft.level = level;
        draft.logger = colon < 0 ? draft.logger : line.substring(levelEnd + 1, colon);
        draft.message = line.substring(Chars.blanksEnd(line, Math.max(levelEnd, colon) + 1));
        return true;
    }

    /** {@code 31:M 01 Mar 2026 10:00:00.123 * message} */
    static boolean redis(String line, Draft draft, Times times) {
        int colon = Chars.digitsEnd(line, 0);
        boolean hasRole = colon > 0 && Chars.at(line, colon) == ':' && Chars.isUpper(Chars.at(line, colon + 1));
        int end = hasRole && Chars.at(line, colon + 2) == ' ' ? times.scan(line, colon + 3) : -1;
        int mark = end < 0 || Chars.at(line, end + 2) > ' ' ? -1 : ".-*#".indexOf(Chars.at(line, end + 1));
        if (mark < 0) {
            return false;
        }
        draft.format("redis");
        draft.time(times.nanos(), times.isExact());
        draft.level = REDIS_LEVELS.get(mark);
        draft.field("pid", line.substring(0, colon));
        draft.field("role", line.substring(colon + 1, colon + 2));
        draft.message = line.substring(Chars.blanksEnd(line, end + 2));
        return true;
    }

    /** {@code 2026-03-01 10:00:00.123:INFO :oejs.Server:main: message} */
    private static boolean jetty(Columns line, Draft draft) {
        String text = line.line();
        int levelEnd = Chars.lettersEnd(text, line.end(0));
        int logger = Chars.blanksEnd(text, levelEnd) + 1;
        if (line.last(0) != ':' || Chars.at(text, logger - 1) != ':') {
            return false;
        }
        Level level = Level.ofWord(text, line.end(0), levelEnd);
        int thread = text.indexOf(':', logger, Chars.wordEnd(text, logger)) + 1;
        int end = thread == 0 ? -1 : text.indexOf(": ", thread);
        if (level == Level.UNKNOWN || end < 0) {
            return false;
        }
        line.giveTo(draft, 1);
        draft.format("jetty");
        draft.level = level;
        draft.logger = text.substring(logger, thread - 1);
        draft.thread = text.substring(thread, end);
        draft.message = text.substring(end + 2);
        return true;
    }

    /** {@code Mar 01, 2026 10:00:00 AM com.example.Shop pay}; the next line has the message. */
    private static boolean jul(Columns line, Draft draft) {
        if (line.shape() != Times.Shape.MONTH_FIRST
                || line.last(0) != 'M'
                || line.has(3)
                || line.kind(1) == Kind.LEVEL
                || line.kind(1) == Kind.TAG) {
            return false;
        }
        line.giveTo(draft, 1);
        draft.awaitsLevel = true;
        return end(line, 0, Header.FORMAT, draft);
    }

    /** Whether the line is the second one of java.util.logging, {@code INFO: message}, and completes this builder. */
    static boolean julMessage(String line, Draft draft) {
        int end = draft.awaitsLevel ? Chars.lettersEnd(line, 0) : 0;
        draft.awaitsLevel = false;
        Level level = Level.ofWord(line, 0, end);
        if (level == Level.UNKNOWN || Chars.at(line, end) != ':') {
            return false;
        }
        int loggerEnd = Chars.wordEnd(draft.message, 0);
        draft.format = draft.format.equals(Header.FORMAT) ? "jul" : draft.format;
        draft.level = level;
        draft.logger = draft.message.substring(0, loggerEnd);
        draft.fieldIfAny("method", draft.message.substring(loggerEnd).strip());
        draft.message = line.substring(Chars.blanksEnd(line, end + 1));
        return true;
    }

    /** The layouts that start with a time or a level. */
    static boolean read(Columns line, Draft draft) {
        if (line.is(0, Kind.TIME)) {
            return line.has(1)
                    && (nginx(line, draft)
                            || go(line, draft)
                            || postgres(line, draft)
                            || python(line, draft)
                            || jetty(line, draft)
                            || jul(line, draft)
                            || log4j(line, draft));
        }
        return (line.is(0, Kind.LEVEL) || line.is(0, Kind.BRACKETED)) && log4j(line, draft);
    }

    private static boolean end(Columns line, int last, String format, Draft draft) {
        draft.format(format);
        draft.message = line.rest(last);
        return true;
    }

    /** {@code 2026/03/01 10:00:00 [error] 31#31: *7 message, client: 10.0.0.1, server: shop} */
    private static boolean nginx(Columns line, Draft draft) {
        if (line.shape() != Times.Shape.SLASHES || !line.is(1, Kind.LEVEL) || !line.is(2, Kind.TAG)) {
            return false;
        }
        String text = line.line();
        int hash = Chars.digitsEnd(text, line.start(2));
        if (text.charAt(hash) != '#') {
            return false;
        }
        line.giveTo(draft, 2);
        draft.field("pid", text.substring(line.start(2), hash));
        draft.thread = text.substring(hash + 1, line.end(2) - 1);
        boolean hasConnection = line.is(3, Kind.NUMBER) && line.first(3) == '*';
        if (hasConnection) {
            draft.field("connection", line.text(3).substring(1));
        }
        end(line, hasConnection ? 3 : 2, "nginx", draft);
        takeRequest(draft);
        return true;
    }

    /** What nginx appends to a message depends on the request, so it would split the patterns. */
    private static void takeRequest(Draft draft) {
        String text = draft.message;
        int start = text.indexOf(", client: ");
        int next = start;
        while (next >= 0 && text.startsWith(", ", next)) {
            int colon = Chars.lettersEnd(text, next + 2);
            if (!text.startsWith(": ", colon)) {
                return;
            }
            boolean isQuoted = Chars.at(text, colon + 2) == '"';
            int end = text.indexOf(isQuoted ? "\", " : ", ", isQuoted ? colon + 3 : colon + 2);
            end = end >= 0 ? end : isQuoted ? Math.max(colon + 3, text.length() - 1) : text.length();
            draft.fieldIfAny(text.substring(next + 2, colon), text.substring(colon + (isQuoted ? 3 : 2), end));
            next = isQuoted ? end + 1 : end;
        }
        draft.message = start < 0 ? text : text.substring(0, start);
    }

    /** {@code 2026/03/01 10:00:00 main.go:12: message} */
    private static boolean go(Columns line, Draft draft) {
        if (!line.is(1, Kind.TAG) || line.line().indexOf(".go:", line.start(1), line.end(1) - 1) < 0) {
            return false;
        }
        line.giveTo(draft, 1);
        giveSource(line.line(), line.start(1), line.end(1) - 1, draft);
        return end(line, 1, GO, draft);
    }

    /** {@code 2026-03-01 10:00:00.120 UTC [881] ann@shop LOG:  message}; the user and the database can be missing. */
    private static boolean postgres(Columns line, Draft draft) {
        String text = line.line();
        // A zone can have a name that is not known.
        int process = line.kind(1) == Kind.WORD && line.length(1) <= 5 ? 2 : 1;
        if (!line.has(process)
                || line.first(process) != '['
                || !Chars.isDigit(Chars.at(text, line.start(process) + 1))) {
            return false;
        }
        for (int i = process + 1; i <= process + 3 && line.has(i); i++) {
            int start = line.start(i);
            int colon = line.end(i) - 1;
            if (!text.startsWith(":  ", colon) || colon - start < 3 || !Chars.isUpper(text.charAt(start + 1))) {
                continue;
            }
            Level level = Level.ofWord(text, start, colon);
            if (level == Level.UNKNOWN && !DETAILS.contains(text, start, colon)) {
                return false;
            }
            line.giveTo(draft, 1);
            draft.field("pid", text.substring(line.start(process) + 1, Chars.digitsEnd(text, line.start(process) + 1)));
            int at = text.indexOf('@', line.start(i - 1), line.end(i - 1));
            if (at >= 0) {
                draft.fieldIfAny("user", text.substring(line.start(i - 1), at));
                draft.fieldIfAny("database", text.substring(at + 1, line.end(i - 1)));
            }
            draft.level(level);
            draft.detail = level == Level.UNKNOWN ? text.substring(start, colon).toLowerCase(Locale.ROOT) : "";
            return end(line, i, "postgresql", draft);
        }
        return false;
    }

    /** {@code 2026-03-01 10:00:00,123 - shop.cart - WARNING - message} */
    private static boolean python(Columns line, Draft draft) {
        if (!line.is(1, "-") || !line.is(3, "-") || !line.is(4, Kind.LEVEL) || !line.is(5, "-")) {
            return false;
        }
        line.giveTo(draft, 5);
        draft.logger = line.text(2);
        return end(line, 5, PYTHON, draft);
    }

    /**
     * A time, a level and brackets in any order, and then a logger before a dash, or a class before a colon. Spring Boot has three
     * dashes after its process id, and a colon after its logger.
     */
    private static boolean log4j(Columns line, Draft draft) {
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
                    return endLog4j(line, i, spring, draft);
                }
                spring = line.is(i, "---") ? i : spring;
                if (line.first(i) != '-') {
                    return false;
                }
            } else if (kind != Kind.TIME && kind != Kind.NUMBER) {
                boolean isSure = hasLevel && (hasBrackets || line.kind(0) == Kind.TIME);
                if (isSure && kind == Kind.TAG && line.isEvident(i)) {
                    return endLog4j(line, i, spring, draft);
                }
                return isSure
                        && (isLogger(line, i, spring)
                                ? endLog4j(line, i + 1, spring, draft)
                                : endAfterPairs(line, i, draft));
            } else if (kind == Kind.NUMBER && hasLevel && !line.is(i + 1, "---")) {
                return false;
            }
        }
        return false;
    }

    /** Logback writes the pairs of an entry between two dashes: {@code c.e.Shop -id="7"- message}. */
    private static boolean endAfterPairs(Columns line, int logger, Draft draft) {
        String text = line.line();
        int start = line.end(logger) + 2;
        int end = text.startsWith(" -", start - 2) ? text.indexOf("\"- ", start) + 1 : 0;
        if (end == 0) {
            return false;
        }
        line.giveTo(draft, logger);
        draft.format("log4j");
        draft.logger = line.text(logger);
        draft.message = text.substring(end + 2);
        Logfmt.read(text.substring(start, end), 0, draft, line.times(), false);
        return true;
    }

    private static boolean isLogger(Columns line, int index, int spring) {
        return spring >= 0
                ? line.is(index + 1, ":")
                : line.is(index + 1, "-") || line.is(index + 1, "--") || line.is(index + 1, ":");
    }

    private static boolean endLog4j(Columns line, int last, int spring, Draft draft) {
        line.giveTo(draft, last + 1);
        if (spring > 0 && line.kind(spring - 1) == Kind.NUMBER) {
            draft.field("pid", line.text(spring - 1));
        }
        // The name of the application can stand before the thread.
        if (spring > 0
                && spring + 2 < last
                && line.kind(spring + 2) == Kind.BRACKETED
                && line.length(spring + 2) == SPRING_THREAD_CHARS) {
            draft.fieldIfAny("app", draft.thread);
            draft.thread = line.line()
                    .substring(line.start(spring + 2) + 1, line.end(spring + 2) - 1)
                    .strip();
        }
        return end(line, last, spring > 0 ? "spring" : "log4j", draft);
    }
}
