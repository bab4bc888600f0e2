package io.synap.logs.query.logql;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The mutable state of a line in a pipeline. The stored line's label maps are copied on write. */
final class LogQlPipelineLine {
    /** The size limit for parsed labels. Nested keys and templates can produce labels much larger than their line. */
    static final int PARSED_BYTES_MAX = 1 << 20;

    /** The characters that all templates of a query can read and write for one line. This limits their memory and their time. */
    private static final int TEMPLATE_CHARS_MAX = 2 << 20;

    private final long nanos;
    private String text;
    private Map<String, String> stream;
    private Map<String, String> metadata;
    private final Map<String, String> parsed = new HashMap<>();
    private long parsedBytes;
    private long templateChars;

    LogQlPipelineLine(LabeledLogLine line) {
        nanos = line.nanos();
        text = line.text();
        stream = line.stream();
        metadata = line.metadata();
        for (Map.Entry<String, String> label : line.metadata().entrySet()) {
            if (stream.containsKey(label.getKey())) {
                Map<String, String> renamed = without(metadata, label.getKey());
                renamed.put(label.getKey() + "_extracted", label.getValue());
                metadata = renamed;
            }
        }
    }

    long nanos() {
        return nanos;
    }

    String text() {
        return text;
    }

    void text(String text) {
        this.text = text;
    }

    @Nullable
    String find(String name) {
        String value = parsed.get(name);
        if (value == null) {
            value = metadata.get(name);
        }
        return value == null ? stream.get(name) : value;
    }

    /** Returns the label's value, or an empty string if it is missing. */
    String get(String name) {
        return Objects.requireNonNullElse(find(name), "");
    }

    /**
     * Adds a parsed label. A name that collides with a stored label gets the suffix "_extracted", and the first value
     * for a name wins.
     */
    void extract(String name, String value) {
        String labelName = extractedName(name);
        if (!name.isEmpty() && !parsed.containsKey(labelName)) {
            set(labelName, value);
        }
    }

    /** The name under which a parser adds a label. */
    String extractedName(String name) {
        return stream.containsKey(name) || metadata.containsKey(name) ? name + "_extracted" : name;
    }

    void set(String name, String value) {
        parsedBytes += LabelSets.bytes(name, value);
        if (isFull()) {
            fail("LabelsTooLargeErr", "the labels of a line can take " + PARSED_BYTES_MAX + " bytes");
        } else {
            remove(name);
            parsed.put(name, value);
        }
    }

    /** Renames labels and sets others from templates. All templates see the labels as they were before. */
    void format(Map<String, GoTemplate> templates, Map<String, String> renames) {
        LogQlPipelineLine before = new LogQlPipelineLine(line());
        before.parsed.putAll(parsed);
        before.templateChars = templateChars;
        renames.forEach((name, source) -> {
            String value = find(source);
            if (value != null) {
                remove(source);
                set(name, value);
            }
        });
        templates.forEach((name, template) -> template.render(before)
                .ifPresentOrElse(
                        value -> set(name, value),
                        () -> fail(before.get(LabelSets.ERROR), before.get(LabelSets.ERROR_DETAILS))));
        templateChars = before.templateChars;
    }

    /** @throws IllegalArgumentException if the templates have handled too many characters */
    void countTemplateChars(long chars) {
        templateChars += chars;
        if (templateChars > TEMPLATE_CHARS_MAX) {
            throw new IllegalArgumentException(
                    "the templates handle more than " + TEMPLATE_CHARS_MAX + " characters for this line");
        }
    }

    boolean isFull() {
        return parsedBytes > PARSED_BYTES_MAX;
    }

    void remove(String name) {
        parsed.remove(name);
        if (stream.containsKey(name)) {
            stream = without(stream, name);
        }
        if (metadata.containsKey(name)) {
            metadata = without(metadata, name);
        }
    }

    void fail(String error, @Nullable String details) {
        parsed.put(LabelSets.ERROR, error);
        if (details != null) {
            parsed.put(LabelSets.ERROR_DETAILS, details);
        }
    }

    boolean hasFailed() {
        return parsed.containsKey(LabelSets.ERROR);
    }

    LabeledLogLine line() {
        return new LabeledLogLine(nanos, text, stream, metadata, parsed);
    }

    private static Map<String, String> without(Map<String, String> labels, String name) {
        Map<String, String> rest = new TreeMap<>(labels);
        rest.remove(name);
        return rest;
    }
}
