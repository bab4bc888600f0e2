package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Loads the built-in formats from {@code formats.txt}, which describes its own syntax. Thread-safe. */
final class LogFormatTable {
    static final List<LogFormatDefinition> DEFINITIONS = definitions();
    static final LogFormats FORMATS = new LogFormats(DEFINITIONS, /* isBuiltIn= */ true);

    private LogFormatTable() {}

    /**
     * Returns the resource's text. When this parser is compiled for the web console, calls to this method are replaced
     * by that text.
     */
    static String text() {
        try (InputStream in = Objects.requireNonNull(LogFormatTable.class.getResourceAsStream("formats.txt"))) {
            return new String(in.readAllBytes(), UTF_8).replace("\r", "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<LogFormatDefinition> definitions() {
        List<LogFormatDefinition> definitions = new ArrayList<>();
        for (String row : text().split("\n\n", -1)) {
            Map<String, String> parts = new HashMap<>();
            for (String line : row.split("\n", -1)) {
                if (CharScanner.isLetter(CharScanner.at(line, 0))) {
                    int colon = line.indexOf(':');
                    parts.merge(line.substring(0, colon), line.substring(colon + 2), (a, b) -> a + "\n" + b);
                }
            }
            if (!parts.isEmpty()) {
                definitions.add(new LogFormatDefinition(
                        parts.getOrDefault("name", ""),
                        parts.getOrDefault("pattern", ""),
                        pairs(parts.getOrDefault("fields", "")),
                        parts.getOrDefault("time_layout", ""),
                        parts.getOrDefault("entry_start", ""),
                        pairs(parts.getOrDefault("levels", ""))));
            }
        }
        return List.copyOf(definitions);
    }

    private static Map<String, String> pairs(String text) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (String pair : text.split(" ", -1)) {
            if (!pair.isEmpty()) {
                pairs.put(pair.substring(0, pair.indexOf('=')), pair.substring(pair.indexOf('=') + 1));
            }
        }
        return pairs;
    }
}
