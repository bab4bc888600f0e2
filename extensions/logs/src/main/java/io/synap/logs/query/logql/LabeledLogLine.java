package io.synap.logs.query.logql;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A log line with its three kinds of labels. After a pipeline, each name occurs in only one kind. The maps must not be
 * modified.
 *
 * @param nanos epoch nanoseconds
 * @param metadata Loki's structured metadata: per-line labels that do not identify the stream
 * @param parsed the labels added by a pipeline, including {@code __error__}
 */
public record LabeledLogLine(
        long nanos, String text, Map<String, String> stream, Map<String, String> metadata, Map<String, String> parsed) {
    /** A line as it is stored. */
    public LabeledLogLine(long nanos, String text, Map<String, String> stream, Map<String, String> metadata) {
        this(nanos, text, stream, metadata, Map.of());
    }

    /** The labels of all kinds. */
    public SortedMap<String, String> labels() {
        SortedMap<String, String> all = new TreeMap<>(stream);
        all.putAll(metadata);
        all.putAll(parsed);
        return all;
    }
}
