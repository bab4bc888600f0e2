package io.synap.logs.query.logql;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A line of a log with its three kinds of labels. After a pipeline, a name occurs in only one of them. Nobody changes the maps.
 *
 * @param nanos since 1970
 * @param metadata Loki's structured metadata: labels of this line that do not select its stream
 * @param parsed what a pipeline has added, also {@code __error__}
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
