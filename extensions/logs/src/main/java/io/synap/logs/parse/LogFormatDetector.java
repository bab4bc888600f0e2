package io.synap.logs.parse;

import io.synap.logs.parse.LineColumnSplitter.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects each log line's format and parses the line into a {@link LogEntryBuilder}. Confined to one thread.
 *
 * <p>Parsing has three phases. {@link #unwrapIntoBuilder} removes an outer JSON or container wrapper. {@link #parseFirstLine} tries the known
 * formats; other lines go to the {@link LogPrefixLearner}, under a key that describes how they start. {@link #finish}
 * runs after the whole batch, applies the learned layout and searches for a missing time or level.
 *
 * <p>The header is the time, level and logger before the message. A bare line has neither a time nor a leading level. A
 * late time is one that follows other columns.
 */
final class LogFormatDetector {
    /** A syslog priority is the facility times this number, plus the severity. */
    private static final int SYSLOG_SEVERITIES = 8;

    /** The nesting limit for formats, such as klog in syslog in Docker's JSON. */
    private static final int DEPTH_MAX = 3;

    private static final List<String> FACILITIES =
            List.of(("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit"
                            + " alert clock local0 local1 local2 local3 local4 local5 local6 local7")
                    .split(" ", -1));

    private final TimestampParser timestampParser;
    private final LineColumnSplitter columns;
    final LogPrefixLearner prefixLearner;
    private final LogFormats projectFormats;
    private final LinePatternMatcher matcher;
    private final ContainerLineUnwrapper containerUnwrapper;

    /** Parses logs that declare their columns in a header line, such as "#Fields:". */
    final ColumnDirectiveParser directives = new ColumnDirectiveParser();

    /** The host of the last syslog line. */
    private String lastSyslogHost = "";

    LogFormatDetector(TimestampParser timestampParser, LogPrefixLearner prefixLearner, LogFormats projectFormats) {
        this.timestampParser = timestampParser;
        this.columns = new LineColumnSplitter(timestampParser);
        this.matcher = new LinePatternMatcher(timestampParser);
        this.containerUnwrapper = new ContainerLineUnwrapper(timestampParser);
        this.prefixLearner = prefixLearner;
        this.projectFormats = projectFormats;
    }

    /** About how much heap the learned state uses. */
    long estimateHeapBytes() {
        return prefixLearner.bytes() + directives.bytes();
    }

    /** Creates the builder for a line, and parses its outer JSON or container wrapper if it has one. */
    LogEntryBuilder unwrapIntoBuilder(String text) {
        // A byte order mark, or the record separator of a JSON text sequence (RFC 7464).
        boolean hasBomOrRecordSeparator = CharScanner.at(text, 0) == '\uFEFF' || text.startsWith("\036{");
        String plain = CharScanner.withoutColours(hasBomOrRecordSeparator ? text.substring(1) : text);
        LogEntryBuilder entryBuilder = new LogEntryBuilder(CharScanner.firstLine(plain));
        entryBuilder.projectFormats = projectFormats;
        // A project's own line pattern takes precedence over unwrapping. The -1 means that no end of a leading
        // timestamp is known.
        LogFormat format = projectFormats.find(entryBuilder.message, -1, matcher);
        if ((format == null || format.firstLine == null)
                && !JsonLineParser.read(plain, 0, entryBuilder, timestampParser, /* takesMessage= */ true)) {
            containerUnwrapper.unwrap(entryBuilder);
        }
        return entryBuilder;
    }

    /** Whether an indented line starts an entry, because its format pads the first number. */
    boolean isPaddedHeader(String line) {
        return CharScanner.at(line, 0) <= ' '
                && CharScanner.isDigit(CharScanner.at(line, CharScanner.blanksEnd(line, 0)))
                && (projectFormats.find(line, -1, matcher) != null
                        || LogFormatTable.FORMATS.find(line, -1, matcher) != null);
    }

    /**
     * Whether the line starts another entry, because it is JSON or has a timestamp in its header. A leading timestamp
     * does not count while the open multi-line entry has neither time nor level, because it may belong to that entry.
     */
    boolean startsWithHeader(String line, LogEntryBuilder openEntry) {
        boolean lacksTime = openEntry.timeNanos == 0 && openEntry.level == LogEntryLevel.UNKNOWN;
        return line.equals("{}")
                || line.startsWith("{\"")
                || (!lacksTime && timestampParser.scan(line, line.startsWith("[") ? 1 : 0) > 0)
                || LogHeaderSearch.hasTimestampAfterFirstColumn(line, timestampParser);
    }

    /** Whether the line starts an entry of this format, or of another one of the project. */
    boolean startsEntry(LogFormat format, LinePattern entryStart, String line) {
        if (matcher.matches(format, entryStart, line)) {
            return true;
        }
        LogFormat other = projectFormats.find(line, -1, matcher);
        return other != null && !other.equals(format);
    }

    /** Returns the values of an entry that a restart has interrupted; null if the name identifies no multiline format. */
    @Nullable
    LogFormatValues reopenEntry(String formatName, boolean isBuiltIn, LogEntryBuilder header) {
        LogFormat format = (isBuiltIn ? LogFormatTable.FORMATS : projectFormats).withEntryStart(formatName);
        return format == null ? null : new LogFormatValues(format, header, timestampParser);
    }

    /** Parses a continuation line with the entry's format, and returns whether a pattern matched. */
    boolean readContinuationLine(String line, LogFormatValues values) {
        for (LinePattern each : values.format.continuationPatterns) {
            if (matcher.matches(values.format, each, line)) {
                matcher.applyTo(values);
                TraceIdExtractor.find(line, values.entryBuilder);
                return true;
            }
        }
        return false;
    }

    /**
     * Parses the message with the first matching format definition. Returns false if none matches, or if the definition
     * only marks where entries start.
     *
     * @param timeEnd the end of the line's leading timestamp; -1 if unknown or absent
     */
    private boolean readDefinedFormat(LogFormats formats, int timeEnd, LogEntryBuilder entryBuilder) {
        LogFormat format = formats.find(entryBuilder.message, timeEnd, matcher);
        boolean isUnparsedLine = entryBuilder.isUnparsedLine();
        if (format == null || (format.isBuiltIn && format.isMultiline() && !isUnparsedLine)) {
            return false;
        }
        LogFormatValues values = new LogFormatValues(format, entryBuilder, timestampParser);
        entryBuilder.matchesProjectFormat |= !format.isBuiltIn;
        if (format.firstLine != null) {
            int lengthBeforeParsing = entryBuilder.message.length();
            entryBuilder.setFormatIfAbsent(format.name);
            entryBuilder.matchesDefinedFormat = true;
            matcher.applyTo(values);
            values.complete();
            // An HTTP status indicates an access log, whose entries have no continuation lines.
            entryBuilder.isOneLine |= !entryBuilder.field("status").isEmpty();
            // A header was stripped, and the remaining message may be JSON or logfmt.
            if (values.hasMessage() && entryBuilder.message.length() < lengthBeforeParsing) {
                readJsonOrLogfmt(entryBuilder);
            }
        } else {
            matcher.applyTo(values);
        }
        if (format.isMultiline() && isUnparsedLine && entryBuilder.multilineValues == null) {
            values.awaitMessage();
            entryBuilder.multilineValues = values;
        }
        return format.firstLine != null;
    }

    /** Parses the first line of an entry. A header whose layout is still being learned is left for {@link #finish}. */
    void parseFirstLine(LogEntryBuilder entryBuilder) {
        boolean isUnparsedLine = entryBuilder.isUnparsedLine();
        entryBuilder.shape = isUnparsedLine ? StreamStructure.shapeOf(entryBuilder.message) : 0;
        entryBuilder.wrapperTimeNanos = entryBuilder.timeNanos;
        // The key stays -1 if the line needs no learned header.
        int lineStartKey = -1;
        boolean isUnknownFormat = !readKnownFormat(entryBuilder) && isUnparsedLine;
        // A message that a known format has extracted is checked for a second header only if it starts with a date.
        if (isUnknownFormat
                ? columns.hasColumn(0)
                : entryBuilder.multilineValues == null && startsWithDate(entryBuilder.message)) {
            lineStartKey = LogPrefixLearner.groupKeyOf(columns);
            entryBuilder.unknownLine = isUnknownFormat ? entryBuilder.message : "";
            // The keys up to LATE_TIME denote lines that start with neither a time nor a level. The search in finish
            // may still find a header.
            entryBuilder.hasNoHeader =
                    lineStartKey <= LogPrefixLearner.LATE_TIME && entryBuilder.multilineValues == null;
            entryBuilder.isBare = lineStartKey == LogPrefixLearner.NO_TIME;
            // Do not treat "com.x.FooException: text" as a header, although its class looks like a logger name.
            boolean isException =
                    entryBuilder.isBare && MultilineDetector.startsWithExceptionClass(entryBuilder.message);
            // While the layout is still being learned, leave the header for finish. Otherwise strip it at once.
            if (!isException && prefixLearner.sampleIfStillLearning(lineStartKey, columns)) {
                entryBuilder.headerKey = lineStartKey;
            } else if (!isException) {
                readLearnedHeader(lineStartKey, entryBuilder);
            }
        }
        prefixLearner.recordEntry(lineStartKey);
    }

    private boolean startsWithDate(String message) {
        if (!CharScanner.isDigit(CharScanner.at(message, CharScanner.at(message, 0) == '[' ? 1 : 0))) {
            return false;
        }
        columns.reset(message, ' ');
        return columns.hasColumnOfKind(0, Kind.TIME) && columns.shape() != TimestampParser.Shape.NO_DATE;
    }

    /** Completes an entry, after header layouts have been learned from the whole batch. */
    void finish(LogEntryBuilder entryBuilder) {
        if (entryBuilder.headerKey >= 0) {
            columns.reset(entryBuilder.message, ' ');
            readLearnedHeader(entryBuilder.headerKey, entryBuilder);
        }
        // A level at the start of the message begins with a bracket or the initial of DEBUG, ERROR, FATAL, INFO,
        // NOTICE, TRACE or WARN.
        if (entryBuilder.level == LogEntryLevel.UNKNOWN
                && "[DEFINTW".indexOf(CharScanner.at(entryBuilder.message, 0)) >= 0) {
            columns.reset(entryBuilder.message, ' ');
            columns.copyHeaderFieldsTo(
                    entryBuilder, columns.hasColumnOfKind(0, Kind.LEVEL) && columns.isClearlyHeader(0) ? 1 : 0);
        }
        // The level may only reflect stdout or stderr, so prefer a level or a failure found in the text.
        if (entryBuilder.isLevelFromOutputStream) {
            LogEntryLevel outputStreamLevel = entryBuilder.level;
            // The search sets the builder's level as a side effect, and returns 0 if it finds no header that ends in a
            // level.
            if (LogHeaderSearch.findAndSetLevel(entryBuilder.message, entryBuilder) == 0) {
                entryBuilder.level = outputStreamLevel;
                entryBuilder.level(MultilineDetector.levelOfFailure(entryBuilder.message));
            }
        }
        boolean hadLevel = entryBuilder.level != LogEntryLevel.UNKNOWN;
        // The failure level is the level implied by text such as an exception; UNKNOWN for other text.
        LogEntryLevel failureLevel =
                hadLevel ? LogEntryLevel.UNKNOWN : MultilineDetector.levelOfFailure(entryBuilder.message);
        if (!entryBuilder.hasSyntheticMessage && !(entryBuilder.isBare && failureLevel != LogEntryLevel.UNKNOWN)) {
            inferMissingHeaderFields(entryBuilder, failureLevel);
        }
        if (entryBuilder.level == LogEntryLevel.UNKNOWN) {
            boolean hasTrace =
                    failureLevel == LogEntryLevel.UNKNOWN && MultilineDetector.startsTrace(entryBuilder.secondLine);
            entryBuilder.level = hasTrace ? LogEntryLevel.ERROR : failureLevel;
        }
    }

    /** Searches the line for a level, request or timestamp that neither its format nor its learned header supplied. */
    private void inferMissingHeaderFields(LogEntryBuilder entryBuilder, LogEntryLevel failureLevel) {
        boolean isUnknownFormat = !entryBuilder.unknownLine.isEmpty();
        String line = isUnknownFormat ? entryBuilder.unknownLine : entryBuilder.message;
        int headerEnd = 0;
        if (entryBuilder.level == LogEntryLevel.UNKNOWN && (isUnknownFormat || failureLevel == LogEntryLevel.UNKNOWN)) {
            headerEnd = LogHeaderSearch.findAndSetLevel(line, entryBuilder);
        }
        boolean hasLevel = entryBuilder.level != LogEntryLevel.UNKNOWN;
        if (!(hasLevel && entryBuilder.isOneLine)
                && entryBuilder.field("status").isEmpty()) {
            LogEntryLevel statusLevel =
                    HttpRequestFields.extractRequest(hasLevel ? entryBuilder.message : line, entryBuilder);
            if (!hasLevel && statusLevel != LogEntryLevel.UNKNOWN) {
                entryBuilder.level = statusLevel;
                entryBuilder.isOneLine = true;
            }
        }
        if (!isUnknownFormat) {
            return;
        }
        // The line has a header if it starts like one, names a level, or has a late time in a stream where that is
        // usual.
        boolean hasHeader = !entryBuilder.hasNoHeader
                || entryBuilder.level != LogEntryLevel.UNKNOWN
                || (!entryBuilder.isBare && prefixLearner.areLateTimesCommon());
        if (entryBuilder.timeNanos == 0) {
            int timeEnd = LogHeaderSearch.findAndSetTime(line, entryBuilder, timestampParser);
            hasHeader |= timeEnd > 0 && (entryBuilder.isBare || timestampParser.scan(line, 0) > 0);
            // If a level starts the line, a later timestamp may just be message text.
            boolean isTimeInMessage = !hasHeader || (timeEnd == 0 && !entryBuilder.hasNoHeader);
            entryBuilder.doubtfulTimeNanos = isTimeInMessage ? entryBuilder.timeNanos : 0;
            entryBuilder.timeNanos = isTimeInMessage ? 0 : entryBuilder.timeNanos;
            if (timeEnd == 0 && line.contains("time")) {
                entryBuilder.time(LogHeaderSearch.parseTimeKeyNanos(line, timestampParser), /* isExact= */ true);
            }
            headerEnd = Math.max(headerEnd, timeEnd);
        } else {
            if (entryBuilder.lacksDate) {
                LogHeaderSearch.findAndSetTime(line, entryBuilder, timestampParser);
            }
            hasHeader |= prefixLearner.areLeadingHeadersRare();
            // Leave a failure message untrimmed, because stored patterns depend on it.
            headerEnd = failureLevel == LogEntryLevel.UNKNOWN ? headerEnd : 0;
        }
        entryBuilder.hasNoHeader = !hasHeader && !LogHeaderSearch.hasTimestampAfterFirstColumn(line, timestampParser);
        if (hasHeader && (entryBuilder.timeNanos != 0 || entryBuilder.level != LogEntryLevel.UNKNOWN)) {
            entryBuilder.setFormatIfAbsent(LogPrefixLayout.FORMAT);
            LogHeaderSearch.stripHeader(line, entryBuilder.isOneLine ? 0 : headerEnd, entryBuilder);
        }
    }

    /** Drops the references to the last line. */
    void releaseLastLine() {
        columns.reset("", ' ');
        matcher.clear();
        timestampParser.releaseLastLine();
    }

    private void readLearnedHeader(int lineStartKey, LogEntryBuilder entryBuilder) {
        int lengthBeforeParsing = entryBuilder.message.length();
        prefixLearner.parseAndStripHeader(lineStartKey, columns, entryBuilder);
        LogEntryLevel headerLevel = entryBuilder.level;
        if (entryBuilder.message.length() < lengthBeforeParsing && !readJsonOrLogfmt(entryBuilder)) {
            // zap appends its fields after a tab.
            int tab = entryBuilder.message.indexOf("\t{");
            if (tab >= 0
                    && JsonLineParser.read(
                            entryBuilder.message, tab + 1, entryBuilder, timestampParser, /* takesMessage= */ false)) {
                entryBuilder.message = entryBuilder.message.substring(0, tab);
            }
        }
        entryBuilder.hasInnerLevel = entryBuilder.level != headerLevel;
    }

    private boolean readJsonOrLogfmt(LogEntryBuilder entryBuilder) {
        return JsonLineParser.read(entryBuilder.message, 0, entryBuilder, timestampParser, /* takesMessage= */ true)
                || LogfmtParser.read(entryBuilder.message, 0, entryBuilder, timestampParser, /* takesMessage= */ true);
    }

    /** Parses the message if its format is known. Otherwise returns false, with {@link #columns} set to the message. */
    private boolean readKnownFormat(LogEntryBuilder entryBuilder) {
        for (int depth = 0; depth < DEPTH_MAX && !entryBuilder.hasSyntheticMessage; depth++) {
            String line = entryBuilder.message;
            if (readDefinedFormat(projectFormats, -1, entryBuilder)
                    || (entryBuilder.isUnparsedLine() && directives.read(line, entryBuilder, timestampParser))) {
                return true;
            }
            if (!entryBuilder.isUnparsedLine() && startsLikePlainText(line)) {
                return true;
            }
            // The kernel's audit log looks like logfmt.
            if ((line.startsWith("type=") || line.startsWith("node="))
                    && readDefinedFormat(LogFormatTable.FORMATS, -1, entryBuilder)) {
                return true;
            }
            if (LogfmtParser.read(line, 0, entryBuilder, timestampParser, /* takesMessage= */ true)) {
                // Do not descend further: the message can be the same key=value pairs.
                return true;
            }
            if (JsonLineParser.read(line, 0, entryBuilder, timestampParser, /* takesMessage= */ true)
                    || (entryBuilder.isUnparsedLine()
                            && applySyslog(SyslogMessage.parseWireFormat(line, timestampParser), entryBuilder))) {
                continue;
            }
            columns.reset(line, ' ');
            if (columns.hasColumnOfKind(0, Kind.TIME)
                    && columns.shape() != TimestampParser.Shape.NO_DATE
                    && applySyslog(
                            SyslogMessage.parseFileFormat(line, timestampParser, columns.end(0), lastSyslogHost),
                            entryBuilder)) {
                continue;
            }
            // Access logs have the highest volume, so try them before the built-in format table, unless the line may
            // start with a header instead of the client address.
            boolean mayHaveHeader = line.startsWith("[") || CharScanner.isUpper(CharScanner.at(line, 0));
            boolean mayBeAccessLog = !columns.hasColumnOfKind(0, Kind.TIME);
            if ((mayBeAccessLog && !mayHaveHeader && AccessLogParser.read(line, entryBuilder, timestampParser))
                    || readDefinedFormat(
                            LogFormatTable.FORMATS, mayBeAccessLog ? -1 : leadingTimestampEnd(line), entryBuilder)) {
                return true;
            }
            if (Log4jLayoutParser.read(columns, entryBuilder)) {
                readJsonOrLogfmt(entryBuilder);
                return true;
            }
            // A depth above 0 means that an outer format has matched, so the line counts as known.
            return (mayBeAccessLog && mayHaveHeader && AccessLogParser.read(line, entryBuilder, timestampParser))
                    || depth > 0;
        }
        return true;
    }

    /**
     * Whether the message is a single word or starts with two plain words. No nested format starts that way, so
     * detection can stop early.
     */
    private static boolean startsLikePlainText(String message) {
        int first = CharScanner.lettersEnd(message, 0);
        if (first == 0 || CharScanner.at(message, first) != ' ') {
            return first == message.length();
        }
        int second = CharScanner.lettersEnd(message, first + 1);
        return CharScanner.at(message, first + 1) >= 'a' && CharScanner.at(message, second) <= ' ';
    }

    private int leadingTimestampEnd(String line) {
        return line.startsWith("[") ? -1 : Math.max(timestampParser.scan(line, 0), EpochTime.end(line, 0));
    }

    private boolean applySyslog(@Nullable SyslogMessage syslog, LogEntryBuilder entryBuilder) {
        if (syslog == null) {
            return false;
        }
        lastSyslogHost = syslog.host();
        entryBuilder.isSyslog = true;
        boolean isTagLevel = LogEntryLevel.ofWord(syslog.app(), 0, syslog.app().length()) != LogEntryLevel.UNKNOWN;
        entryBuilder.isOneLine = !isTagLevel;
        entryBuilder.setFormatIfAbsent("syslog");
        entryBuilder.message = syslog.message().stripLeading();
        entryBuilder.logger = syslog.app();
        if (!syslog.time().isEmpty()) {
            entryBuilder.time(timestampParser.resolveEpochNanos(), timestampParser.hasYearAndOffset());
        }
        if (syslog.priority() >= 0) {
            entryBuilder.syslogSeverity(syslog.priority() % SYSLOG_SEVERITIES);
            entryBuilder.field("facility", FACILITIES.get(syslog.priority() / SYSLOG_SEVERITIES));
        } else if (syslog.app().startsWith("%") || syslog.app().contains(" ") || isTagLevel) {
            // Without a priority, look for the level in the tag: Cisco embeds it (%LINK-3-UPDOWN), BusyBox writes it
            // before the program name, and some programs write only the level.
            LogHeaderSearch.findAndSetLevel(syslog.app() + ":", entryBuilder);
        }
        entryBuilder.fieldIfPresent("host", syslog.host());
        entryBuilder.fieldIfPresent("app", syslog.app());
        entryBuilder.fieldIfPresent("pid", syslog.processId());
        entryBuilder.fieldIfPresent("message_id", syslog.messageId());
        syslog.data().forEach(entryBuilder::field);
        return true;
    }
}
