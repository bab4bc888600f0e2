package io.synap.logs.query.logql;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of a log query.
 *
 * @param lines in the requested order
 * @param isPartial whether the time or memory limit stopped the query before its line limit
 */
public record LogQueryResult(List<LabeledLogLine> lines, boolean isPartial) {
    /**
     * Groups the lines into streams, sorted by labels.
     *
     * @param isCategorized whether to group by stream labels only, as with Loki's flag {@code categorize-labels}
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
