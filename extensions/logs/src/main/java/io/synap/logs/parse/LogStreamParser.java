package io.synap.logs.parse;

import io.synap.extension.text.TextTruncation;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses the lines of one program, and detects their format. Confined to one thread. */
public final class LogStreamParser {
    /** The format of the rest of an entry that was parsed in an earlier call, or that another entry has interrupted. */
    public static final String CONTINUATION = "continuation";

    private static final int BYTES = 1_300;
    private static final int CONTAINERS_MAX = 64;
    /** Of a message whose lines are not indented. */
    private static final int MESSAGE_LINES_MAX = 100;

    /** An entry and the index of its first line. */
    private record Started(LogEntryBuilder entryBuilder, int line, boolean isWhole, ProgramOutput output, boolean isRest) {}

    private final ProgramOutput standard;
    private final ProgramOutput error;
    /** By name, the least recently used one first. What they have learned is not saved. */
    private final Map<String, ProgramOutput> containers = new LinkedHashMap<>();

    private final TimestampParser times = new TimestampParser();
    private final LogPrefixLearner prefixLearner;
    private final LogFormats ownFormats;
    private final LogFormatDetector formats;
    /** That of the last line. */
    private ProgramOutput output;

    /** @param saved the result of {@link #save}; empty for a program that is not known yet */
    public LogStreamParser(String saved) {
        this(saved, LogFormats.NONE);
    }

    /** @param ownFormats those of the project, which win over the built-in ones */
    public LogStreamParser(String saved, LogFormats ownFormats) {
        this.ownFormats = ownFormats;
        prefixLearner = new LogPrefixLearner(saved.substring(Math.min(2, saved.length())));
        formats = new LogFormatDetector(times, prefixLearner, ownFormats);
        standard = new ProgramOutput(formats);
        error = new ProgramOutput(formats);
        char order = CharScanner.at(saved, 1);
        output = CharScanner.isUpper(order) ? error : standard;
        output.multilineDetector.restore(CharScanner.at(saved, 0));
        times.setDayFirst(order == 'd' || order == 'D');
    }

    /** The body of an entry without what a container's runtime or syslog has put around each line. Thread-safe. */
    public static String unwrap(String body) {
        LogFormatDetector formats =
                new LogFormatDetector(new TimestampParser(), new LogPrefixLearner(""), LogFormats.NONE);
        StringBuilder plain = new StringBuilder(body.length());
        String separator = "";
        for (String line : body.split("\n", -1)) {
            LogEntryBuilder opened = formats.open(line);
            SyslogMessage syslog = opened.isWrapped ? null : SyslogMessage.parse(line);
            plain.append(separator)
                    .append(
                            opened.isWrapped
                                    ? opened.message
                                    : syslog == null ? line : syslog.message().replace("#011", "\t"));
            separator = opened.isPartial ? "" : "\n";
        }
        return plain.toString();
    }

    /**
     * Returns the entries of the next lines. Every line is in exactly one of them; none is held back for the next call.
     *
     * @param zone of times that have none
     * @param nowMillis when the lines were received, for times without a year
     */
    public List<ParsedLogEntry> parse(List<RawLogLine> lines, ZoneId zone, long nowMillis) {
        times.at(zone, nowMillis);
        List<Started> started = new ArrayList<>(lines.size());
        // The entry with the last exception, until its frames follow.
        int thrown = -1;
        for (int i = 0; i < lines.size(); i++) {
            RawLogLine line = lines.get(i);
            LogEntryBuilder entryBuilder = formats.open(line.whole() ? withoutBlankStart(line.text()) : line.text());
            ProgramOutput own = outputOf(entryBuilder);
            boolean follows = i > 0 && own == output;
            output = own;
            String text = entryBuilder.isUnparsedLine() ? entryBuilder.message : "";
            if (entryBuilder.isPartial && !line.whole() && !output.multilineDetector.isAwaiting()) {
                joinParts(entryBuilder, lines.subList(i + 1, lines.size()));
            }
            boolean continues = output.read(entryBuilder, line);
            if (!continues || !follows) {
                started.add(new Started(entryBuilder, i, line.whole(), output, continues));
            }
            thrown = follows ? thrown : -1;
            if (continues && !entryBuilder.detail.isEmpty()) {
                started.getLast().entryBuilder.field(entryBuilder.detail, entryBuilder.message);
            } else if (continues
                    && follows
                    && started.getLast().entryBuilder.secondLine.isEmpty()) {
                started.getLast().entryBuilder.secondLine = text;
            }
            if (line.whole() || !(continues || entryBuilder.isBare)) {
                thrown = -1;
            } else if (continues && MultilineDetector.isJavaFrame(text)) {
                joinException(started, thrown, i);
                thrown = -1;
            } else if (MultilineDetector.namesException(text)
                    && (thrown < 0 || text.startsWith("Exception in thread "))) {
                thrown = started.size() - 1;
            }
        }
        return entries(started, lines);
    }

    private ProgramOutput outputOf(LogEntryBuilder entryBuilder) {
        if (entryBuilder.container.isEmpty()) {
            return entryBuilder.isFromStandardError() ? error : standard;
        }
        ProgramOutput known = containers.remove(entryBuilder.container);
        ProgramOutput own = known != null
                ? known
                : new ProgramOutput(new LogFormatDetector(times, new LogPrefixLearner(""), ownFormats));
        containers.put(entryBuilder.container, own);
        if (containers.size() > CONTAINERS_MAX) {
            containers.remove(containers.keySet().iterator().next());
        }
        return own;
    }

    private List<ParsedLogEntry> entries(List<Started> started, List<RawLogLine> lines) {
        for (Started each : started) {
            if (!each.isRest) {
                each.output.formats.finish(each.entryBuilder);
                each.output.count(each.entryBuilder);
                if (lacksLevel(each)) {
                    each.output.levels.learn(programLine(each, lines));
                }
            }
        }
        List<ParsedLogEntry> parsed = new ArrayList<>(started.size());
        for (int i = 0; i < started.size(); ) {
            Started head = started.get(i);
            LogEntryBuilder entryBuilder = head.entryBuilder;
            if (lacksLevel(head)) {
                entryBuilder.level = head.output.levels.level(programLine(head, lines));
            }
            int next = afterMessage(started, i);
            if (entryBuilder.message.isEmpty()) {
                boolean isJoined = entryBuilder.secondLine.isEmpty() && next > i + 1;
                entryBuilder.message = (isJoined ? programLine(started.get(i + 1), lines) : entryBuilder.secondLine).strip();
            }
            parsed.add(entry(head, lines, next < started.size() ? started.get(next).line : lines.size()));
            i = next;
        }
        formats.clear();
        containers.values().forEach(each -> each.formats.clear());
        return parsed;
    }

    private static boolean lacksLevel(Started entry) {
        return entry.entryBuilder.level == LogEntryLevel.UNKNOWN && !entry.isRest && !entry.entryBuilder.hasNoHeader;
    }

    private static String programLine(Started entry, List<RawLogLine> lines) {
        return entry.entryBuilder.unknownLine.isEmpty() ? lines.get(entry.line).text() : entry.entryBuilder.unknownLine;
    }

    /** The index after the lines without a header that continue the message of an entry. A failure never hides in a harmless entry. */
    private static int afterMessage(List<Started> started, int index) {
        Started head = started.get(index);
        int next = index + 1;
        LogEntryBuilder first = head.isRest ? head.output.last : head.entryBuilder;
        if (head.isWhole || head.entryBuilder.hasNoHeader || head.entryBuilder.isOneLine || !head.output.writesHeaders(first)) {
            return next;
        }
        for (; next < started.size(); next++) {
            Started each = started.get(next);
            if (each.isWhole
                    || each.output != head.output
                    || !each.entryBuilder.hasNoHeader
                    || MultilineDetector.isCrash(each.entryBuilder.unknownLine)
                    || (each.entryBuilder.level != LogEntryLevel.UNKNOWN && first.level.compareTo(LogEntryLevel.WARN) < 0)) {
                break;
            }
        }
        return next - index > MESSAGE_LINES_MAX ? index + 1 : next;
    }

    /** The level or the message of JSON can be in any part of a line that the runtime of a container has split. */
    private void joinParts(LogEntryBuilder first, List<RawLogLine> after) {
        StringBuilder joined = new StringBuilder(first.message);
        for (RawLogLine each : after) {
            LogEntryBuilder part = formats.open(each.text());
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
     * Only a frame proves that the lines before it were part of a stack trace: the further lines of a message, or a class whose
     * name does not tell that it is an exception.
     *
     * @param thrown the entry with the exception; -1 if none is known
     */
    private static void joinException(List<Started> started, int thrown, int frameLine) {
        Started last = started.getLast();
        if (thrown >= 0 && started.size() - thrown <= MESSAGE_LINES_MAX) {
            started.subList(thrown + 1, started.size()).clear();
        } else if (started.size() > 1
                && last.line == frameLine - 1
                && last.entryBuilder.isBare
                && !started.get(started.size() - 2).isWhole
                && started.get(started.size() - 2).output == last.output
                && MultilineDetector.namesClass(last.entryBuilder.message)) {
            started.removeLast();
        }
    }

    private static String withoutBlankStart(String text) {
        return CharScanner.at(text, 0) <= ' ' ? text.stripLeading() : text;
    }

    private ParsedLogEntry entry(Started start, List<RawLogLine> lines, int end) {
        LogEntryBuilder entryBuilder = start.entryBuilder;
        RawLogLine first = lines.get(start.line);
        if (start.isRest) {
            entryBuilder.format = CONTINUATION;
            long own = entryBuilder.timeNanos;
            inherit(start.output.last, entryBuilder);
            entryBuilder.time(own, true);
        } else {
            TraceIdExtractor.find(first.text(), entryBuilder);
        }
        inherit(entryBuilder, start.output.last);
        String body = first.text();
        if (end - start.line > 1) {
            StringBuilder joined = new StringBuilder(body);
            lines.subList(start.line + 1, end)
                    .forEach(line -> joined.append('\n').append(line.text()));
            body = joined.toString();
        }
        return entryBuilder.toEntry(first, body, end - start.line, start.isRest);
    }

    private static void inherit(LogEntryBuilder from, LogEntryBuilder to) {
        to.timeNanos = from.timeNanos;
        to.level = from.level;
        to.logger = from.logger;
        to.thread = from.thread;
        to.traceId = from.traceId;
        to.spanId = from.spanId;
    }

    /** The learned state, in at most 256 characters. */
    public String save() {
        // A capital letter tells that the last line was of standard error.
        String orders = output == error ? "DM" : "dm";
        return "" + output.multilineDetector.save() + orders.charAt(times.isDayFirst() ? 0 : 1) + prefixLearner.save();
    }

    /** About how much heap it uses. */
    public long bytes() {
        long bytes = BYTES + formats.bytes();
        for (ProgramOutput each : containers.values()) {
            bytes += BYTES + each.formats.bytes();
        }
        return bytes;
    }
}
