package io.synap.logs.parse;

import java.util.Locale;

/** Applies the values that a {@link LogFormat} captured for one entry to its builder. Confined to one thread. */
final class LogFormatValues {
    final LogFormat format;
    final LogEntryBuilder entryBuilder;

    private final TimestampParser times;
    private boolean hasMessage;
    private boolean hasLevel;
    private boolean hasStatus;

    LogFormatValues(LogFormat format, LogEntryBuilder entryBuilder, TimestampParser times) {
        this.format = format;
        this.entryBuilder = entryBuilder;
        this.times = times;
    }

    boolean hasMessage() {
        return hasMessage;
    }

    /** Lets a message in a continuation line replace the first line's message. */
    void awaitMessage() {
        hasMessage = false;
    }

    void time(String line, int from, int to) {
        long nanos = format.nanos(line, from, to, times);
        // A continuation line does not replace the first line's timestamp.
        entryBuilder.time(
                nanos, entryBuilder.multilineValues == null && (times.hasYearAndOffset() || !format.isBuiltIn));
    }

    void put(String name, String value) {
        switch (name) {
            case "time" -> time(value, 0, value.length());
            case "message" -> message(value);
            case "level" -> {
                hasLevel = true;
                entryBuilder.level(format.level(value.strip()));
            }
            case "logger" -> entryBuilder.logger = value.strip();
            case "thread" -> entryBuilder.thread = value.strip();
            case "trace_id" -> entryBuilder.traceId = TraceIdExtractor.id(value);
            case "span_id" -> entryBuilder.spanId = TraceIdExtractor.id(value);
            case "caller" -> caller(value.substring(0, CharScanner.wordEnd(value, 0)));
            case "continues" -> entryBuilder.detail = value.toLowerCase(Locale.ROOT);
            case "pairs" -> LogfmtParser.read(value, 0, entryBuilder, times, /* takesMessage= */ false);
            case "request_line" -> HttpRequestFields.addRequestLine(value, 0, value.length(), entryBuilder);
            case "duration_s", "duration_ms", "duration_us", "duration_ns" ->
                HttpRequestFields.addDuration(value, name.substring("duration_".length()), entryBuilder);
            default -> {
                hasStatus |= name.equals("status");
                entryBuilder.fieldIfPresent(name, value);
            }
        }
    }

    /** The file in server.go:42 is the logger. */
    private void caller(String word) {
        entryBuilder.logger = word.indexOf(':') < 0 ? word : word.substring(0, word.indexOf(':'));
        entryBuilder.field(
                "caller", word.endsWith(":") || word.endsWith("]") ? word.substring(0, word.length() - 1) : word);
    }

    private void message(String value) {
        if (!hasMessage) {
            entryBuilder.message = CharScanner.firstLine(value.stripLeading());
            hasMessage = !entryBuilder.message.isEmpty() || !format.isMultiline();
        }
    }

    /** Derives the level and the message if they were not captured. */
    void complete() {
        if (!hasLevel) {
            entryBuilder.level(hasStatus ? HttpRequestFields.level(entryBuilder.field("status")) : format.level("-"));
        }
        if (!hasMessage && hasStatus && !entryBuilder.field("path").isEmpty()) {
            message(HttpRequestFields.message(entryBuilder));
        }
    }
}
