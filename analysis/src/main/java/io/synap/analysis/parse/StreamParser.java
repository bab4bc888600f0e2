package io.synap.analysis.parse;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/** Parses the lines of one program, and detects their format. Confined to one thread. */
public final class StreamParser {
    /** The format of the rest of an entry that was parsed in an earlier call, or that another entry has interrupted. */
    public static final String CONTINUATION = "continuation";

    private static final int BYTES = 1_000;
    /** Of the message of an exception. */
    private static final int MESSAGE_LINES_MAX = 100;

    /** An entry and the index of its first line. */
    private record Started(Draft draft, int line, boolean isWhole, Output output, boolean isRest) {}

    /** The log of a container mixes standard output and standard error, and an entry has the lines of only one of them. */
    private static final class Output {
        final Entries entries = new Entries();
        /** What the rest of its last entry inherits. */
        final Draft last = new Draft("");
    }

    private final Output standard = new Output();
    private final Output error = new Output();
    private final Times times = new Times();
    private final Headers headers;
    private final Formats formats;
    /** That of the last line. */
    private Output output;

    /** @param saved the result of {@link #save}; empty for a program that is not known yet */
    public StreamParser(String saved) {
        char order = Chars.at(saved, 1);
        output = Chars.isUpper(order) ? error : standard;
        output.entries.restore(Chars.at(saved, 0));
        times.setDayFirst(order == 'd' || order == 'D');
        headers = new Headers(saved.substring(Math.min(2, saved.length())));
        formats = new Formats(times, headers);
    }

    /**
     * Returns the entries of the next lines. Every line is in exactly one of them; none is held back for the next call.
     *
     * @param zone of times that have none
     * @param nowMillis when the lines were received, for times without a year
     */
    public List<Entry> parse(List<Received> lines, ZoneId zone, long nowMillis) {
        times.at(zone, nowMillis);
        List<Started> started = new ArrayList<>(lines.size());
        // The entry with the last exception, until its frames follow.
        int thrown = -1;
        for (int i = 0; i < lines.size(); i++) {
            Received line = lines.get(i);
            Draft draft = formats.open(line.whole() ? withoutBlankStart(line.text()) : line.text());
            Output own = draft.isOfStandardError() ? error : standard;
            boolean follows = i > 0 && own == output;
            output = own;
            if (follows
                    && !line.whole()
                    && !started.getLast().isWhole
                    && Layouts.julMessage(draft.message, started.getLast().draft)) {
                TraceIds.find(draft.message, started.getLast().draft);
                continue;
            }
            String text = draft.format.equals(JsonLine.FORMAT) ? "" : draft.message;
            if (draft.isPartial && !line.whole() && !output.entries.isAwaiting()) {
                joinParts(draft, lines.subList(i + 1, lines.size()));
            }
            boolean continues = read(draft, line.whole());
            if (!continues || !follows) {
                started.add(new Started(draft, i, line.whole(), output, continues));
            }
            thrown = follows ? thrown : -1;
            if (continues && !draft.detail.isEmpty()) {
                started.getLast().draft.field(draft.detail, draft.message);
            }
            if (line.whole() || !(continues || draft.isBare)) {
                thrown = -1;
            } else if (continues && Entries.isJavaFrame(text)) {
                joinException(started, thrown, i);
                thrown = -1;
            } else if (Entries.namesException(text) && (thrown < 0 || text.startsWith("Exception in thread "))) {
                thrown = started.size() - 1;
            }
        }
        List<Entry> parsed = new ArrayList<>(started.size());
        for (int i = 0; i < started.size(); i++) {
            int end = i + 1 < started.size() ? started.get(i + 1).line : lines.size();
            parsed.add(entry(started.get(i), lines, end));
        }
        formats.clear();
        return parsed;
    }

    /** The level or the message of JSON can be in any part of a line that the runtime of a container has split. */
    private void joinParts(Draft first, List<Received> after) {
        StringBuilder joined = new StringBuilder(first.message);
        for (Received each : after) {
            Draft part = formats.open(each.text());
            if (each.whole() || !part.isWrapped || part.isOfStandardError() != first.isOfStandardError()) {
                break;
            }
            joined.append(part.message);
            if (!part.isPartial || joined.length() >= LineReader.LINE_BYTES_MAX) {
                break;
            }
        }
        first.message = Chars.cut(joined.toString(), LineReader.LINE_BYTES_MAX);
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
                && Entries.namesClass(last.draft.message)) {
            started.removeLast();
        }
    }

    private static String withoutBlankStart(String text) {
        return Chars.at(text, 0) <= ' ' ? text.stripLeading() : text;
    }

    /** Returns whether the line continues an entry; if it does not, it is parsed. */
    private boolean read(Draft draft, boolean whole) {
        Entries entries = output.entries;
        boolean isPartial = draft.isPartial;
        boolean mayContinue = entries.isStarted() && !whole;
        // The message of JSON is no line: it can look like a stack trace, or be empty.
        boolean continues = !whole && entries.continues(draft.format.equals(JsonLine.FORMAT) ? "{}" : draft.message);
        if (!continues) {
            formats.read(draft);
            continues = mayContinue && !draft.detail.isEmpty();
        }
        if (whole) {
            entries.end();
        } else if (isPartial) {
            entries.await();
        }
        return continues;
    }

    private Entry entry(Started start, List<Received> lines, int end) {
        Draft draft = start.draft;
        Received first = lines.get(start.line);
        if (start.isRest) {
            draft.format = CONTINUATION;
            long own = draft.timeNanos;
            inherit(start.output.last, draft);
            draft.time(own, true);
        } else {
            formats.finish(draft);
            TraceIds.find(first.text(), draft);
        }
        inherit(draft, start.output.last);
        String body = first.text();
        if (end - start.line > 1) {
            StringBuilder joined = new StringBuilder(body);
            lines.subList(start.line + 1, end)
                    .forEach(line -> joined.append('\n').append(line.text()));
            body = joined.toString();
        }
        return draft.toEntry(first, body, end - start.line, start.isRest);
    }

    private static void inherit(Draft from, Draft to) {
        to.timeNanos = from.timeNanos;
        to.level = from.level;
        to.logger = from.logger;
        to.thread = from.thread;
        to.traceId = from.traceId;
        to.spanId = from.spanId;
    }

    /** What it has learned, in at most 256 characters. */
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
