package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.query.logql.LabelSets;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.loki.IndexedLogQlSource.LogStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Log volume in bytes by stream group, from the index alone. Confined to one thread, which may wait. */
final class LokiVolumeQuery {
    private static final long POINTS_MAX = 500_000;

    private final LokiRequest request;
    private final List<String> targetLabels;
    private final List<String> selectorLabels;
    private final boolean aggregatesByLabelName;

    LokiVolumeQuery(LokiRequest request) {
        this.request = request;
        targetLabels = Stream.of(request.parameters().text("targetLabels").split(",", -1))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        selectorLabels = request.selector().names();
        aggregatesByLabelName = switch (request.parameters().text("aggregateBy")) {
            case "labels" -> true;
            case "series", "" -> false;
            default -> throw ExtensionRequest.invalid("aggregateBy must be series or labels");
        };
    }

    /**
     * Returns the groups that a stream counts towards: one per label name with aggregateBy=labels, otherwise one keyed
     * by the target labels or, without those, the selector's labels.
     */
    private List<Map<String, String>> groups(SortedMap<String, String> stream) {
        if (!stream.keySet().containsAll(targetLabels)) {
            return List.of();
        }
        Map<String, String> groupLabels = new TreeMap<>(stream);
        List<String> names = targetLabels.isEmpty() && !aggregatesByLabelName ? selectorLabels : targetLabels;
        if (!names.isEmpty()) {
            groupLabels.keySet().retainAll(names);
        }
        return aggregatesByLabelName
                ? groupLabels.keySet().stream().map(name -> Map.of(name, "")).toList()
                : List.of(groupLabels);
    }

    private List<Map.Entry<Map<String, String>, Long>> largest() {
        int limit = request.parameters().limit();
        Map<Map<String, String>, Long> sums = new HashMap<>();
        for (LogStream stream : request.streams()) {
            groups(stream.labels).forEach(group -> sums.merge(group, stream.bytes, Long::sum));
        }
        return sums.entrySet().stream()
                .sorted(Map.Entry.<Map<String, String>, Long>comparingByValue(Comparator.reverseOrder())
                        .thenComparing(volume -> LabelSets.text(volume.getKey())))
                .limit(limit)
                .toList();
    }

    void writeTotals() throws IOException {
        List<Map.Entry<Map<String, String>, Long>> largest = largest();
        JsonGenerator out = LokiResultWriter.begin(request, "vector");
        for (Map.Entry<Map<String, String>, Long> volume : largest) {
            LokiResultWriter.beginSeries(out, volume.getKey(), /* isRange= */ false);
            LokiResultWriter.point(
                    out, request.parameters().end(), volume.getValue().doubleValue());
            LokiResultWriter.endSeries(out, /* isRange= */ false);
        }
        LokiResultWriter.end(request, largest.size());
    }

    /** Writes the volume matrix. Each point holds the bytes of the step that ends at its time. */
    void writeRange() throws IOException {
        LogQlLineSource.Scan scan = request.scan();
        long step = request.parameters().step();
        int steps = (int) Math.ceilDiv(scan.toNanos() - scan.fromNanos(), step);
        List<Map.Entry<Map<String, String>, Long>> largest = largest();
        if ((long) largest.size() * steps > POINTS_MAX) {
            throw ExtensionRequest.invalid(
                    "all series have at most " + POINTS_MAX + " points; increase step or lower limit");
        }
        Map<Map<String, String>, long[]> series = new LinkedHashMap<>();
        largest.forEach(volume -> series.put(volume.getKey(), new long[steps]));
        request.source().countLinesByStream(scan, stream -> {
            List<long[]> sums = groups(stream).stream()
                    .map(series::get)
                    .filter(Objects::nonNull)
                    .toList();
            return (nanos, bytes) -> sums.forEach(sum -> sum[(int) ((nanos - scan.fromNanos()) / step)] += bytes);
        });
        JsonGenerator out = LokiResultWriter.begin(request, "matrix");
        for (Map.Entry<Map<String, String>, long[]> volume : series.entrySet()) {
            LokiResultWriter.beginSeries(out, volume.getKey(), /* isRange= */ true);
            for (int i = 0; i < steps; i++) {
                if (volume.getValue()[i] > 0) {
                    LokiResultWriter.point(out, Math.min(scan.toNanos(), scan.fromNanos() + (i + 1) * step), (double)
                            volume.getValue()[i]);
                }
            }
            LokiResultWriter.endSeries(out, /* isRange= */ true);
        }
        LokiResultWriter.end(request, series.size());
    }
}
