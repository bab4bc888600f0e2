package io.synap.logs.query.logql;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of a log query.
 *
 * @param lines in the order that was asked for
 * @param isPartial the limit of time or of memory has ended the query before its limit of lines
 */
public record LogQueryResult(List<LabeledLogLine> lines, boolean isPartial) {
    /**
     * The lines by their labels, sorted by these.
     *
     * @param isCategorized whether only stream labels make a stream, as with Loki's flag {@code categorize-labels}
     */
    public SortedMap<SortedMap<String, String>, List<LabeledLogLine>> streams(boolean isCategorized) {
        SortedMap<SortedMap<String, String>, List<LabeledLogLine>> streams = new TreeMap<>(LabelSets.ORDER);
        for (LabeledLogLine line : lines) {
            streams.computeIfAbsent(
                            isCategorized ? new TreeMap<>(line.stream()) : line.labels(), _ -> new ArrayList<>())
                    .add(line);
        }
        return streams;
    }
}
