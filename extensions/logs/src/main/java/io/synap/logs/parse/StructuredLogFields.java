package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The fields of one line of JSON or logfmt. It finds those that hold the message, the time and so on. Confined to one thread. */
final class StructuredLogFields {
    /** The names of each role, the best one first. Serilog's {@code @mt} is a template already. */
    private enum Role {
        MESSAGE("@mt MessageTemplate message msg MESSAGE Message @message @m RenderedMessage short_message"
                + " fields.message record.message textPayload body Body event log"),
        TIME("@timestamp timestamp time ts @t Timestamp Time __REALTIME_TIMESTAMP t.$date timeMillis asctime"
                + " datetime date instant.epochSecond record.time.timestamp t"),
        LEVEL("log.level levelname level_name level Level @l @level LogLevel loglevel log_level lvl severity_text"
                + " severityText severity error_severity PRIORITY record.level.name"),
        LOGGER("log.logger logger_name loggerName logger SourceContext Properties.SourceContext Category"
                + " SYSLOG_IDENTIFIER"),
        THREAD("process.thread.name thread_name threadName thread ThreadName ThreadId"),
        TRACE("trace_id traceId traceID TraceId traceid trace.id trace-id @tr otelTraceID dd.trace_id mdc.traceId"
                + " mdc.trace_id contextMap.trace_id contextMap.traceId X-B3-TraceId"),
        SPAN("span_id spanId spanID SpanId spanid span.id span-id @sp otelSpanID dd.span_id mdc.spanId mdc.span_id"
                + " contextMap.span_id contextMap.spanId X-B3-SpanId");

        private final String names;

        Role(String names) {
            this.names = names;
        }
    }

    private record Known(String name, Role role, int rank) {}

    private record Found(Known known, String value) {}

    /** Docker puts a whole line of the program into this field. */
    private static final String WRAPPED = "log";
    /** Docker splits a line after so many. */
    private static final int SPLIT_BYTES = 16 << 10;

    private static final int ROLES = Role.values().length;
    private static final Map<String, Known> KNOWN = known();

    private final @Nullable Found[] found = new Found[ROLES];
    private final LogEntryBuilder others = new LogEntryBuilder("");
    /** pino, Bunyan and Python call the logger "name". In other logs that is a field like any other. */
    private @Nullable String name;

    /** The fields for which the entry has no room. A format can still name them. */
    private @Nullable Map<String, String> excess;

    /** Log4j's JsonLayout has it beside the seconds. */
    private int nanoOfSecond;

    private int chars;

    private static boolean isFraction(String value) {
        return !value.isEmpty() && value.length() <= 9 && CharScanner.digitsEnd(value, 0) == value.length();
    }

    private static Map<String, Known> known() {
        Map<String, Known> known = new HashMap<>();
        for (Role role : Role.values()) {
            for (String name : role.names.split(" ", -1)) {
                known.put(name, new Known(name, role, known.size()));
            }
        }
        return known;
    }

    /** @param mayBeMessage false for a value that is no text */
    @SuppressWarnings("EnumOrdinal") // An EnumMap for each line would be slower.
    void add(String key, String value, boolean mayBeMessage) {
        chars += value.length() + 1;
        Known known = KNOWN.get(key);
        if (known == null || (known.role == Role.MESSAGE && !mayBeMessage)) {
            if (key.equals("name")) {
                name = value;
            } else if (key.equals("instant.nanoOfSecond") && isFraction(value)) {
                nanoOfSecond = Integer.parseInt(value);
            } else {
                if (others.fields().size() >= LogEntryBuilder.FIELDS_MAX) {
                    excess = excess == null ? new HashMap<>() : excess;
                    excess.put(key, value);
                }
                others.field(key, value);
            }
            return;
        }
        Found before = found[known.role.ordinal()];
        if (before != null && before.known.rank <= known.rank) {
            others.field(key, value);
            return;
        }
        found[known.role.ordinal()] = new Found(known, value);
        if (before != null) {
            others.field(before.known.name, before.value);
        }
    }

    /** The length of all values, with a separator for each. */
    int chars() {
        return chars;
    }

    boolean hasMessage() {
        return message() != null;
    }

    /** Whether the message is a whole line of a program. */
    boolean wraps() {
        Found message = message();
        return message != null && message.known.name.equals(WRAPPED);
    }

    @SuppressWarnings("EnumOrdinal") // See add.
    private @Nullable Found message() {
        return found[Role.MESSAGE.ordinal()];
    }

    /** The value of a field; null if the line lacks it. */
    @Nullable
    String get(String key) {
        String value = others.fields().get(key);
        if (value != null) {
            return value;
        }
        if (KNOWN.containsKey(key)) {
            for (Found each : found) {
                if (each != null && each.known.name.equals(key)) {
                    return each.value;
                }
            }
        }
        return key.equals("name") ? name : excess == null ? null : excess.get(key);
    }

    boolean hasAll(List<String> keys) {
        for (int i = 0; i < keys.size(); i++) {
            if (get(keys.get(i)) == null) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether the fields have a message.
     *
     * @param takesMessage false if the builder has its message
     * @param searchesMessage whether a field with an unknown name can be the message
     */
    boolean applyTo(
            LogEntryBuilder entryBuilder, TimestampParser times, boolean takesMessage, boolean searchesMessage) {
        boolean isLine = entryBuilder.isUnparsedLine();
        long outerNanos = entryBuilder.timeNanos;
        applyKnown(entryBuilder, times, takesMessage);
        if (!takesMessage) {
            return false;
        }
        LogFormat format = entryBuilder.projectFormats.find(this);
        if (format == null && wraps()) {
            return true;
        }
        entryBuilder.isOneLine |= isLine;
        format = format == null ? LogFormatTable.FORMATS.find(this) : format;
        boolean hasMessage = hasMessage();
        if (format != null) {
            LogFormatValues values = new LogFormatValues(format, entryBuilder, times);
            format.read(this, values);
            values.complete();
            hasMessage |= values.hasMessage();
            if (!format.isBuiltIn) {
                entryBuilder.matchesDefinedFormat = true;
                entryBuilder.format(format.name);
            }
        }
        boolean needsMessage = !hasMessage && searchesMessage;
        if (needsMessage || entryBuilder.timeNanos == 0 || entryBuilder.level == LogEntryLevel.UNKNOWN) {
            boolean lackedLevel = entryBuilder.level == LogEntryLevel.UNKNOWN;
            hasMessage |= StructuredFieldSearch.complete(entryBuilder, times, needsMessage);
            // rsyslog names the severity, which is the same for all of a program's standard output.
            entryBuilder.isLevelFromOutputStream |= lackedLevel && "info".equals(get("priority"));
        }
        // Such fields can be a body that a message quotes.
        entryBuilder.hasNoHeader |= isLine
                && entryBuilder.level == LogEntryLevel.UNKNOWN
                && entryBuilder.timeNanos == outerNanos
                && format == null;
        return hasMessage;
    }

    private void applyKnown(LogEntryBuilder entryBuilder, TimestampParser times, boolean takesMessage) {
        entryBuilder.takeFields(others);
        // Values such as "level=3 time=1772359200" in the message of another format are not about the entry.
        boolean isData = !entryBuilder.isUnparsedLine() && !(takesMessage && hasMessage());
        boolean namesLogger = false;
        for (Found each : found) {
            if (each == null) {
                continue;
            }
            String key = each.known.name;
            boolean isValue = isData
                    && (each.known.role == Role.TIME
                            || (each.known.role == Role.LEVEL && CharScanner.isDigit(CharScanner.at(each.value, 0))));
            if (isValue || !applyField(each, entryBuilder, times, takesMessage)) {
                entryBuilder.field(key, each.value);
            } else if (key.equals("instant.epochSecond")) {
                entryBuilder.timeNanos += nanoOfSecond;
            } else if (key.equals("@t")) {
                // Serilog leaves this level out.
                entryBuilder.level = LogEntryLevel.INFO;
            } else if (each.known.role == Role.LEVEL) {
                namesLogger = key.equals("levelname") || CharScanner.isDigit(each.value.charAt(0));
            }
        }
        if (name != null && namesLogger && entryBuilder.logger.isEmpty()) {
            entryBuilder.logger = name;
        } else if (name != null) {
            entryBuilder.field("name", name);
        }
    }

    /** A character that is split is replaced, which changes the length a little. */
    private static boolean isSplit(String line) {
        return line.length() >= SPLIT_BYTES / 4
                && !line.endsWith("\n")
                && Math.abs(line.getBytes(UTF_8).length - SPLIT_BYTES) <= 16;
    }

    private String withClock(String date) {
        if (date.length() == "2026-03-01".length() && date.charAt(4) == '-') {
            for (String each : others.fields().values()) {
                if (CharScanner.at(each, 2) == ':'
                        && CharScanner.at(each, 5) == ':'
                        && CharScanner.at(each, 8) != ':') {
                    return date + " " + each;
                }
            }
        }
        return date;
    }

    /** The date and the offset of a time of day can be fields of their own. */
    private String withDate(String clock) {
        String date = others.field("date") + others.field("Date");
        String offset = others.field("tz");
        return date.isEmpty()
                ? clock
                : date + " " + clock + (offset.startsWith("+") || offset.startsWith("-") ? offset : "");
    }

    /** False if the value does not suit its role. */
    private boolean applyField(Found field, LogEntryBuilder entryBuilder, TimestampParser times, boolean takesMessage) {
        String value = field.value;
        switch (field.known.role) {
            case MESSAGE -> {
                if (takesMessage) {
                    boolean wraps = field.known.name.equals(WRAPPED);
                    entryBuilder.isPartial = wraps && isSplit(value);
                    entryBuilder.message =
                            CharScanner.withoutColours(CharScanner.firstLine(wraps ? value : value.stripLeading()));
                }
                return takesMessage;
            }
            case TIME -> {
                long nanos = times.parse(CharScanner.at(value, 2) == ':' ? withDate(value) : withClock(value));
                entryBuilder.time(nanos, times.isExact());
                return nanos != 0;
            }
            case LEVEL -> {
                LogEntryLevel level = LogEntryLevel.of(CharScanner.withoutColours(value));
                entryBuilder.level(level);
                if (field.known.name.equals("PRIORITY")
                        && value.length() == 1
                        && value.charAt(0) >= '0'
                        && value.charAt(0) <= '7') {
                    entryBuilder.syslogSeverity(value.charAt(0) - '0');
                }
                return level != LogEntryLevel.UNKNOWN;
            }
            case LOGGER -> entryBuilder.logger = value;
            case THREAD -> entryBuilder.thread = value;
            case TRACE -> entryBuilder.traceId = TraceIdExtractor.id(value);
            case SPAN -> entryBuilder.spanId = TraceIdExtractor.id(value);
        }
        return true;
    }
}
