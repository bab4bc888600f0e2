package io.synap.logs.parse;

import io.synap.extension.text.TextTruncation;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Parses one stream of log lines into entries. It detects each line's format, learns unknown header layouts, and joins
 * continuation lines such as stack traces. Each container and each of stdout and stderr has its own multiline state.
 * Confined to one thread.
 */
public final class LogStreamParser {
    /** The format of the rest of an entry that was parsed in an earlier call, or that another entry has interrupted. */
    public static final String CONTINUATION = "continuation";

    private static final int FIXED_HEAP_BYTES = 2_400;
    private static final int CONTAINERS_MAX = 64;

    /** The limit for a message's unindented lines, unless a regular entry follows them. */
    private static final int MESSAGE_LINES_MAX = 100;

    /**
     * An entry that starts in the current batch.
     *
     * @param line the index of its first line
     * @param isWhole whether the sender delivered it as a complete entry, which is never joined with other lines
     * @param isContinuation whether it is the rest of an entry from an earlier batch, or of one that another output
     *     interrupted
     */
    private record EntryStart(
            LogEntryBuilder entryBuilder, int line, boolean isWhole, ProgramOutput output, boolean isContinuation) {}

    private final ProgramOutput stdout;
    private final ProgramOutput stderr;
    /** The per-container state by name, least recently used first. */
    private final Map<String, ProgramOutput> containers = new LinkedHashMap<>();

    private final TimestampParser timestampParser = new TimestampParser();
    private final LogPrefixLearner prefixLearner;
    private final LogFormats projectFormats;
    private final FormatMatchCounter formatMatches = new FormatMatchCounter();
    private final LogFormatDetector formatDetector;
    /** The output that the last line came from. */
    private ProgramOutput output;

    private boolean isFirstBatch;
    private int ambiguousDates;
    private int outOfOrderEntries;

    /** @param saved the result of {@link #save}; empty for a program that is not known yet */
    public LogStreamParser(String saved) {
        this(saved, LogFormats.NONE);
    }

    /** @param projectFormats the project's formats, which take precedence over the built-in ones */
    public LogStreamParser(String saved, LogFormats projectFormats) {
        this.projectFormats = projectFormats;
        prefixLearner = new LogPrefixLearner(saved.substring(Math.min(2, saved.length())));
        formatDetector = new LogFormatDetector(timestampParser, prefixLearner, projectFormats);
        stdout = new ProgramOutput(formatDetector);
        stderr = new ProgramOutput(formatDetector);
        // See save() for the layout of the saved state.
        char savedDateOrder = CharScanner.at(saved, 1);
        output = CharScanner.isUpper(savedDateOrder) ? stderr : stdout;
        output.multilineDetector.restore(CharScanner.at(saved, 0));
        timestampParser.dateOrder.restore(Character.toLowerCase(savedDateOrder));
        isFirstBatch = saved.isEmpty();
    }

    /** Strips the container or syslog wrapper, or a repeated header, from the lines of an entry's body. Thread-safe. */
    public static String unwrap(String body) {
        LogFormatDetector formatDetector =
                new LogFormatDetector(new TimestampParser(), new LogPrefixLearner(""), LogFormats.NONE);
        StringBuilder plain = new StringBuilder(body.length());
        PrefixedTraceDetector traces = new PrefixedTraceDetector();
        String separator = "";
        for (String line : body.split("\n", -1)) {
            LogEntryBuilder opened = formatDetector.unwrapIntoBuilder(line);
            SyslogMessage syslog = opened.isWrapped ? null : SyslogMessage.parse(line);
            String text = opened.isWrapped ? opened.message : CharScanner.withoutColours(line);
            if (traces.advance(text) != PrefixedTraceDetector.Match.NONE) {
                text = traces.text();
            } else if (syslog != null) {
                // rsyslog escapes a tab as #011.
                text = syslog.message().replace("#011", "\t");
            }
            plain.append(separator).append(text);
            separator = opened.isPartial ? "" : "\n";
        }
        return plain.toString();
    }

    /**
     * Parses the next lines into entries. Every line ends up in exactly one entry; none is held back for the next call.
     *
     * @param zone the zone for timestamps without an offset
     * @param nowMillis the receive time, used for timestamps without a year
     */
    public List<ParsedLogEntry> parse(List<RawLogLine> lines, ZoneId zone, long nowMillis) {
        timestampParser.setZoneAndNow(zone, nowMillis);
        if (isFirstBatch) {
            inferDateOrder(lines);
        }
        long datelessSecondsBefore = timestampParser.lastDatelessSeconds;
        List<EntryStart> entryStarts = new ArrayList<>(lines.size());
        // The index of the last entry that names an exception and still awaits its stack frames.
        int exceptionIndex = -1;
        for (int i = 0; i < lines.size(); i++) {
            RawLogLine line = lines.get(i);
            if (line.isRest()) {
                entryStarts.add(new EntryStart(new LogEntryBuilder(line.text()), i, true, output, true));
                exceptionIndex = -1;
                continue;
            }
            LogEntryBuilder entryBuilder =
                    formatDetector.unwrapIntoBuilder(line.whole() ? withoutBlankStart(line.text()) : line.text());
            ProgramOutput lineOutput = getOrCreateOutputState(entryBuilder);
            boolean followsSameOutput = i > 0 && lineOutput == output;
            output = lineOutput;
            String text = entryBuilder.isUnparsedLine() ? entryBuilder.message : "";
            // This is the first fragment of a line that the container runtime split.
            if (entryBuilder.isPartial && !line.whole() && !output.multilineDetector.expectsContinuation()) {
                reassembleSplitLine(entryBuilder, lines.subList(i + 1, lines.size()));
            }
            boolean continues = read(entryBuilder, line);
            if (!continues || !followsSameOutput) {
                entryStarts.add(new EntryStart(entryBuilder, i, line.whole(), output, continues));
            }
            exceptionIndex = followsSameOutput ? exceptionIndex : -1;
            // A detail line, such as PostgreSQL's DETAIL, becomes a field of the entry. Otherwise keep the first
            // continuation line, which replaces an empty message.
            if (continues && !entryBuilder.detail.isEmpty()) {
                entryStarts.getLast().entryBuilder.field(entryBuilder.detail, entryBuilder.message);
            } else if (continues
                    && followsSameOutput
                    && entryStarts.getLast().entryBuilder.secondLine.isEmpty()) {
                entryStarts.getLast().entryBuilder.secondLine = text;
            }
            // Track a possible Java exception across bare lines (those with neither time nor level), until a stack
            // frame confirms it or a line with a header ends it.
            if (line.whole() || !(continues || entryBuilder.isBare)) {
                exceptionIndex = -1;
            } else if (continues && MultilineDetector.isJavaFrame(text)) {
                foldEntriesIntoStackTrace(entryStarts, exceptionIndex, i);
                exceptionIndex = -1;
            } else if (MultilineDetector.isExceptionHeader(text)
                    && (exceptionIndex < 0 || text.startsWith("Exception in thread "))) {
                exceptionIndex = entryStarts.size() - 1;
            }
        }
        timestampParser.lastDatelessSeconds = datelessSecondsBefore;
        inferStructure(entryStarts, lines, nowMillis);
        return buildEntries(entryStarts, lines);
    }

    /** Reads a line of the current output, and returns whether it continues an entry. */
    private boolean read(LogEntryBuilder entryBuilder, RawLogLine line) {
        long datelessSeconds = timestampParser.lastDatelessSeconds;
        boolean continues = output.read(entryBuilder, line);
        entryBuilder.hasAmbiguousDate = timestampParser.takeGuessedDate();
        if (timestampParser.lastDatelessSeconds != datelessSeconds) {
            entryBuilder.datelessSeconds = timestampParser.lastDatelessSeconds;
        }
        return continues;
    }

    /**
     * Declares that the next lines are part of an uploaded file, whose times without a date follow each other and not the
     * clock. Call before each batch.
     *
     * @param lastNanos the time of the file's last entry so far; 0 if there is none
     */
    public void continueFileAt(long lastNanos) {
        timestampParser.continueFileAt(lastNanos / EpochTime.NANOS_PER_SECOND);
    }

    /** The number of entries in the last batch whose order of day, month and year is a guess. */
    public int ambiguousDates() {
        return ambiguousDates;
    }

    /** The number of entries in the last batch whose written time contradicts their neighbours. */
    public int outOfOrderEntries() {
        return outOfOrderEntries;
    }

    /** Describes the entries of all batches that matched none of the project's formats, if it has formats. */
    public Optional<String> formatWarning() {
        return formatMatches.warning();
    }

    /** Reads ahead until a date proves the order, so that the earlier dates have that order too. */
    private void inferDateOrder(List<RawLogLine> lines) {
        isFirstBatch = lines.isEmpty();
        String provenOrder = isFirstBatch ? null : lines.getFirst().attributes().get(DateOrderProbe.ATTRIBUTE);
        if (provenOrder != null) {
            timestampParser.dateOrder.restore(CharScanner.at(provenOrder, 0));
        }
        DateOrderProbe probe = new DateOrderProbe(timestampParser);
        for (int i = 0; i < lines.size() && probe.needsMoreLines(); i++) {
            probe.add(lines.get(i).text());
        }
        timestampParser.rewind();
    }

    private ProgramOutput getOrCreateOutputState(LogEntryBuilder entryBuilder) {
        if (entryBuilder.container.isEmpty()) {
            return entryBuilder.isFromStandardError() ? stderr : stdout;
        }
        ProgramOutput cached = containers.remove(entryBuilder.container);
        ProgramOutput containerOutput = cached != null ? cached : newContainerOutput("");
        containers.put(entryBuilder.container, containerOutput);
        if (containers.size() > CONTAINERS_MAX) {
            containers.remove(containers.keySet().iterator().next());
        }
        return containerOutput;
    }

    private ProgramOutput newContainerOutput(String savedHeaders) {
        return new ProgramOutput(
                new LogFormatDetector(timestampParser, new LogPrefixLearner(savedHeaders), projectFormats));
    }

    /** Finishes parsing and learns from the whole batch, and then checks each entry against what was learned. */
    private void inferStructure(List<EntryStart> entryStarts, List<RawLogLine> lines, long nowMillis) {
        for (EntryStart each : entryStarts) {
            // A header that is read again gets the date of its neighbours, not that of the batch's last line.
            if (each.entryBuilder.datelessSeconds != 0) {
                timestampParser.lastDatelessSeconds = each.entryBuilder.datelessSeconds;
            }
            if (!each.isContinuation) {
                each.output.finish(each.entryBuilder);
                each.entryBuilder.hasAmbiguousDate |= timestampParser.takeGuessedDate();
                if (needsLevelColumn(each)) {
                    each.output.levels.learn(firstLineOf(each, lines), each.entryBuilder.level);
                }
            }
        }
        for (EntryStart each : entryStarts) {
            if (needsLevelColumn(each)) {
                each.entryBuilder.level = each.output.levels.levelOf(firstLineOf(each, lines), each.entryBuilder.level);
            }
            if (!each.isContinuation && each.entryBuilder.timeNanos != 0) {
                resolveRepeatedHour(each.entryBuilder, each.output, nowMillis);
            }
            // Whole entries of one stream can come from many senders, each with its own clock.
            if (!each.isContinuation && !each.isWhole) {
                each.output.structure.check(each.entryBuilder);
            }
        }
        stdout.endBatch(nowMillis);
        stderr.endBatch(nowMillis);
        containers.values().forEach(each -> each.endBatch(nowMillis));
    }

    private void resolveRepeatedHour(LogEntryBuilder entry, ProgramOutput origin, long nowMillis) {
        long seconds = entry.timeNanos / EpochTime.NANOS_PER_SECOND;
        int overlapSeconds = timestampParser.overlapSecondsOf(seconds);
        if (overlapSeconds > 0) {
            long shiftSeconds = origin.repeatedHour.shiftOf(seconds, overlapSeconds, nowMillis / 1000);
            long shiftNanos = shiftSeconds * EpochTime.NANOS_PER_SECOND;
            entry.wrapperTimeNanos += entry.wrapperTimeNanos == entry.timeNanos ? shiftNanos : 0;
            entry.timeNanos += shiftNanos;
            seconds += shiftSeconds;
        }
        if (origin.structure.isOnTimeline(entry)) {
            origin.repeatedHour.advance(seconds);
        }
    }

    private List<ParsedLogEntry> buildEntries(List<EntryStart> entryStarts, List<RawLogLine> lines) {
        ambiguousDates = 0;
        outOfOrderEntries = 0;
        List<ParsedLogEntry> parsed = new ArrayList<>(entryStarts.size());
        for (int i = 0; i < entryStarts.size(); ) {
            EntryStart head = entryStarts.get(i);
            LogEntryBuilder entryBuilder = head.entryBuilder;
            ambiguousDates += entryBuilder.hasAmbiguousDate && isDateFromText(entryBuilder) ? 1 : 0;
            outOfOrderEntries += entryBuilder.isOutOfOrder ? 1 : 0;
            int next = endOfMultilineMessage(entryStarts, i);
            if (entryBuilder.message.isEmpty()) {
                boolean isJoined = entryBuilder.secondLine.isEmpty() && next > i + 1;
                entryBuilder.message =
                        (isJoined ? firstLineOf(entryStarts.get(i + 1), lines) : entryBuilder.secondLine).strip();
            }
            parsed.add(buildEntry(head, lines, next < entryStarts.size() ? entryStarts.get(next).line : lines.size()));
            i = next;
        }
        return parsed;
    }

    private static boolean isDateFromText(LogEntryBuilder entry) {
        return entry.timeNanos != 0 && (entry.shape == 0 || entry.timeNanos != entry.wrapperTimeNanos);
    }

    private static boolean needsLevelColumn(EntryStart entry) {
        return (entry.entryBuilder.level == LogEntryLevel.UNKNOWN || !entry.entryBuilder.unknownLine.isEmpty())
                && !entry.entryBuilder.hasInnerLevel
                && !entry.isContinuation
                && !entry.entryBuilder.hasNoHeader;
    }

    /** Returns an entry's first line; without its container or syslog wrapper if its format is unknown. */
    private static String firstLineOf(EntryStart entry, List<RawLogLine> lines) {
        return entry.entryBuilder.unknownLine.isEmpty() ? lines.get(entry.line).text() : entry.entryBuilder.unknownLine;
    }

    /**
     * Returns the index after the headerless lines that continue an entry's message. A line with its own level is never
     * folded into an entry below WARN.
     */
    private static int endOfMultilineMessage(List<EntryStart> entryStarts, int index) {
        EntryStart head = entryStarts.get(index);
        int next = index + 1;
        LogEntryBuilder first = head.isContinuation ? head.output.last : head.entryBuilder;
        if (head.isWhole
                || head.entryBuilder.hasNoHeader
                || head.entryBuilder.isOneLine
                || !head.output.structure.writesHeaders(first)) {
            return next;
        }
        for (; next < entryStarts.size(); next++) {
            EntryStart each = entryStarts.get(next);
            if (each.isWhole
                    || each.output != head.output
                    || !each.entryBuilder.hasNoHeader
                    || MultilineDetector.isCrash(each.entryBuilder.unknownLine)
                    || (each.entryBuilder.level != LogEntryLevel.UNKNOWN
                            && first.level.compareTo(LogEntryLevel.WARN) < 0)) {
                break;
            }
        }
        return next - index <= MESSAGE_LINES_MAX
                        || (next < entryStarts.size()
                                && head.output.structure.isRegular(entryStarts.get(next).entryBuilder))
                ? next
                : index + 1;
    }

    /**
     * Reassembles a line that the container runtime split, because the level or the JSON message can be in any
     * fragment.
     */
    private void reassembleSplitLine(LogEntryBuilder first, List<RawLogLine> followingLines) {
        StringBuilder joined = new StringBuilder(first.message);
        for (RawLogLine each : followingLines) {
            LogEntryBuilder part = formatDetector.unwrapIntoBuilder(each.text());
            if (each.whole()
                    || !part.isWrapped
                    || part.isFromStandardError() != first.isFromStandardError()
                    || !part.container.equals(first.container)) {
                break;
            }
            joined.append(part.message);
            if (!part.isPartial || joined.length() >= LogLineReader.LINE_BYTES_MAX) {
                break;
            }
        }
        first.message = TextTruncation.truncate(joined.toString(), LogLineReader.LINE_BYTES_MAX);
    }

    /**
     * Joins earlier lines into a stack trace once a frame confirms it: the rest of a multiline exception message, or a
     * class whose name does not look like an exception.
     *
     * @param exceptionIndex the index of the entry with the exception; -1 if unknown
     */
    private static void foldEntriesIntoStackTrace(List<EntryStart> entryStarts, int exceptionIndex, int frameLine) {
        EntryStart last = entryStarts.getLast();
        if (exceptionIndex >= 0 && entryStarts.size() - exceptionIndex <= MESSAGE_LINES_MAX) {
            entryStarts.subList(exceptionIndex + 1, entryStarts.size()).clear();
        } else if (entryStarts.size() > 1
                && last.line == frameLine - 1
                && last.entryBuilder.isBare
                && !entryStarts.get(entryStarts.size() - 2).isWhole
                && entryStarts.get(entryStarts.size() - 2).output == last.output
                && MultilineDetector.startsWithQualifiedClass(last.entryBuilder.message)) {
            entryStarts.removeLast();
        }
    }

    private static String withoutBlankStart(String text) {
        return CharScanner.at(text, 0) <= ' ' ? text.stripLeading() : text;
    }

    private ParsedLogEntry buildEntry(EntryStart start, List<RawLogLine> lines, int end) {
        LogEntryBuilder entryBuilder = start.entryBuilder;
        RawLogLine first = lines.get(start.line);
        if (start.isContinuation) {
            entryBuilder.format = CONTINUATION;
            long lineTimeNanos = entryBuilder.timeNanos;
            copyHeaderFields(start.output.last, entryBuilder);
            entryBuilder.time(lineTimeNanos, /* isExact= */ true);
        } else if (entryBuilder.resumesTrace) {
            entryBuilder.format = CONTINUATION;
        } else {
            TraceIdExtractor.find(first.text(), entryBuilder);
            if (!projectFormats.equals(LogFormats.NONE)) {
                formatMatches.add(first.text(), entryBuilder.matchesProjectFormat);
            }
        }
        // Remember the header fields for a later continuation on the same output.
        copyHeaderFields(entryBuilder, start.output.last);
        String body = first.text();
        if (end - start.line > 1) {
            String[] texts = new String[end - start.line];
            for (int i = 0; i < texts.length; i++) {
                texts[i] = lines.get(start.line + i).text();
            }
            body = String.join("\n", texts);
        }
        int lineCount = end - start.line - (first.isRest() ? 1 : 0);
        return entryBuilder.toEntry(first, body, lineCount, start.isContinuation || entryBuilder.resumesTrace);
    }

    private static void copyHeaderFields(LogEntryBuilder from, LogEntryBuilder to) {
        to.timeNanos = from.timeNanos;
        to.level = from.level;
        to.logger = from.logger;
        to.thread = from.thread;
        to.traceId = from.traceId;
        to.spanId = from.spanId;
    }

    /**
     * Serializes the learned state in at most 256 characters: one for the multiline state, one for the date order, and
     * then the header layouts.
     */
    public String save() {
        // Upper case means that the last line came from stderr.
        char dateOrder = timestampParser.dateOrder.save();
        return "" + output.multilineDetector.save() + (output == stderr ? Character.toUpperCase(dateOrder) : dateOrder)
                + prefixLearner.save();
    }

    /**
     * Serializes the state that {@link #save} lacks, with a row for stdout, for stderr, and for each container. A row that
     * is still in its initial state is empty.
     */
    public String saveOutputs() {
        String errors = stderr.save();
        StringBuilder saved = new StringBuilder(stdout.save()).append('\n');
        saved.append(errors.equals(new ProgramOutput(formatDetector).save()) ? "" : errors);
        containers.forEach((name, each) -> saved.append('\n')
                .append(SavedValues.of(name.replace('\t', ' '), each.formats.prefixLearner.save(), each.save())));
        return saved.toString();
    }

    /** @param saved the result of {@link #saveOutputs}, or empty. Call before the first batch. */
    public void restoreOutputs(String saved) {
        String[] rows = saved.split("\n", -1);
        for (int i = 0; i < rows.length; i++) {
            SavedValues row = new SavedValues(rows[i]);
            if (i >= 2) {
                String name = row.nextText();
                ProgramOutput container = newContainerOutput(row.nextText());
                container.restore(row);
                containers.put(name, container);
            } else if (!rows[i].isEmpty()) {
                (i == 0 ? stdout : stderr).restore(row);
            }
        }
    }

    /** The last {@code #Fields} line; empty if there was none. Unlike the other state, it cannot be learned again. */
    public String columnDirective() {
        return formatDetector.directives.directive();
    }

    /** @param directive the result of {@link #columnDirective} */
    public void restoreColumnDirective(String directive) {
        formatDetector.directives.readDirective(directive);
    }

    /** The estimated heap usage. */
    public long estimateHeapBytes() {
        long bytes = FIXED_HEAP_BYTES + formatDetector.estimateHeapBytes();
        for (ProgramOutput each : containers.values()) {
            bytes += FIXED_HEAP_BYTES + each.formats.estimateHeapBytes();
        }
        return bytes;
    }
}
