package io.synap.analysis.parse;

import io.synap.analysis.parse.Columns.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects each line's format by its first characters. A line with a known format is parsed in the same way whatever
 * lines came before it. Confined to one thread.
 */
final class Formats {
    /** Formats in formats, as in klog in syslog in Docker's JSON. */
    private static final int DEPTH_MAX = 3;

    private static final List<String> FACILITIES =
            List.of(("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit"
                            + " alert clock local0 local1 local2 local3 local4 local5 local6 local7")
                    .split(" ", -1));

    private final Times times;
    private final Columns columns;
    private final Headers headers;
    /** That of the last line of syslog. */
    private String host = "";

    Formats(Times times, Headers headers) {
        this.times = times;
        this.columns = new Columns(times);
        this.headers = headers;
    }

    /** The builder of a text. If that is JSON or wraps a line, it is read so far. */
    Draft open(String text) {
        String plain = Chars.withoutColours(Chars.at(text, 0) == '\uFEFF' ? text.substring(1) : text);
        Draft draft = new Draft(Chars.firstLine(plain));
        if (!JsonLine.read(plain, 0, draft, times, true)) {
            unwrapCri(draft);
        }
        return draft;
    }

    /** {@code 2026-03-01T10:00:00.123456789Z stdout F line} */
    private void unwrapCri(Draft draft) {
        String line = draft.message;
        int blank = Chars.at(line, 10) == 'T' ? line.indexOf(' ') : -1;
        boolean isCri = blank > 0 && (line.startsWith("stdout ", blank + 1) || line.startsWith("stderr ", blank + 1));
        char tag = isCri ? Chars.at(line, blank + 8) : 0;
        if ((tag == 'F' || tag == 'P') && Chars.at(line, blank + 9) <= ' ' && times.scan(line, 0) == blank) {
            draft.wrapper("cri");
            draft.time(times.nanos(), times.isExact());
            draft.field("stream", line.substring(blank + 1, blank + 7));
            draft.message = line.substring(Math.min(line.length(), blank + 10));

            draft.isPartial = tag == 'P';
        }
    }

    /** Reads the first line of an entry. A header that is not settled is left for {@link #finish}. */
    void read(Draft draft) {
        boolean isLine = draft.isLine();
        int key = -1;
        boolean isUnknown = !readKnown(draft) && isLine;
        // The message of another format has a header only if it starts with a date.
        if (isUnknown ? columns.has(0) : startsWithDate(draft.message)) {
            key = Headers.key(columns);
            draft.isBare = key == Headers.NO_TIME;
            // The class of an exception looks like that of a logger.
            boolean isThrown = draft.isBare && Entries.isException(draft.message);
            if (!isThrown && headers.learn(key, columns)) {
                draft.headerKey = key;
            } else if (!isThrown) {
                readHeader(key, draft);
            }
        }
        headers.count(key);
    }

    private boolean startsWithDate(String message) {
        if (!Chars.isDigit(Chars.at(message, Chars.at(message, 0) == '[' ? 1 : 0))) {
            return false;
        }
        columns.reset(message, ' ');
        return columns.is(0, Kind.TIME) && columns.shape() != Times.Shape.NO_DATE;
    }

    /** Reads the rest, after the headers were learned from all lines of the call. */
    void finish(Draft draft) {
        if (draft.headerKey >= 0) {
            columns.reset(draft.message, ' ');
            readHeader(draft.headerKey, draft);
        }
        if (draft.level == Level.UNKNOWN && "[DEFINTW".indexOf(Chars.at(draft.message, 0)) >= 0) {
            columns.reset(draft.message, ' ');
            columns.giveTo(draft, columns.is(0, Kind.LEVEL) && columns.isEvident(0) ? 1 : 0);
        }
        if (draft.level == Level.UNKNOWN) {
            draft.level = Entries.levelOfFailure(draft.message);
        }
    }

    /** Lets go of the last line. */
    void clear() {
        columns.reset("", ' ');
        times.clear();
    }

    private void readHeader(int key, Draft draft) {
        int length = draft.message.length();
        headers.read(key, columns, draft);
        if (draft.message.length() < length && !readFields(draft)) {
            // zap appends its fields after a tab.
            int tab = draft.message.indexOf("\t{");
            if (tab >= 0 && JsonLine.read(draft.message, tab + 1, draft, times, false)) {
                draft.message = draft.message.substring(0, tab);
            }
        }
    }

    private boolean readFields(Draft draft) {
        return JsonLine.read(draft.message, 0, draft, times, true) || Logfmt.read(draft.message, 0, draft, times, true);
    }

    /** Whether the message has a known format. If not, the columns are its own. */
    private boolean readKnown(Draft draft) {
        for (int depth = 0; depth < DEPTH_MAX && !draft.isSubstitute; depth++) {
            String line = draft.message;

            if (Logfmt.read(line, 0, draft, times, true)) {
                // Its message can be the same pairs.
                return true;
            }
            if (JsonLine.read(line, 0, draft, times, true)
                    || (draft.isLine() && give(Syslog.ofProtocol(line, times), draft))) {
                continue;
            }
            if (Layouts.klog(line, draft, times)
                    || Layouts.basicPython(line, draft)
                    || Layouts.redis(line, draft, times)) {
                return true;
            }
            columns.reset(line, ' ');
            if (columns.is(0, Kind.TIME)
                    && columns.shape() != Times.Shape.NO_DATE
                    && give(Syslog.ofFile(line, times, columns.end(0), host), draft)) {
                continue;
            }
            if (Layouts.read(columns, draft)) {
                readFields(draft);
                return true;
            }
            return (!columns.is(0, Kind.TIME) && AccessLog.read(line, draft, times)) || depth > 0;
        }
        return true;
    }

    private boolean give(@Nullable Syslog syslog, Draft draft) {
        if (syslog == null) {
            return false;
        }
        host = syslog.host();
        draft.format("syslog");
        draft.message = syslog.message().stripLeading();
        draft.logger = syslog.app();
        if (!syslog.time().isEmpty()) {
            draft.time(times.nanos(), times.isExact());
        }
        if (syslog.priority() >= 0) {
            draft.level = Level.ofSyslog(syslog.priority() % 8);
            draft.field("facility", FACILITIES.get(syslog.priority() / 8));
        }
        draft.fieldIfAny("host", syslog.host());
        draft.fieldIfAny("app", syslog.app());
        draft.fieldIfAny("pid", syslog.processId());
        draft.fieldIfAny("message_id", syslog.messageId());
        syslog.data().forEach(draft::field);
        return true;
    }
}
