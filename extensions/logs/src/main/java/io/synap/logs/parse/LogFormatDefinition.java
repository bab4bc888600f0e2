package io.synap.logs.parse;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A log format as data: a row of the built-in table, or a project's own format. An absent part is empty. {@link LogFormats#of}
 * validates it. Immutable.
 *
 * @param pattern of an entry's first line, such as {@code %{time} [%{level}] %{message}}. Each further line is a pattern for the
 *     entry's further lines
 * @param fields for JSON and logfmt: the field that holds each part. {@code a+b} joins fields, and {@code a?} can be missing
 * @param timeLayout as for strftime; empty to detect it
 * @param entryStart a pattern for the start of an entry's first line; all other lines continue the entry
 * @param levels the level of each value. A key can end with {@code *}, and {@code -} stands for no value
 */
public record LogFormatDefinition(
        String name,
        String pattern,
        Map<String, String> fields,
        String timeLayout,
        String entryStart,
        Map<String, String> levels) {
    public LogFormatDefinition {
        fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
        levels = Collections.unmodifiableMap(new LinkedHashMap<>(levels));
    }
}
