package io.synap.logs.parse;

import io.synap.extension.text.TextTruncation;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/** Parses the lines of one program, and detects their format. Confined to one thread. */
public final class LogStreamParser {
    /** The format of the rest of an entry that was parsed in an earlier call, or that another entry has interrupted. */
    public static final String CONTINUATION = "continuation";

    private static final int BYTES = 1_000;
    /** Of the message of an exception. */
    private static final int MESSAGE_LINES_MAX = 100;

    /** An entry and the index of its first line. */
    private record Started(LogEntryBuilder draft, int line, boolean isWhole, Output output, boolean isRest) {}

    /** The log of a container mixes standard output and standard error, and an entry has the lines of only one of them. */
    private static final class Output {
        final MultilineDetector entries = new MultilineDetector();
        /** The fields that a continuation inherits. */
        final LogEntryBuilder last = new LogEntryBuilder("");
    }

    private final Output standard = new Output();
    private final Output error = new Output();
    private final TimestampParser times = new TimestampParser();
    private final LogPrefixLearner headers;
    private final LogFormatDetector formats;
    /** That of the last line. */
    private Output output;

    /** @param saved the result of {@link #save}; empty for a program that is not known yet */
    public LogStreamParser(String saved) {
        char order = CharScanner.at(saved, 1);
        output = CharScanner.isUpper(order) ? error : standard;
        output.entries.restore(CharScanner.at(saved, 0));
        times.setDayFirst(order == 'd' || order == 'D');
        headers = new LogPrefixLearner(saved.substring(Math.min(2, saved.length())));
        formats = new LogFormatDetector(times, headers);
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
            Output own = entryBuilder.isOfStandardError() ? error : standard;
            boolean follows = i > 0 && own == output;
            output = own;
            if (follows
                    && !line.whole()
                    && !started.getLast().isWhole
                    && KnownLogFormatParsers.julMessage(entryBuilder.message, started.getLast().draft)) {
                TraceIdExtractor.find(entryBuilder.message, started.getLast().draft);
                continue;
            }
            String text = entryBuilder.format.equals(JsonLineParser.FORMAT) ? "" : entryBuilder.message;
            if (entryBuilder.isPartial && !line.whole() && !output.entries.isAwaiting()) {
                joinParts(entryBuilder, lines.subList(i + 1, lines.size()));
            }
            boolean continues = read(entryBuilder, line.whole());
            if (!continues || !follows) {
                started.add(new Started(entryBuilder, i, line.whole(), output, continues));
            }
            thrown = follows ? thrown : -1;
            if (continues && !entryBuilder.detail.isEmpty()) {
                started.getLast().draft.field(entryBuilder.detail, entryBuilder.message);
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
        List<ParsedLogEntry> parsed = new ArrayList<>(started.size());
        for (int i = 0; i < started.size(); i++) {
            int end = i + 1 < started.size() ? started.get(i + 1).line : lines.size();
            parsed.add(entry(started.get(i), lines, end));
        }
        formats.clear();
        return parsed;
    }

    /** The level or the message of JSON can be in any part of a line that the runtime of a container has split. */
    private void joinParts(LogEntryBuilder first, List<RawLogLine> after) {
        StringBuilder joined = new StringBuilder(first.message);
        for (RawLogLine each : after) {
            LogEntryBuilder part = formats.open(each.text());
            if (each.whole() || !part.isWrapped || part.isOfStandardError() != first.isOfStandardError()) {
                break;
            }
            joined.append(part.message);
            if (!part.isPartial || joined.length() >= LogLineReader.LINE_BYTES_MAX) {
                break;
            }
        }
        first.message = TextTruncation.cut(joined.toString(), LogLineReader.LINE_BYTES_MAX);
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
                && last.draft.isBare
                && !started.get(started.size() - 2).isWhole
                && started.get(started.size() - 2).output == last.output
                && MultilineDetector.namesClass(last.draft.message)) {
            started.removeLast();
        }
    }

    private static String withoutBlankStart(String text) {
        return CharScanner.at(text, 0) <= ' ' ? text.stripLeading() : text;
    }

    /** Returns whether the line continues an entry; if it does not, it is parsed. */
    private boolean read(LogEntryBuilder entryBuilder, boolean whole) {
        MultilineDetector entries = output.entries;
        boolean isPartial = entryBuilder.isPartial;
        boolean mayContinue = entries.isStarted() && !whole;
        // The message of JSON is no line: it can look like a stack trace, or be empty.
        boolean continues = !whole
                && entries.continues(entryBuilder.format.equals(JsonLineParser.FORMAT) ? "{}" : entryBuilder.message);
        if (!continues) {
            formats.read(entryBuilder);
            continues = mayContinue && !entryBuilder.detail.isEmpty();
        }
        if (whole) {
            entries.end();
        } else if (isPartial) {
            entries.await();
        }
        return continues;
    }

    private ParsedLogEntry entry(Started start, List<RawLogLine> lines, int end) {
        LogEntryBuilder entryBuilder = start.draft;
        RawLogLine first = lines.get(start.line);
        if (start.isRest) {
            entryBuilder.format = CONTINUATION;
            long own = entryBuilder.timeNanos;
            inherit(start.output.last, entryBuilder);
            entryBuilder.time(own, true);
        } else {
            formats.finish(entryBuilder);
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
        return "" + output.entries.save() + orders.charAt(times.isDayFirst() ? 0 : 1) + headers.save();
    }

    /** About how much heap it uses. */
    public long bytes() {
        return BYTES + headers.bytes();
    }
}
