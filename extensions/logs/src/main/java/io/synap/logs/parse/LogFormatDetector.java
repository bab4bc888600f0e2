package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects each line's format by its first characters. A line with a known format is parsed in the same way whatever
 * lines came before it. Confined to one thread.
 */
final class LogFormatDetector {
    /** Formats in formats, as in klog in syslog in Docker's JSON. */
    private static final int DEPTH_MAX = 3;

    private static final List<String> FACILITIES =
            List.of(("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit"
                            + " alert clock local0 local1 local2 local3 local4 local5 local6 local7")
                    .split(" ", -1));

    private final TimestampParser times;
    private final LineColumnSplitter columns;
    private final LogPrefixLearner headers;
    /** That of the last line of syslog. */
    private String host = "";

    LogFormatDetector(TimestampParser times, LogPrefixLearner headers) {
        this.times = times;
        this.columns = new LineColumnSplitter(times);
        this.headers = headers;
    }

    /** The builder of a text. If that is JSON or wraps a line, it is read so far. */
    LogEntryBuilder open(String text) {
        String plain = CharScanner.withoutColours(CharScanner.at(text, 0) == '\uFEFF' ? text.substring(1) : text);
        LogEntryBuilder entryBuilder = new LogEntryBuilder(CharScanner.firstLine(plain));
        if (!JsonLineParser.read(plain, 0, entryBuilder, times, true)) {
            unwrapCri(entryBuilder);
        }
        return entryBuilder;
    }

    /** {@code 2026-03-01T10:00:00.123456789Z stdout F line} */
    private void unwrapCri(LogEntryBuilder entryBuilder) {
        String line = entryBuilder.message;
        int blank = CharScanner.at(line, 10) == 'T' ? line.indexOf(' ') : -1;
        boolean isCri = blank > 0 && (line.startsWith("stdout ", blank + 1) || line.startsWith("stderr ", blank + 1));
        char tag = isCri ? CharScanner.at(line, blank + 8) : 0;
        if ((tag == 'F' || tag == 'P') && CharScanner.at(line, blank + 9) <= ' ' && times.scan(line, 0) == blank) {
            entryBuilder.wrapper("cri");
            entryBuilder.time(times.nanos(), times.isExact());
            entryBuilder.field("stream", line.substring(blank + 1, blank + 7));
            entryBuilder.message = line.substring(Math.min(line.length(), blank + 10));

            entryBuilder.isPartial = tag == 'P';
        }
    }

    /** Reads the first line of an entry. A header that is not settled is left for {@link #finish}. */
    void read(LogEntryBuilder entryBuilder) {
        boolean isLine = entryBuilder.isLine();
        int key = -1;
        boolean isUnknown = !readKnown(entryBuilder) && isLine;
        // The message of another format has a header only if it starts with a date.
        if (isUnknown ? columns.has(0) : startsWithDate(entryBuilder.message)) {
            key = LogPrefixLearner.key(columns);
            entryBuilder.isBare = key == LogPrefixLearner.NO_TIME;
            // The class of an exception looks like that of a logger.
            boolean isThrown = entryBuilder.isBare && MultilineDetector.isException(entryBuilder.message);
            if (!isThrown && headers.learn(key, columns)) {
                entryBuilder.headerKey = key;
            } else if (!isThrown) {
                readHeader(key, entryBuilder);
            }
        }
        headers.count(key);
    }

    private boolean startsWithDate(String message) {
        if (!CharScanner.isDigit(CharScanner.at(message, CharScanner.at(message, 0) == '[' ? 1 : 0))) {
            return false;
        }
        columns.reset(message, ' ');
        return columns.is(0, Kind.TIME) && columns.shape() != TimestampParser.Shape.NO_DATE;
    }

    /** Reads the rest, after the headers were learned from all lines of the call. */
    void finish(LogEntryBuilder entryBuilder) {
        if (entryBuilder.headerKey >= 0) {
            columns.reset(entryBuilder.message, ' ');
            readHeader(entryBuilder.headerKey, entryBuilder);
        }
        if (entryBuilder.level == LogEntryLevel.UNKNOWN
                && "[DEFINTW".indexOf(CharScanner.at(entryBuilder.message, 0)) >= 0) {
            columns.reset(entryBuilder.message, ' ');
            columns.applyTo(entryBuilder, columns.is(0, Kind.LEVEL) && columns.isEvident(0) ? 1 : 0);
        }
        if (entryBuilder.level == LogEntryLevel.UNKNOWN) {
            entryBuilder.level = MultilineDetector.levelOfFailure(entryBuilder.message);
        }
    }

    /** Lets go of the last line. */
    void clear() {
        columns.reset("", ' ');
        times.clear();
    }

    private void readHeader(int key, LogEntryBuilder entryBuilder) {
        int length = entryBuilder.message.length();
        headers.read(key, columns, entryBuilder);
        if (entryBuilder.message.length() < length && !readFields(entryBuilder)) {
            // zap appends its fields after a tab.
            int tab = entryBuilder.message.indexOf("\t{");
            if (tab >= 0 && JsonLineParser.read(entryBuilder.message, tab + 1, entryBuilder, times, false)) {
                entryBuilder.message = entryBuilder.message.substring(0, tab);
            }
        }
    }

    private boolean readFields(LogEntryBuilder entryBuilder) {
        return JsonLineParser.read(entryBuilder.message, 0, entryBuilder, times, true)
                || LogfmtParser.read(entryBuilder.message, 0, entryBuilder, times, true);
    }

    /** Whether the message has a known format. If not, the columns are its own. */
    private boolean readKnown(LogEntryBuilder entryBuilder) {
        for (int depth = 0; depth < DEPTH_MAX && !entryBuilder.isSubstitute; depth++) {
            String line = entryBuilder.message;

            if (LogfmtParser.read(line, 0, entryBuilder, times, true)) {
                // Its message can be the same pairs.
                return true;
            }
            if (JsonLineParser.read(line, 0, entryBuilder, times, true)
                    || (entryBuilder.isLine() && applySyslog(SyslogMessage.ofProtocol(line, times), entryBuilder))) {
                continue;
            }
            if (KnownLogFormatParsers.klog(line, entryBuilder, times)
                    || KnownLogFormatParsers.basicPython(line, entryBuilder)
                    || KnownLogFormatParsers.redis(line, entryBuilder, times)) {
                return true;
            }
            columns.reset(line, ' ');
            if (columns.is(0, Kind.TIME)
                    && columns.shape() != TimestampParser.Shape.NO_DATE
                    && applySyslog(SyslogMessage.ofFile(line, times, columns.end(0), host), entryBuilder)) {
                continue;
            }
            if (KnownLogFormatParsers.read(columns, entryBuilder)) {
                readFields(entryBuilder);
                return true;
            }
            return (!columns.is(0, Kind.TIME) && AccessLogParser.read(line, entryBuilder, times)) || depth > 0;
        }
        return true;
    }

    private boolean applySyslog(@Nullable SyslogMessage syslog, LogEntryBuilder entryBuilder) {
        if (syslog == null) {
            return false;
        }
        host = syslog.host();
        entryBuilder.format("syslog");
        entryBuilder.message = syslog.message().stripLeading();
        entryBuilder.logger = syslog.app();
        if (!syslog.time().isEmpty()) {
            entryBuilder.time(times.nanos(), times.isExact());
        }
        if (syslog.priority() >= 0) {
            entryBuilder.level = LogEntryLevel.ofSyslog(syslog.priority() % 8);
            entryBuilder.field("facility", FACILITIES.get(syslog.priority() / 8));
        }
        entryBuilder.fieldIfAny("host", syslog.host());
        entryBuilder.fieldIfAny("app", syslog.app());
        entryBuilder.fieldIfAny("pid", syslog.processId());
        entryBuilder.fieldIfAny("message_id", syslog.messageId());
        syslog.data().forEach(entryBuilder::field);
        return true;
    }
}
